#include "changes/compose_terms.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <cstdint>
#include <iomanip>
#include <map>
#include <set>
#include <sstream>
#include <string_view>
#include <utility>

#include "base/strings.h"
#include "kit/caller.h"
#include "list_elements.h"
#include "model/hooks.h"
#include "model/options.h"

namespace swarm::changes {
namespace {

enum class Form : unsigned char {
  kText,
  kImage,
  kEnum,
  kCpus,
  kBytes,
  kConstraints,
  kMap,
  kLabels,
  kList,
  kHosts,
  kHealthTest,
  kSecurityOption,
};

struct Term {
  std::string_view field;  // also covers the fields below it
  std::string_view key;
  Form form = Form::kText;
  // The protocol stores a number that is not set as 0, so a 0 is shown only if it has a text here.
  std::string_view zero = {};
};

// Maps the fields of a specification to Compose keys. The first matching entry is used.
constexpr Term kTerms[] = {
    {"task.container.image", "image", Form::kImage},
    {"task.container.command", "entrypoint"},
    {"task.container.args", "command"},
    {"task.container.env", "environment", Form::kMap},
    {"task.container.labels", "labels", Form::kLabels},
    {"task.container.sysctls", "sysctls", Form::kMap},
    {"task.container.dir", "working_dir"},
    {"task.container.user", "user", Form::kText, "0"},
    {"task.container.groups", "group_add", Form::kText, "0"},
    {"task.container.init", "init", Form::kText, "false"},
    {"task.container.isolation", "isolation", Form::kEnum},
    {"task.container.healthcheck.test", "healthcheck.test", Form::kHealthTest},
    {"task.container.open_stdin", "stdin_open"},
    {"task.container.hosts", "extra_hosts", Form::kHosts},
    {"task.container.dns_config.nameservers", "dns"},
    {"task.container.dns_config.search", "dns_search"},
    {"task.container.dns_config.options", "dns_opt"},
    {"task.container.pidsLimit", "pids_limit"},
    {"task.container.capability_add", "cap_add"},
    {"task.container.capability_drop", "cap_drop"},
    {"task.container.privileges.credential_spec", "credential_spec"},
    {"task.container.privileges", "security_opt", Form::kSecurityOption},
    {"task.container.pull_options.registry_auth", "registry login"},
    {"task.container.mounts", "volumes", Form::kList},
    {"task.container.secrets", "secrets", Form::kList},
    {"task.container.configs", "configs", Form::kList},
    {"task.container.ulimits", "ulimits", Form::kList},
    {"task.container", ""},
    {"task.networks", "networks", Form::kList},
    {"networks", "networks", Form::kList},
    {"task.log_driver.name", "logging.driver"},
    {"task.log_driver.options", "logging.options", Form::kMap},
    {"task.resources.limits.nano_cpus", "deploy.resources.limits.cpus", Form::kCpus},
    {"task.resources.limits.memory_bytes", "deploy.resources.limits.memory", Form::kBytes},
    {"task.resources.reservations.nano_cpus", "deploy.resources.reservations.cpus", Form::kCpus},
    {"task.resources.reservations.memory_bytes", "deploy.resources.reservations.memory",
     Form::kBytes},
    {"task.resources.reservations.generic", "deploy.resources.reservations.generic_resources",
     Form::kList},
    {"task.resources.swap_bytes", "memswap_limit minus the memory limit", Form::kBytes, "0"},
    {"task.resources.memory_swappiness", "mem_swappiness", Form::kText, "0"},
    {"task.restart", "deploy.restart_policy", Form::kEnum},
    {"task.placement.constraints", "deploy.placement.constraints", Form::kConstraints},
    {"task.placement.max_replicas", "deploy.placement.max_replicas_per_node"},
    {"task.placement.platforms", "platform", Form::kList},
    {"task.placement.preferences", "deploy.placement.preferences", Form::kList},
    {"task", "deploy"},
    {"replicated.replicas", "deploy.replicas", Form::kText, "0"},
    {"replicated_job.total_completions", "deploy.replicas", Form::kText, "0"},
    {"replicated_job.max_concurrent", "replicas that run at the same time"},
    {"update.parallelism", "deploy.update_config.parallelism", Form::kText, "0"},
    {"rollback.parallelism", "deploy.rollback_config.parallelism", Form::kText, "0"},
    {"update", "deploy.update_config", Form::kEnum},
    {"rollback", "deploy.rollback_config", Form::kEnum},
    {"endpoint.ports", "ports", Form::kList},
    {"endpoint.mode", "deploy.endpoint_mode", Form::kEnum},
    {"annotations.labels.com.docker.stack.namespace", "stack"},
    {"annotations.labels", "labels", Form::kLabels},
    {"labels", "labels", Form::kLabels},
    {"annotations.name", "name"},
    {"driver_config.name", "driver"},
    {"driver_config.options", "driver_opts", Form::kMap},
    {"driver.name", "driver"},
    {"driver.options", "driver_opts", Form::kMap},
    {"templating.name", "template_driver"},
    {"ipv6_enabled", "enable_ipv6"},
    {"ipam.driver.name", "ipam.driver"},
    {"ipam.driver.options", "ipam.options", Form::kMap},
};

constexpr std::string_view kArrow = " \u2192 ";

std::string WithNodeName(const std::string& constraints, const Hints& hints) {
  constexpr std::string_view kNodeIdPrefix = "node.id==";
  std::vector<std::string> words = base::Split(constraints, ' ');
  for (std::string& word : words) {
    if (!word.starts_with(kNodeIdPrefix) || !hints.name_of) continue;
    const std::string name = hints.name_of(word.substr(kNodeIdPrefix.size()));
    if (!name.empty()) word = "node " + name;
  }
  return base::Join(words, " ");
}

std::string ValueText(Form form, const std::string& value, const Hints& hints) {
  constexpr std::string_view kDigest = "@sha256:";
  constexpr std::size_t kShownDigits = 12;
  std::int64_t number = 0;
  const bool is_number = absl::SimpleAtoi(value, &number);
  if (form == Form::kCpus && is_number) return absl::StrCat(static_cast<double>(number) / 1e9);
  if (form == Form::kBytes && is_number) return SizeText(number);
  if (form == Form::kEnum)
    return absl::StrReplaceAll(base::ToLower(value), {{"isolation_", ""}, {"_", "-"}});
  if (form == Form::kConstraints) return WithNodeName(value, hints);
  if (const std::size_t at = value.find(kDigest); form == Form::kImage && at != value.npos)
    return value.substr(0, at + kDigest.size() + kShownDigits);
  return value;
}

// Describes a change of one value. `before` and `after` are equal if only a part that is not shown
// has changed.
std::string Transition(const std::string& before, const std::string& after) {
  if (before.empty()) return "added " + after;
  if (after.empty()) return "removed " + before;
  return before == after ? "changed " + after : absl::StrCat(before, std::string(kArrow), after);
}

std::string EntryLine(const std::string& key, const std::string& name,
                      const fields::Difference& difference) {
  const auto text = [&name](const std::string& value) {
    if (value.empty()) return value;
    return value == fields::kHiddenValue ? name : name + "=" + value;
  };
  return key + ": " + Transition(text(difference.before), text(difference.after));
}

std::string ValueLine(const std::string& key, const std::string& before, const std::string& after) {
  if (before.empty()) return key + ": " + after;
  if (before == fields::kHiddenValue) return key + (after.empty() ? ": removed" : ": changed");
  return key + ": " + Transition(before, after);
}

std::string DerivedLabelLine(const option::Derived& label, const fields::Difference& difference) {
  const std::string key(label.compose_key);
  const bool is_set = !difference.after.empty() && difference.after != "false";
  const std::string sentence(is_set ? label.when_set : label.when_removed);
  if (sentence.empty()) return ValueLine(key, difference.before, difference.after);
  return key + ": " + absl::StrReplaceAll(sentence, {{"{}", difference.after}});
}

// Turns the stored lines of /etc/hosts, such as "10.0.0.1 db", into entries such as db=10.0.0.1.
std::set<std::string> HostEntries(const std::string& stored) {
  std::set<std::string> out;
  std::istringstream lines(stored);
  for (std::string line; lines >> std::quoted(line);) {
    const std::vector<std::string> words = base::SplitNonEmpty(line, " ");
    for (std::size_t i = 1; i < words.size(); ++i) out.insert(words[i] + "=" + words[0]);
  }
  return out;
}

// Returns the entry of `security_opt` that gives a field of Privileges this value, or "" if the
// value is the default.
std::string SecurityOption(const std::string& field, const std::string& value) {
  constexpr std::string_view kSelinux = "selinux_context.";
  if (value.empty() || value == "{}" || value == "false" || value.ends_with("DEFAULT")) return "";
  if (field == "no_new_privileges") return "no-new-privileges";
  if (field == "apparmor.mode") return "apparmor=unconfined";
  if (field == "seccomp.mode") return value == "UNCONFINED" ? "seccomp=unconfined" : "";
  if (field == "seccomp.profile") return "a seccomp profile";
  if (!field.starts_with(kSelinux)) return field + "=" + value;
  const std::string part = field.substr(kSelinux.size());
  return "label=" + part + (part == "disable" ? "" : ":" + value);
}

// A changed element is stored as two differences: a removal and an addition.
struct ElementChange {
  Element before;
  Element after;

