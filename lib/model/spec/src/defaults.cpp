#include "service/defaults.h"

#include "model/lifecycle.h"

namespace swarm::services {
namespace {

namespace pb = ::docker::swarmkit::v1;

constexpr int kMonitorSeconds = 5;

void FillContainer(pb::ContainerSpec* spec) {
  if (!spec->has_stop_grace_period()) {
    spec->mutable_stop_grace_period()->set_seconds(model::kDefaultGrace.count());
  }
  spec->mutable_pull_options();
  spec->mutable_dns_config();
}

void FillRestart(pb::TaskSpec* spec) {
  if (!spec->has_restart()) spec->mutable_restart()->set_condition(pb::RestartPolicy::ANY);
  auto* restart = spec->mutable_restart();
  if (!restart->has_delay())
    restart->mutable_delay()->set_seconds(model::kDefaultRestartDelay.count());
}

void FillUpdate(bool present, pb::UpdateConfig* config) {
  if (!present) {
    config->set_failure_action(pb::UpdateConfig::PAUSE);
    config->set_parallelism(1);
    config->set_order(pb::UpdateConfig::STOP_FIRST);
  }
  if (!config->has_monitor()) config->mutable_monitor()->set_seconds(kMonitorSeconds);
}

}  // namespace

void InsertTaskDefaults(pb::TaskSpec* spec) {
  if (spec->has_container()) FillContainer(spec->mutable_container());
  spec->mutable_resources();
  FillRestart(spec);
  spec->mutable_placement();
}

void InsertServiceDefaults(pb::ServiceSpec* spec) {
  InsertTaskDefaults(spec->mutable_task());
  const bool has_update = spec->has_update();
  FillUpdate(has_update, spec->mutable_update());
  const bool has_rollback = spec->has_rollback();
  FillUpdate(has_rollback, spec->mutable_rollback());
}

}  // namespace swarm::services
