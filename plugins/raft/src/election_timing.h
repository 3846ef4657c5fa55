// The election timing of this member. It follows the group's profile (fast or compatible, see
// profile.h), unless the leader is a foreign manager, such as a Docker Engine, whose heartbeats are
// too rare for the fast profile.
//
// Threading: [loop], the one that runs Raft, unless a tag says otherwise.
#pragma once

#include <memory>
#include <mutex>

#include "core/raft.h"
#include "profile.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "transport.h"

namespace swarm::raft {

class ElectionTiming {
 public:
  // `loop` is the loop that runs Raft.
  ElectionTiming(const MemberOptions& options, Logger log, std::shared_ptr<Loop> loop);

  Duration tick() const { return ticks_.length(); }
  // Returns the timing that the Raft state machine (the core) must use now.
  Timing InForce() const;
  // Applies every later change to `core`. Both objects outlive the loop.
  void Control(Raft& core, Transport& transport);
  // Call it when the core's leader or role has changed.
  void OnLeader();
  // Sets whether the log that this member has applied lists it as a member.
  void SetListed(bool listed);
  // The log entry or snapshot `since` has set this profile.
  void SetProfile(Profile profile, Index since);

  // [any] Returns the profile. Read the index `applied` before the call, so that the profile is at
  // least as new as that index.
  ProfileStatus Status(Index applied) const;
  // [any] Sets whether this member, as the leader, sends heartbeats at the fast profile's rate
  // under either profile. Does nothing unless the current profile was set at index `since`.
  void Hurry(bool hurry, Index since);

 private:
  Profile FollowedProfile() const;
  void UpdateCoreTiming();
  void CheckLeader();
  void OnAnswer(RaftId leader, Make make);

  const Ticks ticks_;
  const Logger log_;
  const std::shared_ptr<Loop> loop_;
  Raft* core_ = nullptr;
  Transport* transport_ = nullptr;

  // Guards the members below. They are written only on the loop, which reads them without the lock.
  mutable std::mutex mutex_;
  ProfileStatus profile_;

  bool listed_ = true;
  bool hurried_ = true;
  bool leader_foreign_ = false;
  std::unique_ptr<Timer> next_check_;
};

}  // namespace swarm::raft
