// The part of Worker that gives each task its list of steps.
#include <fmt/core.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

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
      parts_.volume_users,  // no operation, such as an import, has locked its local volumes
      sharing_,             // it is known which executor has each of its local volumes
      parts_.volumes,       // its cluster volumes are mounted
      slots_,               // the earlier tasks of its slot have ended
      namespaces_,          // it is known whose namespaces it enters
      guard_,               // the last Check, because a task that passes it counts as a writer
      std::make_shared<HealthPause>(parts_.clock),
      MakeHooks(entry, task),
      // Only the process of a task on this node's networks is known to be on this machine.
      connected ? PortCheck::For(task, parts_.files) : nullptr,
      // The last AfterStart and the first BeforeStop, so that no request meets the other steps.
      connected ? std::make_shared<TaskConnection>(*parts_.networks, task) : nullptr,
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
