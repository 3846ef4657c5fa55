#include "list_elements.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <sstream>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "service/payload_version.h"

namespace swarm::changes {
namespace {

std::string Octal(const std::string& decimal) {
  std::ostringstream out;
  out << std::showbase << std::oct << std::strtoul(decimal.c_str(), nullptr, 10);
  return out.str();
}

// The fields of one element. Fields with their default value are absent.
class ElementFields {
 public:
  // Values are not quoted, so a word without "=" continues the value before it.
  explicit ElementFields(const std::string& stored) {
    std::string* last = nullptr;
    for (const std::string& word : base::Split(stored, ' ')) {
      const std::size_t end = word.find('=');
      if (end != std::string::npos && !values_.contains(word.substr(0, end))) {
        last = &(values_[word.substr(0, end)] = word.substr(end + 1));
      } else if (last != nullptr) {
        absl::StrAppend(last, " ", word);
      }
    }
  }

  std::string Take(const std::string& name, const std::string& otherwise = "") {
    const auto found = values_.extract(name);
    return found ? found.mapped() : otherwise;
  }

  // Returns the fields that were not consumed, in parentheses, so that no change is lost.
  std::string Rest() const {
    std::vector<std::string> words;
    for (const auto& [name, value] : values_) {
      const bool is_mode = name.ends_with(".mode");
      if (value == "{}") continue;
      words.push_back(
          absl::StrCat(absl::StrReplaceAll(name, {{"file.", ""},
                                                  {"_options.", "."},
                                                  {"driver_attachment_opts", "driver_opts"},
                                                  {"driver_config.options", "driver_opts"},
                                                  {"driver_config.name", "driver"}}),
                       "=", is_mode ? Octal(value) : value));
    }
    return words.empty() ? "" : " (" + base::Join(words, ", ") + ")";
  }

  // Does nothing if `value` is empty.
  void Put(const std::string& name, const std::string& value) {
    if (!value.empty()) values_[name] = value;
  }

  void DropIf(const std::string& name, std::string_view usual) {
    if (values_.contains(name) && values_[name] == usual) values_.erase(name);
  }

