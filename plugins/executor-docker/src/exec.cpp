// Runs commands in containers through the engine, and attaches to a container's main command.
#include <fcntl.h>

#include <utility>

#include "access.h"
#include "base/encoding.h"
#include "base/process_session.h"
#include "json_read.h"
#include "task_io/messages.h"
#include "task_io/port.h"

namespace swarm::executor_docker {
namespace {

using task_io::Waits;

// The engine records a command's exit a moment after it has closed the command's output.
constexpr std::chrono::seconds kExitCodeTimeout(30);
constexpr std::chrono::milliseconds kExitPollInterval(50);

// Kills the processes whose environment contains $0. The second round catches a command that was
// about to start.
constexpr const char* kKillScript = R"(for round in 1 2; do
  for process in /proc/[0-9]*; do
    grep -qs "$0" "$process/environ" && kill -9 "${process#/proc/}"
  done
  [ $round = 2 ] || sleep 1
done)";

// kRelayScript connects to the port $0 ($1 is the same port in hexadecimal), prints one byte, and
// then relays. It exits with kRelayRefused if nothing listens.
constexpr int kRelayRefused = 3;
constexpr const char* kRelayScript = R"(if command -v bash >/dev/null; then
  exec bash -c 'exec 3<>/dev/tcp/127.0.0.1/$0 || exit 3; echo; cat <&0 >&3 2>&- & exec cat <&3' $0
fi
command -v nc >/dev/null || exit 127
cat /proc/net/tcp /proc/net/tcp6 | grep -qi ":$1 0*:0000 0A " || exit 3
echo
exec nc 127.0.0.1 $0)";

// A call whose reply a channel waits for.
class PendingReply {
 public:
  bool begun() const { return call_ != nullptr; }
  void Begin(engine::Client& client, engine::Request request, const Waits& waits) {
    call_ = client.Send(std::move(request), [slot = slot_, wake = waits.wake](engine::Reply reply) {
      const std::lock_guard lock(slot->mutex);
      slot->reply = std::move(reply);
      wake();
    });
  }
  // Returns the reply if it has arrived. After that, another call can begin.
  std::optional<engine::Reply> Take() {
    const std::lock_guard lock(slot_->mutex);
    if (slot_->reply) call_.reset();
    return std::exchange(slot_->reply, std::nullopt);
  }

 private:
  struct Slot {
    std::mutex mutex;
    std::optional<engine::Reply> reply;
  };
  const std::shared_ptr<Slot> slot_ = std::make_shared<Slot>();
  engine::CallHandle call_;
};

// Resizes a terminal. It sends one size at a time, because calls may overtake each other.
// Threading: [any].
class Resizer : public std::enable_shared_from_this<Resizer> {
 public:
  Resizer(engine::Client& client, std::string path) : client_(client), path_(std::move(path)) {}

  void Resize(TerminalSize size) {
    const std::lock_guard lock(mutex_);
    wanted_ = size;
    if (!busy_) SendWanted();
  }

 private:
  void SendWanted() {
    const std::optional<TerminalSize> size = std::exchange(wanted_, std::nullopt);
    busy_ = size.has_value();
    if (!size) return;
    SendDetached(client_,
                 engine::Request::Post(path_)
                     .Query("h", std::to_string(size->rows))
                     .Query("w", std::to_string(size->columns)),
                 [self = shared_from_this()](const engine::Reply& reply) {
                   const std::lock_guard lock(self->mutex_);
                   if (reply.failure != engine::Failure::kCancelled) self->SendWanted();
                 });
  }

  engine::Client& client_;
  const std::string path_;
  std::mutex mutex_;
  std::optional<TerminalSize> wanted_;  // guarded by mutex_
  bool busy_ = false;                   // guarded by mutex_
};

nlohmann::json JsonOf(const engine::Reply& reply) {
  Result<nlohmann::json> body = reply.Json();
  return body.ok() ? *std::move(body) : nlohmann::json();
}

// Returns the exec's API path from the reply to POST /containers/ID/exec, or "" after a failure.
std::string ExecPathOf(const engine::Reply& created) {
  const std::string id = created.ok() ? Text(At(JsonOf(created), "Id")) : "";
  return id.empty() ? "" : "/exec/" + engine::Escape(id);
}

// Returns the exit code in the response to GET /exec/ID/json, or nothing while the command runs.
std::optional<int> ExitCodeOf(const nlohmann::json& exec) {
  if (Flag(At(exec, "Running")) || !At(exec, "ExitCode").is_number()) return std::nullopt;
  return static_cast<int>(Number(At(exec, "ExitCode")));
}

