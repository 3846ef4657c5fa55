#include "kit/http.h"

#include <atomic>
#include <deque>
#include <map>
#include <mutex>
#include <string_view>

#include "http/transfer.h"

namespace swarm::http {
namespace {

constexpr std::size_t kLargestBody = 4 << 20;
constexpr long kDownloadBuffer = 256 << 10;
constexpr Duration kAskReceiverEvery = std::chrono::seconds(1);
constexpr int kSlowStartFactor = 10;
// The limit on all running requests is this many times the limit for one server.
constexpr std::size_t kMostBusyServers = 32;

// Returns the socket, or the URL up to its path.
std::string ServerOf(const Request& request) {
  if (!request.socket.empty()) return request.socket;
  return request.url.substr(0, request.url.find_first_of("/?#", request.url.find("//") + 2));
}

class DriverTransport final : public Transport {
 public:
  DriverTransport(Runtime& runtime, Options options)
      : runtime_(runtime), options_(std::move(options)) {}
  ~DriverTransport() override {
    if (!driver_) return;
    driver_->Quit();
    loop_->Stop();
    driver_->Stop();
  }

  void Send(Request request, Function<void(Result<Reply>)> done) override {
    const Result<Driver*> driver = StartedDriver();
    if (!driver.ok()) return done(Status(Code::kUnavailable, driver.status().message()));
    (*driver)->Post([this, request = std::move(request), done = std::move(done)]() mutable {
      auto call = std::make_unique<Call>(*this, std::move(request), std::move(done));
      Queue& queue = queues_[call->server];
      queue.waiting.push_back(std::move(call));
      BeginWaiting();
    });
    if (run_posted_.exchange(true)) return;
    // Run the driver only while there are requests. It must not block the loop when idle, because a
    // simulation runs all loops on one thread.
    loop_->Post([this] {
      run_posted_ = false;
      driver_->RunWhile([this] { return !queues_.empty(); });
    });
  }

 private:
  class Call final : public TransferObserver {
   public:
    Call(DriverTransport& owner, Request request, Function<void(Result<Reply>)> done)
        : server(ServerOf(request)),
          owner_(owner),
          request_(std::move(request)),
          done_(std::move(done)),
          transfer_(*owner.driver_, *this) {}

    void Begin() {
      const Options& options = owner_.options_;
      TransferOptions out;
      out.method = request_.method;
      out.url = request_.url;
      out.headers = request_.headers;
      out.body = request_.body;
      out.expect_continue = true;
      out.follow_redirects = request_.follow_redirects;
      out.tls.certificate = out.tls.key = request_.certificate;
      out.socket = request_.socket;
      out.use_proxies = !request_.direct;
      out.tls.authorities = options.authorities;
      out.tls.more_authorities = options.more_authorities;
      (request_.receiver ? out.stall_timeout : out.timeout) =
          options.timeout * (request_.slow_start ? kSlowStartFactor : 1);
      if (request_.receiver) out.buffer_bytes = kDownloadBuffer;
      const Status begun = transfer_.Begin(out);
      if (!begun.ok()) {
        timer_ = owner_.driver_->After({}, [this, begun] { Fail(begun.message()); });
      } else if (request_.receiver) {
        AskReceiverLater();
      }
    }

    const std::string server;

   private:
    void AskReceiverLater() {
      timer_ = owner_.driver_->After(kAskReceiverEvery, [this] {
        // With Request::slow_start, libcurl has a longer stall timeout, which is meant only for the
        // first byte. So apply the normal timeout to later stalls here.
        if (silent_for_) *silent_for_ += kAskReceiverEvery;
        if (silent_for_ && *silent_for_ > owner_.options_.timeout) {
          return End(Status(Code::kDeadlineExceeded, "its answer has stalled"));
        }
        request_.receiver->Wanted() ? AskReceiverLater() : Fail("it is no longer wanted");
      });
    }

