#include "task_io/pump.h"

#include <signal.h>
#include <sys/eventfd.h>

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <map>
#include <utility>

#include "base/fd.h"

namespace swarm::task_io {
namespace {

using std::chrono::milliseconds;

constexpr std::chrono::seconds kTimeToOpen(60);
constexpr std::size_t kLongestAnswer = std::size_t{64} * 1024;

// A channel that counts as open once the wrapped channel has been read to its end.
class WholeAnswer final : public Channel {
 public:
  WholeAnswer(std::unique_ptr<Channel> channel, std::shared_ptr<std::string> text)
      : channel_(std::move(channel)), text_(std::move(text)) {}

  std::optional<Status> Open(Waits& waits) override {
    if (!open_) {
      std::optional<Status> status = channel_->Open(waits);
      if (!status || !status->ok()) return status;
      open_ = true;
    }
    while (const auto chunk = channel_->Receive(waits)) {
      if (!chunk->ok() || chunk->value().end) return chunk->status();
      *text_ += chunk->value().data;
      if (text_->size() > kLongestAnswer) return Status(Code::kDataLoss, "the answer is too long");
    }
    return std::nullopt;
  }
  std::optional<Result<StreamChunk>> Receive(Waits& /*waits*/) override { return End(); }

 private:
  const std::unique_ptr<Channel> channel_;
  const std::shared_ptr<std::string> text_;
  bool open_ = false;
};

}  // namespace

void Waits::For(milliseconds delay) {
  const SteadyTime time = now + delay;
  due = std::min(due.value_or(time), time);
}

class Pump::State : public std::enable_shared_from_this<State> {
 public:
  explicit State(const Clock& clock) : clock_(clock) {}

