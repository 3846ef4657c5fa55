#include "policy.h"

#include <algorithm>
#include <chrono>

#include "automation/update_state.h"
#include "model/namespaces.h"
#include "model/option_check.h"
#include "swarm/times.h"

namespace swarm::rebalancer {
namespace {

constexpr Duration kDefaultMonitor = std::chrono::seconds(5);

// Returns whether a task would probably miss the mount on another node. That is also so for a
// device or a socket of the machine, which holds no data.
bool MayStayBehind(const model::Mount& mount) {
  return mount.HoldsData() || mount.Is(model::Mount::Kind::kFolder);
}

// `by_default` stands in for the label `swarm.rebalance` if the service does not have it.
bool IsMovable(const pb::Service& stored, bool by_default, WallTime now) {
  const model::Service service = model::Of(stored);
  // A joiner moves only with its owner.
  if (model::Joins(service)) return false;
  return service.Get(option::kRebalance).value_or(by_default) && CheckLabels(stored.spec()).ok() &&
         stored.spec().has_replicated() && !service.restart().never() && !stored.pending_delete() &&
         automation::UpdateStateOf(stored, now) == automation::UpdateState::kNone;
}

}  // namespace

Status CheckLabels(const pb::ServiceSpec& spec) {
  return model::OptionCheck(model::Of(spec), "rebalancer").Finish();
}

bool MayMove(const pb::Service& service, WallTime now) {
  // The move would restart its joiners too, and they may be tied to the node.
  if (model::Of(service).Has(option::kShares)) return false;
  // A task that is meant to exit would repeat its work if it were moved.
  const bool runs_for_ever = model::Of(service).restart().when == model::Restart::When::kAlways;
  return IsMovable(
      service, runs_for_ever && std::ranges::none_of(model::Of(service).Mounts(), MayStayBehind),
      now);
}

bool MayReturn(const pb::Service& service, WallTime now) { return IsMovable(service, true, now); }

Pace PaceOf(const pb::ServiceSpec& spec) {
  Pace pace;
  Duration monitor = kDefaultMonitor;
  if (spec.has_update()) {
    const pb::UpdateConfig& update = spec.update();
    pace.parallelism = update.parallelism();
    pace.start_first = update.order() == pb::UpdateConfig::START_FIRST;
    if (update.has_monitor()) monitor = ToDuration(update.monitor());
    monitor = std::max(monitor, ToDuration(update.delay()));
  }
  // Nobody has asked for this move. A worker without visitors may rely on never running twice.
  const model::Service service = model::Of(spec);
  pace.start_first = pace.start_first || (service.MovesWithoutGap() && service.HasVisitors() &&
                                          !service.HoldsSomethingAlone());
  pace.watch = monitor;
  pace.stop = model::StopTimeoutOf(spec.task());
  return pace;
}

}  // namespace swarm::rebalancer
