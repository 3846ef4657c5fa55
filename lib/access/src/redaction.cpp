#include "access/redaction.h"

#include <string>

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

}  // namespace swarm::access
