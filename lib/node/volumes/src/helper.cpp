#include "helper.h"

#include <fcntl.h>

#include <cstring>

#include "base/child_process.h"
#include "base/strings.h"
#include "swarm/bind.h"
#include "text/utf8.h"
#include "volumes/helper_protocol.h"

namespace swarm::volumes {
namespace {

// When a volume is moved between nodes, each chunk becomes one request. Several chunks must fit
// into task_link::kWindow.
constexpr std::size_t kChunkBytes = std::size_t{128} * 1024;
constexpr int kPipeBytes = 1 << 20;

// Closing this channel's descriptors makes swarm-volume give up.
class HelperChannel final : public task_io::Channel {
 public:
  HelperChannel(std::string program, FileOperation operation)
      : command_{std::move(program), operation.name}, operation_(std::move(operation)) {
    command_.insert(command_.end(), operation_.arguments.begin(), operation_.arguments.end());
  }

  std::optional<Status> Open(task_io::Waits& /*waits*/) override {
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return CannotRun();
    control_->Reset(ends[0]);
    const base::Fd its_control(ends[1]);
    if (pipe2(ends, O_CLOEXEC) != 0) return CannotRun();
    const bool writes = operation_.takes_input;
    base::Fd& own = writes ? input_ : output_;
    own.Reset(ends[writes ? 1 : 0]);
    const base::Fd its_output(writes ? base::kDevNull : ends[1]);
    const base::Fd its_input =
        writes ? base::Fd(ends[0]) : base::MemoryFile(operation_.whole_input);
    if (!its_input) return CannotRun();
    fcntl(own.get(), F_SETFL, O_NONBLOCK);
    fcntl(own.get(), F_SETPIPE_SZ, kPipeBytes);
    // Its own process group lets swarm-volume survive Ctrl-C and clean up.
    const pid_t child = base::Spawn(
        {.command = command_,
         .descriptors = {its_input.get(), its_output.get(), base::kDevNull, its_control.get()},
         .own_process_group = true});
    if (child < 0) return CannotRun();
    base::WaitForChild(child);
    return Status::Ok();
  }

  std::optional<Result<StreamChunk>> Receive(task_io::Waits& waits) override {
    if (output_) {
      char buffer[kChunkBytes];
      const ssize_t size = read(output_.get(), buffer, sizeof buffer);
      if (size > 0) return Data({buffer, static_cast<std::size_t>(size)});
      if (size < 0 && errno == EAGAIN) {
        waits.For(output_.get(), POLLIN);
        // With `on_staged`, go on to read the control socket, because a snapshot sends kStaged
        // there before it writes any output.
        if (!operation_.on_staged) return std::nullopt;
      } else {
        output_.Reset();
      }
    }
    const std::string packet = ReceivePacket(control_->get(), MSG_DONTWAIT);
    if (packet == OutcomePacket(Code::kOk)) return End();
    if (packet == kStaged && operation_.on_staged) {
      std::exchange(operation_.on_staged,
                    nullptr)([weak = std::weak_ptr(control_)](const Result<std::string>& answer) {
        const auto control = weak.lock();
        const std::string packed = OutcomePacket(answer.status().code(), answer.status().message());
        if (control) SendPacket(control->get(), answer.ok() ? packed + *answer : packed);
      });
    } else if (!packet.empty()) {
      return Status(static_cast<Code>(packet[0]), text::Repaired(packet.substr(1)));
    } else if (errno != EAGAIN) {
      return Status(Code::kAborted, command_[0] + " was killed, or cannot start");
    }
    waits.For(control_->get(), POLLIN);
    return std::nullopt;
  }

  Result<std::size_t> Send(std::string_view data, task_io::Waits& waits) override {
    const ssize_t size = write(input_.get(), data.data(), data.size());
    if (size > 0) return static_cast<std::size_t>(size);
    if (errno != EAGAIN) return TakesNoInput();
    waits.For(input_.get(), POLLOUT);
    return std::size_t{0};
  }

  void EndInput() override {
    if (input_) SendPacket(control_->get(), kInputComplete);
    input_.Reset();
  }

 private:
  Status CannotRun() const {
    return {Code::kResourceExhausted, "cannot run " + command_[0] + ": " + std::strerror(errno)};
  }

  std::vector<std::string> command_;
  FileOperation operation_;
  const std::shared_ptr<base::Fd> control_ = std::make_shared<base::Fd>();
  base::Fd input_;
  base::Fd output_;
};

}  // namespace

void Helper::Open(FileOperation operation, StreamOpened opened) {
  if (!installed()) {
    return opened(Status(Code::kFailedPrecondition,
                         "the node lacks the executable swarm-volume; install it beside swarmd, "
                         "and restart swarmd"));
  }
  pump_.Open(std::make_unique<HelperChannel>(*program_, std::move(operation)), std::move(opened));
}

void Helper::Run(std::vector<std::string> arguments, std::string input,
                 Function<void(const std::string&)> output, Function<void(Status)> done) {
  const std::uint64_t key = next_key_++;
  running_[key] = {std::move(output), std::move(done), nullptr};
  const auto opened = [this, key](Result<std::unique_ptr<TaskStream>> stream) {
    if (!stream.ok()) return End(key, stream.status());
    running_.at(key).stream = *std::move(stream);
    Read(key);
  };
  Open({.name = arguments.front(),
        .arguments = {arguments.begin() + 1, arguments.end()},
        .whole_input = std::move(input)},
       Bind(loop_, weak_from_this(), opened));
}

void Helper::RunOnPaths(const std::string& operation, const std::vector<std::string>& paths,
                        Function<void(std::size_t, const std::string&)> line,
                        Function<void(Status)> done) {
  auto output = [count = paths.size(), line = std::move(line), next = std::size_t{0},
                 rest = std::string()](const std::string& piece) mutable {
    std::vector<std::string> lines = base::Split(rest + piece, '\n');
    rest = lines.back();
    lines.pop_back();
    for (const std::string& text : lines) {
      if (next < count) line(next++, text);
    }
  };
  Run({operation}, base::Join(paths, {"\0", 1}), std::move(output), std::move(done));
}

void Helper::Read(std::uint64_t key) {
  running_.at(key).stream->Read(
      Bind(loop_, weak_from_this(), [this, key](const Result<StreamChunk>& chunk) {
        if (!chunk.ok() || chunk->end) return End(key, chunk.status());
        running_.at(key).output(chunk->data);
        Read(key);
      }));
}

void Helper::End(std::uint64_t key, const Status& status) {
  running_.extract(key).mapped().done(status);
}

}  // namespace swarm::volumes
