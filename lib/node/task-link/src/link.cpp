#include "task_link/link.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "swarm/bind.h"

namespace swarm::task_link {
namespace {

// The most unacknowledged bytes that the other end may send. It may begin its largest frame when
// the window is almost full, and then add the final frame, which carries the outcome.
constexpr std::size_t kMaxOwed = kWindow + kMaxMessageBytes + std::size_t{32} * 1024;
// Credit is returned only in amounts of at least this size, to save frames. That cannot stall a
// sender, which waits only when a whole window is outstanding.
constexpr std::size_t kLeastCredit = kWindow / 4;

}  // namespace

Link::Link(Loop& loop, std::weak_ptr<Loop> weak_loop, std::shared_ptr<ClientStream> stream)
    : loop_(loop), weak_loop_(std::move(weak_loop)), stream_(std::move(stream)) {}

Link::~Link() {
  if (stream_) stream_->Cancel();
}

void Link::Start(Function<void(const Status&)> closed) {
  closed_ = std::move(closed);
  ScheduleKeepalive();
  Receive();
}

void Link::Send(Frame frame, Function<void()> ready) {
  if (!stream_) return;
  unacknowledged_ += frame.ByteSizeLong() + kFrameOverhead;
  ++unsent_;
  ready_ = std::move(ready);
  // If the send fails, the next read reports the error.
  stream_->Send(Payload::Of(std::move(frame)),
                Bind(weak_loop_, weak_from_this(), [this](bool sent) {
                  if (!sent) return;
                  --unsent_;
                  NotifyIfReady();
                }));
}

void Link::NotifyIfReady() {
  if (ready_ && unsent_ == 0 && unacknowledged_ < kWindow) std::exchange(ready_, nullptr)();
}

void Link::Read(Function<void(const Frame&)> done) {
  if (!stream_) return;
  if (consumed_ >= kLeastCredit) {
    Frame frame;
    frame.set_credit(static_cast<std::uint32_t>(consumed_));
    owed_ -= std::exchange(consumed_, 0);
    stream_->Send(Payload::Of(std::move(frame)), [](bool) {});
  }
  reader_ = std::move(done);
  Deliver();
}

void Link::Deliver() {
  if (!reader_ || received_.empty()) return;
  const Received next = std::move(received_.front());
  received_.pop_front();
  consumed_ += next.cost;
  std::exchange(reader_, nullptr)(*next.frame);
}

void Link::Receive() {
  stream_->Read(Bind(weak_loop_, weak_from_this(),
                     [this](const Result<std::optional<Payload>>& read) { OnReceived(read); }));
}

void Link::OnReceived(const Result<std::optional<Payload>>& read) {
  if (!stream_) return;
  if (!read.ok()) return Close(read.status());
  if (!*read) return Close({Code::kUnavailable, "the connection has ended"});
  const auto parsed = (*read)->As<Frame>();
  if (!parsed.ok()) return Close(parsed.status());
  const Frame& frame = **parsed;
  silent_periods_ = 0;
  if (frame.has_request() || frame.has_response() || frame.has_outcome()) {
    const std::size_t cost = (*read)->ByteSize() + kFrameOverhead;
    owed_ += cost;
    if (owed_ > kMaxOwed) return Close({Code::kInternal, "it has sent more than it may"});
    received_.push_back({*parsed, cost});
    Receive();
    return Deliver();
  }
  unacknowledged_ -= std::min<std::size_t>(unacknowledged_, frame.credit());
  Receive();
  NotifyIfReady();
}

// Sends an empty frame in each period, and closes the link if the other end stays silent. The
// silence is counted in timer periods, not by the clock, so that a stall of this end is not blamed
// on the other end.
void Link::ScheduleKeepalive() {
  keepalive_ = loop_.After(
      kKeepalivePeriod, Bind(weak_from_this(), [this] {
        if (++silent_periods_ > kSilenceLimit / kKeepalivePeriod) {
          return Close({Code::kUnavailable,
                        "it has sent nothing for " + std::to_string(kSilenceLimit.count()) + "s"});
        }
        stream_->Send(Payload::Of(Frame()), [](bool) {});
        ScheduleKeepalive();
      }));
}

void Link::Close(const Status& why) {
  std::exchange(stream_, nullptr)->Cancel();
  keepalive_.reset();
  ready_ = nullptr;
  reader_ = nullptr;
  received_.clear();
  std::exchange(closed_, nullptr)(why);
}

}  // namespace swarm::task_link