  const Element& one() const { return after.text.empty() ? before : after; }

  std::string Line() const {
    const Element& element = one();
    if (element.kind == Element::Kind::kValue)
      return ValueLine(element.key, before.text, after.text);
    const bool is_one_sided = before.text.empty() || after.text.empty();
    if (element.kind != Element::Kind::kProjectFile || (!is_one_sided && before.text != after.text))
      return element.key + ": " + Transition(before.text, after.text);
    if (is_one_sided) return element.text + (before.text.empty() ? " added" : " removed");
    if (before.identity == after.identity) return element.text + " changed";
    return absl::StrCat(element.text, before.version == after.version ? "" : " changed, and",
                        " is mounted at ", after.identity, " instead of ", before.identity);
  }
};

// Collects the lines for the differences of one object.
class Description {
 public:
  explicit Description(const Hints& hints) : hints_(hints) {}

  void Add(const fields::Difference& difference) {
    const auto& [field, before, after] = difference;
    if (field == "task.force_update") {
      lines_.emplace_back("all tasks are restarted");
      return;
    }
    const Term* term = std::ranges::find_if(kTerms, [&difference](const Term& one) {
      return (difference.field + ".").starts_with(std::string(one.field) + ".");
    });
    if (term == std::end(kTerms)) {
      const std::string key = absl::StrReplaceAll(
          field, {{"ipam.configs[", "ipam.config["}, {"].range", "].ip_range"}});
      return lines_.push_back(ValueLine(key, before, after));
    }
    const std::string key(term->key);
    const std::string below = field.substr(std::min(field.size(), term->field.size() + 1));
    switch (term->form) {
      case Form::kMap:
        if (const auto time = model::HookTimeOf(below); time && key == "environment")
          return AddHookVariable(*time, below, difference);
        return lines_.push_back(EntryLine(key, below, difference));
      case Form::kLabels:
        return AddLabel(below, difference);
      case Form::kList:
        return AddElement(key, difference);
      case Form::kHosts:
        return AddHosts(key, HostEntries(before), HostEntries(after));
      case Form::kHealthTest:
        return AddHealthTest(*term, difference);
      case Form::kSecurityOption:
        return AddEntry(key, SecurityOption(below, before), SecurityOption(below, after));
      default:
        return AddValue(*term, below, before, after);
    }
  }

