#include "tasks/exec.h"

#include <absl/strings/numbers.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include "base/encoding.h"
#include "engines/fan_out.h"
#include "json_message.h"
#include "swarmd/v1/task_streams.calls.h"
#include "tasks/task_container.h"
#include "tasks/task_streams.h"
#include "text/json.h"

namespace swarm::dockerapi {

struct ExecInstance {
  std::string owner;
  SteadyTime last_used;  // when the instance was created, or when its command exited
  std::string container_id;
  TaskStreamRequest first;
  bool wants_stdout = false;
  bool wants_stderr = false;
  std::weak_ptr<ClientStream> stream;  // set while the command runs
  bool started = false;
  std::optional<int> exit_code;

  bool running() const { return started && !exit_code; }
  bool terminal() const { return first.exec().has_terminal(); }
};

namespace {

constexpr std::size_t kMostExecsOfCaller = 1024;
constexpr std::size_t kMaxExecRequestBytes = std::size_t{128} << 10;
constexpr Duration kExecLifetime = std::chrono::minutes(5);
constexpr int kCannotRun = 126;
constexpr int kKilled = 137;
// Python's Docker library reads the response head through a buffer, and loses any output that
// arrives with the head. So the output is delayed by about as long as an engine takes to start a
// command.
constexpr Duration kPauseForPython = std::chrono::milliseconds(50);

using ExecPtr = std::shared_ptr<ExecInstance>;

std::string OwnerKey(const access::Caller& caller) { return caller.Text() + " " + caller.serial; }

bool FlagIn(const Json& object, std::string_view name) {
  const Json* value = FindField(object, name);
  return value != nullptr && *value == true;
}

void ReadConsoleSize(const Json& body, ExecInstance* exec) {
  const Json* size = FindField(body, "ConsoleSize");
  if (!exec->terminal() || size == nullptr || !size->is_array() || size->size() != 2) return;
  const auto number = [size](std::size_t index) {
    const Json& value = (*size)[index];
    return value.is_number_unsigned() ? value.get<std::uint16_t>() : std::uint16_t{0};
  };
  auto* terminal = exec->first.mutable_exec()->mutable_terminal();
  terminal->set_rows(number(0));
  terminal->set_columns(number(1));
}

Result<ExecPtr> ReadExec(const Json& body, const TaskContainer& container) {
  if (FlagIn(body, "Privileged")) {
    return Status(
        Code::kInvalidArgument,
        "a command in a task has the task's rights; leave --privileged out, or use --user");
  }
  auto exec = std::make_shared<ExecInstance>();
  exec->container_id = container.id();
  exec->first.set_task_id(container.task->id());
  TaskStreamRequest::Exec* start = exec->first.mutable_exec();
  for (std::string& word : StringListIn(body, "Cmd")) start->add_command(std::move(word));
  if (start->command().empty()) return Status(Code::kInvalidArgument, "No exec command specified");
  for (std::string& variable : StringListIn(body, "Env")) {
    // Skip a variable without "=". A client sends such a bare name if the variable is unset in the
    // client's own environment.
    if (variable.contains('=')) start->add_env(std::move(variable));
  }
  start->set_user(TextIn(body, "User"));
  start->set_working_dir(TextIn(body, "WorkingDir"));
  start->set_standard_input(FlagIn(body, "AttachStdin"));
  if (FlagIn(body, "Tty")) start->mutable_terminal();
  ReadConsoleSize(body, exec.get());
  exec->wants_stdout = FlagIn(body, "AttachStdout");
  exec->wants_stderr = FlagIn(body, "AttachStderr");
  if (exec->first.ByteSizeLong() > kMaxExecRequestBytes) {
    return Status(Code::kInvalidArgument, "the command and its variables have more than 128 KiB");
  }
  return exec;
}

// On destruction, sets an exit code if the command has none yet, as when its client disconnects.
class ExecExitGuard {
 public:
  ExecExitGuard(ExecPtr exec, const Clock& clock) : exec_(std::move(exec)), clock_(clock) {}
  ExecExitGuard(const ExecExitGuard&) = delete;
  ExecExitGuard& operator=(const ExecExitGuard&) = delete;
  ~ExecExitGuard() {
    exec_->exit_code = exec_->exit_code.value_or(kKilled);
    exec_->last_used = clock_.SteadyNow();
  }