std::string ExecMarkerVariable(const RunningContainer& container) {
  return "SWARM_EXEC=" + container.token;
}

void KillByShell(const RunningContainer& container, const std::string& user) {
  const nlohmann::json body = {{"Cmd", {"sh", "-c", kKillScript, ExecMarkerVariable(container)}},
                               {"User", user}};
  SendDetached(*container.client, engine::Request::PostJson(container.Path("/exec"), body),
               [client = container.client](const engine::Reply& created) {
                 const std::string exec = ExecPathOf(created);
                 if (exec.empty()) return;
                 SendDetached(*client,
                              engine::Request::PostJson(exec + "/start", {{"Detach", true}}),
                              [](const engine::Reply&) {});
               });
}

// Kills an exec command. The engine has no call for that, and keeps the command running after its
// client has disconnected.
void KillCommand(const RunningContainer& container, const std::string& exec,
                 const std::string& user) {
  SendDetached(*container.client, engine::Request::Get(exec + "/json"),
               [container, user](const engine::Reply& reply) {
                 if (!reply.ok()) return;
                 const nlohmann::json state = JsonOf(reply);
                 if (ExitCodeOf(state)) return;
                 const auto pid = static_cast<pid_t>(Number(At(state, "Pid")));
                 if (container.HasVisibleProcess(pid) && getsid(pid) == pid && kill(pid, 0) == 0) {
                   return base::KillSession(pid);
                 }
                 KillByShell(container, user);
               });
}

engine::Request Upgraded(engine::Request request) {
  return std::move(request).Header("Connection", "Upgrade").Header("Upgrade", "tcp");
}

// Returns the next chunk, or nothing if the caller has to wait. The last chunk has no exit code.
std::optional<Result<StreamChunk>> ReadOutput(engine::RawCall& call, bool terminal, Waits& waits) {
  const auto frame =
      call.Read(terminal ? engine::FrameFormat::kRaw : engine::FrameFormat::kMultiplexed);
  if (!frame) {
    waits.For(call.socket(), POLLIN);
    return std::nullopt;
  }
  if (!frame->ok()) return frame->status();
  const auto& [stream, data] = frame->value();
  // After the end of the output, the engine keeps the connection but reads no more. Wake a waiting
  // Send, so that it fails.
  if (data.empty()) waits.wake();
  return StreamChunk{std::string(data), stream >= engine::Frame::kStderr, data.empty(), 0};
}

Result<std::size_t> WriteInput(engine::RawCall& call, std::string_view data, Waits& waits) {
  Result<std::size_t> taken = call.Write(data);
  if (taken.ok() && *taken == 0) waits.For(call.socket(), POLLOUT);
  return taken;
}

class ExecChannel final : public task_io::Channel {
 public:
  ExecChannel(RunningContainer container, ExecOptions options, bool privileged = false)
      : container_(std::move(container)), options_(std::move(options)), privileged_(privileged) {}
  ~ExecChannel() override {
    if (call_ && !exited_) KillCommand(container_, exec_, options_.user);
  }

  std::optional<Status> Open(Waits& waits) override {
    if (!call_) {
      if (!pending_.begun()) pending_.Begin(*container_.client, CreateRequest(), waits);
      const std::optional<engine::Reply> created = pending_.Take();
      if (!created) return std::nullopt;
      if (created->failure == engine::Failure::kNotFound) return task_io::NotRunning();
      if (!created->ok()) return AccessFailure(*created);
      exec_ = ExecPathOf(*created);
      if (exec_.empty())
        return Status(Code::kDataLoss, created->context + ": the answer has no id");
      call_ = MakeRawCall(container_, StartRequest());
    }
    const std::optional<engine::Reply> started = BeginRawCall(*call_, waits);
    if (!started) return std::nullopt;
    if (!started->ok()) return AccessFailure(*started);
    if (options_.terminal) {
      resizer_ = std::make_shared<Resizer>(*container_.client, exec_ + "/resize");
      // Engines before API 1.42 ignore ConsoleSize.
      resizer_->Resize(*options_.terminal);
    }
    return Status::Ok();
  }

  std::optional<Result<StreamChunk>> Receive(Waits& waits) override {
    if (output_ended_) return AwaitExit(waits);
    auto output = ReadOutput(*call_, options_.terminal.has_value(), waits);
    if (!output || !output->ok() || !output->value().end) return output;
    output_ended_ = waits.now;
    return AwaitExit(waits);
  }

