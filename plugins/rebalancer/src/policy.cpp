#include "policy.h"

#include <algorithm>
#include <chrono>

#include "automation/labels.h"
#include "automation/update_state.h"
#include "base/task_times.h"
#include "slots/overlap.h"
#include "slots/standbys.h"

namespace swarm::rebalancer {
namespace {

constexpr Duration kDefaultMonitor = std::chrono::seconds(5);

// Returns whether a task mounts data that would probably stay behind on its node.
bool HasData(const pb::ServiceSpec& spec) {
  const auto& mounts = spec.task().container().mounts();
  return std::any_of(mounts.begin(), mounts.end(), [](const pb::Mount& mount) {
    return mount.type() == pb::Mount::BIND || mount.type() == pb::Mount::VOLUME ||
           mount.type() == pb::Mount::CLUSTER;
  });
}

// Returns whether the service's tasks are always restarted. A task that is meant to exit would
// repeat its work if it were moved.
bool RunsForEver(const pb::ServiceSpec& spec) {
  return !spec.task().has_restart() || spec.task().restart().condition() == pb::RestartPolicy::ANY;
}

// `by_default` stands in for the label `swarm.rebalance` if the service does not have it.
bool IsMovable(const pb::Service& service, bool by_default, WallTime now) {
  const pb::ServiceSpec& spec = service.spec();
  automation::Labels labels(spec, kPrefix);
  const bool wanted = labels.Flag("").value_or(by_default);
  return wanted && labels.Finish().ok() && spec.has_replicated() &&
         !slots::NeverRestarts(spec.task()) && !service.pending_delete() &&
         automation::UpdateStateOf(service, now) == automation::UpdateState::kNone;
}

}  // namespace

Status CheckLabels(const pb::ServiceSpec& spec) {
  automation::Labels labels(spec, kPrefix);
  (void)labels.Flag("");
  return labels.Finish();
}

bool MayMove(const pb::Service& service, WallTime now) {
  return IsMovable(service, !HasData(service.spec()) && RunsForEver(service.spec()), now);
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
  pace.start_first = pace.start_first || slots::MovesWithoutGap(spec);
  pace.watch = monitor;
  pace.stop = base::StopTimeoutOf(spec.task());
  return pace;
}

}  // namespace swarm::rebalancer
