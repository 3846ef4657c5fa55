// Who is in the group and who leads it, as others may ask at any time.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "consensus/membership.h"
#include "core/types.h"
#include "swarm/consensus.h"
#include "swarm/metrics.h"
#include "swarm/runtime.h"

namespace swarm::raft {

// Threading: [any].
class MemberTable {
 public:
  explicit MemberTable(const Clock& clock, Metrics& metrics = NoMetrics());

  void SetSelf(const docker::swarmkit::v1::RaftMember& self);
  void SetMembership(const consensus::Membership& membership);
  // 0: nobody. `ready`: it takes proposals, as far as this member knows.
  void SetLeader(RaftId leader, bool ready);
  // The outcome of a call to the member.
  void SetActive(RaftId id, bool active);
  // The member has called this one, which usually means that it is back.
  void NoteHeard(RaftId id);
  void SetLastEntry(Position last);

  LeaderInfo Leader() const;
  std::vector<Member> Members() const;
  RaftId self() const;
  std::uint64_t log_id() const;
  Position last_entry() const;  // of this member's log
  bool IsMember(RaftId id) const;
  bool IsRemoved(RaftId id) const;
  // All but oneself, and those among them that were not reached last time.
  std::vector<RaftId> Others() const;
  std::vector<RaftId> Silent() const;
  // Where the others look for this member, as the log has it; empty: it is no member yet.
  std::string AddressInGroup() const;
  std::string AddressOf(RaftId id) const;  // empty: not known
  std::string NodeOf(RaftId id) const;     // empty: not known
  // The members that can be reached are a majority without `id`; SwarmKit's rule.
  bool CanRemove(RaftId id) const;

 private:
  struct Known {
    std::string node_id;
    std::string address;
    std::optional<SteadyTime> silent_since;  // absent: it was reached
    bool heard = false;                      // while silent, since a call to it last succeeded
  };
  Member Describe(RaftId id, const Known& known, SteadyTime now) const;
  // With mutex_.
  void SetSilent(Known& known, bool silent);
  void Count();

  const Clock& clock_;
  const std::shared_ptr<Gauge> reachable_;
  const std::shared_ptr<Gauge> unreachable_;
  mutable std::mutex mutex_;  // guards all below
  docker::swarmkit::v1::RaftMember self_;
  std::map<RaftId, Known> members_;
  std::set<RaftId> removed_;
  std::uint64_t log_id_ = 0;
  Position last_entry_;
  RaftId leader_;
  bool ready_ = false;
  SteadyTime leaderless_since_;
};

}  // namespace swarm::raft
