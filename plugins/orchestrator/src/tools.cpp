#include "tools.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "service/limits.h"
#include "slots/stops.h"
#include "swarm/times.h"

namespace swarm::orchestrator {
namespace {

// Whether the service has got a new version since the task's slot was given up. The orchestrator's
// own writes leave a status of the update. An old version may be one that an earlier release has
// passed over, and an upgrade must start nothing.
bool IsDeployedAgain(const pb::Service& service, const Task& last, const Reader& reader,
                     WallTime now) {
  constexpr Duration kRecentWrite = std::chrono::minutes(1);
  return !HasDoneItsWork(service, last) && !service.has_update_status() &&
         service.spec_version().index() != last.spec_version &&
         service.meta().version().index() > last.version &&
         ToWallTime(service.meta().updated_at()) > now - kRecentWrite &&
         IsUpToDate(service, last, reader);
}

}  // namespace

std::uint64_t Tools::Creatable(const pb::Service& service, std::uint64_t existing,
                               std::uint64_t missing) {
  // The largest portions are followed by a pause, because they are long turns of the loop.
  constexpr std::uint64_t kMostTasks = 10'000;
  constexpr std::uint64_t kMostBytes = std::uint64_t{32} << 20;
  if (missing == 0) return 0;
  const std::size_t bytes = services::TaskBytes(service.spec(), *context.Read());
  const std::uint64_t allowed = services::AllowedTasks(bytes);
  const std::uint64_t room = allowed - std::min(allowed, existing);
  if (missing <= room) {
    over_limit.erase(service.id());
  } else if (!over_limit.contains(service.id())) {
    over_limit[service.id()] = context.logger().Raise(
        "service gets fewer tasks than it asks for; scale it down, or make it smaller",
        {{"service.id", service.id()},
         {"service", service.spec().annotations().name().substr(0, 64)},
         {"task.bytes", std::to_string(bytes)},
         {"limit", std::to_string(allowed)}});
  }
  const std::uint64_t most = std::min({missing, room, kMostTasks, kMostBytes / bytes});
  // Before each portion all tasks of the service are read, so portions grow with the service.
  const std::uint64_t portion = std::max<std::uint64_t>(kPortion, existing / 4);
  if (portion < most) unfinished.insert(service.id());
  return std::min(portion, most);
}

void Tools::LimitCreations(const pb::Service& service, std::uint64_t existing,
                           std::vector<Op>& ops) {
  const auto creations =
      std::stable_partition(ops.begin(), ops.end(), [](const Op& op) { return !op.creates(); });
  const std::uint64_t kept =
      Creatable(service, existing, static_cast<std::uint64_t>(ops.end() - creations));
  ops.erase(creations + static_cast<std::ptrdiff_t>(kept), ops.end());
}

void Tools::Run(const ServicePtr& service, std::vector<Op> ops, Function<void(bool ok)> done) {
  if (ops.empty()) return done(true);
  queue.Writes(service->id(), ops.size());
  writes.Add({service, parts.For(service, cluster), std::move(ops),
              [this, service, done = std::move(done)](bool ok) mutable {
                if (!ok) unfinished.erase(service->id());
                done(ok);
              }});
}

Slot Tools::Updatable(const pb::Service& service, const Slot& tasks) {
  Slot wanted;
  for (const TaskPtr& task : tasks) {
    if (IsWanted(*task)) wanted.push_back(task);
  }
  if (!wanted.empty()) return wanted;
  if (service.update_status().state() == pb::UpdateStatus::ROLLBACK_STARTED) return {};
  const TaskPtr last = LastOf(service, tasks, *context.Read());
  if (last && slots::IsVacated(*last)) return {};
  // Already on its way out of the cluster: nothing of it is left to update.
  if (!last || last->desired_state >= pb::REMOVE || restarts.ShouldRestart(*last)) return {};
  return IsDeployedAgain(service, *last, *context.Read(), context.Now()) ? Slot() : Slot{last};
}

}  // namespace swarm::orchestrator
