#include "changes/compose_terms.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>
#include <utility>

#include "base/strings.h"
#include "list_elements.h"
#include "service/labels.h"

namespace swarm::changes {
namespace {

enum class Form : unsigned char { kText, kImage, kEnum, kCpus, kBytes, kMap, kList, kConstraints };

struct Term {
  std::string_view field;  // also covers the fields below it
  std::string_view key;
  Form form = Form::kText;
};

// Maps the fields of a specification to Compose keys. The first matching entry is used.
constexpr Term kTerms[] = {
    {"task.container.image", "image", Form::kImage},
    {"task.container.command", "entrypoint"},
    {"task.container.args", "command"},
    {"task.container.env", "environment", Form::kMap},
    {"task.container.labels", "labels", Form::kMap},
    {"task.container.sysctls", "sysctls", Form::kMap},
    {"task.container.dir", "working_dir"},
    {"task.container.groups", "group_add"},
    {"task.container.init.value", "init"},
    {"task.container.open_stdin", "stdin_open"},
    {"task.container.hosts", "extra_hosts"},
    {"task.container.dns_config.nameservers", "dns"},
    {"task.container.dns_config.search", "dns_search"},
    {"task.container.dns_config.options", "dns_opt"},
    {"task.container.pidsLimit", "pids_limit"},
    {"task.container.capability_add", "cap_add"},
    {"task.container.capability_drop", "cap_drop"},
    {"task.container.privileges", "security_opt"},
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
    {"task.restart", "deploy.restart_policy", Form::kEnum},
    {"task.placement.constraints", "deploy.placement.constraints", Form::kConstraints},
    {"task.placement.max_replicas", "deploy.placement.max_replicas_per_node"},
    {"task.placement.platforms", "platform", Form::kList},
    {"task.placement.preferences", "deploy.placement.preferences", Form::kList},
    {"task", "deploy"},
    {"replicated.replicas", "deploy.replicas"},
    {"replicated_job.total_completions", "deploy.replicas"},
    {"update", "deploy.update_config", Form::kEnum},
    {"rollback", "deploy.rollback_config", Form::kEnum},
    {"endpoint.ports", "ports", Form::kList},
    {"endpoint.mode", "deploy.endpoint_mode", Form::kEnum},
    {"annotations.labels.com.docker.stack.namespace", "stack"},
    {"annotations.labels", "labels", Form::kMap},
    {"labels", "labels", Form::kMap},
    {"annotations.name", "name"},
    {"driver_config.name", "driver"},
    {"driver_config.options", "driver_opts", Form::kMap},
};

constexpr std::string_view kArrow = " \u2192 ";

// Whether a deployment or a plugin writes the label for its own use.
bool IsInternalLabel(std::string_view label) {
  constexpr std::string_view kOthers[] = {"com.docker.stack.image",    "com.docker.stack.namespace",
                                          "swarm.may-start-unhealthy", "swarm.project-file",
                                          "swarm.version-deployed",    "swarm.version-of"};
  return std::ranges::count(kOthers, label) > 0 ||
         std::ranges::any_of(services::OwnLabels(), [label](const services::OwnLabel& own) {
           return own.kind == services::OwnLabel::kWritten &&
                  own.places != services::OwnLabel::kElsewhere &&
                  services::CoversLabel(own.key, label);
         });
}

// Describes a change of a label that a deployment derives from keys of the Compose file, and that
// the user therefore does not know. Returns "" for any other label. `value` is the new value, and
// empty if the label is removed.
std::string DerivedLabelLine(std::string_view label, const std::string& value) {
  if (label == "swarm.may-complete") {
    return value == "true" ? "restart: a task that exits with code 0 is not restarted"
                           : "restart: the restart policy also applies to exit code 0";
  }
  if (label == "swarm.project-node") {
    return value.empty() ? "placement: no longer tied to the project's node"
                         : "placement: on the project's node " + value;
  }
  if (label == "swarm.publish-address")
    return "ports: published on " +
           (value.empty() ? "all addresses" : "the address " + value + " only");
  return "";
}

std::string SizeText(std::int64_t bytes) {
  for (const auto& [shift, unit] : {std::pair(30, "G"), std::pair(20, "M"), std::pair(10, "K")}) {
    if (bytes > 0 && bytes % (std::int64_t{1} << shift) == 0)
      return absl::StrCat(bytes >> shift, unit);
  }
  return absl::StrCat(bytes);
}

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
  if (form == Form::kEnum) return absl::StrReplaceAll(base::ToLower(value), {{"_", "-"}});
  if (form == Form::kConstraints) return WithNodeName(value, hints);
  if (const std::size_t at = value.find(kDigest); form == Form::kImage && at != value.npos)
    return value.substr(0, at + kDigest.size() + kShownDigits);
  return value;
}

// `before` and `after` are equal if the change is in a part that is not shown.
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

// A changed element is stored as two differences: a removal and an addition.
struct ElementChange {
  std::string key;
  Element before;
  Element after;

