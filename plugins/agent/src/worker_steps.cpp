// The part of Worker that gives each task its list of steps.
#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gap_delay.h"
#include "health_pause.h"
#include "model/service.h"
#include "output_archive.h"
#include "port_check.h"
#include "task_connection.h"
#include "task_hooks.h"
#include "task_io/attachable.h"
#include "worker.h"

namespace swarm::agent {
namespace {

// A condition for the start that depends on what the worker stores about the task.
class StartCondition final : public TaskStep {
 public:
  explicit StartCondition(Function<Status(const std::string&, bool)> check)
      : check_(std::move(check)) {}
  Status Check(const std::string& task_id, bool starts) override { return check_(task_id, starts); }

 private:
  Function<Status(const std::string&, bool)> check_;
};

// Archives the task's logs before they are removed, unless the node leaves its cluster.
class KeepOutput final : public TaskStep {
 public:
  KeepOutput(OutputArchive& archive, std::shared_ptr<const std::string> data, const bool& leaving)
      : archive_(archive), data_(std::move(data)), leaving_(leaving) {}

  Async<Status> BeforeRemoval(TaskRunner& runner) override {
    pb::Task task;
    if (leaving_ || !task.ParseFromString(*data_)) co_return {};
    *task.mutable_status() = runner.status();
    task.set_desired_state(runner.desired());
    const Future<Status> kept;
    archive_.Keep(task, *runner.controller(), std::bind_front(kept.Callback(), Status()));
    co_return co_await kept;
  }