  std::vector<std::string> Lines() && {
    for (const auto& [time, change] : hooks_)
      lines_.push_back(std::string(model::ComposeKeyOf(time)) + ": " + change);
    PairMovedElements();
    for (const auto& [identity, change] : elements_) {
      if (!change.one().text.empty() && !IsMountedOtherwise(change.one()))
        lines_.push_back(change.Line());
    }
    return std::move(lines_);
  }

 private:
  void AddValue(const Term& term, const std::string& below, const std::string& before,
                const std::string& after) {
    // An empty section, "{}", means the same as none. An empty wrapper of a number holds 0.
    const auto text = [this, &term](const std::string& value) {
      return value == "0" || value == "{}" ? std::string(term.zero)
                                           : ValueText(term.form, value, hints_);
    };
    if (text(before).empty() && text(after).empty()) return;
    std::string key(term.key);
    if (!below.empty() && below != "value") key += (key.empty() ? "" : ".") + below;
    lines_.push_back(ValueLine(key, text(before), text(after)));
  }

  void AddEntry(const std::string& key, const std::string& before, const std::string& after) {
    if (!before.empty() || !after.empty()) lines_.push_back(key + ": " + Transition(before, after));
  }

  void AddLabel(const std::string& label, const fields::Difference& difference) {
    if (label == access::kStackLabel || label == "com.docker.stack.image") return;
    if (const option::Declaration* own = option::Find(label)) {
      if (own->key == option::kCopy.key) return AddCopy(label.substr(own->key.size()), difference);
      if (own->key == option::kRemounts.key && !difference.after.empty())
        return lines_.push_back(DerivedLabelLine(own->derived, difference));
      if (own->written || own->derived.hidden) return;
      option::Derived derived = own->derived;
      if (derived.compose_key == "{}")
        derived.compose_key = std::string_view(label).substr(own->key.size());
      if (!derived.compose_key.empty())
        return lines_.push_back(DerivedLabelLine(derived, difference));
    }
    // In Compose, `labels` holds the containers' labels, and `deploy.labels` the service's own.
    const bool of_service = !hints_.service.empty() && difference.field.starts_with("annotations.");
    lines_.push_back(EntryLine(of_service ? "deploy.labels" : "labels", label, difference));
  }

