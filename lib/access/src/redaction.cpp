#include "access/redaction.h"

#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include <string>
#include <utility>
#include <vector>

#include "access/task_error.h"

namespace swarm::access {

namespace pb = ::docker::swarmkit::v1;

void HideValues(pb::Driver* driver) {
  for (auto& [name, value] : *driver->mutable_options()) value = kHidden;
}

void HideValues(pb::TaskSpec* spec) {
  if (spec->has_log_driver()) HideValues(spec->mutable_log_driver());
  // The payload of another runtime may hold anything, such as the variables of a Docker plugin.
  if (spec->has_generic()) spec->mutable_generic()->clear_payload();
  if (!spec->has_container()) return;
  pb::ContainerSpec& container = *spec->mutable_container();
  container.clear_pull_options();
  for (std::string& variable : *container.mutable_env()) {
    const std::size_t equals = variable.find('=');
    if (equals != std::string::npos) variable.replace(equals + 1, std::string::npos, kHidden);
  }
  for (pb::Mount& mount : *container.mutable_mounts()) {
    if (mount.volume_options().has_driver_config()) {
      HideValues(mount.mutable_volume_options()->mutable_driver_config());
    }
  }
}

std::string ErrorWithoutValues(const std::string& error, const pb::TaskSpec& spec) {
  if (error.find('=') == std::string::npos) return error;
  std::vector<std::pair<std::string, std::string>> replacements;
  const auto hide = [&replacements](const std::string& pair) {
    const std::size_t equals = pair.find('=');
    if (equals == std::string::npos || equals + 1 == pair.size()) return;
    replacements.emplace_back(pair, pair.substr(0, equals + 1) + kHidden);
  };
  for (const std::string& variable : spec.container().env()) hide(variable);
  for (const pb::Mount& mount : spec.container().mounts()) {
    for (const auto& [name, value] : mount.volume_options().driver_config().options()) {
      // An engine rearranges the options of mount(8).
      for (const auto option : absl::StrSplit(value, ',')) hide(std::string(option));
    }
  }
  return absl::StrReplaceAll(error, replacements);
}

}  // namespace swarm::access
