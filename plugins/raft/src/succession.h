// Keeps the leadership with swarmd in a group that has foreign members, such as Docker Engines,
// because the cluster's rules for data and access do not hold under them.
//
// - Under a foreign leader, a member that can lead asks that leader to hand over.
// - When the leader falls silent, such a member stands long before a foreign member would.
// - A leader that hands over prefers a member that is not foreign.
//
// Members take turns in the order of their IDs, so they need not agree on a candidate. A group with
// the fast profile has no foreign member, and this class does nothing there.
//
// Threading: [loop], the one that runs Raft.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/raft.h"
#include "options.h"
#include "swarm/backoff.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "transport.h"

namespace swarm::raft {

class Succession {
 public:
  // `loop` must be stopped before this object is destroyed. `can_lead` tells whether this member
  // would be a good leader now.
  Succession(const MemberOptions& options, Duration tick, Logger log, std::shared_ptr<Loop> loop,
             Function<bool()> can_lead);

  // Call it after each tick of `core`, which may have work afterwards.
  void Tick(Raft& core, Transport& transport);
  // Call it for each message of a peer.
  void OnMessage(const Message& message);
  // Returns whether the leader should prefer this member, which has the log up to `match`.
  bool Prefers(RaftId member, Index match) const;

 private:
  struct Known {
    bool foreign = false;  // by its last answer
    bool answers = false;  // it has answered the last question, and since the leader changed
    bool asked = false;    // a question is under way
  };

  std::int64_t TicksIn(Duration time) const;
  void FollowGroup(const Raft& core);
  void Survey(Transport& transport);
  std::vector<RaftId> Foreign() const;
  void TakeOver(Raft& core);
  bool IsCaughtUp(const Raft& core) const;
  void StandEarly(Raft& core);

  const Duration tick_;
  // How long a leader may be silent. Absent: as long as the election timeout.
  const std::optional<Duration> patience_;
  const Logger log_;
  const std::shared_ptr<Loop> loop_;
  Function<bool()> can_lead_;

  // Times are in ticks, which do not pass while the whole process stands still.
  std::int64_t now_ = 0;
  std::map<RaftId, Known> others_;
  std::int64_t next_survey_ = 0;
  RaftId leader_;
  std::optional<std::int64_t> had_leader_;  // when this member last knew a leader
  Index heard_commit_;
  std::deque<Index> commits_;  // the group's commit index at the last ticks under this leader

  std::int64_t waited_ = 0;  // for its turn to ask a foreign leader
  std::int64_t next_request_ = 0;
  Backoff backoff_;
};

}  // namespace swarm::raft
