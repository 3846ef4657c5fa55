// One end of the stream between a client's manager and the node of its task.
//
// That stream shares a connection with the node's heartbeats, so no data may back up in it. Both
// ends therefore always read, and use credit for flow control: an end sends only while less than
// kWindow of its bytes wait at the other end. Both also send an empty frame every few seconds, so
// that a stalled or disconnected end is noticed.
// Threading: [loop].
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>

#include "swarm/function.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "swarmd/v1/task_streams.pb.h"

namespace swarm::task_link {

using Frame = ::swarmd::v1::TaskStreamFrame;
using Request = ::swarmd::v1::TaskStreamRequest;
using Response = ::swarmd::v1::TaskStreamResponse;

// These numbers are part of the protocol: nodes of different versions must agree on them.
inline constexpr std::size_t kWindow = std::size_t{512} * 1024;
inline constexpr std::size_t kMaxMessageBytes = std::size_t{256} * 1024;
// Each frame costs this much credit besides its size, so that small frames cannot pile up either.
inline constexpr std::size_t kFrameOverhead = 256;
inline constexpr std::chrono::seconds kKeepalivePeriod{5};
inline constexpr std::chrono::seconds kSilenceLimit{30};

class FrameStream {
 public:
  virtual ~FrameStream() = default;
  // `closed` runs once, when the stream has ended or is given up. No callback follows it.
  virtual void Start(Function<void(const Status&)> closed) = 0;
  // `ready` runs later, when the next frame may be sent. Until then, only the final frame, which
  // has the `outcome`, may be sent.
  virtual void Send(Frame frame, Function<void()> ready) = 0;
  // Calls `done` with the next request, response or outcome, perhaps at once. By calling Read, the
  // caller confirms that the previous frame has left this end's memory.
  virtual void Read(Function<void(const Frame&)> done) = 0;
};

// Destroying a link cancels its stream. A callback may destroy it.
class Link final : public FrameStream, public std::enable_shared_from_this<Link> {
 public:
  Link(Loop& loop, std::weak_ptr<Loop> weak_loop, std::shared_ptr<ClientStream> stream);
  ~Link() override;

  void Start(Function<void(const Status&)> closed) override;
  void Send(Frame frame, Function<void()> ready) override;
  void Read(Function<void(const Frame&)> done) override;

 private:
  struct Received {
    std::shared_ptr<const Frame> frame;
    std::size_t cost;
  };

  void Receive();
  void OnReceived(const Result<std::optional<Payload>>& read);
  void Deliver();
  void NotifyIfReady();
  void ScheduleKeepalive();
  void Close(const Status& why);

  Loop& loop_;
  const std::weak_ptr<Loop> weak_loop_;
  std::shared_ptr<ClientStream> stream_;  // null once closed
  Function<void(const Status&)> closed_;
  std::unique_ptr<Timer> keepalive_;
  int silent_periods_ = 0;

  std::size_t unacknowledged_ = 0;  // bytes sent for which the peer has not yet returned credit
  int unsent_ = 0;                  // frames that the transport has not taken yet
  Function<void()> ready_;

  std::deque<Received> received_;
  std::size_t owed_ = 0;      // bytes received for which this side has not yet returned credit
  std::size_t consumed_ = 0;  // the part of owed_ that Read has handed out
  Function<void(const Frame&)> reader_;
};

}  // namespace swarm::task_link
