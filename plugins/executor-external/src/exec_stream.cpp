#include "exec_stream.h"

#include <deque>
#include <optional>
#include <utility>

#include "base/status_text.h"
#include "swarm/bind.h"
#include "swarm_executor.calls.h"
#include "task_io/messages.h"
#include "task_message.h"

namespace swarm::executor_external {
namespace {

void SetSize(TerminalSize size, wire::TerminalSize* out) {
  out->set_rows(size.rows);
  out->set_columns(size.columns);
}

// Threading: [loop]. It may be destroyed on any thread, which cancels its call.
class ExecCall : public std::enable_shared_from_this<ExecCall> {
 public:
  ExecCall(std::weak_ptr<Loop> loop, std::shared_ptr<ClientStream> call)
      : loop_(std::move(loop)), call_(std::move(call)) {}
  ~ExecCall() { call_->Cancel(); }

  // Queues a message, or the end of input if `message` is unset. `done` may be null.
  void Send(std::optional<wire::ExecInput> message, Function<void(Status)> done) {
    // Only the last size counts, so the queue stays short while the program reads nothing.
    if (message && message->has_resize() && unsent_.size() > 1) {
      std::optional<wire::ExecInput>& last = unsent_.back().message;
      if (last && last->has_resize()) return last.swap(message);
    }
    unsent_.push_back({std::move(message), std::move(done)});
    if (unsent_.size() == 1) SendFirst();
  }

  void Read(Function<void(Result<StreamChunk>)> done) {
    if (const std::string& data = answer_.data(); delivered_bytes_ < data.size()) {
      StreamChunk chunk{data.substr(delivered_bytes_, StreamChunk::kMaxBytes),
                        answer_.standard_error()};
      delivered_bytes_ += chunk.data.size();
      return done(std::move(chunk));
    }
    if (answer_.has_exit_code()) return done(StreamChunk{"", false, true, answer_.exit_code()});
    reader_ = std::move(done);
    call_->Read(Bind(loop_, weak_from_this(), [this](const Next& next) {
      const Status taken = Take(next);
      auto reader = std::exchange(reader_, nullptr);
      if (!taken.ok()) return reader(taken);
      Read(std::move(reader));
    }));
  }

 private:
  using Next = Result<std::optional<Payload>>;
  struct Unsent {
    std::optional<wire::ExecInput> message;
    Function<void(Status)> done;
  };

  void SendFirst() {
    const std::optional<wire::ExecInput>& message = unsent_.front().message;
    if (closed_) return OnSent(false);
    if (!message) {
      closed_ = true;
      call_->CloseSend();
      return OnSent(true);
    }
    call_->Send(Payload::FromBytes(message->SerializeAsString()),
                Bind(loop_, weak_from_this(), [this](bool sent) { OnSent(sent); }));
  }

  void OnSent(bool sent) {
    auto done = std::move(unsent_.front().done);
    unsent_.pop_front();
    if (!unsent_.empty()) SendFirst();
    if (done) done(sent ? Status::Ok() : Status(Code::kFailedPrecondition, "the input is closed"));
  }

  Status Take(const Next& next) {
    const Code code = next.status().code();
    if (code == Code::kNotFound) return task_io::NotRunning();
    if (!next.ok()) {
      return {code, "the external executor's Exec call failed: " +
                        base::StatusText(next.status().message())};
    }
    if (!*next)
      return {Code::kInternal, "the external executor finished Exec without an exit code"};
    SWARM_ASSIGN_OR_RETURN(answer_, Program::Parse<wire::ExecOutput>("Exec", **next));
    delivered_bytes_ = 0;
    return Status::Ok();
  }

  const std::weak_ptr<Loop> loop_;
  const std::shared_ptr<ClientStream> call_;
  std::deque<Unsent> unsent_;  // the first entry is being sent
  bool closed_ = false;
  wire::ExecOutput answer_;
  std::size_t delivered_bytes_ = 0;  // how much of the answer's data has been delivered
  Function<void(Result<StreamChunk>)> reader_;
};

class ExecStream final : public TaskStream {
 public:
  ExecStream(std::shared_ptr<Loop> loop, std::shared_ptr<ExecCall> call, bool terminal)
      : loop_(std::move(loop)), call_(std::move(call)), terminal_(terminal) {}

  void Read(Function<void(Result<StreamChunk>)> done) noexcept override {
    loop_->Post([weak = std::weak_ptr(call_), done = std::move(done)]() mutable {
      if (const auto call = weak.lock()) call->Read(std::move(done));
    });
  }
  void Write(std::string data, Function<void(Status)> done) noexcept override {
    wire::ExecInput input;
    input.set_data(std::move(data));
    Send(std::move(input), std::move(done));
  }
  void CloseWrite() noexcept override {
    if (!terminal_) Send(std::nullopt, nullptr);
  }
  void Resize(TerminalSize size) noexcept override {
    wire::ExecInput input;
    SetSize(size, input.mutable_resize());
    if (terminal_) Send(std::move(input), nullptr);
  }

 private:
  void Send(std::optional<wire::ExecInput> message, Function<void(Status)> done) {
    loop_->Post([weak = std::weak_ptr(call_), message = std::move(message),
                 done = std::move(done)]() mutable {
      if (const auto call = weak.lock()) call->Send(std::move(message), std::move(done));
    });
  }

  const std::shared_ptr<Loop> loop_;
  const std::shared_ptr<ExecCall> call_;
  const bool terminal_;
};

}  // namespace

Result<std::unique_ptr<TaskStream>> OpenExec(Program& program, const std::string& task_id,
                                             const ExecOptions& options) {
  SWARM_RETURN_IF_ERROR(task_io::CheckExec(options));
  SWARM_RETURN_IF_ERROR(program.readiness());
  if (!Serves(program.description(), "Exec")) {
    return Status(Code::kUnimplemented,
                  "the program of the executor " + program.options().name + " does not offer exec");
  }
  wire::ExecInput first;
  wire::ExecStart* start = first.mutable_start();
  start->set_id(task_id);
  start->mutable_command()->Assign(options.command.begin(), options.command.end());
  for (const std::string& entry : options.env) {
    const std::size_t equals = entry.find('=');
    if (equals == std::string::npos) continue;
    (*start->mutable_environment())[entry.substr(0, equals)] = entry.substr(equals + 1);
  }
  start->set_user(options.user);
  start->set_working_dir(options.working_dir);
  if (options.terminal) SetSize(*options.terminal, start->mutable_terminal());
  SWARM_ASSIGN_OR_RETURN(auto opened, program.Open(wire::Executor::kExec.name()));
  auto call = std::make_shared<ExecCall>(program.loop(), std::move(opened));
  call->Send(std::move(first), nullptr);
  auto stream =
      std::make_unique<ExecStream>(program.loop(), std::move(call), options.terminal.has_value());
  if (!options.standard_input) stream->CloseWrite();
  return std::unique_ptr<TaskStream>(std::move(stream));
}

}  // namespace swarm::executor_external
