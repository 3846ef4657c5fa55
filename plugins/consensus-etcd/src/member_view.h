// The members, the leader and the state of etcd, for callers on any thread.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "swarm/consensus.h"
#include "swarm/metrics.h"
#include "swarm/runtime.h"

namespace swarm::etcd {

// Threading: [any].
class MemberView {
 public:
  MemberView(const Clock& clock, Metrics& metrics);

  // The caller need not set Member::unreachable_ms, because Members() computes it.
  void Set(std::vector<Member> members, Status availability);

  std::vector<Member> Members() const;
  LeaderInfo Leader() const;
  Status Availability() const;
  // Returns whether `id` is a member, and another member is reachable.
  bool HasSuccessor(RaftId id) const;

 private:
  std::int64_t MillisecondsSince(SteadyTime time) const;

  const Clock& clock_;
  const std::shared_ptr<Gauge> reachable_;
  const std::shared_ptr<Gauge> unreachable_;
  mutable std::mutex mutex_;  // guards all below
  std::vector<Member> members_;
  std::map<RaftId, SteadyTime> unreachable_since_;
  std::optional<SteadyTime> leaderless_since_;
  Status availability_;
};

}  // namespace swarm::etcd
