#include "stray_tasks.h"

#include <poll.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <utility>
#include <vector>

#include "base/fd.h"
#include "base/strings.h"
#include "conditions/task_status.h"
#include "model/service.h"
#include "swarm/controller_base.h"
#include "swarm/times.h"
#include "volumes/delegating_store.h"
#include "volumes/store.h"

namespace swarm::agent {
namespace {

std::string ReadProcessFile(FileSystem& files, int pid, const char* name) {
  constexpr std::size_t kLongest = 4096;
  const auto file = files.Open("/proc/" + std::to_string(pid) + "/" + name, {});
  if (!file.ok()) return "";
  const auto text = (*file)->Read(0, kLongest);
  return text.ok() ? *text : "";
}

// `stat` reads "PID (NAME) STATE PARENT ...".
int ParentIn(const std::string& stat) {
  const std::size_t end = stat.rfind(") ");
  return end == std::string::npos || end + 4 > stat.size() ? 0 : std::atoi(stat.c_str() + end + 4);
}

// Returns the id of the task or container that a process supervises, or "".
std::string SupervisedBy(FileSystem& files, int pid, const std::string& stat) {
  const auto named = [&](const char* name) {
    return stat.starts_with(std::to_string(pid) + " (" + name + ") ");
  };
  const bool ours = named("swarm-task") || named("swarm-container");
  if (!ours && !named("containerd-shim") && !named("conmon")) return "";
  const std::vector<std::string> words = base::Split(ReadProcessFile(files, pid, "cmdline"), '\0');
  for (std::size_t i = 1; i < words.size(); ++i) {
    if (ours) return words[i].substr(words[i].rfind('/') + 1);
    if (words[i - 1] == "-id" || words[i - 1] == "-c") return words[i];
  }
  return "";
}

class StrayController final : public ControllerBase {
 public:
  StrayController(std::shared_ptr<Loop> loop, std::vector<base::Fd> processes, Duration grace,
                  const std::string& executor)
      : ControllerBase(std::move(loop)),
        processes_(std::move(processes)),
        grace_(grace),
        reason_("this node no longer has the task's executor \"" + executor + "\"") {}

  Status Update(const pb::Task& /*task*/) noexcept override { return Status::Ok(); }

 private:
  static constexpr Duration kInterval = std::chrono::milliseconds(100);

  void OnPrepare() override { OnWait(); }
  void OnStart() override { OnWait(); }
  void OnWait() override { Stop({Code::kAborted, "stopped, because " + reason_}); }
  void OnShutdown() override { Stop(Status::Ok()); }
  void OnTerminate() override { OnShutdown(); }
  void OnRemove() override { OnShutdown(); }

  void Stop(const Status& outcome) {
    std::erase_if(processes_, [](const base::Fd& process) {
      pollfd ended{process.get(), POLLIN, 0};
      return poll(&ended, 1, 0) == 1;
    });
    if (processes_.empty())
      return End(outcome.ok() ? StepResult::Ok() : StepResult::Failed(outcome));
    const int number = waited_ == Duration::zero() ? SIGTERM : waited_ >= grace_ ? SIGKILL : 0;
    for (const base::Fd& process : processes_) {
      if (syscall(SYS_pidfd_send_signal, process.get(), number, nullptr, 0) == 0 || errno == ESRCH)
        continue;
      return End(StepResult::Retry(
          {Code::kPermissionDenied, reason_ + " and may not stop the task; stop it by hand, or add "
                                              "that executor to plugins.executor again"}));
    }
    waited_ += kInterval;
    SetTimer(kInterval, [this, outcome] { Stop(outcome); });
  }

  std::vector<base::Fd> processes_;
  const Duration grace_;
  const std::string reason_;
  Duration waited_{};
};

class HoldingController final : public ControllerBase {
 public:
  HoldingController(std::shared_ptr<Loop> loop, Status reason)
      : ControllerBase(std::move(loop)), reason_(std::move(reason)) {}

  Status Update(const pb::Task& /*task*/) noexcept override { return Status::Ok(); }

 private:
  void OnPrepare() override { OnWait(); }
  void OnStart() override { OnWait(); }
  void OnWait() override { End(StepResult::Retry(reason_)); }
  void OnShutdown() override { End(StepResult::Ok()); }
  void OnTerminate() override { OnShutdown(); }
  void OnRemove() override { OnShutdown(); }

  const Status reason_;
};

}  // namespace

bool HasExternalTasks(const Executor* executor) {
  if (dynamic_cast<const TaskKeeper*>(executor) == nullptr) return false;
  if (dynamic_cast<const volumes::DelegatingStore*>(executor) != nullptr) return true;
  const auto* store = dynamic_cast<const volumes::VolumeStore*>(executor);
  return store == nullptr || !store->IsOnThisMachine();
}

std::unique_ptr<Controller> HoldExternalTask(const pb::Task& task, const std::string& executor,
                                             std::shared_ptr<Loop> loop) {
  return std::make_unique<HoldingController>(
      std::move(loop),
      Status(Code::kFailedPrecondition,
             "the task is not replaced, because it may still run and this node no longer has its "
             "executor \"" +
                 executor +
                 "\": add that executor to plugins.executor again, or stop the task by hand and "
                 "run `swarmctl service update --force " +
                 task.service_annotations().name() + "`"));
}

void MarkMissingExecutor(bool missing, pb::TaskStatus* status) {
  if (status->state() != pb::RUNNING) return;
  if (missing) {
    status->set_message(conditions::TextOf(conditions::TaskReason::kExecutorMissing));
  } else if (conditions::ReasonOfMessage(status->message()) ==
             conditions::TaskReason::kExecutorMissing) {
    status->set_message(conditions::TextOf(conditions::TaskReason::kStarted));
    status->clear_err();
  }
}

StrayTasks::StrayTasks(FileSystem& files) : files_(files) {
  const auto names = files.List("/proc");
  if (!names.ok()) return;
  for (const std::string& name : *names) {
    const int pid = std::atoi(name.c_str());
    if (pid <= 1) continue;
    const std::string stat = ReadProcessFile(files, pid, "stat");
    children_.emplace(ParentIn(stat), pid);
    if (const std::string id = SupervisedBy(files, pid, stat); !id.empty())
      supervisors_.emplace(id, pid);
  }
}

std::unique_ptr<Controller> StrayTasks::Control(const pb::Task& task, const std::string& executor,
                                                std::shared_ptr<Loop> loop) const {
  const std::string& container = task.status().container().container_id();
  std::vector<base::Fd> processes;
  for (auto [at, end] = supervisors_.equal_range(container.empty() ? task.id() : container);
       at != end; ++at) {
    for (auto [child, last] = children_.equal_range(at->second); child != last; ++child) {
      base::Fd process(static_cast<int>(syscall(SYS_pidfd_open, child->second, 0)));
      // The PID may have been reused since the process list was read.
      if (process && ParentIn(ReadProcessFile(files_, child->second, "stat")) == at->second) {
        processes.push_back(std::move(process));
      }
    }
  }
  if (processes.empty()) return nullptr;
  return std::make_unique<StrayController>(std::move(loop), std::move(processes),
                                           model::Of(task).grace(), executor);
}

}  // namespace swarm::agent