  // A project's file is not added or removed just because its mount gets another form.
  bool IsMountedOtherwise(const Element& element) const {
    return element.kind == Element::Kind::kProjectFile &&
           std::ranges::any_of(mounts_, [&element](const std::string& target) {
             return (element.identity + "/").starts_with(target + "/");
           });
  }

  void AddCopy(const std::string& target, const fields::Difference& difference) {
    mounts_.insert(target);
    const char* change = difference.before.empty()  ? "added"
                         : difference.after.empty() ? "removed"
                                                    : "changed";
    lines_.push_back(absl::StrCat("volumes: ", change, " the copied files at ", target));
  }

  // The first word of the first hook exists whenever there are hooks.
  void AddHookVariable(model::HookTime time, const std::string& name,
                       const fields::Difference& difference) {
    std::string& change = hooks_.try_emplace(time, "changed").first->second;
    if (!name.ends_with(".1.command.1")) return;
    if (difference.before.empty()) change = "added";
    if (difference.after.empty()) change = "removed";
  }

  void AddHosts(const std::string& key, const std::set<std::string>& before,
                const std::set<std::string>& after) {
    for (const std::string& host : before) {
      if (!after.contains(host)) AddEntry(key, host, "");
    }
    for (const std::string& host : after) {
      if (!before.contains(host)) AddEntry(key, "", host);
    }
  }

  // `disable: true` is stored as the test NONE.
  void AddHealthTest(const Term& term, const fields::Difference& difference) {
    const bool was_off = difference.before == "NONE";
    const bool is_off = difference.after == "NONE";
    if (is_off) return lines_.push_back(ValueLine("healthcheck.disable", "", "true"));
    if (was_off) lines_.push_back(ValueLine("healthcheck.disable", "true", "false"));
    AddValue(term, "", was_off ? "" : difference.before, difference.after);
  }

  void AddElement(const std::string& key, const fields::Difference& difference) {
    const bool is_new = difference.before.empty();
    Element element = DescribeElement(key, is_new ? difference.after : difference.before, hints_);
    if (element.text.empty()) return;
    if (key == "volumes" && element.key == key) mounts_.insert(element.identity);
    const auto side = is_new ? &ElementChange::after : &ElementChange::before;
    const std::string identity = element.key + " " + element.identity;
    auto found = elements_.find(identity);
    if (found == elements_.end() || !(found->second.*side).text.empty())
      found = elements_.emplace(identity, ElementChange());
    found->second.*side = std::move(element);
  }

  // If one element was removed and another was added with the same source, such as a volume with a
  // new target, joins the two into one change. The entry of the removal is left empty.
  void PairMovedElements() {
    std::map<std::string, Element*> removed;
    for (auto& [identity, change] : elements_) {
      if (change.after.text.empty() && !change.before.source.empty())
        removed[change.before.key + " " + change.before.source] = &change.before;
    }
    for (auto& [identity, change] : elements_) {
      if (!change.before.text.empty()) continue;
      if (const auto found = removed.extract(change.after.key + " " + change.after.source))
        change.before = std::exchange(*found.mapped(), Element());
    }
  }

  const Hints& hints_;
  std::set<std::string> mounts_;  // the targets of the mounts and copies that change
  std::vector<std::string> lines_;
  std::map<model::HookTime, std::string> hooks_;
  // The map's key is an element's Compose key and its identity, joined by a space.
  std::multimap<std::string, ElementChange> elements_;
};

}  // namespace

std::vector<std::string> InComposeTerms(const std::vector<fields::Difference>& differences,
                                        const Hints& hints) {
  Description description(hints);
  for (const fields::Difference& difference : differences) description.Add(difference);
  return std::move(description).Lines();
}

}  // namespace swarm::changes
