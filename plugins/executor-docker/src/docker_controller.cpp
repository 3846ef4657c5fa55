#include "docker_controller.h"

#include <utility>

#include "log_reader.h"
#include "model/service.h"
#include "spec_check.h"
#include "swarm/bind.h"
#include "task_io/messages.h"

namespace swarm::executor_docker {
namespace {

// For a look at the container before a cancelled operation ends.
constexpr Duration kGlance = std::chrono::seconds(1);

}  // namespace

DockerController::DockerController(std::shared_ptr<Core> core, HandlePtr handle)
    : ControllerBase(core->loop()),
      core_(std::move(core)),
      handle_(std::move(handle)),
      task_(handle_->task) {}

void DockerController::Run(Core::Step step, Core::Patience patience) {
  // The agent needs the process for `post_start` and for shared namespaces, also after a restart.
  handle_->on_running = [this] { SetStatus(handle_->status, handle_->ports); };
  handle_->operation.Run(core_->Persist(*handle_, step, patience), [this](StepResult result) {
    SetStatus(handle_->status, handle_->ports);
    if (const auto& client = handle_->client; client && handle_->ended) {
      if (result.exit_code) client->SetOutcome(*result.exit_code);
      if (!result.status.ok()) client->SetOutcome(result.status);
    }
    End(std::move(result));
  });
}

void DockerController::OnInterrupt() {
  handle_->operation.Cancel();
  SetStatus(handle_->status, handle_->ports);
}

Status DockerController::Update(const pb::Task& task) noexcept {
  SWARM_RETURN_IF_ERROR(CheckTask(task));
  Post([this, task = std::make_shared<const pb::Task>(task)]() mutable {
    handle_->task = std::move(task);
  });
  return {};
}

// An operation that has not yet seen the container looks first, shortly, so that the agent learns
// of a container that was taken over.
void DockerController::Cancel() noexcept {
  Post([this] {
    if (handle_->looked || !handle_->operation.busy()) return Interrupt();
    handle_->operation.Run(core_->Find(*handle_), [this](const Look&) {
      // The coroutine is still on the stack.
      SetTimer(Duration::zero(), [this] { Interrupt(); });
    });
    SetTimer(kGlance, [this] { Interrupt(); });
  });
}

void DockerController::Close(Function<void()> done) noexcept {
  Post([this] {
    Interrupt();
    handle_->progress = nullptr;
    handle_->on_running = nullptr;
    if (handle_->client) handle_->client->SetOutcome(Status(Code::kAborted, "the task has ended"));
    core_->Forget(*handle_);
  });
  ControllerBase::Close(std::move(done));
}

void DockerController::ForgetRun(Function<void(Status)> done) noexcept {
  Post([this, done = std::move(done)]() mutable {
    core_->StartAgain(handle_->task_id);
    done(Status::Ok());
  });
}

void DockerController::SetProgressHandler(Function<void(std::string)> report) noexcept {
  Post([this, report = std::move(report)]() mutable { handle_->progress = std::move(report); });
}

void DockerController::SetHealthExcuse(HealthExcuse is_excused) noexcept {
  Post([this, is_excused = std::move(is_excused)] { handle_->is_excused = is_excused; });
}

std::shared_ptr<void> DockerController::Logs(bool follow, std::int64_t tail,
                                             std::int64_t since_unix_nanos,
                                             Function<void(LogLine)> line,
                                             Function<void(Status)> done) noexcept {
  if (tail > 0) {
    done({Code::kInvalidArgument, "tail relative to start of logs not supported via docker API"});
    return nullptr;
  }
  return ReadLogs(core_, task_, {follow, tail, since_unix_nanos}, std::move(line), std::move(done));
}

void DockerController::OpenStream(Function<ChannelPtr(RunningContainer)> make,
                                  StreamOpened opened) {
  auto open = [this, make = std::move(make), opened = std::move(opened)](const Look&) mutable {
    auto container = core_->Running(*handle_);
    if (!container.ok()) return opened(container.status());
    core_->pump().Open(make(*std::move(container)), std::move(opened));
  };
  Post([this, open = std::move(open)]() mutable {
    if (handle_->looked || handle_->operation.busy()) return open({});
    // After a restart of swarmd, `pre_stop` may come before the first operation.
    handle_->operation.Run(core_->Find(*handle_), std::move(open));
  });
}

void DockerController::Exec(ExecOptions options, StreamOpened opened) noexcept {
  if (const Status valid = task_io::CheckExec(options); !valid.ok()) return opened(valid);
  OpenStream(
      [options = std::move(options)](RunningContainer container) {
        return ExecInContainer(std::move(container), options);
      },
      std::move(opened));
}

void DockerController::ExecPrivileged(ExecOptions options, StreamOpened opened) noexcept {
  if (const Status valid = task_io::CheckExec(options); !valid.ok()) return opened(valid);
  OpenStream(
      [options = std::move(options)](RunningContainer container) {
        return ExecInContainer(std::move(container), options, /*privileged=*/true);
      },
      std::move(opened));
}

void DockerController::Attach(TerminalSize size, StreamOpened opened) noexcept {
  Post([this, size, opened = std::move(opened)]() mutable {
    if (!model::Of(*task_).NeedsClient() || handle_->client) return opened(AwaitsNoClient());
    auto container = core_->Running(*handle_, RunState::kCreated);
    if (!container.ok()) return opened(container.status());
    const pb::ContainerSpec& spec = task_->spec().container();
    handle_->client = std::make_shared<AttachedClient>(
        spec.tty() ? std::optional(size) : std::nullopt, spec.open_stdin());
    auto connected = Bind(std::weak_ptr(core_->loop()), std::weak_ptr(handle_),
                          [handle = handle_.get()] { handle->changed.Raise(); });
    core_->pump().Open(
        AttachToContainer(*std::move(container), handle_->client, std::move(connected)),
        std::move(opened));
  });
}

void DockerController::StatPath(std::string path, Function<void(Result<PathInfo>)> done) noexcept {
  if (const Status valid = task_io::CheckPath(path); !valid.ok()) return done(valid);
  Post([this, path = std::move(path), done = std::move(done)]() mutable {
    const auto container = core_->Running(*handle_);
    if (!container.ok()) return done(container.status());
    core_->pump().ReadAll(DescribePath(*container, path),
                          [done = std::move(done)](const Result<std::string>& text) mutable {
                            done(text.ok() ? ParsePathDescription(*text) : text.status());
                          });
  });
}

void DockerController::ReadFiles(std::string path, StreamOpened opened) noexcept {
  if (const Status valid = task_io::CheckPath(path); !valid.ok()) return opened(valid);
  OpenStream([path = std::move(path)](
                 RunningContainer container) { return ReadArchive(std::move(container), path); },
             std::move(opened));
}

void DockerController::WriteFiles(std::string folder, StreamOpened opened) noexcept {
  if (const Status valid = task_io::CheckPath(folder); !valid.ok()) return opened(valid);
  OpenStream(
      [folder = std::move(folder)](RunningContainer container) {
        return WriteArchive(std::move(container), folder, false);
      },
      std::move(opened));
}

void DockerController::WriteUserFiles(std::string folder, StreamOpened opened) noexcept {
  if (const Status valid = task_io::CheckPath(folder); !valid.ok()) return opened(valid);
  OpenStream(
      [folder = std::move(folder)](RunningContainer container) {
        return WriteArchive(std::move(container), folder, true);
      },
      std::move(opened));
}

void DockerController::ConnectPort(std::uint16_t port, StreamOpened opened) noexcept {
  OpenStream(
      [port](RunningContainer container) { return ConnectToContainer(std::move(container), port); },
      std::move(opened));
}

void DockerController::DescribeProcesses(
    Function<void(Result<task_io::ProcessTable>)> done) noexcept {
  Post([this, done = std::move(done)]() mutable {
    const auto container = core_->Running(*handle_);
    if (!container.ok()) return done(container.status());
    AskProcesses(*container, std::move(done));
  });
}

void DockerController::Signal(int number, Function<void(Status)> done) noexcept {
  Post([this, number, done = std::move(done)]() mutable {
    const auto container = core_->Running(*handle_);
    if (!container.ok()) return done(container.status());
    SignalContainer(*container, number, std::move(done));
  });
}

void DockerController::Usage(Function<void(Result<TaskUsage>)> done) noexcept {
  Post([this, done = std::move(done)]() mutable {
    const auto container = core_->Running(*handle_);
    if (!container.ok()) return done(container.status());
    AskUsage(*container, task_->spec().resources().limits().memory_bytes(), std::move(done));
  });
}

}  // namespace swarm::executor_docker