 private:
  const ExecPtr exec_;
  const Clock& clock_;
};

Async<Status> DropOutput(ExecPtr exec, TaskCall stream, const Clock& clock) {
  const ExecExitGuard end(exec, clock);
  for (;;) {
    const TaskStreamReply reply = co_await ReadTaskStream(stream);
    if (!reply.ok()) co_return Status::Ok();
    if (!(*reply)->end_of_output()) continue;
    exec->exit_code = (*reply)->exit_code();
    break;
  }
  (void)co_await AwaitEndOfCall(stream);
  co_return Status::Ok();
}

// The command runs only while its call is open, so this node keeps the call open for the client.
AsyncResponse RunDetached(Api& api, const ExecPtr& exec) {
  exec->first.mutable_exec()->set_standard_input(false);
  SWARM_CO_ASSIGN_OR_RETURN(const auto stream,
                            OpenTaskStream(api, swarmd::v1::TaskStreams::kExec, exec->first));
  const TaskStreamReply started = co_await ReadTaskStream(stream);
  if (!started.ok()) co_return started.status();
  exec->stream = stream.untyped();
  api.scope.Spawn(DropOutput(exec, stream, api.clock));
  co_return EmptyResponse();
}

// Connects a client to its command until the command exits or the client disconnects.
class AttachedExec {
 public:
  AttachedExec(Api& api, const Call& call, const ExecPtr& exec, bool frames)
      : api_(api),
        request_(call.request),
        client_(*call.exchange),
        exec_(*exec),
        end_(exec, api.clock),
        frames_(frames) {}

  // The Docker CLI does not show the message of an HTTP error here, so errors are sent as output.
  Async<Status> Run() {
    BeginResponse();
    Status status = co_await RunAndRelayOutput();
    if (!status.ok() && !client_gone_) {
      exec_.exit_code = kCannotRun;
      const std::string line = status.message() + (exec_.terminal() ? "\r\n" : "\n");
      (void)co_await Write(line, true);
    }
    // Set the exit code now, because the client asks for it as soon as the connection ends.
    exec_.exit_code = exec_.exit_code.value_or(kKilled);
    client_.End();
    co_return Status::Ok();
  }

 private:
  void BeginResponse() {
    Response head;
    head.type = OutputType(!frames_ || ApiVersion(request_) < 42);
    if (!request_.Header("upgrade").empty()) {
      head.status = 101;
      head.headers = {{"Connection", "Upgrade"}, {"Upgrade", "tcp"}};
    }
    client_.BeginDuplex(WithApiHeaders(std::move(head)));
  }

  Async<Status> RunAndRelayOutput() {
    if (request_.Header("user-agent").starts_with("docker-sdk-python")) {
      SWARM_CO_RETURN_IF_ERROR(co_await Pause(api_.scope, kPauseForPython));
    }
    SWARM_CO_ASSIGN_OR_RETURN(const auto stream,
                              OpenTaskStream(api_, swarmd::v1::TaskStreams::kExec, exec_.first));
    exec_.stream = stream.untyped();
    Async<Status> input = CopyInput(stream);
    if (exec_.first.exec().standard_input()) input.Start(api_.scope);
    while (!client_gone_ && !exec_.exit_code) {
      SWARM_CO_ASSIGN_OR_RETURN(const auto reply, co_await ReadTaskStream(stream));
      const bool wanted = reply->standard_error() ? exec_.wants_stderr : exec_.wants_stdout;
      if (wanted && !reply->data().empty()) {
        const bool written = co_await Write(reply->data(), reply->standard_error());
        client_gone_ |= !written;
      }
      if (reply->end_of_output()) exec_.exit_code = reply->exit_code();
    }
    if (exec_.exit_code) (void)co_await AwaitEndOfCall(stream);
    co_return Status::Ok();
  }

  Async<Status> CopyInput(const TaskCall& stream) {
    const Result<bool> copied = co_await CopyInputToTask(client_, stream);
    // A terminal has no end of input, so a client that closes its input has disconnected.
    if (!copied.ok() || (exec_.terminal() && *copied)) {
      client_gone_ = true;
      stream.Cancel();
    }
    co_return Status::Ok();
  }

  Future<bool> Write(const std::string& bytes, bool error) {
    const OutputStream kind = error ? OutputStream::kStderr : OutputStream::kStdout;
    return WritePiece(client_, frames_ ? OutputFrame(kind, bytes) : bytes);
  }

