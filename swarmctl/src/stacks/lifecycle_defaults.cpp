#include "stacks/lifecycle_defaults.h"

#include <algorithm>

#include "model/namespaces.h"
#include "model/service.h"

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

void AddLifecycleDefaults(convert::Stack* stack) {
  for (auto& [key, service] : stack->services) {
    TurnOnByDefault(option::kMayStartUnhealthy, &service.spec);
    const model::Service wanted = model::Of(service.spec);
    if (wanted.IsJob() || !wanted.HasVisitors()) continue;
    // The ports of a shared network may belong to a joiner, which starts after its owner.
    if (!model::HasHealthCheck(wanted.task()) && !wanted.HasHostPort() &&
        !model::HasSharedNetwork(wanted))
      TurnOnByDefault(option::kAwaitPorts, &service.spec);
    if (!service.has_update_order && !IsOnHostNetwork(wanted) && !wanted.HoldsSomethingAlone())
      StartFirstByDefault(&service);
  }
}

}  // namespace swarm::ctl
