#include "worker.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <tuple>
#include <unordered_set>
#include <utility>

#include "attachment/service_names.h"
#include "base/canonical_bytes.h"
#include "conditions/task_notes.h"
#include "conditions/task_status.h"
#include "model/hooks.h"
#include "model/service.h"
#include "swarm/placement.h"
#include "swarm/task.h"
#include "template/expand.h"

namespace swarm::agent {
namespace {

using conditions::SlotVolumes;

// The task without what changes while it runs.
std::string Encode(const pb::Task& task) {
  pb::Task plain = task;
  plain.clear_status();
  plain.clear_meta();
  return base::CanonicalBytes(plain);
}

// The status without what a manager adds.
std::string AsReported(pb::TaskStatus status) {
  status.clear_applied_by();
  status.clear_applied_at();
  return status.SerializeAsString();
}

// The mounts of cluster volumes, by their places in the list, and the volumes chosen for them.
Result<std::vector<std::pair<int, std::string>>> ClusterMountsOf(const pb::Task& task) {
  std::vector<std::pair<int, std::string>> out;
  const std::vector<model::Mount> mounts = model::Of(task).Mounts();
  for (int i = 0; i < std::ssize(mounts); ++i) {
    if (!mounts[i].Is(model::Mount::Kind::kCluster)) continue;
    const pb::Mount& mount = mounts[i].spec();
    const auto chosen = std::ranges::find_if(task.volumes(), [&mount](const auto& attached) {
      return attached.source() == mount.source() && attached.target() == mount.target();
    });
    if (chosen == task.volumes().end()) {
      return Status(Code::kFailedPrecondition,
                    fmt::format("the manager has chosen no cluster volume for {} at {}",
                                mount.source(), mount.target()));
    }
    out.emplace_back(i, chosen->id());
  }
  return out;
}

bool MayRun(pb::TaskState state) { return state >= pb::STARTING && state <= pb::RUNNING; }

}  // namespace

Worker::Worker(Parts parts)
    : parts_(std::move(parts)),
      sharing_(std::make_shared<VolumeSharing>(
          parts_.loop, parts_.weak_loop, VolumeStoresOf(parts_.executors),
          [this](const std::string& id, bool changed) { ReviewTask(id, changed); })),
      guard_(std::make_shared<DataGuard>(parts_.loop, parts_.weak_loop, parts_.clock,
                                         VolumeStoresOf(parts_.executors),
                                         [this](const std::string& id) { Continue(id); })) {}

pb::Task Worker::Entry::Parse() const {
  pb::Task task;
  // It was parsed or encoded before.
  (void)task.ParseFromString(*data);
  return task;
}

void Worker::Restore(StoredTasks tasks) {
  for (auto& [id, stored] : tasks) RestoreEntry(id, &stored);
  AdoptSlotVolumes();
  for (const auto& [id, stored] : tasks) {
    const auto found = tasks_.find(id);
    if (found == tasks_.end()) continue;
    Entry& entry = found->second;
    // The stored state may be older than the task's start.
    if (!strays_ && !IsTerminal(entry.status.state()) &&
        !HasExecutor(parts_.executors, entry.executor)) {
      strays_ = std::make_unique<StrayTasks>(parts_.files);
    }
    Resolve(id, &entry, entry.Parse());
    // Its removal was under way when the node stopped.
    if (!stored.assigned) Remove(id);
  }
  strays_.reset();
  // Only now is it known which tasks hold their slots.
  for (const auto& [id, stored] : tasks) Begin(id);
}

void Worker::RestoreEntry(const std::string& id, StoredTask* stored) {
  pb::Task task;
  pb::TaskStatus status;
  if (!task.ParseFromString(stored->task) || !status.ParseFromString(stored->status)) {
    parts_.log.Error("A stored task cannot be read", {{"task.id", id}});
    parts_.writer->Append({TaskRecord::Kind::kForgotten, id, ""});
    return;
  }
  Entry& entry = tasks_[id];
  CountTasks();
  conditions::AgentNotes notes = conditions::TakeAgentNotes(&task, &stored->task);
  entry.executor = std::move(notes.executor);
  entry.slot_volumes = notes.slot_volumes;
  entry.external = notes.external;
  entry.hooks = notes.hooks;
  entry.boot_id = std::move(notes.boot);
  if (notes.restarts > 0) {
    entry.restarts = std::make_unique<Restarts>();
    entry.restarts->history.count = notes.restarts;
  }
  entry.data = std::make_shared<const std::string>(std::move(stored->task));
  entry.status = std::move(status);
  const pb::ContainerSpec& container = task.spec().container();
  entry.lacks_login =
      container.has_pull_options() && container.pull_options().registry_auth().empty();
  if (entry.executor.empty()) {
    entry.executor = InferExecutor(parts_.executors, task, entry.status);
    Store(id, entry);
  }
  if (!entry.external && stored->assigned && IsExternal(entry.executor)) {
    entry.external = true;
    Store(id, entry);
  }
  // An earlier release has stored it.
  if (entry.boot_id.empty() && !parts_.boot_id.empty() && stored->assigned) {
    entry.boot_id = parts_.boot_id;
    Store(id, entry);
  }
}

// An earlier release may have started a task with anonymous volumes that end with it. The task's
// executor hands them to the slot. During an update, the slot gets those of the task that has come
// furthest, and else of the task that stays.
void Worker::AdoptSlotVolumes() {
  using Rank = std::tuple<bool, pb::TaskState, bool, std::uint64_t, std::string>;
  std::map<std::string, std::set<Rank, std::greater<>>> slots;
  for (const auto& [id, entry] : tasks_) {
    const bool adopts = entry.slot_volumes == SlotVolumes::kAdopt;
    if (!adopts && (entry.slot_volumes != SlotVolumes::kNo || IsTerminal(entry.status.state())))
      continue;
    const pb::Task task = entry.Parse();
    if (!GetsSlotVolumes(task, entry.executor)) continue;
    slots[SlotVolumesKey(task.service_id(), task.slot())].emplace(
        adopts, entry.status.state(), task.desired_state() <= pb::RUNNING,
        task.spec_version().index(), id);
  }
  for (const auto& [slot, ranks] : slots) {
    for (const Rank& rank : ranks) {
      const auto& id = std::get<std::string>(rank);
      Entry& entry = tasks_.at(id);
      const bool is_best = rank == *ranks.begin();
      if (entry.slot_volumes != SlotVolumes::kNo || (!is_best && entry.HasStarted())) continue;
      // A successor that has not started yet mounts what the slot adopts.
      entry.slot_volumes = is_best ? SlotVolumes::kAdopt : SlotVolumes::kYes;
      Store(id, entry);
    }
  }
}

void Worker::Apply(const pb::AssignmentsMessage& message) {
  if (refusing_) return;
  bool complete = message.type() == pb::AssignmentsMessage::COMPLETE;
  parts_.dependencies->Apply(message, complete);
  attachment::ForwardServiceNames(message, parts_.networks);
  // Before the tasks, which must not take a volume that is on its way out.
  parts_.volumes->Apply(message, complete);
  const bool compare = complete && std::exchange(compare_statuses_, false);
  std::unordered_set<std::string_view> listed;
  // These come last, so that they find the earlier tasks of their slots stopping.
  std::vector<const pb::Task*> wanted;
  for (const auto& change : message.changes()) {
    if (!change.assignment().has_task()) continue;
    const pb::Task& task = change.assignment().task();
    if (change.action() == pb::AssignmentChange::UPDATE) {
      listed.insert(task.id());
      if (compare) ReportIfMissed(task);
      if (task.desired_state() < pb::SHUTDOWN) {
        wanted.push_back(&task);
      } else {
        Assign(task);
      }
    } else if (!complete) {
      Remove(task.id());
    }
  }
  if (complete) {
    std::vector<std::string> gone;
    for (const auto& [id, entry] : tasks_) {
      if (!listed.contains(id)) gone.push_back(id);
    }
    for (const std::string& id : gone) Remove(id);
  }
  for (const pb::Task* task : wanted) Assign(*task);
  if (!complete) return;
  ResumeAfterBoot();
  TellKeepers();
  TellNetworks();
}

// Executors then find what earlier lives of this node have left behind.
void Worker::TellKeepers() {
  for (const auto& [name, executor] : parts_.executors) {
    auto* keeper = dynamic_cast<TaskKeeper*>(executor);
    if (!keeper) continue;
    std::vector<std::string> ids;
    for (const auto& [id, entry] : tasks_) {
      // A task without a controller has failed, but may still run from before a restart.
      if (entry.runner) ids.push_back(id);
    }
    for (const auto& [id, runner] : ending_) ids.push_back(id);
    for (const std::string& id : adopting_) {
      if (!ending_.contains(id)) ids.push_back(id);
    }
    keeper->Retain(std::move(ids));
  }
}

// Of those that end from now on they hear one by one.
void Worker::TellNetworks() {
  if (!parts_.networks || std::exchange(networks_told_, true)) return;
  std::vector<std::string> ids;
  for (const auto& [id, entry] : tasks_) {
    if (IsTerminal(entry.status.state())) continue;
    ids.push_back(entry.container_id.empty() ? id : entry.container_id);
  }
  for (const auto& [id, runner] : ending_) ids.push_back(id);
  parts_.networks->Retain(std::move(ids));
}

void Worker::Assign(const pb::Task& task) {
  if (!task.node_id().empty() && task.node_id() != parts_.node_id) {
    // Its status would have all our reports refused.
    parts_.log.Warn("A task of another node was assigned here", {{"task.id", task.id()}});
    return;
  }
  if (ending_.contains(task.id())) return;
  auto data = std::make_shared<const std::string>(Encode(task));
  auto [found, fresh] = tasks_.try_emplace(task.id());
  CountTasks();
  Entry& entry = found->second;
  // What runs here knows its status better than the manager does.
  if (fresh) {
    entry.status = task.status();
    entry.boot_id = parts_.boot_id;
    entry.executor = ChooseExecutor(parts_.executors, task);
    if (GetsSlotVolumes(task, entry.executor)) entry.slot_volumes = SlotVolumes::kYes;
    entry.external = IsExternal(entry.executor);
  }
  bool same = !std::exchange(entry.lacks_login, false) && !fresh && *entry.data == *data;
  if (same && entry.runner) return;
  entry.data = std::move(data);
  if (!same) Store(task.id(), entry);
  Show(task.id(), entry);
  if (task.desired_state() >= pb::SHUTDOWN) {
    for (const auto& step : StepsOf(task.id())) step->SetStopping(task.id(), task.desired_state());
  }
  if (entry.runner) return UpdateRunner(entry, task);
  Resolve(task.id(), &entry, task);
  Begin(task.id());
}

bool Worker::GetsSlotVolumes(const pb::Task& task, const std::string& executor) const {
  const model::Workload service = model::Of(task);
  const bool is_temporary = service.IsJob() && !service.Value(option::kLendsVolumes);
  if (task.service_id().empty() || is_temporary || service.IsDisposable()) return false;
  return std::ranges::count(VolumeStoresOf(parts_.executors), executor, &NamedStore::executor) > 0;
}

bool Worker::IsExternal(const std::string& executor) const {
  return std::ranges::any_of(parts_.executors, [&executor](const auto& one) {
    return one.first == executor && HasExternalTasks(one.second);
  });
}

void Worker::ReviewTask(const std::string& id, bool changed) {
  const auto found = tasks_.find(id);
  if (found == tasks_.end() || !found->second.runner) return;
  pb::Task task;
  if (!changed || !task.ParseFromString(*found->second.data)) return Continue(id);
  task.set_desired_state(found->second.runner->desired());
  UpdateRunner(found->second, task);
}

void Worker::UpdateRunner(const Entry& entry, const pb::Task& task) {
  auto copy = std::make_unique<pb::Task>(task);
  *copy->mutable_status() = entry.status;
  if (Status localized = Localize(entry, copy.get()); !localized.ok()) {
    parts_.log.Error("The templates in a task's new version cannot be expanded",
                     {{"task.id", task.id()}, {"error", localized.ToString()}});
    *copy->mutable_spec() = task.spec();
  }
  entry.runner->Update(std::move(copy));
}

void Worker::Resolve(const std::string& id, Entry* entry, pb::Task task) {
  if (entry->executor == kLostExecutor && IsTerminal(entry->status.state())) return;
  if (parts_.observer && !IsTerminal(entry->status.state()) && !task.networks().empty()) {
    parts_.observer->OnTask(task);
    if (task.spec().has_attachment()) return AcceptAttachment(id, entry, task);
  }
  *task.mutable_status() = entry->status;
  pb::TaskState desired = task.desired_state();
  const pb::TaskStatus before = entry->status;
  pb::TaskStatus status = before;
  // The steps must see the mounts as they were written, also after a restart of the task.
  entry->copies = nullptr;
  entry->lent = nullptr;
  auto controller = MakeController(*entry, &task);
  if (controller.ok()) {
    ApplyResolved(&status);
    MarkMissingExecutor(!HasExecutor(parts_.executors, entry->executor), &status);
  } else if (!IsTerminal(before.state()) || HasExecutor(parts_.executors, entry->executor)) {
    ApplyUnresolved(controller.status(), &status);
  }
  StampIfChanged(before, parts_.clock.Now(), &status);
  SetStatus(id, status);
  if (!controller.ok()) {
    // If the executor comes back, it is to remove what is left of the task.
    if (before.state() <= pb::RUNNING && !HasExecutor(parts_.executors, entry->executor)) {
      entry->executor = kLostExecutor;
      Store(id, *entry);
    }
    return;
  }
  const bool stray = !HasExecutor(parts_.executors, entry->executor);
  entry->reboot = std::make_shared<RebootStep>();
  entry->lent = MakeLentVolumes(*entry, task);
  const auto all_copies = [this] {
    std::vector<const ProjectCopies*> out;
    for (const auto& [other_id, other] : tasks_) {
      if (other.copies) out.push_back(other.copies.get());
    }
    return out;
  };
  entry->copies = ProjectCopies::For(
      task, {scope_, parts_.images, VolumeStoresOf(parts_.executors), entry->executor,
             std::bind_front(&Worker::ReviewTask, this, id), all_copies});
  TaskSteps steps = MakeSteps(*entry, task);
  if (!IsTerminal(status.state())) {
    const TaskStep::Circumstances circumstances{.executor = entry->executor,
                                                .stray = stray,
                                                .prepared = status.state() >= pb::READY,
                                                .may_run = stray || MayRun(status.state()),
                                                .restarted = entry->restart_count() > 0};
    for (const auto& step : steps) step->Add(task, circumstances);
  }
  TaskRunner::Parts parts{parts_.loop,
                          parts_.weak_loop,
                          scope_,
                          parts_.clock,
                          parts_.log.With("task.id", id),
                          parts_.options.retry_initial,
                          parts_.options.retry_maximum,
                          id,
                          std::move(steps),
                          stray,
                          [this, id](const pb::TaskStatus& changed) { SetStatus(id, changed); },
                          [this, id](const pb::TaskStatus& changed) { SetProgress(id, changed); }};
  entry->runner = std::make_shared<TaskRunner>(std::move(parts), std::move(*controller), desired,
                                               std::move(status));
}

void Worker::Begin(const std::string& id) {
  const auto found = tasks_.find(id);
  if (found == tasks_.end() || !found->second.runner) return;
  FollowMachine(found->second);
  // The node has restarted during the removal, and the task's output is still to be kept.
  if (found->second.runner->desired() == pb::REMOVE)
    UpdateRunner(found->second, found->second.Parse());
  found->second.runner->Begin();
  parts_.touched(id);
}

void Worker::AcceptAttachment(const std::string& id, Entry* entry, const pb::Task& task) {
  entry->container_id = task.spec().attachment().container_id();
  pb::TaskStatus status = entry->status;
  status.set_state(pb::RUNNING);
  status.set_message(conditions::TextOf(conditions::TaskReason::kStarted));
  if (StampIfChanged(entry->status, parts_.clock.Now(), &status)) SetStatus(id, status);
}

Result<std::unique_ptr<Controller>> Worker::MakeController(const Entry& entry, pb::Task* task) {
  if (strays_ && !IsTerminal(entry.status.state()) &&
      !HasExecutor(parts_.executors, entry.executor)) {
    if (auto stray = strays_->Control(*task, entry.executor, parts_.weak_loop.lock())) {
      parts_.log.Warn("Stopping a task whose executor this node no longer has",
                      {{"task.id", task->id()}, {"executor", entry.executor}});
      return stray;
    }
    if (entry.external && entry.status.state() >= pb::STARTING)
      return HoldExternalTask(*task, entry.executor, parts_.weak_loop.lock());
  }
  SWARM_ASSIGN_OR_RETURN(Executor * executor,
                         FindExecutor(parts_.executors, entry.executor, entry.status.state()));
  SWARM_RETURN_IF_ERROR(Localize(entry, task));
  return executor->NewController(
      *task, std::make_shared<TaskDependencies>(parts_.dependencies, *task, entry.data, node_));
}

void Worker::Store(const std::string& id, const Entry& entry) {
  std::string bytes = *entry.data + conditions::Encode({.executor = entry.executor,
                                                        .slot_volumes = entry.slot_volumes,
                                                        .external = entry.external,
                                                        .boot = entry.boot_id,
                                                        .restarts = entry.restart_count(),
                                                        .hooks = entry.hooks});
  parts_.writer->Append({TaskRecord::Kind::kTask, id, std::move(bytes)});
}

void Worker::Continue(const std::string& id) {
  const auto found = tasks_.find(id);
  if (found != tasks_.end() && found->second.runner) found->second.runner->Continue();
}

Status Worker::Localize(const Entry& entry, pb::Task* task) const {
  // Before templates are expanded: the manager has chosen by the mounts as they were written.
  SWARM_ASSIGN_OR_RETURN(const auto chosen, ClusterMountsOf(*task));
  SWARM_RETURN_IF_ERROR(Expand(task));
  for (const auto time : {model::HookTime::kPostStart, model::HookTime::kPreStop})
    SWARM_RETURN_IF_ERROR(model::HooksOf(time, task->spec().container()).status());
  if (task->spec().has_container())
    model::RemoveHookVariables(task->mutable_spec()->mutable_container());
  for (const auto& [index, volume_id] : chosen) {
    pb::Mount* mount = task->mutable_spec()->mutable_container()->mutable_mounts(index);
    mount->set_type(pb::Mount::BIND);
    mount->set_source(parts_.volumes->PathOf(volume_id));
  }
  if (entry.slot_volumes != SlotVolumes::kNo) conditions::Set(entry.slot_volumes, task);
  if (entry.lent) entry.lent->Apply(task);
  sharing_->Apply(task);
  if (entry.copies) entry.copies->Apply(task);
  namespaces_->Apply(task);
  return {};
}

Status Worker::Expand(pb::Task* task) const {
  if (!task->spec().has_container()) return {};
  return templates::ExpandContainer(templates::ContextOf(*task, node_.get()),
                                    task->mutable_spec()->mutable_container());
}

void Worker::SetStatus(const std::string& id, const pb::TaskStatus& status) {
  auto found = tasks_.find(id);
  if (found == tasks_.end()) return;
  Entry& entry = found->second;
  entry.status = status;
  entry.changed = parts_.clock.SteadyNow();
  entry.MentionRestarts();
  if (IsTerminal(status.state()) && parts_.observer) parts_.observer->OnTaskEnded(id);
  for (const auto& step : StepsOf(id)) step->SetState(id, status.state());
  parts_.writer->Append({TaskRecord::Kind::kStatus, id, entry.status.SerializeAsString()});
  Show(id, entry);
  parts_.report(id, entry.status);
  parts_.touched(id);
  if (!IsTerminal(status.state())) return;
  EndInSteps(id);
  PlanRestart(id);
}

void Worker::Show(const std::string& id, const Entry& entry) {
  if (!parts_.own_tasks || entry.status.state() < pb::STARTING) return;
  pb::TaskStatus status = entry.status;
  // A task starts until it is healthy, and its controller does not say when its process begins.
  const bool starting = status.state() == pb::STARTING;
  Controller* const controller = starting && entry.runner ? entry.runner->controller() : nullptr;
  if (controller != nullptr) {
    ApplyObservation({}, controller->ContainerStatus(), controller->PortStatus(), &status);
  }
  if (starting && status.container().pid() == 0) launching_.insert(id);
  parts_.own_tasks->Set(id, entry.data, std::move(status));
  PollLaunches();
}

void Worker::PollLaunches() {
  if (launching_.empty() || launch_timer_) return;
  // Thousands of tasks may wait for long, so at most 1,000 are asked in a second.
  const std::chrono::milliseconds pause(std::max<std::size_t>(100, launching_.size()));
  launch_timer_ = parts_.loop.After(pause, [this] {
    for (const std::string& task_id : std::exchange(launching_, {})) {
      const auto found = tasks_.find(task_id);
      if (found == tasks_.end() || !found->second.runner) continue;
      if (found->second.status.state() == pb::STARTING) Show(task_id, found->second);
    }
    const auto fired = std::move(launch_timer_);
    PollLaunches();
  });
}

void Worker::SetProgress(const std::string& id, const pb::TaskStatus& status) {
  const auto found = tasks_.find(id);
  // The managers know a restarted task as running.
  if (found != tasks_.end() && found->second.restart_count() == 0) parts_.report(id, status);
}

std::vector<std::string> Worker::TaskIds() const {
  std::vector<std::string> out;
  for (const auto& [id, entry] : tasks_) out.push_back(id);
  return out;
}

std::optional<LogTask> Worker::FindTask(const std::string& id) const {
  const auto found = tasks_.find(id);
  if (found == tasks_.end()) return std::nullopt;
  const Entry& entry = found->second;
  pb::Task task;
  if (!task.ParseFromString(*entry.data)) return std::nullopt;
  return LogTask{id, std::move(*task.mutable_service_id()), entry.status.state(),
                 entry.runner ? entry.runner->log_source() : nullptr};
}

Result<Controller*> Worker::FindController(const std::string& id) const {
  const auto found = tasks_.find(id);
  if (found == tasks_.end()) {
    return Status(Code::kFailedPrecondition,
                  "task " + id + " is not running: its node does not have it");
  }
  const Entry& entry = found->second;
  const pb::TaskState state = entry.status.state();
  if (state < pb::STARTING || IsTerminal(state)) {
    return Status(Code::kFailedPrecondition,
                  "task " + id + " is not running: its state is " + pb::TaskState_Name(state));
  }
  if (entry.runner && entry.runner->controller()) return entry.runner->controller();
  return Status(Code::kFailedPrecondition, "task " + id + " is run by no executor of its node");
}

UsageSources Worker::UsageSourcesOfTasks() const {
  UsageSources sources;
  for (const auto& [id, entry] : tasks_) {
    if (!entry.runner || entry.status.state() != pb::RUNNING) continue;
    if (auto* source = dynamic_cast<UsageSource*>(entry.runner->controller()))
      sources.emplace_back(id, source);
  }
  return sources;
}

std::string Worker::ServiceNameOf(const std::string& id) const {
  const auto found = tasks_.find(id);
  return found == tasks_.end() ? "" : found->second.Parse().service_annotations().name();
}

bool Worker::AwaitsClient(const std::string& id) const {
  const auto found = tasks_.find(id);
  return found != tasks_.end() && found->second.status.state() == pb::STARTING &&
         model::Of(found->second.Parse()).NeedsClient();
}

void Worker::ReportIfMissed(const pb::Task& stored) {
  const auto found = tasks_.find(stored.id());
  if (found == tasks_.end()) return;
  const pb::TaskStatus& status = found->second.status;
  if (AsReported(status) != AsReported(stored.status())) parts_.report(stored.id(), status);
}

void Worker::Remove(const std::string& id) {
  auto entry = tasks_.extract(id);
  if (entry.empty()) return;
  CountTasks();
  parts_.forget(id);
  if (parts_.own_tasks) parts_.own_tasks->Remove(id);
  if (parts_.observer) parts_.observer->OnTaskEnded(id);
  if (!entry.mapped().runner) {
    parts_.writer->Append({TaskRecord::Kind::kForgotten, id, ""});
    return;
  }
  for (const auto& step : entry.mapped().runner->steps()) step->SetStopping(id, pb::REMOVE);
  // Its hooks can store nothing once it has no entry.
  if (Entry& last = entry.mapped();
      last.HasStarted() && !IsTerminal(last.status.state()) &&
      model::HasHooks(model::HookTime::kPreStop, last.Parse().spec().container())) {
    last.hooks = conditions::HookProgress::kPreStopBegun;
    Store(id, last);
  }
  parts_.writer->Append({TaskRecord::Kind::kReleased, id, ""});
  if (entry.mapped().slot_volumes == SlotVolumes::kAdopt && !refusing_) adopting_.insert(id);
  EndRunner(id, std::move(entry.mapped().runner), true);
}

void Worker::EndRunner(const std::string& id, std::shared_ptr<TaskRunner> runner, bool remove) {
  parts_.going(id);
  auto& slot = ending_[id];
  slot = std::move(runner);
  slot->Close(remove, [weak = weak_from_this(), id, remove] {
    if (auto self = weak.lock()) self->OnEnded(id, remove);
  });
}

void Worker::OnEnded(const std::string& id, bool remove) {
  if (remove) {
    if (!ending_.at(id)->removal_failed()) adopting_.erase(id);
    if (!adopting_.contains(id)) parts_.writer->Append({TaskRecord::Kind::kForgotten, id, ""});
    EndInSteps(id);
  }
  // The runner is still on the stack.
  auto runner = ending_.extract(id);
  parts_.loop.Post([runner = std::move(runner.mapped())] {});
  if (!ending_.empty()) return;
  for (auto& done : std::exchange(when_ended_, {})) done();
}

void Worker::Leave(Function<void()> done) {
  refusing_ = leaving_ = true;
  while (!tasks_.empty()) Remove(std::string(tasks_.begin()->first));
  if (ending_.empty()) return done();
  when_ended_.push_back(std::move(done));
}

void Worker::Close(Function<void()> done) {
  refusing_ = true;
  // Their entries stay, for what still becomes known of them.
  for (auto& [id, entry] : tasks_) {
    if (entry.runner) EndRunner(id, std::exchange(entry.runner, nullptr), false);
  }
  if (ending_.empty()) return done();
  when_ended_.push_back(std::move(done));
}

}  // namespace swarm::agent