  Result<std::size_t> Send(std::string_view data, Waits& waits) override {
    if (!options_.standard_input || output_ended_) return TakesNoInput();
    return WriteInput(*call_, data, waits);
  }

  // With a terminal, ending the input would make the engine close the output too.
  void EndInput() override {
    if (options_.standard_input && !options_.terminal) call_->EndWriting();
  }

  void Resize(TerminalSize size) override {
    if (resizer_) resizer_->Resize(size);
  }

 private:
  nlohmann::json TerminalSettings() const {
    nlohmann::json out = {{"Tty", options_.terminal.has_value()}};
    if (const auto& size = options_.terminal) out["ConsoleSize"] = {size->rows, size->columns};
    return out;
  }

  engine::Request CreateRequest() const {
    nlohmann::json body = TerminalSettings();
    body["AttachStdin"] = options_.standard_input;
    body["AttachStdout"] = true;
    body["AttachStderr"] = true;
    body["Cmd"] = options_.command;
    body["Env"] = options_.env;
    body["Env"].push_back(ExecMarkerVariable(container_));
    if (privileged_) body["Privileged"] = true;
    body["User"] = options_.user;
    body["WorkingDir"] = options_.working_dir;
    return engine::Request::PostJson(container_.Path("/exec"), body);
  }

  engine::Request StartRequest() const {
    return Upgraded(engine::Request::PostJson(exec_ + "/start", TerminalSettings()));
  }

  std::optional<Result<StreamChunk>> AwaitExit(Waits& waits) {
    const auto now = waits.now;
    if (!pending_.begun() && now >= next_poll_) {
      pending_.Begin(*container_.client, engine::Request::Get(exec_ + "/json"), waits);
    }
    if (const std::optional<engine::Reply> reply = pending_.Take()) {
      if (reply->failure == engine::Failure::kNotFound) {
        return Status(Code::kAborted, "the task has ended");
      }
      if (!reply->ok()) return AccessFailure(*reply);
      const std::optional<int> code = ExitCodeOf(JsonOf(*reply));
      exited_ = code.has_value();
      if (code) return End(*code);
      if (now - *output_ended_ > kExitCodeTimeout) {
        return Status(Code::kUnavailable,
                      "the connection to the engine ended while the command ran");
      }
      next_poll_ = now + kExitPollInterval;
    }
    if (!pending_.begun()) waits.For(kExitPollInterval);
    return std::nullopt;
  }

  const RunningContainer container_;
  const ExecOptions options_;
  const bool privileged_;
  PendingReply pending_;
  std::string exec_;  // the exec's path in the API
  std::unique_ptr<engine::RawCall> call_;
  std::shared_ptr<Resizer> resizer_;
  std::optional<SteadyTime> output_ended_;
  SteadyTime next_poll_;
  bool exited_ = false;
};

class AttachChannel final : public task_io::Channel {
 public:
  AttachChannel(RunningContainer container, std::shared_ptr<AttachedClient> client,
                Function<void()> connected)
      : container_(std::move(container)),
        client_(std::move(client)),
        connected_(std::move(connected)) {}
  // Kills the container if its client leaves before the command has exited. The connection stays
  // open until the kill is done, because closing it would end the command's input.
  ~AttachChannel() override {
    if (!client_->connected.exchange(false) || client_->outcome()) return;
    SendDetached(*container_.client, engine::Request::Post(container_.Path("/kill")),
                 [call = call_](const engine::Reply&) {});
  }

  std::optional<Status> Open(Waits& waits) override {
    if (!call_) {
      engine::Request request = engine::Request::Post(container_.Path("/attach"));
      for (const char* part : {"stream", "stdin", "stdout", "stderr"})
        request.query.emplace_back(part, "1");
      call_ = MakeRawCall(container_, Upgraded(std::move(request)));
    }
    const std::optional<engine::Reply> attached = BeginRawCall(*call_, waits);
    if (!attached) return std::nullopt;
    if (!attached->ok()) return AccessFailure(*attached);
    client_->connected = true;
    connected_();
    return Status::Ok();
  }

  std::optional<Result<StreamChunk>> Receive(Waits& waits) override {
    if (!output_ended_) {
      auto output = ReadOutput(*call_, client_->terminal.has_value(), waits);
      if (output && (!output->ok() || !output->value().end)) return output;
      output_ended_ = output.has_value();
    }
    const std::optional<Result<int>> outcome = client_->outcome();
    // Report a failure without waiting for the end of the output. If the container never starts,
    // its output may never end.
    if (outcome && !outcome->ok()) return outcome->status();
    if (outcome && output_ended_) return End(**outcome);
    waits.For(output_ended_ ? kExitPollInterval : std::chrono::milliseconds(1000));
    return std::nullopt;
  }

