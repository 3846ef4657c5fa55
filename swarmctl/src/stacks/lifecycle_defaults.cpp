#include "stacks/lifecycle_defaults.h"

#include <algorithm>

#include "conditions/node_report.h"
#include "model/namespaces.h"
#include "model/service.h"
#include "peers/peers.h"

namespace swarm::ctl {
namespace {

// A label that the file sets is not overwritten.
void TurnOnByDefault(const option::Declaration& wanted, pb::ServiceSpec* spec) {
  if (!model::Of(*spec).Has(wanted))
    wanted.Set(spec->mutable_annotations()->mutable_labels(), "true");
}

// The networks still have their names in place of IDs.
bool IsOnHostNetwork(const model::Service& service) {
  return std::ranges::contains(service.task().networks(), "host",
                               &pb::NetworkAttachmentConfig::target);
}

// Such a node would give an image's VOLUME to both tasks. A Docker Engine gives each task its own.
bool IgnoresStopFirstWithData(const pb::Node& node) {
  return peers::RunsSwarmd(node.description()) && node.status().state() != pb::NodeStatus::DOWN &&
         conditions::ValueOf(node.description(), conditions::NodeFact::kFeatures).empty();
}

void StartFirstByDefault(convert::StackService* service) {
  pb::ServiceSpec& spec = service->spec;
  const auto start_first = [](bool exists, pb::UpdateConfig* config) {
    if (!exists) config->set_parallelism(1);
    config->set_order(pb::UpdateConfig::START_FIRST);
  };
  const bool has_update = spec.has_update();
  const bool has_rollback = spec.has_rollback();
  start_first(has_update, spec.mutable_update());
  if (!service->has_rollback_order) start_first(has_rollback, spec.mutable_rollback());
  // Only the node knows whether the image has a VOLUME.
  TurnOnByDefault(option::kStopFirstWithData, &spec);
}

}  // namespace

void AddLifecycleDefaults(const pb::ListNodesResponse& nodes, convert::Stack* stack) {
  const bool is_data_safe = std::ranges::none_of(nodes.nodes(), IgnoresStopFirstWithData);
  for (auto& [key, service] : stack->services) {
    TurnOnByDefault(option::kMayStartUnhealthy, &service.spec);
    const model::Service wanted = model::Of(service.spec);
    if (wanted.IsJob() || !wanted.HasVisitors()) continue;
    // The ports of a shared network may belong to a joiner, which starts after its owner.
    if (!model::HasHealthCheck(wanted.task()) && !wanted.HasHostPort() &&
        !model::HasSharedNetwork(wanted))
      TurnOnByDefault(option::kAwaitPorts, &service.spec);
    if (is_data_safe && !service.has_update_order && !IsOnHostNetwork(wanted) &&
        !wanted.HoldsSomethingAlone())
      StartFirstByDefault(&service);
  }
}

}  // namespace swarm::ctl
