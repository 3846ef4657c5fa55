// What a service's containers see of files: mounts, secrets and configs.
#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "cli/errors.h"
#include "manager/payloads.h"
#include "output/words.h"
#include "services/service_flags.h"
#include "storage/payload_versions.h"

namespace swarm::ctl {
namespace {

constexpr std::uint32_t kReadAll = 0444;

Status AddPairs(const Flags& flags, const std::string& flag, pb::Mount::Type type,
                pb::ContainerSpec* spec) {
  for (const std::string& text : flags.Strings(flag)) {
    const auto colon = text.find(':');
    if (colon == std::string::npos) {
      return Bad(flag + " format \"" + text + "\" not supported\nhint: write SOURCE:TARGET");
    }
    auto* mount = spec->add_mounts();
    mount->set_type(type);
    mount->set_source(text.substr(0, colon));
    std::string target = text.substr(colon + 1);
    if (type == pb::Mount::BIND && (target.ends_with(":ro") || target.ends_with(":rw"))) {
      mount->set_readonly(target.ends_with(":ro"));
      target.resize(target.size() - 3);
    }
    mount->set_target(std::move(target));
  }
  return Status::Ok();
}

// "/tmp:size=1m,ro" comes as two strings where it stood without quotes: only a path begins another.
Status AddTmpfs(const std::vector<std::string>& texts, pb::ContainerSpec* spec) {
  std::vector<std::string> whole;
  for (const std::string& text : texts) {
    if (text.starts_with('/') || whole.empty() || whole.back().find(':') == std::string::npos) {
      whole.push_back(text);
    } else {
      whole.back() += "," + text;
    }
  }
  for (const std::string& text : whole) {
    SWARM_ASSIGN_OR_RETURN(*spec->add_mounts(), ParseTmpfs(text));
  }
  return Status::Ok();
}

// Those of mount(8) that have no field of their own.
bool IsTmpfsOption(std::string_view option) {
  const std::size_t equal = option.find('=');
  if (equal == std::string_view::npos) {
    static const std::set<std::string_view> kFlags = {
        "exec",     "noexec",     "suid",        "dev",          "sync",
        "async",    "atime",      "noatime",     "diratime",     "nodiratime",
        "relatime", "norelatime", "strictatime", "nostrictatime"};
    return kFlags.contains(option);
  }
  const std::string_view name = option.substr(0, equal);
  const bool known = name == "uid" || name == "gid" || name == "nr_inodes" || name == "nr_blocks" ||
                     name == "size";
  return known && equal + 1 < option.size() &&
         option.find_first_not_of("0123456789kmgKMG%", equal + 1) == std::string_view::npos;
}

// Adds to a list of lists in JSON, as Docker's managers write it and its engines read it.
void AddTmpfsOption(std::string option, std::string* list) {
  const std::size_t equal = option.find('=');
  if (equal != std::string::npos) option.replace(equal, 1, "\",\"");
  if (!list->empty()) list->back() = ',';
  *list += (list->empty() ? "[[\"" : "[\"") + option + "\"]]";
}

Status ApplyTmpfsOption(const std::string& option, pb::Mount* mount) {
  if (option.starts_with("size=") && !option.ends_with('%')) {
    const auto size = ParseMemory(option.substr(5));
    if (!size.ok()) return Bad("invalid size format: " + option);
    mount->mutable_tmpfs_options()->set_size_bytes(*size);
    return Status::Ok();
  }
  if (option.starts_with("mode=")) {
    SWARM_ASSIGN_OR_RETURN(const auto mode, ParseUint(option.substr(5), 8, 32));
    mount->mutable_tmpfs_options()->set_mode(static_cast<std::uint32_t>(mode));
    return Status::Ok();
  }
  if (option == "ro") {
    mount->set_readonly(true);
  } else if (option == "rw") {
    mount->set_readonly(false);
  } else if (IsTmpfsOption(option)) {
    AddTmpfsOption(option, mount->mutable_tmpfs_options()->mutable_options());
  } else if (option != "nosuid" && option != "nodev" && option != "defaults") {
    // Every tmpfs has those three, and Docker Engines that are workers would refuse them.
    return Bad(
        "unsupported flag\n"
        "hint: options are size=, mode=, uid=, gid=, nr_inodes=, ro, rw, exec, suid, dev, atime "
        "and their opposites, not " +
        option);
  }
  return Status::Ok();
}

// A secret or config, and the file in which tasks see it.
struct Use {
  std::string source;
  pb::FileTarget file;  // without a name: the object's
};

// With an owner, since a Docker Engine starts no container without.
Use UseOf(std::string source) {
  Use out{std::move(source), {}};
  out.file.set_uid("0");
  out.file.set_gid("0");
  out.file.set_mode(kReadAll);
  return out;
}

// "name" or "name:target".
Result<Use> ParseShortUse(const std::string& text, const std::string& word) {
  const auto colon = text.find(':');
  Use out = UseOf(text.substr(0, colon));
  if (out.source.empty()) return Bad("invalid " + word + " name provided");
  if (colon == std::string::npos) return out;
  out.file.set_name(text.substr(colon + 1));
  if (out.file.name().empty()) return Bad("invalid presentation name provided");
  return out;
}

Status SetUseField(const std::string& field, Use* use) {
  const auto equal = field.find('=');
  const std::string key = field.substr(0, equal);
  const std::string value = field.substr(equal + 1);
  if (key == "target") {
    use->file.set_name(value);
  } else if (key == "uid") {
    use->file.set_uid(value);
  } else if (key == "gid") {
    use->file.set_gid(value);
  } else if (key == "mode") {
    SWARM_ASSIGN_OR_RETURN(const auto mode, ParseUint(value, 8, 32));
    use->file.set_mode(static_cast<std::uint32_t>(mode));
  } else {
    return Bad("a secret or config has source, target, uid, gid and mode, not " + key);
  }
  return Status::Ok();
}

// Also Docker's "source=name,target=file,mode=0400", which comes as several strings.
Result<std::vector<Use>> ParseUses(const std::vector<std::string>& texts, const std::string& word) {
  std::vector<Use> out;
  bool in_long_form = false;
  for (const std::string& text : texts) {
    const auto equal = text.find('=');
    const std::string key = text.substr(0, equal);
    if (equal != std::string::npos && (key == "source" || key == "src")) {
      in_long_form = true;
      out.push_back(UseOf(text.substr(equal + 1)));
    } else if (in_long_form && equal != std::string::npos) {
      SWARM_RETURN_IF_ERROR(SetUseField(text, &out.back()));
    } else {
      in_long_form = false;
      SWARM_ASSIGN_OR_RETURN(out.emplace_back(), ParseShortUse(text, word));
    }
  }
  return out;
}

template <class Kind, class References>
Status AddUses(const Flags& flags, Client& client, References* references) {
  const std::string word = Kind::kWord;
  for (const std::string& flag : {word, word + "-add"}) {
    SWARM_ASSIGN_OR_RETURN(const auto uses, ParseUses(flags.Strings(flag), word));
    for (const Use& use : uses) {
      SWARM_ASSIGN_OR_RETURN(const auto object,
                             FindCurrent<Kind>(client, use.source, Purpose::kChange));
      auto* reference = references->Add();
      Kind::Point(object, reference);
      *reference->mutable_file() = use.file;
      if (use.file.name().empty()) {
        const bool is_plain = services::NameInStack(object) == use.source;
        reference->mutable_file()->set_name(is_plain ? use.source
                                                     : object.spec().annotations().name());
      }
    }
  }
  return Status::Ok();
}

template <class List, class Fits>
void Erase(List* list, Fits fits) {
  list->erase(std::remove_if(list->begin(), list->end(), fits), list->end());
}

// Takes away what the flag names: by name, by id, or by an id cut short.
template <class Kind, class References>
Status RemoveUses(const Flags& flags, References* list) {
  const std::string word = Kind::kWord;
  for (const std::string& text : flags.Strings(word + "-rm")) {
    std::set<std::string> ids;
    for (const auto& r : *list) {
      if (Kind::NameOf(r) == text || Kind::IdOf(r) == text) ids.insert(Kind::IdOf(r));
    }
    const bool by_plain_name = ids.empty();
    for (const auto& r : *list) {
      if (by_plain_name && services::IsNameOfVersion(Kind::NameOf(r), text))
        ids.insert(Kind::IdOf(r));
    }
    const bool prefix = ids.empty() && MayBePrefix(text);
    for (const auto& r : *list) {
      if (prefix && Kind::IdOf(r).starts_with(text)) ids.insert(Kind::IdOf(r));
    }
    if (ids.empty()) return Bad("the service has no " + word + " " + text);
    if (ids.size() > 1) return Bad(word + " " + text + " is ambiguous");
    Erase(list, [&](const auto& r) { return Kind::IdOf(r) == *ids.begin(); });
  }
  return Status::Ok();
}

}  // namespace

Result<pb::Mount> ParseTmpfs(std::string_view text) {
  const auto colon = text.find(':');
  pb::Mount mount;
  mount.set_type(pb::Mount::TMPFS);
  mount.set_target(std::string(text.substr(0, colon)));
  if (!mount.target().starts_with('/')) {
    return Bad("invalid mount spec: " + std::string(text) +
               "\nhint: the target of a tmpfs must be an absolute path");
  }
  if (colon == std::string_view::npos) return mount;
  SWARM_ASSIGN_OR_RETURN(const auto options, ParseCsv(text.substr(colon + 1)));
  for (const std::string& option : options) {
    SWARM_RETURN_IF_ERROR(ApplyTmpfsOption(option, &mount));
  }
  return mount;
}

Status ApplyMounts(const Flags& flags, pb::ContainerSpec* spec) {
  for (const std::string& target : flags.Strings("mount-rm")) {
    const int before = spec->mounts_size();
    Erase(spec->mutable_mounts(), [&](const pb::Mount& m) { return m.target() == target; });
    if (spec->mounts_size() == before) return Bad("the service has no mount at " + target);
  }
  for (const std::string& text : flags.Strings("mount")) {
    SWARM_ASSIGN_OR_RETURN(*spec->add_mounts(), ParseMount(text));
  }
  SWARM_RETURN_IF_ERROR(AddPairs(flags, "bind", pb::Mount::BIND, spec));
  for (const std::string& target : flags.Strings("volume")) {
    if (target.find(':') != std::string::npos) {
      return Bad("volume format \"" + target +
                 "\" not supported\n"
                 "hint: name a volume with --mount source=NAME,target=PATH, a folder of the node "
                 "with --bind SOURCE:TARGET");
    }
    auto* mount = spec->add_mounts();
    mount->set_type(pb::Mount::VOLUME);
    mount->set_target(target);
  }
  SWARM_RETURN_IF_ERROR(AddTmpfs(flags.Strings("tmpfs"), spec));
  return AddPairs(flags, "npipe", pb::Mount::NPIPE, spec);
}

Status ApplyReferences(const Flags& flags, Client& client, pb::ContainerSpec* spec) {
  SWARM_RETURN_IF_ERROR(RemoveUses<Secrets>(flags, spec->mutable_secrets()));
  SWARM_RETURN_IF_ERROR(RemoveUses<Configs>(flags, spec->mutable_configs()));
  SWARM_RETURN_IF_ERROR(AddUses<Secrets>(flags, client, spec->mutable_secrets()));
  return AddUses<Configs>(flags, client, spec->mutable_configs());
}

}  // namespace swarm::ctl
