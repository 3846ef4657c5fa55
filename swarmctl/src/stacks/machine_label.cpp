#include "stacks/machine_label.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>

#include "manager/resolve.h"
#include "privileges/labels.h"
#include "privileges/publish_addresses.h"
#include "stacks/cluster_state.h"
#include "stacks/local_node.h"
#include "volumes/labels.h"

namespace swarm::ctl {
namespace {

std::optional<std::string> FindLabel(const pb::ServiceSpec& spec, std::string_view key) {
  const auto& labels = spec.annotations().labels();
  const auto found = labels.find(std::string(key));
  return found == labels.end() ? std::nullopt : std::optional(found->second);
}

bool MountsDockerSocket(const pb::ServiceSpec& spec) {
  return std::ranges::any_of(spec.task().container().mounts(), [](const pb::Mount& mount) {
    return privileges::IsDockerSocket(mount.source());
  });
}

// "" unless swarmctl runs on a node that takes tasks.
Result<std::string> OwnHostname(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const LocalNode here, FindLocalNode(run));
  if (here.id.empty()) return std::string();
  SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run.client, here.id));
  return node.spec().availability() == pb::NodeSpec::ACTIVE ? node.description().hostname() : "";
}

}  // namespace

Status LabelMachine(Invocation& run, const pb::ListServicesResponse& stored,
                    convert::Stack* stack) {
  std::map<std::string, pb::ServiceSpec> before;
  std::optional<std::string> machine;
  for (const pb::Service& service : stored.services()) {
    before[NameOf(service)] = service.spec();
    if (!machine) machine = FindLabel(service.spec(), volumes::kMachineLabel);
  }
  // A service that an earlier release has deployed like this must not change.
  const auto means_machine = [&before](const pb::ServiceSpec& spec, const auto& has_cause) {
    const pb::ServiceSpec& old = before[spec.annotations().name()];
    return has_cause(spec) && (!has_cause(old) || FindLabel(old, volumes::kMachineLabel));
  };
  const auto lacks_deploy = [](const convert::StackService& service) {
    return !service.key_places.contains("deploy");
  };
  const bool is_watched = std::ranges::any_of(stack->services, [&](const auto& one) {
    return lacks_deploy(one.second) && means_machine(one.second.spec, MountsDockerSocket);
  });
  for (auto& [key, service] : stack->services) {
    const bool is_seen = is_watched && lacks_deploy(service) && service.spec.has_replicated();
    if (!is_seen && !means_machine(service.spec, privileges::ServesAtLoopback)) continue;
    if (!machine) {
      SWARM_ASSIGN_OR_RETURN(machine, OwnHostname(run));
    }
    const auto own = FindLabel(before[service.spec.annotations().name()], volumes::kMachineLabel);
    // A label that the file sets stays.
    service.spec.mutable_annotations()->mutable_labels()->insert(
        {std::string(volumes::kMachineLabel), own.value_or(*machine)});
  }
  return Status::Ok();
}

}  // namespace swarm::ctl
