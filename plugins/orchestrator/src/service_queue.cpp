#include "service_queue.h"

#include <chrono>
#include <utility>

#include "service/size.h"
#include "task_rules.h"

namespace swarm::orchestrator {
namespace {

// This many starting tasks (see IsStarting) keep the allocator and the scheduler busy, yet pass
// through both in a fraction of a second.
constexpr std::size_t kMostUnderWay = 1000;
// After this time, a starting task no longer counts against kMostUnderWay. It is blocked by
// something that reports no error, such as a plugin.
constexpr Duration kLongestStart = std::chrono::seconds(2);
// Commits wait while Run occupies the loop, so one call of Run (a turn) ends at either of these
// limits.
constexpr std::uint64_t kWorkPerTurn = 2000;
constexpr Duration kTimePerTurn = std::chrono::milliseconds(5);

// Whether a task that should run has no node yet, and no error that says what it waits for.
bool IsStarting(const Task& task) {
  return task.status.state < pb::ASSIGNED && IsWanted(task) && task.status.err.empty();
}

}  // namespace

ServiceQueue::Lane ServiceQueue::LaneOf(std::uint64_t size) {
  return size < services::kLargeService ? kSmall : kLarge;
}

void ServiceQueue::Add(const std::string& service_id, Kind kind, Work work) {
  Service& service = services_[service_id];
  service.works.push_back({kind, std::move(work)});
  if (service.works.size() == 1) Enqueue(service_id, service);
}

void ServiceQueue::Enqueue(const std::string& service_id, Service& service) {
  service.size = services::SizeOf(*context_.Read(), service_id);
  ready_.Push(service_id, service.size, static_cast<int>(service.works.front().kind));
  Arm();
}

void ServiceQueue::Writes(const std::string& service_id, std::size_t tasks) {
  Service& service = services_.at(service_id);
  under_way_[LaneOf(service.size)] += tasks;
  under_way_[LaneOf(service.size)] -= std::exchange(service.writing, tasks);
  work_ += tasks;
}

void ServiceQueue::Release(const std::string& service_id) {
  const auto found = services_.find(service_id);
  Service& service = found->second;
  under_way_[LaneOf(service.size)] -= std::exchange(service.writing, 0);
  service.works.pop_front();
  if (!service.works.empty()) return Enqueue(service_id, service);
  services_.erase(found);
  Arm();
}

void ServiceQueue::OnTask(const Event& event) {
  const bool removed = event.change == Change::kRemove;
  const TaskPtr& before = removed ? event.task : event.old_task;
  const bool starting = !removed && IsStarting(*event.task);
  if (starting == (before && IsStarting(*before))) return;
  const Task& task = *event.task;
  auto found = starting_.find(task.service_id);
  if (event.change == Change::kCreate) {
    if (found == starting_.end()) {
      const Lane lane = LaneOf(services::SizeOf(*context_.Read(), task.service_id));
      found = starting_.emplace(task.service_id, Starting{task.created_at, {}, lane, 0}).first;
    }
    found->second.last_made = context_.SteadyNow();
  }
  if (found == starting_.end() || task.created_at < found->second.first_made) {
    return;
  }
  Starting& service = found->second;
  if (starting) {
    ++service.tasks;
    ++under_way_[service.lane];
    return;
  }
  --under_way_[service.lane];
  if (--service.tasks == 0) starting_.erase(found);
  Arm();
}

void ServiceQueue::ForgetSlowTasks() {
  const SteadyTime oldest = context_.SteadyNow() - kLongestStart;
  std::erase_if(starting_, [this, oldest](const auto& entry) {
    const Starting& service = entry.second;
    if (service.last_made > oldest) return false;
    under_way_[service.lane] -= service.tasks;
    return true;
  });
}

void ServiceQueue::Arm() {
  if (ready_.empty() || std::exchange(armed_, true)) return;
  context_.loop().Post([this] { Run(); });
}

void ServiceQueue::Run() {
  const SteadyTime end = context_.SteadyNow() + kTimePerTurn;
  bool spent = false;
  for (work_ = 0; !spent; spent = work_ >= kWorkPerTurn || context_.SteadyNow() > end) {
    const auto turn =
        ready_.Pop([this](std::uint64_t size) { return under_way_[LaneOf(size)] < kMostUnderWay; });
    if (!turn) break;
    Service& service = services_.at(turn->item);
    Waiting next = std::move(service.works.front());
    const std::uint64_t before = work_;
    // A reconcile reads all tasks of the service.
    work_ += 1 + (next.kind == Kind::kReconcile ? service.size : 0);
    next.work([this, service_id = turn->item] { Release(service_id); });
    ready_.Charge(*turn, work_ - before);
  }
  armed_ = false;
  if (spent) return Arm();
  if (ready_.empty() || look_again_) return;
  look_again_ = context_.loop().After(kLongestStart / 8, [this] {
    const auto ended = std::exchange(look_again_, nullptr);
    ForgetSlowTasks();
    Arm();
  });
}

}  // namespace swarm::orchestrator