 private:
  std::map<std::string, std::string> values_;
};

// Removes the suffix, a dash and hexadecimal digits, that marks a later version of a secret or
// config.
std::string WithoutVersion(const std::string& name) {
  const std::size_t suffix = services::NameOfVersion("", "").size();
  if (name.size() <= suffix) return name;
  const std::size_t dash = name.size() - suffix;
  const bool has_version =
      name[dash] == '-' && name.find_first_not_of("0123456789abcdef", dash + 1) == name.npos;
  return has_version ? name.substr(0, dash) : name;
}

// Returns the project file that `secret` was made from, or "". A deployment copies ./site/a.html
// into the secret "STACK_site-a.html.DIGEST", with a digest of the path. The name has lost the
// path's punctuation, so this function tries the possible paths against the digest.
std::string ProjectFileOf(const std::string& secret, const std::string& target,
                          const Hints& hints) {
  constexpr std::size_t kDigits = 8;
  constexpr std::size_t kLongestSecretName = 64;
  constexpr std::size_t kMostTails = 16;
  const std::size_t dot = secret.rfind('.');
  const std::size_t words = secret.rfind('_', dot);
  if (dot == secret.npos || words == secret.npos || secret.size() - dot - 1 != kDigits ||
      secret.size() > kLongestSecretName)
    return "";
  std::vector<std::string> mounts = hints.project_paths;
  mounts.emplace_back(".");
  for (std::size_t end = words + 2; end <= dot; ++end) {
    if (end != dot && secret[end] != '-') continue;
    for (const char* mark : {"/", "-", "_"}) {
      const std::string path =
          absl::StrReplaceAll(secret.substr(words + 1, end - words - 1), {{"-", mark}});
      mounts.insert(mounts.end(), {"./" + path, "../" + path});
    }
  }
  // Below a mounted folder, the path is the same in the project and in the container.
  std::vector<std::string> tails = {""};
  for (std::size_t at = target.size(); at-- > 0 && tails.size() < kMostTails;) {
    if (target[at] == '/') tails.push_back(target.substr(at));
  }
  for (const std::string& mount : mounts) {
    for (const std::string& tail : tails) {
      const std::string path = mount + tail;
      // For an empty file, the digest is computed from the path plus a slash.
      for (const char* end : {"", "/"}) {
        if (secret.ends_with(services::NameOfVersion("", path + end).substr(1, kDigits)))
          return path.starts_with("./") ? path.substr(2) : path;
      }
    }
  }
  return "";
}

Element DescribeSecretOrConfig(const std::string& kind, ElementFields parts, const Hints& hints) {
  const std::string version = parts.Take(kind + "_name");
  const std::string name = WithoutVersion(version);
  const std::string target = parts.Take("file.name");
  if (const std::string path = ProjectFileOf(name, target, hints); !path.empty())
    return {target, path, path, "volumes", Element::Kind::kProjectFile, version};
  parts.Take(kind + "_id");
  parts.DropIf("file.uid", "0");
  parts.DropIf("file.gid", "0");
  // 292 is the default mode, 0444.
  parts.DropIf("file.mode", "292");
  // By default, the file has the name of the secret without its stack.
  const std::string place = target.starts_with('/')  ? " at " + target
                            : name.ends_with(target) ? ""
                                                     : " as " + target;
  return {target.empty() ? name : target, absl::StrCat(name, place, parts.Rest()), name};
}

Element DescribePort(ElementFields parts) {
  const std::string published = parts.Take("published_port");
  const std::string protocol = base::ToLower(parts.Take("protocol"));
  const std::string text =
      absl::StrCat(published, published.empty() ? "" : ":", parts.Take("target_port"),
                   protocol.empty() ? "" : "/", protocol);
  if (parts.Take("publish_mode") == "HOST") parts.Put("mode", "host");
  return {text, text + parts.Rest()};
}

// The keys `tmpfs` and `shm_size` are both stored as mounts.
Element DescribeTmpfs(const std::string& target, bool read_only, ElementFields parts) {
  const std::string bytes = parts.Take("tmpfs_options.size_bytes");
  const std::string size = SizeText(std::strtoll(bytes.c_str(), nullptr, 10));
  const std::string mode = parts.Take("tmpfs_options.mode");
  // Further options are stored as JSON, such as [["noexec"],["uid","5"]].
  const std::string others =
      absl::StrReplaceAll(parts.Take("tmpfs_options.options"),
                          {{R"(",")", "="}, {"[", ""}, {"]", ""}, {"\"", ""}, {"null", ""}});
  std::vector<std::string> options;
  if (read_only) options.emplace_back("ro");
  if (!bytes.empty()) options.push_back("size=" + size);
  if (!mode.empty()) options.push_back("mode=" + Octal(mode));
  if (!others.empty()) options.push_back(others);
  const std::string text = base::Join(options, ",");
  // Hide the empty tmpfs that a deployment mounts under the files that it copies.
  if (text == "ro,mode=0755") return {};
  if (target == "/dev/shm" && text == "size=" + size)
    return {target, size, "", "shm_size", Element::Kind::kValue};
  return {target, absl::StrCat(target, text.empty() ? "" : ":", text, parts.Rest()), "", "tmpfs"};
}

Element DescribeMount(ElementFields parts) {
  const std::string target = parts.Take("target");
  const bool read_only = !parts.Take("readonly").empty();
  if (parts.Take("type") == "TMPFS") return DescribeTmpfs(target, read_only, std::move(parts));
  const std::string source = parts.Take("source");
  parts.Take("volume_options.labels.com.docker.stack.namespace");
  parts.Take("bind_options.createmountpoint");
  parts.Put("bind.propagation", base::ToLower(parts.Take("bind_options.propagation")));
  for (const auto& [flag, word] :
       {std::pair("nonrecursive", "disabled"), std::pair("readonlynonrecursive", "writable"),
        std::pair("readonlyforcerecursive", "readonly")}) {
    if (!parts.Take(absl::StrCat("bind_options.", flag)).empty()) parts.Put("bind.recursive", word);
  }
  return {
      target,
      absl::StrCat(source, source.empty() ? "" : ":", target, read_only ? ":ro" : "", parts.Rest()),
      source};
}

Element DescribeNetwork(ElementFields parts, const Hints& hints) {
  constexpr std::size_t kIdLength = 25;
  const std::string target = parts.Take("target");
  std::string name = hints.name_of ? hints.name_of(target) : "";
  const bool is_id = target.size() == kIdLength && target.find_first_of("_-.") == std::string::npos;
  if (name.empty()) name = is_id ? "a network whose name is no longer known" : target;
  // A deployment adds the service's key as an alias on every network.
  std::vector<std::string> aliases = base::SplitNonEmpty(parts.Take("aliases"), " ");
  std::erase_if(
      aliases, [&hints](const std::string& alias) { return hints.service.ends_with("_" + alias); });
  parts.Put("aliases", base::Join(aliases, " "));
  return {target, name + parts.Rest()};
}

Element Ulimit(ElementFields parts) {
  const std::string name = parts.Take("name");
  return {name, absl::StrCat(name, "=", parts.Take("soft", "0"), ":", parts.Take("hard", "0"))};
}

Element Platform(ElementFields parts) {
  const std::string architecture = parts.Take("architecture");
  const std::string text =
      absl::StrCat(parts.Take("os"), architecture.empty() ? "" : "/", architecture);
  return {text, text};
}

Element GenericResource(ElementFields parts) {
  const std::string kind = parts.Take("discrete_resource_spec.kind");
  const std::string count = parts.Take("discrete_resource_spec.value", "0");
  return {kind, absl::StrCat(kind, "=", count, parts.Rest())};
}

Element ElementOfList(std::string_view key, const std::string& stored, const Hints& hints) {
  ElementFields parts(stored);
  if (key == "secrets") return DescribeSecretOrConfig("secret", std::move(parts), hints);
  if (key == "configs") return DescribeSecretOrConfig("config", std::move(parts), hints);
  if (key == "ports") return DescribePort(std::move(parts));
  if (key == "volumes") return DescribeMount(std::move(parts));
  if (key == "networks") return DescribeNetwork(std::move(parts), hints);
  if (key == "ulimits") return Ulimit(std::move(parts));
  if (key == "platform") return Platform(std::move(parts));
  if (key.ends_with(".generic_resources")) return GenericResource(std::move(parts));
  return {stored, absl::StrReplaceAll(stored, {{"spread.spread_descriptor", "spread"}})};
}

}  // namespace

std::string SizeText(std::int64_t bytes) {
  for (const auto& [shift, unit] : {std::pair(30, "G"), std::pair(20, "M"), std::pair(10, "K")}) {
    if (bytes > 0 && bytes % (std::int64_t{1} << shift) == 0)
      return absl::StrCat(bytes >> shift, unit);
  }
  return absl::StrCat(bytes);
}

Element DescribeElement(std::string_view key, const std::string& stored, const Hints& hints) {
  Element out = ElementOfList(key, stored, hints);
  if (out.key.empty()) out.key = key;
  return out;
}

}  // namespace swarm::changes