  Result<std::size_t> Send(std::string_view data, Waits& waits) override {
    return output_ended_ ? TakesNoInput() : WriteInput(*call_, data, waits);
  }

  void EndInput() override {
    if (client_->takes_input && !client_->terminal) call_->EndWriting();
  }

  void Resize(TerminalSize size) override {
    if (client_->terminal) resizer_->Resize(size);
  }

 private:
  const RunningContainer container_;
  const std::shared_ptr<AttachedClient> client_;
  Function<void()> connected_;
  const std::shared_ptr<Resizer> resizer_ =
      std::make_shared<Resizer>(*container_.client, container_.Path("/resize"));
  std::shared_ptr<engine::RawCall> call_;
  bool output_ended_ = false;
};

// A connection through kRelayScript.
class RelayChannel final : public task_io::Channel {
 public:
  RelayChannel(RunningContainer container, std::uint16_t port)
      : command_(std::move(container), RelayOptions(port)), port_(port) {}

  std::optional<Status> Open(Waits& waits) override {
    if (!started_) {
      std::optional<Status> status = command_.Open(waits);
      if (!status || !status->ok()) return status;
      started_ = true;
    }
    first_ = NextOutput(waits);
    if (!first_) return std::nullopt;
    if (!first_->ok()) return first_->status();
    StreamChunk& chunk = first_->value();
    if (chunk.exit_code == kRelayRefused) return task_io::NothingListens(port_);
    // If the container has no shell, the output is the engine's error message.
    if (!chunk.data.starts_with('\n')) {
      return Status(Code::kUnimplemented,
                    "the node cannot enter the container's network, and the container has no `sh` "
                    "with `bash` or `nc` to connect from inside; add them to the image, or publish "
                    "the port");
    }
    chunk.data.erase(0, 1);
    if (chunk.data.empty()) first_.reset();
    return Status::Ok();
  }

  std::optional<Result<StreamChunk>> Receive(Waits& waits) override {
    if (first_) return std::exchange(first_, std::nullopt);
    auto chunk = NextOutput(waits);
    if (!chunk || !chunk->ok() || chunk->value().exit_code == 0) return chunk;
    return Status(Code::kAborted, "the connection to port " + std::to_string(port_) +
                                      " of the task's address 127.0.0.1 failed");
  }

  Result<std::size_t> Send(std::string_view data, Waits& waits) override {
    return command_.Send(data, waits);
  }
  void EndInput() override { command_.EndInput(); }

 private:
  static ExecOptions RelayOptions(std::uint16_t port) {
    ExecOptions out;
    out.command = {"sh", "-c", kRelayScript, std::to_string(port), base::FormatHex(port, 4)};
    out.standard_input = true;
    return out;
  }

  // Skips what the command writes to standard error.
  std::optional<Result<StreamChunk>> NextOutput(Waits& waits) {
    auto chunk = command_.Receive(waits);
    if (!chunk || !chunk->ok() || !chunk->value().standard_error) return chunk;
    waits.For(std::chrono::milliseconds(0));
    return std::nullopt;
  }

  ExecChannel command_;
  const std::uint16_t port_;
  bool started_ = false;
  std::optional<Result<StreamChunk>> first_;
};

}  // namespace

ChannelPtr ExecInContainer(RunningContainer container, ExecOptions options, bool privileged) {
  return std::make_unique<ExecChannel>(std::move(container), std::move(options), privileged);
}

ChannelPtr AttachToContainer(RunningContainer container, std::shared_ptr<AttachedClient> client,
                             Function<void()> connected) {
  return std::make_unique<AttachChannel>(std::move(container), std::move(client),
                                         std::move(connected));
}

ChannelPtr ConnectToContainer(RunningContainer container, std::uint16_t port) {
  if (!container.proc.empty()) {
    const std::string path = container.proc + "/" + std::to_string(container.pid) + "/ns/net";
    const base::Fd network(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    // Check the process after opening its namespace, because its PID may have been reused.
    if (network && container.HasVisibleProcess(container.pid)) {
      Result<ChannelPtr> direct = task_io::PortChannel(network, port);
      if (direct.ok()) return *std::move(direct);
    }
  }
  return std::make_unique<RelayChannel>(std::move(container), port);
}

}  // namespace swarm::executor_docker
