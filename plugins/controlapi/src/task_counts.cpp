#include "task_counts.h"

#include <algorithm>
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

bool IsStuck(const Task& task) {
  const pb::TaskState state = task.status.state;
  return !task.status.err.empty() && task.desired_state <= pb::COMPLETE && state != pb::RUNNING &&
         state != pb::COMPLETE;
}

bool HasFailed(const Task& task) {
  return task.status.state == pb::FAILED || task.status.state == pb::REJECTED;
}

bool CountAlike(const Task& a, const Task& b) {
  return TallyOf(a) == TallyOf(b) && IterationOf(a) == IterationOf(b) &&
         a.service_id == b.service_id && !IsStuck(a) && !IsStuck(b) && !HasFailed(b);
}

const std::string& ContainerOf(const Task& task) { return task.status.container->container_id; }

// Docker Engines choose the IDs of their containers. Our own executors use that of the task.
bool HasForeignContainer(const Task& task) {
  return task.status.container && !ContainerOf(task).empty() &&
         !ContainerOf(task).ends_with(task.id);
}

void Add(const TaskTally& more, TaskTally& to) {
  to.running += more.running;
  to.completed += more.completed;
  to.wanted += more.wanted;
}

}  // namespace

bool TaskCounts::BySlot::operator()(const TaskPtr& a, const TaskPtr& b) const {
  return std::tie(a->slot, a->id) < std::tie(b->slot, b->id);
}

bool TaskCounts::ByContainer::operator()(const TaskPtr& a, const TaskPtr& b) const {
  return std::tie(ContainerOf(*a), a->id) < std::tie(ContainerOf(*b), b->id);
}

bool TaskCounts::ByContainer::operator()(const TaskPtr& task, std::string_view id) const {
  return ContainerOf(*task) < id;
}

// The first count of a million tasks takes too long for a shared loop.
TaskCounts::TaskCounts(Store& store, Runtime& runtime)
    : store_(store), loop_(runtime.NewLoop("control-counts", LoopKind::kBlocking)) {}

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
  for (const auto& [of, tally] : service->second.tallies) {
    if (!iteration || of == iteration) Add(tally, out);
  }
  return out;
}

std::uint64_t TaskCounts::AllOf(const std::string& service_id) const {
  const auto service = services_.find(service_id);
  return service == services_.end() ? 0 : service->second.tasks;
}

std::vector<std::string> TaskCounts::Services() const {
  std::vector<std::string> ids;
  ids.reserve(services_.size());
  for (const auto& [id, service] : services_) ids.push_back(id);
  std::ranges::sort(ids);
  return ids;
}

TaskPtr TaskCounts::InTrouble(const std::string& service_id) const {
  const auto found = services_.find(service_id);
  if (found == services_.end()) return nullptr;
  const OfService& service = found->second;
  return service.stuck.empty() ? service.last_failed : *service.stuck.begin();
}

std::vector<TaskPtr> TaskCounts::WithContainer(std::string_view id_prefix, std::size_t most) const {
  std::vector<TaskPtr> found;
  for (auto task = containers_.lower_bound(id_prefix);
       task != containers_.end() && found.size() < most &&
       ContainerOf(**task).starts_with(id_prefix);
       ++task) {
    found.push_back(*task);
  }
  return found;
}

void TaskCounts::CountAll() {
  services_.clear();
  containers_.clear();
  ViewPtr view;
  std::tie(view, subscription_) =
      store_.ReadAndWatch({{Table::kTask, Table::kNode}}, *loop_,
                          [this](const CommitPtr& commit) { OnCommit(*commit); });
  running_.Begin(*view);
  const Status found = view->FindTasks(By::All(), [this](const TaskPtr& task) {
    OnChange(nullptr, task);
    return true;
  });
  SWARM_CHECK(found.ok(), "every table can be walked");
}

void TaskCounts::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    // A store need not know what a task was before.
    if (event.task && event.change == Change::kUpdate && !event.old_task) return CountAll();
    running_.Apply(event);
    if (event.table != Table::kTask) continue;
    event.change == Change::kRemove ? OnChange(event.task, nullptr)
                                    : OnChange(event.old_task, event.task);
  }
}

void TaskCounts::OnChange(const TaskPtr& before, const TaskPtr& after) {
  if (before && HasForeignContainer(*before)) containers_.erase(before);
  if (after && HasForeignContainer(*after)) containers_.insert(after);
  if (before && after && CountAlike(*before, *after)) return;
  if (before) CountOut(services_[before->service_id], before);
  if (after) CountIn(services_[after->service_id], after);
  const bool left = before && (!after || after->service_id != before->service_id);
  if (left && AllOf(before->service_id) == 0) services_.erase(before->service_id);
}

void TaskCounts::CountIn(OfService& service, const TaskPtr& task) {
  ++service.tasks;
  if (IsStuck(*task)) service.stuck.insert(task);
  if (HasFailed(*task) &&
      (!service.last_failed || TaskTimestamp(*service.last_failed) <= TaskTimestamp(*task))) {
    service.last_failed = task;
  }
  const TaskTally one = TallyOf(*task);
  if (one != TaskTally()) Add(one, service.tallies[IterationOf(*task)]);
}

void TaskCounts::CountOut(OfService& service, const TaskPtr& task) {
  --service.tasks;
  if (IsStuck(*task)) service.stuck.erase(task);
  const TaskTally one = TallyOf(*task);
  if (one == TaskTally()) return;
  TaskTally& tally = service.tallies[IterationOf(*task)];
  tally.running -= one.running;
  tally.completed -= one.completed;
  tally.wanted -= one.wanted;
  if (tally == TaskTally()) service.tallies.erase(IterationOf(*task));
}

}  // namespace swarm::controlapi
