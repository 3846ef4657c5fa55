#include "own_tasks_unit.h"

#include <algorithm>
#include <utility>

#include "base/task_times.h"
#include "conditions/task_notes.h"
#include "local_calls.h"
#include "model/lifecycle.h"
#include "swarm/times.h"
#include "task_io/processes.h"

namespace swarm::agent {
namespace {

constexpr std::size_t kEventsAtOnce = 128;
constexpr int kExitCodeOfKill = 137;
constexpr std::string_view kHealthy = "health_status: healthy";

template <class Interface>
Result<Interface*> FindInterface(const LocalCalls* calls, const std::string& task_id,
                                 const char* action) {
  if (calls == nullptr) return Status(Code::kUnavailable, "this node's agent is not running");
  SWARM_ASSIGN_OR_RETURN(Controller* const controller, calls->FindController(task_id));
  if (auto* offered = dynamic_cast<Interface*>(controller)) return offered;
  return Status(Code::kUnimplemented, "the executor of task " + task_id + " cannot " + action +
                                          "; the executors oci and process support this, and with "
                                          "the executor docker the Docker Engine answers");
}

}  // namespace

pb::Task OwnTasksUnit::Row::Parse() const {
  pb::Task out;
  // Parsing cannot fail: the agent has encoded both strings.
  (void)out.ParseFromString(*task);
  (void)out.mutable_status()->ParseFromString(status);
  SetTimestamp(created, out.mutable_meta()->mutable_created_at());
  return out;
}

void OwnTasksUnit::Attach(std::weak_ptr<Loop> loop, std::weak_ptr<LocalCalls> calls) {
  const std::lock_guard lock(mutex_);
  attached_ = true;
  loop_ = std::move(loop);
  calls_ = std::move(calls);
}

void OwnTasksUnit::Detach() {
  const std::lock_guard lock(mutex_);
  attached_ = false;
  loop_.reset();
  rows_.clear();
}

void OwnTasksUnit::SetNode(const pb::Node& node) {
  const std::lock_guard lock(mutex_);
  node_ = std::make_shared<const pb::Node>(node);
}

void OwnTasksUnit::Set(const std::string& id, std::shared_ptr<const std::string> task,
                       pb::TaskStatus status) {
  const pb::TaskState state = status.state();
  if (state < pb::STARTING) return;
  std::unique_lock lock(mutex_);
  Row& row = rows_[id];
  const WallTime stamp = base::BoundedTime(status.timestamp());
  const pb::TaskState before = std::exchange(row.state, state);
  if (before == pb::NEW) row.created = stamp;
  if (before == pb::NEW || (state == pb::STARTING && before != state)) row.started = stamp;
  const bool has_container = !status.container().container_id().empty();
  const bool is_new = has_container && row.container_id.empty();
  if (has_container) row.container_id = status.container().container_id();
  if (row.container_id.empty()) return;

  const bool was_running = row.running;
  row.running = state == pb::RUNNING ||
                (state == pb::STARTING && (was_running || status.container().pid() != 0));
  if (row.running) SetTimestamp(row.started, status.mutable_timestamp());
  status.mutable_container()->set_container_id(row.container_id);
  row.task = std::move(task);
  row.status = status.SerializeAsString();
  if (is_new)
    row.inherited_hostname =
        conditions::NoteOf(row.Parse().annotations(), conditions::SlotNote::kHostname);

  // The task may have exited before the agent saw it run.
  const bool exited_unseen =
      !was_running && has_container && before == pb::STARTING && state == pb::FAILED;
  if (is_new) AddEvent("create", row);
  if (exited_unseen || (row.running && !was_running)) AddEvent("start", row);
  // Add this event for every task, to avoid parsing the task here. ReadEvents drops the event if
  // the task has no health check.
  if (state == pb::RUNNING && before != state && status.container().pid() != 0)
    AddEvent(kHealthy, row);
  if (exited_unseen || (was_running && !row.running)) AddEvent("die", row);
  Notify(lock);
}

void OwnTasksUnit::Remove(const std::string& id) {
  std::unique_lock lock(mutex_);
  const auto gone = rows_.extract(id);
  if (gone.empty() || gone.mapped().container_id.empty()) return;
  Row& row = gone.mapped();
  if (row.running) {
    pb::TaskStatus status = row.Parse().status();
    status.mutable_container()->set_exit_code(kExitCodeOfKill);
    row.status = status.SerializeAsString();
    AddEvent("die", row);
  }
  AddEvent("destroy", row);
  Notify(lock);
}

void OwnTasksUnit::AddEvent(std::string_view action, const Row& row, int signal) {
  if (!attached_) return;
  // Log collectors read from the time of the "start" event, so that time must not be after the
  // task's first log line.
  const bool begins = action == "create" || action == "start";
  events_.push_back({action, begins ? row.started : clock_.Now(), row, signal});
  if (events_.size() <= kKeptEvents) return;
  events_.pop_front();
  ++dropped_events_;
}

void OwnTasksUnit::Notify(std::unique_lock<std::mutex>& lock) {
  const auto watchers = watchers_;
  lock.unlock();
  for (const auto& weak : watchers) {
    if (const auto changed = weak.lock()) (*changed)();
  }
}

std::shared_ptr<const pb::Node> OwnTasksUnit::Node() noexcept {
  const std::lock_guard lock(mutex_);
  return attached_ ? node_ : nullptr;
}

std::vector<pb::Task> OwnTasksUnit::List(std::string_view id_prefix) noexcept {
  std::vector<Row> found;
  std::unique_lock lock(mutex_);
  // Try an exact match first, to avoid a linear search: each client that follows logs looks up its
  // task by the full ID every second.
  auto range = rows_.equal_range(std::string(id_prefix));
  if (range.first == range.second) range = {rows_.begin(), rows_.end()};
  for (auto entry = range.first; entry != range.second; ++entry) {
    const auto& [id, row] = *entry;
    if (!attached_ || row.container_id.empty()) continue;
    if (id.starts_with(id_prefix) || row.container_id.starts_with(id_prefix) ||
        row.inherited_hostname == id_prefix)
      found.push_back(row);
  }
  lock.unlock();
  std::vector<pb::Task> out;
  out.reserve(found.size());
  for (const Row& row : found) out.push_back(row.Parse());
  return out;
}

own_tasks::Events OwnTasksUnit::ReadEvents(std::uint64_t first) noexcept {
  const std::lock_guard lock(mutex_);
  const std::uint64_t end = dropped_events_ + events_.size();
  own_tasks::Events out{{}, std::clamp(first, dropped_events_, end), first < dropped_events_};
  for (; out.next < end && out.events.size() < kEventsAtOnce; ++out.next) {
    const RecordedEvent& one = events_[out.next - dropped_events_];
    pb::Task task = one.row.Parse();
    if (one.action == kHealthy && !model::HasHealthCheck(task.spec())) continue;
    out.events.push_back({one.action, one.time, std::move(task), one.signal});
  }
  return out;
}

std::shared_ptr<void> OwnTasksUnit::Watch(Function<void()> changed) noexcept {
  const auto watcher = std::make_shared<Function<void()>>(std::move(changed));
  const std::lock_guard lock(mutex_);
  std::erase_if(watchers_, [](const auto& weak) { return weak.expired(); });
  watchers_.emplace_back(watcher);
  return watcher;
}

void OwnTasksUnit::RunOnAgentLoop(Function<void(LocalCalls*)> work) {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<Loop> loop = loop_.lock();
  const std::weak_ptr<LocalCalls> calls = calls_;
  lock.unlock();
  if (!loop) return work(nullptr);
  loop->Post([calls, work = std::move(work)]() mutable { work(calls.lock().get()); });
}

std::shared_ptr<ClientStream> OwnTasksUnit::OpenStream() noexcept {
  const auto ends = LocalStream::MakePair();
  RunOnAgentLoop([client = ends.second](LocalCalls* calls) {
    if (calls != nullptr) calls->ServeStream(client);
  });
  return ends.first;
}

std::shared_ptr<ClientStream> OwnTasksUnit::OpenLogs(const pb::SubscriptionMessage& what) noexcept {
  const auto ends = LocalStream::MakePair();
  RunOnAgentLoop([client = ends.second, what](LocalCalls* calls) {
    if (calls != nullptr) calls->ServeLogs(client, what);
  });
  return ends.first;
}

void OwnTasksUnit::Measure(const std::string& task_id,
                           Function<void(Result<TaskUsage>)> done) noexcept {
  RunOnAgentLoop([task_id, done = std::move(done)](const LocalCalls* calls) mutable {
    const auto source = FindInterface<UsageSource>(calls, task_id, "measure it");
    if (!source.ok()) return done(source.status());
    (*source)->Usage(std::move(done));
  });
}

void OwnTasksUnit::Signal(const std::string& task_id, int number,
                          Function<void(Status)> done) noexcept {
  RunOnAgentLoop([this, task_id, number, done = std::move(done)](const LocalCalls* calls) mutable {
    const auto task = FindInterface<task_io::TaskProcesses>(calls, task_id, "send it signals");
    if (!task.ok()) return done(task.status());
    (*task)->Signal(number, std::move(done));
    std::unique_lock lock(mutex_);
    const auto row = rows_.find(task_id);
    if (row != rows_.end() && row->second.running) AddEvent("kill", row->second, number);
    Notify(lock);
  });
}

void OwnTasksUnit::ListProcesses(const std::string& task_id,
                                 Function<void(Result<std::vector<int>>)> done) noexcept {
  RunOnAgentLoop([task_id, done = std::move(done)](const LocalCalls* calls) mutable {
    const auto task = FindInterface<task_io::TaskProcesses>(calls, task_id, "list its processes");
    if (!task.ok()) return done(task.status());
    (*task)->ListProcesses(std::move(done));
  });
}

}  // namespace swarm::agent
