#include "service/small_service_priority.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "service/size.h"

namespace swarm::services {
namespace {

// Large services work at least this many times as long as they pause.
constexpr int kWorkPerPause = 2;

// Its agent has reported, it says what it waits for, or it is not to run now.
bool NeedsNoPriority(const Task& task) {
  return task.status.state > pb::ASSIGNED || !task.status.err.empty() ||
         (task.desired_state != pb::RUNNING && task.desired_state != pb::COMPLETE);
}

}  // namespace

SmallServicePriority::SmallServicePriority(Loop& loop, Function<SteadyTime()> now,
                                           Function<void(bool)> set_paused)
    : loop_(loop), now_(std::move(now)), set_paused_(std::move(set_paused)), changed_(now_()) {}

void SmallServicePriority::OnCommit(const Commit& commit, const Reader& view) {
  if (!timeout_ && view.Count(Table::kTask) < kLeastTasks) return;
  for (const Event& event : commit.events) OnEvent(event, view);
  if (timeout_ && starting_.empty()) Resume();
  if (!timeout_ && !starting_.empty()) Pause();
}

void SmallServicePriority::OnEvent(const Event& event, const Reader& view) {
  if (event.table != Table::kService && event.table != Table::kTask) return;
  const std::string& id =
      event.task ? event.task->service_id : static_cast<const pb::Service&>(*event.object).id();
  if (event.change == Change::kRemove || (event.task && NeedsNoPriority(*event.task))) {
    starting_.erase(id);
  } else if (event.change == Change::kCreate) {
    const std::uint64_t size = SizeOf(view, id);
    if (size > 0 && size < kLargeService) starting_.insert(id);
  }
}

void SmallServicePriority::Pause() {
  const SteadyTime now = now_();
  budget_ = std::min(kLongestPause, budget_ + (now - std::exchange(changed_, now)) / kWorkPerPause);
  // A timeout that came late has overdrawn it.
  if (budget_ <= Duration::zero()) return starting_.clear();
  timeout_ = loop_.After(budget_, [this] { Resume(); });
  set_paused_(true);
}

void SmallServicePriority::Resume() {
  const auto ended = std::exchange(timeout_, nullptr);
  const SteadyTime now = now_();
  budget_ -= now - std::exchange(changed_, now);
  starting_.clear();
  set_paused_(false);
}

}  // namespace swarm::services
