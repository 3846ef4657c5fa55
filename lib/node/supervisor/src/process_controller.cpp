#include "supervisor/process_controller.h"

#include <signal.h>
#include <sys/stat.h>

#include <chrono>
#include <utility>

#include "conditions/task_status.h"
#include "jobs/completion.h"
#include "supervisor/log_reader.h"
#include "task_io/messages.h"
#include "task_io/stop_request.h"

namespace swarm::supervisor {
namespace {

StepResult Fail(std::string text) { return StepResult::Failed({Code::kUnknown, std::move(text)}); }

constexpr const char* kStartUnderWayMessage = "another start of the task is under way";
// How long a stop waits for a launch that is under way. A launch is quick, unless it fills a volume
// or waits for a file server.
constexpr Duration kLaunchWaitBeforeKill = std::chrono::seconds(3);

std::string UnhealthyError(bool is_container, const std::string& output) {
  return task_io::WithHealthOutput(is_container ? "unhealthy container" : "unhealthy process",
                                   output);
}

std::string FormatBytes(std::int64_t bytes) {
  constexpr std::int64_t kMebi = 1 << 20;
  return bytes % kMebi == 0 ? std::to_string(bytes / kMebi) + " MiB"
                            : std::to_string(bytes) + " bytes";
}

// Checks that the sources of bind mounts exist. This runs before anything starts, so that a missing
// source rejects the task. Sources in the task's own folder are skipped, because they are created
// later.
Status CheckSources(const std::string& encoded, const std::string& own_folder) {
  const std::optional<Plan> plan = DecodePlan(encoded);
  SWARM_CHECK(plan.has_value(), "the decoded plan must match the encoded plan");
  for (const PlanMount& mount : plan->mounts) {
    struct stat info{};
    if (mount.kind != PlanMount::Kind::kBind || mount.create_source) continue;
    if (mount.source.starts_with(own_folder + "/")) continue;
    if (stat(mount.source.c_str(), &info) != 0) {
      return {Code::kInvalidArgument,
              "invalid bind mount source, source path not found: " + mount.source};
    }
  }
  return Status::Ok();
}

}  // namespace

ProcessController::ProcessController(std::shared_ptr<ProcessCore> core, std::string task_id,
                                     TaskSetup setup,
                                     std::shared_ptr<const Dependencies> dependencies)
    : ControllerBase(core->loop()),
      core_(std::move(core)),
      task_id_(std::move(task_id)),
      dependencies_(std::move(dependencies)),
      folder_(core_->files(), core_->FolderOf(task_id_)) {
  core_->Claim(task_id_);
  Take(std::move(setup));
}

ProcessController::~ProcessController() { core_->Unclaim(task_id_); }

void ProcessController::Take(TaskSetup setup) {
  run_settings_ = std::move(setup.run_settings);
  start_data_ = std::make_unique<StartData>(
      StartData{EncodePlan(setup.plan), std::move(setup.sources), std::move(setup.named_volumes),
                std::move(setup.folders)});
  if (!setup.networked || (network_ && network_->connected())) return;
  network_ = std::make_unique<TaskNetwork>(core_->rules().networks, std::move(setup.networked));
}

std::shared_ptr<void> ProcessController::Logs(bool follow, std::int64_t tail, std::int64_t since,
                                              Function<void(LogLine)> line,
                                              Function<void(Status)> done) noexcept {
  auto reader = std::make_shared<LogReader>(core_, folder_, LogRequest{follow, tail, since},
                                            std::move(line), std::move(done));
  Post([reader] { reader->Begin(); });
  // The reader lives as long as the caller holds the returned handle.
  auto* kept = reader.get();
  return {kept, [reader = std::move(reader)](void*) { reader->Stop(); }};
}

void ProcessController::ForgetRun(Function<void(Status)> done) noexcept {
  Post([this, done = std::move(done)]() mutable { done(folder_.ForgetRun()); });
}

void ProcessController::SetProgressHandler(Function<void(std::string)> report) noexcept {
  Post([this, report = std::move(report)]() mutable { report_ = std::move(report); });
}

void ProcessController::Report(std::string progress) {
  if (report_) report_(std::move(progress));
}

// --- operations ---

void ProcessController::OnPrepare() {
  if (start_data_) {
    const Status sources = CheckSources(start_data_->plan, folder_.path());
    if (!sources.ok()) return Finish(StepResult::Failed(sources));
  }
  const Status made = folder_.Create();
  if (!made.ok()) return Finish(StepResult::Failed(made));
  InspectProcess();
  if (!start_data_ || start_data_->folders.empty()) return Finish(StepResult::Ok());
  core_->volume_folders().NoteFolders(
      start_data_->folders, Resume([this](const Status& noted) {
        Finish(noted.ok() ? StepResult::Ok() : StepResult::Failed(noted));
      }));
}

void ProcessController::OnStart() {
  OnceLaunched([this](const std::string&) {
    const ProcessView before = InspectProcess();
    if (before.state == ProcessState::kAbsent) {
      return Finish(Fail("the task's folder is gone: " + folder_.path()));
    }
    // Adopt a task that is running or has exited. Wait reports its outcome.
    if (before.state != ProcessState::kPrepared) return ConnectAndAwait(before);
    awaits_client_ = run_settings_.one_off && !client_;
    if (awaits_client_) return;
    const Status started = Launch();
    if (!started.ok()) return Finish(StepResult::Failed(started));
    OnceLaunched([this](const std::string& messages) {
      const ProcessView after = InspectProcess();
      // Check for kHungStart too. The processes of a start that the watchdog has killed may not
      // have exited yet, so the state alone may not show the failure.
      if (after.state == ProcessState::kPrepared || messages == ProcessCore::kHungStart) {
        const std::string why = messages.empty() ? "it exited without an error message" : messages;
        return Finish(Fail("the helper program " + core_->helper() + " failed: " + why));
      }
      if (after.state == ProcessState::kFailed) return Settle(Then::kHealthy, after);
      core_->logger().Debug("process started",
                            {{"task.id", task_id_}, {"pid", std::to_string(after.record.process)}});
      ConnectAndAwait(after);
    });
  });
}

void ProcessController::OnWait() {
  if (start_data_) {
    for (const NodeVolume& volume : start_data_->named_volumes)
      core_->volume_folders().Adopt(volume);
  }
  OnceLaunched([this](const std::string&) {
    then_ = Then::kReportOutcome;
    const ProcessView view = InspectProcess();
    Reconnect(view);
    Await(Then::kReportOutcome, view);
  });
}

void ProcessController::OnShutdown() {
  OnceLaunchedOrKilled([this](const std::string&) {
    const ProcessView view = InspectProcess();
    if (view.state == ProcessState::kRunning) StopGracefully(view);
    // The command has not started, so no grace period is needed.
    if (view.state == ProcessState::kUnconnected) KillTask(view.record);
    Await(Then::kReportStopped, view);
  });
}

void ProcessController::OnTerminate() {
  OnceLaunchedOrKilled([this](const std::string&) {
    const ProcessView view = InspectProcess();
    KillTask(view.record);
    Await(Then::kReportStopped, view);
  });
}

void ProcessController::OnRemove() {
  OnceLaunchedOrKilled([this](const std::string&) {
    const ProcessView view = InspectProcess();
    KillTask(view.record);
    Await(Then::kRemove, view);
  });
}

void ProcessController::OnInterrupt() {
  awaits_client_ = false;
  exit_watch_.reset();
  folder_watch_.reset();
  watched_.reset();
}

void ProcessController::Finish(StepResult result) {
  OnInterrupt();
  End(std::move(result));
}

// --- steps of the operations ---

bool ProcessController::Launched() {
  return core_->launching(task_id_) || InspectProcess().state > ProcessState::kPrepared;
}

void ProcessController::OnceLaunched(Function<void(const std::string& messages)> then) {
  if (!core_->launching(task_id_)) return then("");
  core_->OnceLaunched(task_id_, Resume(std::move(then)));
}

void ProcessController::OnceLaunchedOrKilled(Function<void(const std::string& messages)> then) {
  if (core_->launching(task_id_)) {
    SetTimer(kLaunchWaitBeforeKill, [this] {
      folder_.KillStart();
      // The launch may also hang after its process has been recorded.
      if (core_->launching(task_id_)) KillTask(InspectProcess().record);
    });
  } else {
    // A start from before the node's restart may still be under way.
    folder_.KillStart();
  }
  OnceLaunched(std::move(then));
}

Result<std::string> ProcessController::CompletePlan() const {
  if (start_data_->sources.empty() && start_data_->named_volumes.empty()) return start_data_->plan;
  std::optional<Plan> plan = DecodePlan(start_data_->plan);
  SWARM_CHECK(plan && plan->files.size() == start_data_->sources.size(),
              "the decoded plan must match the encoded plan");
  for (std::size_t i = 0; i < start_data_->sources.size(); ++i) {
    const TaskSetup::Source& source = start_data_->sources[i];
    if (!dependencies_) {
      return Status(Code::kNotFound,
                    (source.secret ? "secret " : "config ") + source.id + " not found");
    }
    if (source.secret) {
      SWARM_ASSIGN_OR_RETURN(const auto secret, dependencies_->Secret(source.id));
      plan->files[i].data = secret->spec().data();
    } else {
      SWARM_ASSIGN_OR_RETURN(const auto config, dependencies_->Config(source.id));
      plan->files[i].data = config->spec().data();
    }
  }
  for (const NodeVolume& volume : start_data_->named_volumes) {
    SWARM_RETURN_IF_ERROR(core_->volume_folders().Mount(volume, &*plan));
  }
  return EncodePlan(*plan);
}

Status ProcessController::Launch() {
  const base::Fd client = std::move(client_);
  if (!start_data_) return {Code::kInternal, "the task was started before"};
  SWARM_ASSIGN_OR_RETURN(const std::string plan, CompletePlan());
  // Write the stop signal and the grace period for the script package/stop-tasks. A failed write is
  // ignored, because the script then uses defaults.
  const auto grace = std::chrono::ceil<std::chrono::seconds>(run_settings_.grace).count();
  (void)WriteForAll(folder_.file("stop"),
                    std::to_string(run_settings_.stop_signal) + " " + std::to_string(grace) + "\n");
  return core_->Launch(task_id_, plan, client);
}

ProcessView ProcessController::InspectProcess() {
  ProcessView view = folder_.Inspect();
  std::optional<pb::ContainerStatus> status;
  std::optional<pb::PortStatus> ports;
  const bool running = view.state == ProcessState::kRunning;
  if (running || view.state == ProcessState::kExited || view.state == ProcessState::kLost) {
    status.emplace();
    status->set_container_id(task_id_);
    if (running) status->set_pid(view.record.process);
    if (view.state == ProcessState::kExited) status->set_exit_code(view.exit.code);
  }
  if (running && !run_settings_.ports.empty()) {
    ports.emplace();
    for (const pb::PortConfig& port : run_settings_.ports) *ports->add_ports() = port;
  }
  if (running && network_) ports = network_->ports();
  // A task is started at most once, so its plan is no longer needed.
  if (view.state > ProcessState::kStarting) start_data_.reset();
  SetStatus(std::move(status), std::move(ports));
  return view;
}

void ProcessController::Await(Then then, ProcessView view) {
  then_ = then;
  if (view.state == ProcessState::kUnconnected && !folder_watch_) {
    // Watch the folder before reading it, so that no change is missed.
    WatchFolder();
    view = InspectProcess();
  }
  if (view.state == ProcessState::kStarting) {
    return Finish(StepResult::Retry({Code::kUnavailable, kStartUnderWayMessage}));
  }
  if (view.alive()) {
    if (AwaitRunning(then, view)) return;
    view = InspectProcess();
    if (view.alive()) {
      return Finish(StepResult::Retry({Code::kUnavailable, "cannot watch the process"}));
    }
  }
  Settle(then, view);
}

bool ProcessController::AwaitRunning(Then then, const ProcessView& view) {
  const bool starting = then == Then::kHealthy;
  const bool begun = view.state == ProcessState::kRunning;
  const bool health = begun && run_settings_.health && (starting || then == Then::kReportOutcome);
  if (starting && begun && !health) {
    Finish(StepResult::Ok());
    return true;
  }
  if (health) {
    // Watch the folder before reading it, so that no change is missed.
    if (!folder_watch_) WatchFolder();
    const std::string state = folder_.Health().state;
    if (starting && state != "healthy")
      Report(conditions::TextOf(conditions::TaskReason::kStarted));
    if (state == "unhealthy" && starting && run_settings_.may_start_unhealthy) {
      Report(task_io::WithHealthOutput(
          conditions::TextOf(conditions::TaskReason::kUnhealthySinceStart),
          folder_.Health().output));
    } else if (!starting && run_settings_.keeps_unhealthy) {
      Report(state == "unhealthy"
                 ? task_io::WithHealthOutput(
                       conditions::TextOf(conditions::TaskReason::kUnhealthyButKept),
                       folder_.Health().output)
                 : conditions::TextOf(conditions::TaskReason::kStarted));
    } else if (state == "unhealthy" && run_settings_.has_pre_stop) {
      Report(
          task_io::StopRequest(UnhealthyError(core_->rules().containers, folder_.Health().output)));
    } else if (state == "unhealthy") {
      StopUnhealthy(view);
      return true;
    }
    if (starting && state == "healthy") {
      Finish(StepResult::Ok());
      return true;
    }
  }
  if (!exit_watch_) {
    watched_ = core_->watchdog().WatchSupervisor(task_id_, view.record, run_settings_.stop_signal,
                                                 run_settings_.grace);
    exit_watch_ = core_->watcher().Exit(view.record.supervisor, view.record.supervisor_start,
                                        Resume([this] { Await(then_, InspectProcess()); }));
  }
  return exit_watch_ != nullptr && ((begun && !health) || folder_watch_ != nullptr);
}

void ProcessController::WatchFolder() {
  folder_watch_ =
      core_->watcher().Folder(folder_.path(), Resume([this] { Await(then_, InspectProcess()); }));
}

void ProcessController::StopGracefully(const ProcessView& view) {
  SignalProcess(view.record, run_settings_.stop_signal);
  SetTimer(run_settings_.grace, [record = view.record] { KillTask(record); });
}

void ProcessController::StopUnhealthy(const ProcessView& view) {
  core_->logger().Debug("process is unhealthy", {{"task.id", task_id_}});
  if (network_) network_->Withdraw();
  StopGracefully(view);
  Await(Then::kReportUnhealthy, view);
}

StepResult ProcessController::Outcome(const ProcessView& view) {
  if (watched_ && watched_->hung) return Fail("the task was killed because its supervisor hung");
  if (view.state == ProcessState::kFailed) return Fail(view.error);
  if (view.state == ProcessState::kLost) {
    return Fail(
        "the exit status of the process is unknown: its supervisor or the machine was stopped");
  }
  if (view.state != ProcessState::kExited) return Fail("the process was never started");
  StepResult result;
  result.exit_code = view.exit.code;
  result.container = ContainerStatus();
  if (view.exit.code == 0) {
    if (run_settings_.may_complete && user_signal_ != 0)
      result.status = {Code::kUnknown, jobs::kStoppedFromOutside};
    return result;
  }
  std::string text = conditions::ExitError(view.exit.code);
  if (view.exit.out_of_memory) {
    text = conditions::OutOfMemoryError(view.exit.code,
                                        view.exit.code == 128 + SIGKILL && user_signal_ != SIGKILL);
    const std::int64_t limit = run_settings_.memory_limit;
    if (limit > 0) text += ", its limit is " + FormatBytes(limit);
  }
  result.status = {Code::kUnknown, std::move(text)};
  return result;
}

void ProcessController::Settle(Then then, const ProcessView& view) {
  // A lost task has no supervisor any more, so kill its processes and remove its cgroups here.
  if (view.state == ProcessState::kLost) KillTask(view.record);
  if (view.state == ProcessState::kLost || then == Then::kRemove) core_->EndGroups(task_id_);
  if (network_) network_->End();
  OnEnded();
  StepResult result = StepResult::Ok();
  switch (then) {
    case Then::kHealthy:
      // A task that ran and exited counts as started, unless it had to become healthy first.
      if (view.state == ProcessState::kFailed || run_settings_.health) {
        result = Outcome(view);
      }
      break;
    case Then::kReportOutcome:
      result = Outcome(view);
      break;
    case Then::kReportStopped:
      if (view.state == ProcessState::kExited) result = Outcome(view);
      result.status = Status::Ok();
      break;
    case Then::kReportUnhealthy:
      result = Fail(UnhealthyError(core_->rules().containers, folder_.Health().output));
      result.container = ContainerStatus();
      break;
    case Then::kReportUnconnected:
      result = StepResult::Failed(connect_error_);
      break;
    case Then::kRemove:
      result.status = core_->volume_folders().FinishAdoptions(task_id_);
      if (result.status.ok()) result.status = folder_.Remove();
      InspectProcess();
      break;
  }
  Finish(std::move(result));
}

}  // namespace swarm::supervisor