    Verdict OnBody(std::string_view bytes) noexcept override {
      Reply& reply = transfer_.reply();
      if (request_.slow_start) silent_for_ = Duration::zero();
      if (request_.receiver && reply.status / 100 == 2) {
        const bool taken = request_.receiver->Wanted() && request_.receiver->Take(reply, bytes);
        return taken ? Verdict::kTaken : Verdict::kAbort;
      }
      too_long_ = bytes.size() > kLargestBody - reply.body.size();
      if (too_long_) return Verdict::kAbort;
      reply.body.append(bytes);
      return Verdict::kTaken;
    }

    void OnTransferEnd(const TransferResult& result) noexcept override {
      if (result.error == TransferResult::kNone) return End(std::move(transfer_.reply()));
      if (result.error == TransferResult::kTimeout) {
        return End(Status(Code::kDeadlineExceeded, result.detail));
      }
      Fail(too_long_ ? "its answer is too long" : result.detail);
    }

    void Fail(const std::string& why) { End(Status(Code::kUnavailable, why)); }

    // Destroys this object.
    void End(Result<Reply> reply) {
      if (timer_) owner_.driver_->CancelTimer(*timer_);
      done_(std::move(reply));
      owner_.OnEnded(this);
    }

    DriverTransport& owner_;
    const Request request_;
    Function<void(Result<Reply>)> done_;
    Transfer transfer_;
    std::optional<Driver::TimerId> timer_;
    // The time since the last bytes of the body. It is set only with Request::slow_start, once the
    // first bytes have arrived.
    std::optional<Duration> silent_for_;
    bool too_long_ = false;
  };

  struct Queue {
    std::size_t running = 0;
    std::deque<std::unique_ptr<Call>> waiting;
  };

  // The thread begins with the first request, since many owners never send one.
  Result<Driver*> StartedDriver() {
    const std::lock_guard lock(mutex_);
    if (!driver_) {
      SWARM_ASSIGN_OR_RETURN(driver_, Driver::Make(runtime_.clock()));
      loop_ = runtime_.NewLoop(options_.name, LoopKind::kThread);
    }
    return driver_.get();
  }

  void BeginWaiting() {
    for (auto& [server, queue] : queues_) {
      while (!queue.waiting.empty() && queue.running < options_.most_at_once &&
             running_.size() < options_.most_at_once * kMostBusyServers) {
        Call* call = queue.waiting.front().get();
        running_.emplace(call, std::move(queue.waiting.front()));
        queue.waiting.pop_front();
        ++queue.running;
        call->Begin();
      }
    }
  }

  void OnEnded(Call* call) {
    const auto queue = queues_.find(call->server);
    if (--queue->second.running == 0 && queue->second.waiting.empty()) queues_.erase(queue);
    running_.erase(call);
    BeginWaiting();
  }

  Runtime& runtime_;
  const Options options_;
  std::mutex mutex_;
  // `driver_` and `loop_` are guarded by mutex_ until they are set.
  std::shared_ptr<Driver> driver_;
  std::unique_ptr<Loop> loop_;
  std::atomic<bool> run_posted_ = false;
  // These belong to the driver's thread.
  std::map<std::string, Queue> queues_;  // by server
  std::map<Call*, std::unique_ptr<Call>> running_;
};

}  // namespace

std::string Escape(std::string_view text) {
  static constexpr std::string_view kHex = "0123456789ABCDEF";
  static constexpr std::string_view kPlain = "-._~";
  std::string out;
  out.reserve(text.size());
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    const bool plain = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                       kPlain.find(c) != kPlain.npos;
    if (plain) {
      out += c;
    } else {
      out += {'%', kHex[byte >> 4], kHex[byte & 15]};
    }
  }
  return out;
}

std::unique_ptr<Transport> MakeTransport(Runtime& runtime, Options options) {
  return std::make_unique<DriverTransport>(runtime, std::move(options));
}

}  // namespace swarm::http
