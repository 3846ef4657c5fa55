#include "log_stream.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "swarm/bind.h"
#include "swarm_executor.calls.h"

namespace swarm::executor_external {
namespace {

// Longer lines are split, because a manager refuses an oversized message with all its lines.
constexpr std::size_t kLongestPiece = 65536;

// Threading: [loop]. It may be destroyed on any thread, which cancels its call.
class LogStream : public std::enable_shared_from_this<LogStream> {
 public:
  LogStream(const Program& program, wire::LogsRequest request, Function<void(LogLine)> line,
            Function<void(Status)> done)
      : loop_(program.loop()),
        timeout_(program.options().timeout),
        request_(std::move(request)),
        line_(std::move(line)),
        done_(std::move(done)) {}

  void Open(Program& program) {
    auto stream = program.Open(wire::Executor::kLogs.name());
    if (!stream.ok()) return Finish(stream.status());
    stream_ = *std::move(stream);
    stream_->Send(Payload::FromBytes(request_.SerializeAsString()), [](bool) {});
    stream_->CloseSend();
    ReadNext();
  }

 private:
  using Next = Result<std::optional<Payload>>;

  void ReadNext() {
    if (!request_.follow()) {
      timeout_timer_ =
          loop_->After(timeout_, Bind(weak_from_this(), [this] {
                         Finish({Code::kDeadlineExceeded,
                                 "the executor's program has stopped in the middle of Logs"});
                       }));
    }
    stream_->Read(
        Bind(std::weak_ptr(loop_), weak_from_this(), [this](const Next& next) { OnRead(next); }));
  }

  void OnRead(const Next& next) {
    if (!done_) return;
    if (!next.ok() || !*next) return Finish(next.status());
    const auto line = Program::Parse<wire::LogLine>("Logs", **next);
    if (!line.ok()) return Finish(line.status());
    // The agent resumes reading at a timestamp, so timestamps must never decrease.
    time_ = std::max(time_, line->time());
    const std::string& data = line->data();
    for (std::size_t at = 0; time_ >= request_.since() && at < data.size(); at += kLongestPiece) {
      line_({time_, line->standard_error(), data.substr(at, kLongestPiece)});
    }
    ReadNext();
  }

  void Finish(const Status& status) {
    timeout_timer_.reset();
    stream_.reset();
    if (done_) std::exchange(done_, nullptr)(status);
  }

  const std::shared_ptr<Loop> loop_;
  const Duration timeout_;
  const wire::LogsRequest request_;
  Function<void(LogLine)> line_;
  Function<void(Status)> done_;
  std::shared_ptr<ClientStream> stream_;
  std::unique_ptr<Timer> timeout_timer_;
  std::int64_t time_ = 0;
};

}  // namespace

std::shared_ptr<void> ReadLogs(const std::shared_ptr<Program>& program, const std::string& task_id,
                               bool follow, std::int64_t tail, std::int64_t since,
                               Function<void(LogLine)> line, Function<void(Status)> done) {
  wire::LogsRequest request;
  request.set_id(task_id);
  request.set_follow(follow);
  request.set_since(since);
  if (tail < 0) request.set_tail(-(tail + 1));
  auto stream =
      std::make_shared<LogStream>(*program, std::move(request), std::move(line), std::move(done));
  program->loop()->Post(
      Bind(std::weak_ptr(stream), [raw = stream.get(), program] { raw->Open(*program); }));
  return stream;
}

}  // namespace swarm::executor_external