  Api& api_;
  const Request& request_;
  Exchange& client_;
  ExecInstance& exec_;
  const ExecExitGuard end_;
  const bool frames_;
  bool client_gone_ = false;
};

}  // namespace

Result<std::string> Execs::Add(const access::Caller& owner, std::shared_ptr<ExecInstance> exec,
                               SteadyTime now) {
  exec->owner = OwnerKey(owner);
  exec->last_used = now;
  std::erase_if(all_, [now](const auto& entry) {
    return !entry.second->running() && entry.second->last_used + kExecLifetime < now;
  });
  std::size_t count = 0;
  auto oldest = all_.end();
  for (auto other = all_.begin(); other != all_.end(); ++other) {
    if (other->second->owner != exec->owner) continue;
    ++count;
    if (other->second->running()) continue;
    if (oldest == all_.end() || other->second->last_used < oldest->second->last_used)
      oldest = other;
  }
  if (count >= kMostExecsOfCaller) {
    if (oldest == all_.end()) {
      return Status(Code::kResourceExhausted, "this caller runs " + std::to_string(count) +
                                                  " commands through this node; stop some of them");
    }
    all_.erase(oldest);
  }
  std::array<char, 32> bytes{};
  random_->Fill(std::as_writable_bytes(std::span(bytes)));
  std::string id = base::EncodeHex({bytes.data(), bytes.size()});
  all_.emplace(id, std::move(exec));
  return id;
}

Result<std::shared_ptr<ExecInstance>> Execs::Find(const access::Caller& owner,
                                                  const std::string& id) const {
  const auto found = all_.find(id);
  if (found != all_.end() && found->second->owner == OwnerKey(owner)) return found->second;
  return Status(Code::kNotFound, "No such exec instance: " + id);
}

AsyncResponse CreateExec(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  SWARM_CO_ASSIGN_OR_RETURN(const TaskContainer container,
                            co_await FindTaskContainer(api, call.object));
  SWARM_CO_RETURN_IF_ERROR(container.CheckNodeIsUp());
  if (const Status runs = container.CheckIsRunning(); !runs.ok()) {
    co_return ErrorResponse(409, runs.message());
  }
  SWARM_CO_ASSIGN_OR_RETURN(const ExecPtr exec, ReadExec(body, container));
  SWARM_CO_ASSIGN_OR_RETURN(const std::string id,
                            api.execs.Add(api.caller, exec, api.clock.SteadyNow()));
  std::string json;
  ObjectWriter(json).Text("Id", id);
  co_return JsonResponse(std::move(json), 201);
}

AsyncResponse StartExec(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const ExecPtr exec, api.execs.Find(api.caller, call.object));
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  if (std::exchange(exec->started, true)) {
    co_return ErrorResponse(409, "exec command " + call.object + " has already run");
  }
  ReadConsoleSize(body, exec.get());
  if (FlagIn(body, "Detach")) {
    Result<Response> response = co_await RunDetached(api, exec);
    if (!response.ok()) exec->exit_code = kCannotRun;
    co_return response;
  }
  // As with an engine, Tty in the start request decides whether the output has frames.
  AttachedExec attached(api, call, exec, !FlagIn(body, "Tty"));
  SWARM_CO_RETURN_IF_ERROR(co_await attached.Run());
  co_return Streamed();
}

AsyncResponse ResizeExec(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const ExecPtr exec, api.execs.Find(api.caller, call.object));
  std::uint32_t rows = 0;
  std::uint32_t columns = 0;
  if (!absl::SimpleAtoi(std::string(call.request.Query("h")), &rows) ||
      !absl::SimpleAtoi(std::string(call.request.Query("w")), &columns) ||
      std::max(rows, columns) > 0xffff) {
    co_return Status(Code::kInvalidArgument, "h and w must be numbers from 0 to 65535");
  }
  if (!exec->terminal()) co_return EmptyResponse();
  // Store the size too, in case the command has not started yet.
  auto* size = exec->first.mutable_exec()->mutable_terminal();
  size->set_rows(rows);
  size->set_columns(columns);
  TaskCall stream(exec->stream.lock());
  if (!stream) co_return EmptyResponse();
  TaskStreamRequest resize;
  *resize.mutable_resize() = *size;
  const Future<bool> sent = SendNext(stream, std::move(resize));
  stream = {};
  (void)co_await sent;
  co_return EmptyResponse();
}

AsyncResponse InspectExec(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const ExecPtr exec, api.execs.Find(api.caller, call.object));
  const TaskStreamRequest::Exec& start = exec->first.exec();
  std::string json;
  {
    ObjectWriter out(json);
    out.Text("ID", call.object);
    out.Text("ContainerID", exec->container_id);
    out.Bool("Running", exec->running());
    out.Key("ExitCode") += exec->exit_code ? std::to_string(*exec->exit_code) : "null";
    out.Bool("OpenStdin", start.standard_input());
    out.Bool("OpenStdout", exec->wants_stdout);
    out.Bool("OpenStderr", exec->wants_stderr);
    out.Number("Pid", 0);
    ObjectWriter process(out.Key("ProcessConfig"));
    process.Bool("tty", exec->terminal());
    process.Bool("privileged", false);
    process.Text("user", start.user());
    process.Text("entrypoint", start.command(0));
    ArrayWriter arguments(process.Key("arguments"));
    for (int i = 1; i < start.command_size(); ++i)
      text::AppendString(start.command(i), arguments.Next());
  }
  co_return JsonResponse(std::move(json));
}

}  // namespace swarm::dockerapi
