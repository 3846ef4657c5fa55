#include "kit/manager_stream.h"

#include "swarm/bind.h"

namespace swarm::kit {
namespace {

using std::chrono::seconds;

// No manager serves this method, so any kind and release of manager answers immediately, and logs
// nothing.
constexpr char kPingMethod[] = "/swarm.sdk.Keepalive/Ping";
constexpr Duration kPingInterval = seconds(20);
constexpr Duration kPingTimeout = seconds(10);
// The timeout of a ping to a manager whose machine is suspected to be down.
constexpr Duration kSuspectTimeout = seconds(1);
// The timeout of a stream's first ping. It grows with each failure, so that a manager to which all
// nodes connect at once gets time to answer.
constexpr Backoff kConnectTimeout(seconds(1), kPingTimeout);

}  // namespace

struct UntypedManagerStream::Attempt {
  std::shared_ptr<Channel> channel;
  std::shared_ptr<ClientStream> stream;
  std::uint64_t received = 0;
  std::unique_ptr<Timer> silence;
  std::unique_ptr<Timer> ping;
};

UntypedManagerStream::UntypedManagerStream(const std::weak_ptr<Loop>& loop, Logger logger,
                                           StreamOptions options,
                                           Function<Status(const Payload&)> on_message)
    : weak_loop_(loop),
      loop_(*loop.lock()),
      logger_(std::move(logger)),
      options_(std::move(options)),
      on_message_(std::move(on_message)) {}

UntypedManagerStream::~UntypedManagerStream() { Close(); }

void UntypedManagerStream::Attach(std::shared_ptr<ManagerSource> managers,
                                  std::unique_ptr<Random> random) {
  Detach();
  managers_ = std::move(managers);
  random_ = std::move(random);
  Open();
}

void UntypedManagerStream::Attach(std::shared_ptr<Channel> channel) {
  Close();
  managers_.reset();
  fixed_ = std::move(channel);
  options_.backoff.Reset();
  options_.unserved_backoff.Reset();
  Open();
}

std::shared_ptr<Channel> UntypedManagerStream::channel() const {
  return attempt_ ? attempt_->channel : nullptr;
}

void UntypedManagerStream::Open() {
  if (managers_ || fixed_) ReopenOn(managers_ ? managers_->Select() : fixed_);
}

void UntypedManagerStream::Close() {
  retry_.reset();
  if (attempt_) std::exchange(attempt_, nullptr)->stream->Cancel();
}

void UntypedManagerStream::ReopenAfter(Duration delay) {
  Close();
  retry_ = loop_.After(delay, [this] { Open(); });
}

void UntypedManagerStream::ReopenOn(std::shared_ptr<Channel> channel) {
  Close();
  if (!channel) return Fail({Code::kUnavailable, "no manager is known"});
  attempt_ = std::make_shared<Attempt>();
  attempt_->stream = channel->Open(options_.method, {});
  attempt_->channel = std::move(channel);
  if (options_.request) {
    attempt_->stream->Send(*options_.request, [](bool) {});
    attempt_->stream->CloseSend();
  }
  Read();
  if (managers_) {
    managers_->OnSuspicion(attempt_->channel,
                           Bind(weak_loop_, lifetime(), [this] { Ping(kSuspectTimeout); }));
    Ping(kConnectTimeout.At(options_.backoff.failures()));
  }
  if (options_.on_open) options_.on_open();
}

void UntypedManagerStream::Read() {
  if (options_.silence_timeout) {
    attempt_->silence = loop_.After(*options_.silence_timeout, [this] {
      Fail({Code::kDeadlineExceeded, "the leader does not respond"});
    });
  }
  attempt_->stream->Read(
      Bind(weak_loop_, lifetime(),
           [this](const Result<std::optional<Payload>>& message) { OnRead(message); }));
}

void UntypedManagerStream::OnRead(const Result<std::optional<Payload>>& message) {
  if (!message.ok()) return Fail(message.status());
  const std::optional<Payload>& payload = *message;
  if (!payload) return Fail({Code::kUnavailable, "the manager has ended the stream"});
  const std::shared_ptr<Attempt> attempt = attempt_;
  if (const Status parsed = on_message_(*payload); !parsed.ok()) return Fail(parsed);
  if (attempt != attempt_) return;
  options_.backoff.Reset();
  options_.unserved_backoff.Reset();
  if (attempt->received++ == 0 && managers_) managers_->Report(attempt->channel, true);
  PingLater();
  Read();
}

void UntypedManagerStream::Ping(Duration timeout) {
  CallOptions options;
  options.timeout = timeout;
  attempt_->channel->Call(
      kPingMethod, std::move(options), {},
      Bind(weak_loop_, lifetime(),
           [this, before = attempt_->received](const Result<Payload>& answer) {
             if (answer.status().code() != Code::kDeadlineExceeded || attempt_->received != before)
               return PingLater();
             Fail({Code::kDeadlineExceeded, "the manager does not answer"});
           }));
}

// Schedules the next ping. A channel that was passed to Attach is not pinged, because the channel's
// owner monitors the connection.
void UntypedManagerStream::PingLater() {
  if (managers_) attempt_->ping = loop_.After(kPingInterval, [this] { Ping(kPingTimeout); });
}

void UntypedManagerStream::Fail(const Status& why) {
  logger_.Debug("a stream to the managers has ended",
                {{"method", options_.method}, {"error", why.ToString()}});
  const bool unserved = why.code() == Code::kUnimplemented;
  if (managers_ && attempt_ && !unserved) managers_->Report(attempt_->channel, false);
  const Duration delay = (unserved ? options_.unserved_backoff : options_.backoff).Next();
  ReopenAfter(managers_ ? random_->Between(delay / 2, delay) : delay);
  if (options_.on_end) options_.on_end(why);
}

void UntypedManagerStream::SendPayload(Payload message, Function<void()> sent) {
  if (!attempt_) return;
  attempt_->stream->Send(
      std::move(message),
      Bind(weak_loop_, lifetime(), [sent = std::move(sent)](bool) mutable { sent(); }));
}

}  // namespace swarm::kit
