// The part of ProcessController that gives access to a running task: exec, file copies, ports,
// signals and usage (swarm/task_access.h).
#include <fcntl.h>

#include <csignal>
#include <utility>

#include "supervisor/access_client.h"
#include "supervisor/proc_stat.h"
#include "supervisor/process_controller.h"
#include "supervisor/system.h"
#include "supervisor/usage.h"
#include "task_io/messages.h"
#include "task_io/port.h"

namespace swarm::supervisor {
namespace {

AccessRequest CopyRequest(const char* operation, std::string path) {
  AccessRequest request;
  request.copy = true;
  request.command = {operation, std::move(path)};
  request.input = true;
  return request;
}

AccessRequest ExecRequest(ExecOptions options, bool privileged) {
  AccessRequest request;
  request.privileged = privileged;
  request.command = std::move(options.command);
  request.environment = std::move(options.env);
  request.user = std::move(options.user);
  request.directory = std::move(options.working_dir);
  request.input = options.standard_input;
  if (options.terminal) {
    request.terminal = true;
    request.rows = options.terminal->rows;
    request.columns = options.terminal->columns;
  }
  return request;
}

}  // namespace

void ProcessController::Exec(ExecOptions options, StreamOpened opened) noexcept {
  if (const Status valid = task_io::CheckExec(options); !valid.ok()) return opened(valid);
  OpenStream(ExecRequest(std::move(options), false), std::move(opened));
}

void ProcessController::ExecPrivileged(ExecOptions options, StreamOpened opened) noexcept {
  if (const Status valid = task_io::CheckExec(options); !valid.ok()) return opened(valid);
  OpenStream(ExecRequest(std::move(options), true), std::move(opened));
}

void ProcessController::Attach(TerminalSize size, StreamOpened opened) noexcept {
  Post([this, size, opened = std::move(opened)]() mutable {
    if (!run_settings_.one_off || client_ || Launched()) return opened(AwaitsNoClient());
    AccessRequest request;
    request.terminal = run_settings_.terminal;
    request.rows = size.rows;
    request.columns = size.columns;
    auto channel = AttachToLaunch(request, &client_);
    if (!channel.ok()) return opened(channel.status());
    core_->pump().Open(*std::move(channel), std::move(opened));
    if (awaits_client_) ProcessController::OnStart();
  });
}

void ProcessController::StatPath(std::string path, Function<void(Result<PathInfo>)> done) noexcept {
  if (const Status valid = task_io::CheckPath(path); !valid.ok()) return done(valid);
  Post([this, request = CopyRequest("stat", std::move(path)), done = std::move(done)]() mutable {
    auto channel = Ask(request);
    if (!channel.ok()) return done(channel.status());
    core_->pump().ReadAll(*std::move(channel),
                          [done = std::move(done)](const Result<std::string>& text) mutable {
                            done(text.ok() ? ParsePathInfo(*text) : text.status());
                          });
  });
}

void ProcessController::ReadFiles(std::string path, StreamOpened opened) noexcept {
  if (const Status valid = task_io::CheckPath(path); !valid.ok()) return opened(valid);
  OpenStream(CopyRequest("read", std::move(path)), std::move(opened));
}

void ProcessController::WriteFiles(std::string folder, StreamOpened opened) noexcept {
  if (const Status valid = task_io::CheckPath(folder); !valid.ok()) return opened(valid);
  OpenStream(CopyRequest("write", std::move(folder)), std::move(opened));
}

void ProcessController::WriteUserFiles(std::string folder, StreamOpened opened) noexcept {
  if (const Status valid = task_io::CheckPath(folder); !valid.ok()) return opened(valid);
  AccessRequest request = CopyRequest("write", std::move(folder));
  request.user = kCopyToTaskUser;
  OpenStream(std::move(request), std::move(opened));
}

void ProcessController::Signal(int number, Function<void(Status)> done) noexcept {
  if (number < 1 || number >= NSIG) {
    return done({Code::kInvalidArgument, "invalid signal: " + std::to_string(number)});
  }
  Post([this, number, done = std::move(done)]() mutable {
    const ProcessView view = folder_.Inspect();
    if (view.state != ProcessState::kRunning) return done(task_io::NotRunning());
    user_signal_ = number;
    SignalProcess(view.record, number);
    done(Status::Ok());
  });
}

void ProcessController::ListProcesses(Function<void(Result<std::vector<int>>)> done) noexcept {
  Post([this, done = std::move(done)]() mutable {
    const ProcessView view = folder_.Inspect();
    if (view.state != ProcessState::kRunning) return done(task_io::NotRunning());
    done(ProcessesOfTask(view.record.supervisor, core_->rules().containers));
  });
}

void ProcessController::ConnectPort(std::uint16_t port, StreamOpened opened) noexcept {
  Post([this, port, opened = std::move(opened)]() mutable {
    const auto network = OpenNetwork(folder_.Inspect());
    if (!network.ok()) return opened(network.status());
    auto channel = task_io::PortChannel(*network, port);
    if (!channel.ok()) return opened(channel.status());
    core_->pump().Open(*std::move(channel), std::move(opened));
  });
}

void ProcessController::Usage(Function<void(Result<TaskUsage>)> done) noexcept {
  Post([this, done = std::move(done)]() mutable {
    const ProcessView view = folder_.Inspect();
    if (view.state != ProcessState::kRunning) return done(task_io::NotRunning());
    const NodeRules& rules = core_->rules();
    TaskUsage usage =
        ReadUsage(rules.groups.All(task_id_ + rules.group_suffix), view.record.supervisor);
    const auto network = OpenNetwork(view);
    if (network.ok() && *network && !task_io::IsOwnNetwork(*network)) {
      AddNetworkUsage(ReadWhole("/proc/" + std::to_string(NetworkHolder(view)) + "/net/dev"),
                      &usage);
    }
    done(usage);
  });
}

void ProcessController::OpenStream(AccessRequest request, StreamOpened opened) {
  Post([this, request = std::move(request), opened = std::move(opened)]() mutable {
    auto channel = Ask(request);
    if (!channel.ok()) return opened(channel.status());
    core_->pump().Open(*std::move(channel), std::move(opened));
  });
}

Result<std::unique_ptr<task_io::Channel>> ProcessController::Ask(const AccessRequest& request) {
  if (folder_.Inspect().state != ProcessState::kRunning) return task_io::NotRunning();
  return AskSupervisor(folder_.path(), request);
}

Result<base::Fd> ProcessController::OpenNetwork(const ProcessView& view) const {
  if (view.state != ProcessState::kRunning) return task_io::NotRunning();
  const bool container = core_->rules().containers;
  if (!container && !network_) return base::Fd();
  const std::int32_t holder = NetworkHolder(view);
  const std::string path = "/proc/" + std::to_string(holder) + "/ns/net";
  base::Fd network(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  const std::string failure = network ? "" : WithErrno("cannot open the task's network " + path);
  // Check the start time after the open, to prove that the namespace belongs to the task.
  const std::uint64_t start = container ? view.record.process_start : view.record.supervisor_start;
  if (StartTimeOf(holder) != start) return task_io::NotRunning();
  if (!network) return Status(Code::kPermissionDenied, failure);
  return network;
}

}  // namespace swarm::supervisor
