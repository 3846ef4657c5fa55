#include "leader_watch.h"

#include <chrono>
#include <utility>

#include "health_check.h"
#include "swarm/backoff.h"
#include "swarm/bind.h"
#include "swarmkit/v1/raft.calls.h"

namespace swarm::raft {
namespace {

// The leader keeps this call open until the caller sends a message. LeaderWatch never sends one.
constexpr Duration kWatchCheckTimeout = std::chrono::seconds(2);
// The minimum time between two successful connections.
constexpr Duration kShortestWatch = std::chrono::milliseconds(100);
// The pause after a failed connection. An exiting process may still accept a connection.
constexpr Backoff kWatchBackoff(std::chrono::milliseconds(10), std::chrono::seconds(2));
// A message that the leader sent before it exited may arrive after a suspicion and undo it, so the
// leader is suspected again. The number is limited, because a leader that keeps sending is alive,
// and merely unreachable from here.
constexpr int kMaxSuspicions = 3;

// Returns whether nothing listens at the address. After any other error the leader may be busy or
// the network may be at fault, and the election timeout decides.
bool IsRefusedConnection(const Status& error) {
  return error.code() == Code::kUnavailable && error.cause() == Cause::kConnectionRefused;
}

}  // namespace

LeaderWatch::LeaderWatch(const Clock& clock, std::shared_ptr<Loop> loop,
                         Function<void(const Status&)> suspect)
    : clock_(clock), loop_(std::move(loop)), suspect_(std::move(suspect)) {}

// Returns a callback for any thread. It runs `fn` on the loop, unless the connection was closed.
template <class Fn>
auto LeaderWatch::WhileOpen(Fn fn) {
  const std::weak_ptr<Loop> loop = loop_;
  return Bind(loop, loop, [this, closings = closings_, fn = std::move(fn)](const auto& outcome) {
    if (closings == closings_) fn(outcome);
  });
}

void LeaderWatch::Follow(Transport& transport, RaftId leader, Term term) {
  if (leader == leader_ && term == term_) return;
  transport_ = &transport;
  leader_ = leader;
  if (std::exchange(term_, term) != term) suspicions_ = 0;
  failures_ = 0;
  Close();
  if (leader != kNobody) Connect();
}

void LeaderWatch::Close() {
  ++closings_;
  pause_.reset();
  call_.reset();
  channel_.reset();
}

// Opens a new channel each time, because a channel that has failed would back off before it
// reconnects.
void LeaderWatch::Connect() {
  channel_ = transport_->NewChannel(leader_);
  if (!channel_) return ConnectAfter(kWatchBackoff.At(failures_++));
  CheckHealth(channel_, kWatchCheckTimeout,
              WhileOpen([this](const Status& health) { OnChecked(health); }));
}

void LeaderWatch::ConnectAfter(Duration pause) {
  Close();
  pause_ = loop_->After(pause, [this] {
    const auto fired = std::move(pause_);
    Connect();
  });
}

void LeaderWatch::OnChecked(const Status& health) {
  if (!health.ok()) {
    ConnectAfter(kWatchBackoff.At(failures_++));
    if (!IsRefusedConnection(health) || suspicions_ == kMaxSuspicions) return;
    ++suspicions_;
    return suspect_(health);
  }
  suspicions_ = 0;
  failures_ = 0;
  call_ = channel_->Open(pb::Raft::kStreamRaftMessage.path, {});
  call_->Read(WhileOpen([this, earliest = clock_.SteadyNow() + kShortestWatch](const auto&) {
    ConnectAfter(earliest - clock_.SteadyNow());
  }));
}

}  // namespace swarm::raft