  // [any] Call it before Run. Returns false on failure.
  bool Prepare() {
    wake_.Reset(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
    return static_cast<bool>(wake_);
  }

  // [any]
  void Add(std::unique_ptr<Channel> channel, StreamOpened opened) {
    Post([this, channel = std::move(channel), opened = std::move(opened)]() mutable {
      Session& session = sessions_[++last_id_];
      session.channel = std::move(channel);
      session.opened = std::move(opened);
      session.open_by = clock_.SteadyNow() + kTimeToOpen;
      session.waits.wake = [weak = weak_from_this(), id = last_id_] {
        if (const auto state = weak.lock()) state->Change(id, [](Session&) {});
      };
    });
  }

  // [any]
  void Quit() {
    // The dropped functions may own streams, so destroy them outside the lock.
    std::vector<Function<void()>> dropped;
    const std::lock_guard lock(mutex_);
    quit_ = true;
    dropped.swap(posted_);
    if (wake_) eventfd_write(wake_.get(), 1);
  }

  void Run() {
    sigset_t broken_pipe;
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
    while (RunPosted()) {
      for (auto at = sessions_.begin(); at != sessions_.end();) {
        const bool stays = !std::exchange(at->second.ready, false) || Step(at->first, at->second);
        at = stays ? std::next(at) : sessions_.erase(at);
      }
      Wait();
    }
    sessions_.clear();
  }

 private:
  struct Session {
    std::unique_ptr<Channel> channel;
    StreamOpened opened;  // null once the channel is open
    SteadyTime open_by;
    Function<void(Result<StreamChunk>)> read;
    Function<void(Status)> written;
    std::string input;
    std::size_t sent = 0;  // bytes of `input` sent so far
    bool end_input = false;
    bool input_ended = false;
    bool ready = true;
    Waits waits;
    std::shared_ptr<std::atomic<bool>> dropped = std::make_shared<std::atomic<bool>>(false);
  };

  class Stream final : public TaskStream {
   public:
    Stream(std::shared_ptr<State> state, std::uint64_t id,
           std::shared_ptr<std::atomic<bool>> dropped)
        : state_(std::move(state)), id_(id), dropped_(std::move(dropped)) {}
    ~Stream() override {
      *dropped_ = true;
      state_->Change(id_, [](Session&) {});
    }
    void Read(Function<void(Result<StreamChunk>)> done) noexcept override {
      Change([done = std::move(done)](Session& s) mutable { s.read = std::move(done); });
    }
    void Write(std::string data, Function<void(Status)> done) noexcept override {
      Change([data = std::move(data), done = std::move(done)](Session& s) mutable {
        s.input = std::move(data);
        s.sent = 0;
        s.written = std::move(done);
      });
    }
    void CloseWrite() noexcept override {
      Change([](Session& s) { s.end_input = true; });
    }
    void Resize(TerminalSize size) noexcept override {
      Change([size](Session& s) { s.channel->Resize(size); });
    }

   private:
    // A callback may destroy this stream before this call returns, so hold a copy of `state_`.
    void Change(Function<void(Session&)> change) const {
      const std::shared_ptr<State> state = state_;
      state->Change(id_, std::move(change));
    }

    const std::shared_ptr<State> state_;
    const std::uint64_t id_;
    const std::shared_ptr<std::atomic<bool>> dropped_;
  };

  // [any]
  void Post(Function<void()> fn) {
    const std::lock_guard lock(mutex_);
    if (quit_) return;
    if (posted_.empty()) eventfd_write(wake_.get(), 1);
    posted_.push_back(std::move(fn));
  }

  // [any]
  void Change(std::uint64_t id, Function<void(Session&)> change) {
    Post([this, id, change = std::move(change)]() mutable {
      const auto found = sessions_.find(id);
      if (found == sessions_.end()) return;
      change(found->second);
      found->second.ready = true;
    });
  }

  // Returns false after Quit.
  bool RunPosted() {
    std::vector<Function<void()>> posted;
    {
      const std::lock_guard lock(mutex_);
      if (quit_) return false;
      eventfd_t count = 0;
      if (!posted_.empty()) eventfd_read(wake_.get(), &count);
      posted.swap(posted_);
    }
    for (Function<void()>& fn : posted) fn();
    return true;
  }

  // Returns whether the session goes on.
  bool Step(std::uint64_t id, Session& session) {
    session.waits.descriptors.clear();
    session.waits.due.reset();
    session.waits.now = clock_.SteadyNow();
    if (session.opened) return StepOpen(id, session);
    if (!*session.dropped) StepWrite(session);
    if (!*session.dropped && session.read) {
      auto chunk = session.channel->Receive(session.waits);
      if (chunk) std::exchange(session.read, nullptr)(*std::move(chunk));
    }
    return !*session.dropped;
  }

  bool StepOpen(std::uint64_t id, Session& session) {
    std::optional<Status> status = session.channel->Open(session.waits);
    if (!status && clock_.SteadyNow() < session.open_by) {
      session.waits.due = std::min(session.waits.due.value_or(session.open_by), session.open_by);
      return true;
    }
    if (!status) status.emplace(Code::kDeadlineExceeded, "the task did not answer within a minute");
    StreamOpened opened = std::exchange(session.opened, nullptr);
    if (!status->ok()) {
      opened(*status);
      return false;
    }
    opened(std::unique_ptr<TaskStream>(
        std::make_unique<Stream>(shared_from_this(), id, session.dropped)));
    return true;
  }

  static void StepWrite(Session& session) {
    Status status;
    if (session.input_ended) status = {Code::kFailedPrecondition, "the input is closed"};
    while (session.written && status.ok() && session.sent < session.input.size()) {
      const auto taken = session.channel->Send(std::string_view(session.input).substr(session.sent),
                                               session.waits);
      if (taken.ok() && *taken == 0) return;
      if (taken.ok()) session.sent += *taken;
      status = taken.status();
    }
    if (session.end_input && !std::exchange(session.input_ended, true)) session.channel->EndInput();
    std::string().swap(session.input);
    if (session.written) std::exchange(session.written, nullptr)(status);
  }

  void Wait() {
    std::vector<pollfd> all = {{wake_.get(), POLLIN, 0}};
    auto due = SteadyTime::max();
    for (const auto& [id, session] : sessions_) {
      all.insert(all.end(), session.waits.descriptors.begin(), session.waits.descriptors.end());
      due = std::min(due, session.waits.due.value_or(due));
    }
    const auto left = std::chrono::ceil<milliseconds>(due - clock_.SteadyNow()).count();
    const bool timed = due != SteadyTime::max();
    poll(all.data(), all.size(), timed ? static_cast<int>(std::max<std::int64_t>(left, 0)) : -1);
    const SteadyTime now = clock_.SteadyNow();
    std::size_t at = 1;
    for (auto& [id, session] : sessions_) {
      session.ready = session.waits.due && *session.waits.due <= now;
      for (const std::size_t end = at + session.waits.descriptors.size(); at < end; ++at) {
        if (all[at].revents != 0) session.ready = true;
      }
    }
  }

  const Clock& clock_;
  base::Fd wake_;
  std::map<std::uint64_t, Session> sessions_;
  std::uint64_t last_id_ = 0;
  std::mutex mutex_;
  std::vector<Function<void()>> posted_;  // guarded by mutex_
  bool quit_ = false;                     // guarded by mutex_
};

Pump::Pump(Runtime& runtime)
    : runtime_(runtime), state_(std::make_shared<State>(runtime.clock())) {}

Pump::~Pump() { Stop(); }

void Pump::Open(std::unique_ptr<Channel> channel, StreamOpened opened) {
  std::unique_lock lock(mutex_);
  if (stopped_) return;
  if (!thread_ && state_->Prepare()) {
    thread_ = runtime_.NewLoop("task-io", LoopKind::kThread);
    thread_->Post([state = state_] { state->Run(); });
  }
  const bool runs = thread_ != nullptr;
  lock.unlock();
  if (runs) return state_->Add(std::move(channel), std::move(opened));
  opened(Status(Code::kResourceExhausted, "the node has too many open files"));
}

void Pump::ReadAll(std::unique_ptr<Channel> channel, Function<void(Result<std::string>)> done) {
  auto text = std::make_shared<std::string>();
  Open(std::make_unique<WholeAnswer>(std::move(channel), text),
       [text, done = std::move(done)](const Result<std::unique_ptr<TaskStream>>& whole) mutable {
         if (!whole.ok()) return done(whole.status());
         done(std::move(*text));
       });
}

void Pump::Stop() {
  std::unique_ptr<Loop> thread;
  {
    const std::lock_guard lock(mutex_);
    stopped_ = true;
    thread.swap(thread_);
  }
  state_->Quit();
  if (thread) thread->Stop();
}

}  // namespace swarm::task_io
