#include "task_counts.h"

#include <tuple>
#include <utility>

#include "swarm/check.h"

namespace swarm::controlapi {
namespace {

TaskTally TallyOf(const Task& task) {
  const bool completed = task.status.state == pb::COMPLETE;
  const bool wanted =
      task.desired_state == pb::RUNNING || (task.desired_state == pb::COMPLETE && !completed);
  return {task.status.state == pb::RUNNING ? 1U : 0U, completed ? 1U : 0U, wanted ? 1U : 0U};
}

std::optional<std::uint64_t> IterationOf(const Task& task) {
  if (!task.extras || !task.extras->has_job_iteration) return std::nullopt;
  return task.extras->job_iteration;
}

bool CountAlike(const Task& a, const Task& b) {
  return TallyOf(a) == TallyOf(b) && IterationOf(a) == IterationOf(b) &&
         a.service_id == b.service_id;
}

void Add(const TaskTally& more, TaskTally& to) {
  to.running += more.running;
  to.completed += more.completed;
  to.wanted += more.wanted;
}

}  // namespace

TaskCounts::TaskCounts(Store& store, Runtime& runtime)
    : store_(store), loop_(runtime.NewLoop("control-counts", LoopKind::kShared)) {}

TaskCounts::~TaskCounts() {
  loop_->Stop();
  subscription_.reset();
}

// A store hands a change to the loops of its watchers before a view shows it, so what is posted
// after the view was seen runs after the change was counted.
void TaskCounts::WhenCounted(Function<void(const TaskCounts&)> fn) {
  loop_->Post([this, fn = std::move(fn)]() mutable {
    if (!subscription_) CountAll();
    fn(*this);
  });
}

TaskTally TaskCounts::Of(const std::string& service_id,
                         std::optional<std::uint64_t> iteration) const {
  TaskTally out;
  const auto service = services_.find(service_id);
  if (service == services_.end()) return out;
  for (const auto& [of, tally] : service->second) {
    if (!iteration || of == iteration) Add(tally, out);
  }
  return out;
}

void TaskCounts::CountAll() {
  services_.clear();
  ViewPtr view;
  std::tie(view, subscription_) = store_.ReadAndWatch(
      {{Table::kTask}}, *loop_, [this](const CommitPtr& commit) { OnCommit(*commit); });
  const Status found = view->FindTasks(By::All(), [this](const TaskPtr& task) {
    Count(*task, true);
    return true;
  });
  SWARM_CHECK(found.ok(), "every table can be walked");
}

void TaskCounts::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table != Table::kTask) continue;
    // A store need not know what a task was before.
    if (event.change == Change::kUpdate && !event.old_task) return CountAll();
    if (event.change == Change::kUpdate && CountAlike(*event.old_task, *event.task)) continue;
    if (event.change != Change::kCreate) {
      Count(event.change == Change::kUpdate ? *event.old_task : *event.task, false);
    }
    if (event.change != Change::kRemove) Count(*event.task, true);
  }
}

void TaskCounts::Count(const Task& task, bool in) {
  const TaskTally one = TallyOf(task);
  if (one == TaskTally()) return;
  const std::optional<std::uint64_t> iteration = IterationOf(task);
  Tallies& tallies = services_[task.service_id];
  TaskTally& tally = tallies[iteration];
  if (in) return Add(one, tally);
  tally.running -= one.running;
  tally.completed -= one.completed;
  tally.wanted -= one.wanted;
  if (tally != TaskTally()) return;
  tallies.erase(iteration);
  if (tallies.empty()) services_.erase(task.service_id);
}

}  // namespace swarm::controlapi
