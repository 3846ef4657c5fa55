// Notices that the leader's process has exited, long before the election timeout would.
//
// A follower keeps a call to the leader open. When the call ends, it connects again. If that works,
// only a connection was lost. If the connection is refused, the leader is suspected.
//
// Threading: [loop], the one that runs Raft.
#pragma once

#include <cstdint>
#include <memory>

#include "core/types.h"
#include "swarm/function.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "transport.h"

namespace swarm::raft {

class LeaderWatch {
 public:
  // `loop` must be stopped before this object is destroyed. `suspect` gets the reason, and may call
  // Follow.
  LeaderWatch(const Clock& clock, std::shared_ptr<Loop> loop,
              Function<void(const Status&)> suspect);

  // Watches this leader from now on, or nobody. `transport` outlives the loop.
  void Follow(Transport& transport, RaftId leader, Term term);
  // Closes the connection. May also be called after the loop has stopped.
  void Close();

 private:
  void Connect();
  void ConnectAfter(Duration pause);
  void OnChecked(const Status& health);
  template <class Fn>
  auto WhileOpen(Fn fn);

  const Clock& clock_;
  const std::shared_ptr<Loop> loop_;
  Function<void(const Status&)> suspect_;

  Transport* transport_ = nullptr;
  RaftId leader_;
  Term term_;
  std::int64_t failures_ = 0;   // consecutive failed connections
  int suspicions_ = 0;          // in this term, since a connection last worked
  std::uint64_t closings_ = 0;  // counts the calls of Close, to ignore callbacks of old connections
  std::shared_ptr<Channel> channel_;
  std::shared_ptr<ClientStream> call_;
  std::unique_ptr<Timer> pause_;
};

}  // namespace swarm::raft
