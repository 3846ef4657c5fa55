#include "supervisor/access_client.h"

#include <fcntl.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/stat.h>

#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <sstream>
#include <utility>
#include <vector>

#include "supervisor/system.h"
#include "task_io/messages.h"
#include "text/utf8.h"

namespace swarm::supervisor {
namespace {

using task_io::Waits;

// A command's children, such as a `tee`, may still write after its exit. A Docker Engine has the
// same grace period.
constexpr std::chrono::seconds kOutputGrace{2};
// The most output that is read after the grace period. Each of the two pipes holds at most 1 MiB,
// so any further output must come from processes that keep running.
constexpr std::size_t kMostLateBytes = std::size_t{2} << 20;
constexpr std::size_t kLongestCopyError = 8192;

class ProcessChannel final : public task_io::Channel {
 public:
  ProcessChannel(base::Fd connection, const AccessRequest& request)
      : connection_(std::move(connection)),
        copy_(request.copy),
        terminal_(request.terminal),
        attached_(request.command.empty()) {}

  std::optional<Status> Open(Waits& waits) override {
    const auto answer = ReceiveMessage(connection_.get(), &ends_);
    if (!answer && errno == EAGAIN) {
      waits.For(connection_.get(), POLLIN);
      return std::nullopt;
    }
    if (!answer || answer->empty()) return task_io::NotRunning();
    if (answer->starts_with(kAccessError)) {
      return Status(Code::kFailedPrecondition, text::Repaired(answer->substr(kAccessError.size())));
    }
    if (ends_.size() != (terminal_ ? 2U : 3U)) {
      return Status(Code::kResourceExhausted, "the node has too many open files");
    }
    ends_.resize(3);
    return Status::Ok();
  }

  std::optional<Result<StreamChunk>> Receive(Waits& waits) override {
    // Check for the exit first. If the command has exited, all its output is ready to read.
    if (!deadline_) ReceiveExit(waits.now);
    const bool late = deadline_ && waits.now >= *deadline_;
    // The two streams take turns, so that a flood on one does not starve the other.
    errors_first_ = !errors_first_;
    for (const bool errors : {errors_first_, !errors_first_}) {
      if (late_bytes_ > kMostLateBytes) break;
      if (auto chunk = ReadOutput(errors)) {
        if (late) late_bytes_ += chunk->data.size();
        return *std::move(chunk);
      }
    }
    if (late || (deadline_ && !ends_[kOutput] && !ends_[kErrors])) return Outcome();
    if (deadline_) {
      waits.For(std::chrono::ceil<std::chrono::milliseconds>(*deadline_ - waits.now));
    } else {
      waits.For(connection_.get(), POLLIN);
    }
    for (const std::size_t from : {kOutput, kErrors}) waits.For(ends_[from].get(), POLLIN);
    return std::nullopt;
  }

  Result<std::size_t> Send(std::string_view data, Waits& waits) override {
    const ssize_t size = write(ends_[kInput].get(), data.data(), data.size());
    if (size > 0) return static_cast<std::size_t>(size);
    // Check for a hangup. Once no process has the terminal open, its input buffer never drains, so
    // waiting for space would never end.
    pollfd state{ends_[kInput].get(), POLLOUT, 0};
    if (errno != EAGAIN || poll(&state, 1, 0) < 0 || (state.revents & POLLHUP) != 0) {
      return TakesNoInput();
    }
    waits.For(ends_[kInput].get(), POLLOUT);
    return std::size_t{0};
  }

  void EndInput() override {
    if (terminal_) return;
    ends_[kInput].Reset();
    if (attached_) SendMessage(connection_.get(), kAccessEnd);
  }

  void Resize(TerminalSize size) override {
    const winsize wanted{size.rows, size.columns, 0, 0};
    if (terminal_) ioctl(ends_[kInput].get(), TIOCSWINSZ, &wanted);
  }

 private:
  static constexpr std::size_t kInput = 0;
  static constexpr std::size_t kOutput = 1;
  static constexpr std::size_t kErrors = 2;

  void ReceiveExit(SteadyTime now) {
    const auto message = ReceiveMessage(connection_.get(), nullptr);
    if (message || errno != EAGAIN) deadline_ = now + kOutputGrace;
    if (message && message->starts_with(kAccessExit)) {
      exit_code_ = std::atoi(message->c_str() + kAccessExit.size());
    }
  }