  std::string Line() const {
    const Element& one = after.text.empty() ? before : after;
    const bool is_same_file =
        before.text.empty() || after.text.empty() || before.text == after.text;
    if (!is_same_file || !one.is_project_file) {
      return (one.is_project_file ? "volumes" : key) + ": " + Transition(before.text, after.text);
    }
    return one.text + (before.text.empty()  ? " added"
                       : after.text.empty() ? " removed"
                                            : " changed");
  }
};

void AddElement(const std::string& key, const fields::Difference& difference, const Hints& hints,
                std::multimap<std::string, ElementChange>* all) {
  const bool is_new = difference.before.empty();
  Element element = DescribeElement(key, is_new ? difference.after : difference.before, hints);
  if (element.text.empty()) return;
  const auto side = is_new ? &ElementChange::after : &ElementChange::before;
  const std::string identity = key + " " + element.identity;
  auto found = all->find(identity);
  if (found == all->end() || !(found->second.*side).text.empty())
    found = all->emplace(identity, ElementChange{key, {}, {}});
  found->second.*side = std::move(element);
}

}  // namespace

std::vector<std::string> InComposeTerms(const std::vector<fields::Difference>& differences,
                                        const Hints& hints) {
  std::vector<std::string> out;
  std::multimap<std::string, ElementChange> elements;
  for (const fields::Difference& difference : differences) {
    const auto& [field, before, after] = difference;
    if (field == "task.force_update") {
      out.emplace_back("all tasks are restarted");
      continue;
    }
    const Term* term = std::ranges::find_if(kTerms, [&difference](const Term& one) {
      return (difference.field + ".").starts_with(std::string(one.field) + ".");
    });
    if (term == std::end(kTerms)) {
      out.push_back(ValueLine(field, before, after));
      continue;
    }
    const std::string key(term->key);
    const std::string below = field.substr(std::min(field.size(), term->field.size() + 1));
    if (std::string line = key == "labels" ? DerivedLabelLine(below, after) : ""; !line.empty()) {
      out.push_back(std::move(line));
    } else if (term->form == Form::kMap) {
      if (key != "labels" || !IsInternalLabel(below))
        out.push_back(EntryLine(key, below, difference));
    } else if (term->form == Form::kList) {
      AddElement(key, difference, hints, &elements);
    } else if (before + after != "{}") {  // an empty section means the same as none
      // The protocol stores a number that is not set as 0.
      const auto text = [&](const std::string& value) {
        return value == "0" && key != "deploy.replicas" ? "" : ValueText(term->form, value, hints);
      };
      out.push_back(ValueLine(absl::StrCat(key, key.empty() || below.empty() ? "" : ".", below),
                              text(before), text(after)));
    }
  }
  for (const auto& [identity, change] : elements) out.push_back(change.Line());
  return out;
}

}  // namespace swarm::changes
