#include "helper.h"

#include <fcntl.h>

#include <cstring>
#include <variant>

#include "base/child_process.h"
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
  HelperChannel(std::string program, std::string parent, FileOperation operation)
      : program_(std::move(program)),
        parent_(std::move(parent)),
        operation_(std::move(operation)) {}

  std::optional<Status> Open(task_io::Waits& /*waits*/) override {
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0) return CannotRun();
    control_->Reset(ends[0]);
    const base::Fd its_control(ends[1]);
    if (pipe2(ends, O_CLOEXEC) != 0) return CannotRun();
    const bool writes = Is<helper::Import>() || Is<helper::Patch>();
    base::Fd& own = writes ? input_ : output_;
    own.Reset(ends[writes ? 1 : 0]);
    const base::Fd its_output(writes ? base::kDevNull : ends[1]);
    const base::Fd its_input =
        writes ? base::Fd(ends[0]) : base::MemoryFile(operation_.whole_input);
    const base::Fd request =
        base::MemoryFile(Encoded(helper::Request{parent_, operation_.operation}));
    if (!its_input || !request) return CannotRun();
    fcntl(own.get(), F_SETFL, O_NONBLOCK);
    fcntl(own.get(), F_SETPIPE_SZ, kPipeBytes);
    const char* name = std::visit([](const auto& one) { return one.kName; }, operation_.operation);
    // Its own process group lets swarm-volume survive Ctrl-C and clean up.
    base::ChildProcess child =
        base::Spawn({.command = {program_, name},
                     .descriptors = {its_input.get(), its_output.get(), base::kDevNull,
                                     its_control.get(), request.get()},
                     .own_process_group = true});
    if (!child) return CannotRun();
    child.Wait();
    // A snapshot prints nothing, and its packets must be read while it runs.
    if (Is<helper::Snapshot>()) output_.Reset();
    return Status::Ok();
  }

  std::optional<Result<StreamChunk>> Receive(task_io::Waits& waits) override {
    if (output_) {
      char buffer[kChunkBytes];
      const ssize_t size = read(output_.get(), buffer, sizeof buffer);
      if (size > 0) return Data({buffer, static_cast<std::size_t>(size)});
      if (size < 0 && errno == EAGAIN) {
        waits.For(output_.get(), POLLIN);
        return std::nullopt;
      }
      output_.Reset();
    }
    const auto packet = helper::Receive(control_->get(), MSG_DONTWAIT);
    if (!packet && errno != EAGAIN)
      return Status(Code::kAborted, program_ + " was killed, or cannot start");
    if (const auto* outcome = helper::As<helper::Outcome>(packet)) {
      if (outcome->ok()) return End();
      return Status(outcome->code, text::Repaired(outcome->message));
    }
    if (const auto* report = helper::As<helper::Report>(packet); report && operation_.print_report)
      return Data(operation_.print_report(*report));
    if (helper::As<helper::Staged>(packet) != nullptr && operation_.on_staged) AskToProceed();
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
    if (input_) helper::Send(control_->get(), helper::InputComplete{});
    input_.Reset();
  }

 private:
  template <class Operation>
  bool Is() const {
    return std::holds_alternative<Operation>(operation_.operation);
  }

  void AskToProceed() {
    const auto answer =
        [weak = std::weak_ptr(control_)](const Result<std::vector<helper::Writer>>& writers) {
          const auto control = weak.lock();
          if (!control || (writers.ok() && helper::Send(control->get(), helper::Proceed{*writers})))
            return;
          const Status why = writers.ok()
                                 ? Status(Code::kFailedPrecondition, "too many tasks write to it")
                                 : writers.status();
          helper::Send(control->get(), helper::Outcome{why.code(), why.message()});
        };
    std::exchange(operation_.on_staged, nullptr)(answer);
  }

  Status CannotRun() const {
    return {Code::kResourceExhausted, "cannot run " + program_ + ": " + std::strerror(errno)};
  }

  const std::string program_;
  const std::string parent_;
  FileOperation operation_;
  const std::shared_ptr<base::Fd> control_ = std::make_shared<base::Fd>();
  base::Fd input_;
  base::Fd output_;
};

}  // namespace

void Helper::Open(std::string parent, FileOperation operation, StreamOpened opened) {
  if (!installed()) {
    return opened(Status(Code::kFailedPrecondition,
                         "the node lacks the executable swarm-volume; install it beside swarmd, "
                         "and restart swarmd"));
  }
  pump_.Open(std::make_unique<HelperChannel>(*program_, std::move(parent), std::move(operation)),
             std::move(opened));
}

void Helper::Run(helper::Request request, Function<void(const std::string&)> output,
                 Function<void(Status)> done) {
  const std::uint64_t key = next_key_++;
  running_[key] = {std::move(output), std::move(done), nullptr};
  const auto opened = [this, key](Result<std::unique_ptr<TaskStream>> stream) {
    if (!stream.ok()) return End(key, stream.status());
    running_.at(key).stream = *std::move(stream);
    Read(key);
  };
  Open(std::move(request.parent), {std::move(request.operation)},
       Bind(loop_, weak_from_this(), opened));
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