 private:
  OutputArchive& archive_;
  const std::shared_ptr<const std::string> data_;
  const bool& leaving_;
};

std::shared_ptr<TaskStep> MakeGapDelay(TaskNetworks* networks, std::shared_ptr<SlotOrder> slots,
                                       std::shared_ptr<SharedNamespaces> namespaces) {
  auto* const delays = dynamic_cast<attachment::ConnectionDelays*>(networks);
  if (delays == nullptr) return nullptr;
  return std::make_shared<GapDelay>(
      GapDelay::Parts{*delays, std::bind_front(&SlotOrder::SuccessorOf, std::move(slots)),
                      std::bind_front(&SharedNamespaces::NetworkOwnerOf, std::move(namespaces))});
}

}  // namespace

TaskSteps Worker::MakeSteps(const Entry& entry, const pb::Task& task) {
  const auto condition = [this](auto check) {
    return std::make_shared<StartCondition>(std::bind_front(check, this));
  };
  const bool connected = parts_.networks != nullptr && parts_.networks->Carries(task);
  TaskSteps steps = {
      entry.reboot,
      condition(&Worker::CheckLogin),
      condition(&Worker::CheckRestartIsStored),
      condition(&Worker::CheckAttachable),
      entry.lent,           // the volumes of its `volumes_from` exist
      parts_.volume_users,  // no operation, such as an import, has locked its local volumes
      sharing_,             // it is known which executor has each of its local volumes
      parts_.volumes,       // its cluster volumes are mounted
      slots_,               // the earlier tasks of its slot have ended
      namespaces_,          // it is known whose namespaces it enters
      guard_,               // the last Check, because a task that passes it counts as a writer
      // An exception: it may create a volume, which must not hide from the guard that data is lost.
      entry.copies,
      std::make_shared<HealthPause>(parts_.clock),
      MakeHooks(entry, task),
      // Only the process of a task on this node's networks is known to be on this machine.
      connected ? PortCheck::For(task, parts_.files) : nullptr,
      // It follows the other steps' AfterStart and precedes their BeforeStop, so that no request
      // meets them.
      connected ? std::make_shared<TaskConnection>(*parts_.networks, task) : nullptr,
      model::StackOf(task).empty() ? nullptr : MakeGapDelay(parts_.networks, slots_, namespaces_),
      parts_.archive ? std::make_shared<KeepOutput>(*parts_.archive, entry.data, leaving_)
                     : nullptr,
  };
  std::erase(steps, nullptr);
  return steps;
}

std::shared_ptr<TaskStep> Worker::MakeHooks(const Entry& entry, const pb::Task& task) {
  const pb::ContainerSpec& container = task.spec().container();
  if (!model::HasHooks(model::HookTime::kPostStart, container) &&
      !model::HasHooks(model::HookTime::kPreStop, container))
    return nullptr;
  // `task` is meant for the executor, and lacks the hooks. Its templates could be expanded.
  pb::Task whole = entry.Parse();
  (void)Expand(&whole);
  const auto store = [this, id = task.id()](conditions::HookProgress progress) {
    const auto found = tasks_.find(id);
    if (found == tasks_.end()) return;
    found->second.hooks = progress;
    Store(id, found->second);
  };
  return std::make_shared<TaskHooks>(
      TaskHooks::Parts{scope_, parts_.log.With("task.id", task.id()), entry.hooks, store,
                       [this] { return parts_.writer->written(); }},
      whole.spec().container());
}

std::shared_ptr<SharedNamespaces> Worker::MakeSharedNamespaces() {
  const auto runner_of = [this](const std::string& id) {
    const auto found = tasks_.find(id);
    return found == tasks_.end() ? nullptr : found->second.runner.get();
  };
  return std::make_shared<SharedNamespaces>(
      SharedNamespaces::Parts{parts_.loop, parts_.files, parts_.networks, runner_of,
                              std::bind_front(&Worker::ReviewTask, this)});
}

std::shared_ptr<LentVolumes> Worker::MakeLentVolumes(const Entry& entry, const pb::Task& task) {
  if (!LentVolumes::IsNeededBy(task)) return nullptr;
  return std::make_shared<LentVolumes>(
      LentVolumes::Parts{scope_, VolumeStoresOf(parts_.executors), entry.executor,
                         std::bind_front(&Worker::LenderTasksOf, this),
                         std::bind_front(&Worker::OnVolumesLent, this, task.id())},
      task);
}

std::vector<LentVolumes::LenderTask> Worker::LenderTasksOf(const std::string& service) const {
  std::vector<LentVolumes::LenderTask> out;
  for (const auto& [id, entry] : tasks_) {
    // Parsing all tasks would be slow.
    if (!entry.data->contains(service)) continue;
    pb::Task task = entry.Parse();
    if (task.service_annotations().name() != service) continue;
    const pb::TaskState state = entry.status.state();
    bool has_container = state == pb::RUNNING || state == pb::COMPLETE ||
                         (IsTerminal(state) && !entry.status.container().container_id().empty());
    if (state == pb::STARTING && entry.runner) {
      const auto container = entry.runner->controller()->ContainerStatus();
      has_container = container && container->pid() != 0;
    }
    out.push_back({std::move(task), has_container});
  }
  return out;
}

void Worker::OnVolumesLent(const std::string& id, bool changed) {
  const auto found = tasks_.find(id);
  if (changed && found != tasks_.end()) {
    // Backups, imports and removals must know that the task uses these volumes too.
    pb::Task task = found->second.Parse();
    (void)Localize(found->second, &task);
    (void)parts_.volume_users->End(id);
    parts_.volume_users->Add(task, {.executor = found->second.executor,
                                    .prepared = found->second.status.state() >= pb::READY});
  }
  ReviewTask(id, changed);
}

const TaskSteps& Worker::StepsOf(const std::string& id) const {
  static const TaskSteps kNone;
  if (const auto found = tasks_.find(id); found != tasks_.end() && found->second.runner)
    return found->second.runner->steps();
  const auto ending = ending_.find(id);
  return ending == ending_.end() ? kNone : ending->second->steps();
}

void Worker::EndInSteps(const std::string& id) {
  std::vector<std::string> waiting;
  for (const auto& step : StepsOf(id))
    std::ranges::move(step->End(id), std::back_inserter(waiting));
  for (const std::string& next : waiting) Continue(next);
}

Status Worker::CheckLogin(const std::string& id, bool /*starts*/) const {
  const Entry& entry = tasks_.at(id);
  // A task that has run here has its image.
  if (!entry.lacks_login || entry.restart_count() > 0) return Status::Ok();
  return {Code::kUnavailable, "waiting for a manager to send the registry login again"};
}

Status Worker::CheckAttachable(const std::string& id, bool starts) const {
  const Entry& entry = tasks_.at(id);
  if (!starts || dynamic_cast<task_io::Attachable*>(entry.runner->controller()) != nullptr ||
      !model::Of(entry.Parse()).IsOneOff()) {
    return Status::Ok();
  }
  return {Code::kUnimplemented,
          fmt::format("the executor {} cannot attach a client", entry.executor)};
}

}  // namespace swarm::agent