  std::optional<StreamChunk> ReadOutput(bool errors) {
    base::Fd& from = ends_[errors ? kErrors : kOutput];
    if (!from) return std::nullopt;
    char buffer[StreamChunk::kMaxBytes];
    const ssize_t size = read(from.get(), buffer, sizeof buffer);
    if (size <= 0) {
      if (size == 0 || errno != EAGAIN) from.Reset();
      return std::nullopt;
    }
    const std::string_view data(buffer, static_cast<std::size_t>(size));
    if (!errors || !copy_) return Data(data, errors);
    copy_error_ += data.substr(0, kLongestCopyError - copy_error_.size());
    return std::nullopt;
  }

  Result<StreamChunk> Outcome() const {
    if (!exit_code_) return Status(Code::kAborted, "the task has ended");
    if (!copy_ || *exit_code_ == 0) return End(*exit_code_);
    if (*exit_code_ <= static_cast<int>(Code::kUnauthenticated)) {
      return Status(static_cast<Code>(*exit_code_), text::Repaired(copy_error_));
    }
    return Status(Code::kAborted,
                  "the copy process exited with code " + std::to_string(*exit_code_) + ": " +
                      (copy_error_.empty() ? "the task has ended, or it is out of memory"
                                           : text::Repaired(copy_error_)));
  }

  const base::Fd connection_;
  const bool copy_;
  const bool terminal_;
  const bool attached_;  // true for the main command of a one-off task
  std::vector<base::Fd> ends_;
  bool errors_first_ = true;
  // Set when the command has ended. Its remaining output is read until this time.
  std::optional<SteadyTime> deadline_;
  std::optional<int> exit_code_;
  std::size_t late_bytes_ = 0;
  std::string copy_error_;
};

}  // namespace

Result<std::unique_ptr<task_io::Channel>> AskSupervisor(const std::string& folder,
                                                        const AccessRequest& request) {
  const std::string message = EncodeAccessRequest(request);
  if (message.size() > kLongestAccessMessage) {
    return Status(Code::kInvalidArgument,
                  "the command and its variables have more than 128 KiB; pass data on its input");
  }
  const base::Fd place(open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  base::Fd connection(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  const sockaddr_un address = AccessAddress(place);
  if (place && connection &&
      connect(connection.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 &&
      SendMessage(connection.get(), message)) {
    return std::unique_ptr<task_io::Channel>(
        std::make_unique<ProcessChannel>(std::move(connection), request));
  }
  if (errno == ECONNREFUSED || errno == EPIPE) return task_io::NotRunning();
  if (errno == ENOENT) {
    return Status(Code::kUnimplemented,
                  "the task was started by an earlier release of swarmd, which could not run "
                  "commands or copy files; replace it with `swarmctl service update --force`");
  }
  return Status(Code::kResourceExhausted, WithErrno("cannot reach the task's supervisor"));
}

Result<std::unique_ptr<task_io::Channel>> AttachToLaunch(const AccessRequest& request,
                                                         base::Fd* supervisor_end) {
  int ends[2] = {-1, -1};
  socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends);
  base::Fd connection(ends[0]);
  base::Fd other(ends[1]);
  if (!connection || !SendMessage(connection.get(), EncodeAccessRequest(request))) {
    return Status(Code::kResourceExhausted, WithErrno("cannot make a connection for the task"));
  }
  *supervisor_end = std::move(other);
  return std::unique_ptr<task_io::Channel>(
      std::make_unique<ProcessChannel>(std::move(connection), request));
}

Result<PathInfo> ParsePathInfo(std::string_view text) {
  PathInfo out;
  const std::size_t end = text.find('\n');
  std::istringstream numbers{std::string(text.substr(0, end))};
  std::uint32_t mode = 0;
  numbers >> mode >> out.size >> out.modified_unix_nanos;
  if (!numbers || end == std::string_view::npos) {
    return Status(Code::kDataLoss, "swarm-copy did not describe the path");
  }
  out.kind = S_ISREG(mode)   ? PathInfo::Kind::kFile
             : S_ISDIR(mode) ? PathInfo::Kind::kFolder
             : S_ISLNK(mode) ? PathInfo::Kind::kLink
                             : PathInfo::Kind::kOther;
  out.permissions = mode & 07777;
  out.link_target = text.substr(end + 1);
  return out;
}

}  // namespace swarm::supervisor
