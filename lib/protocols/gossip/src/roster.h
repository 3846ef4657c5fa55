// The list of members and their states. Members tell each other of changes. Each report has an
// incarnation, a counter that only the member itself can raise. The report with the highest
// incarnation wins.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broadcasts.h"
#include "gossip/push_pull.h"
#include "gossip/transport.h"
#include "messages.h"
#include "suspicion.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::gossip {

// Another member, as this member knows it.
struct Known {
  Member member;
  Endpoint endpoint;
  SteadyTime since;  // when the member entered its state: alive, suspect or dead
  std::unique_ptr<Suspicion> suspicion;
  bool leaving = false;  // the member has announced that it leaves, so its end is no failure

  // Suspects are alive until they are proven dead.
  bool alive() const {
    return member.state == MemberState::kAlive || member.state == MemberState::kSuspect;
  }
};

// Threading: [loop].
class Roster {
 public:
  class Watcher {
   public:
    virtual ~Watcher() = default;
    // The member is new, or was dead.
    virtual void OnAlive(const Known& known) = 0;
    virtual void OnChanged(const Known& known) = 0;
    // The member has died or left, as its state says.
    virtual void OnGone(const Known& known) = 0;
    // Other members had declared this member dead.
    virtual void OnRevived() = 0;
  };

  Roster(Loop& loop, const Clock& clock, Random& random, Logger log, Broadcasts& news, Member self,
         Watcher& watcher);

  // --- reports from other members ---
  void Alive(Member member);
  void Suspect(const Accusation& accusation);
  void Dead(const Accusation& accusation);
  void Merge(const std::vector<Member>& members);
  void Leaving(const std::string& name);
  // Reports that a member has not answered this member's own pings.
  void DoesNotAnswer(const std::string& name, std::uint32_t incarnation);

  // Announces that this member leaves. It no longer refutes claims that it is suspect or dead.
  void Leave();

  // --- queries ---
  const Member& self() const { return self_; }
  std::vector<Member> All() const;  // including this member
  const Known* Find(const std::string& name) const;
  const Known* FindAlive(const std::string& name) const;
  const std::vector<std::shared_ptr<Known>>& others() const { return others_; }
  // Returns the number of members, including this member. Members that died recently count too,
  // because the other members also count them.
  std::size_t size() const { return others_.size() + 1; }
  // Returns up to `count` random members for which `fits` is true.
  std::vector<const Known*> Pick(std::size_t count, const std::function<bool(const Known&)>& fits);
  // Returns each living member in turn, in a new order each round. Returns null if there is none.
  const Known* NextToProbe();

  // Returns how slow this member seems to be, from 0 to 7. A slow member gives others more time.
  int slowness() const { return slowness_; }
  void AddSlowness(int change);
  // Returns how often this member has had to refute that it is suspect or dead.
  std::uint64_t refutations() const { return refutations_; }

 private:
  Known* Get(const std::string& name);
  Known* Add(Member member);
  void AliveSelf(const Member& member);
  void Refute(std::uint32_t incarnation, bool dead);
  void Announce(const std::string& name, std::string message);
  void SetState(Known& known, MemberState state);
  void End(Known& known, std::uint32_t incarnation, MemberState state);
  bool IsReplaced(const Known& known) const;
  void ForgetDeadMembers();

  Loop& loop_;
  const Clock& clock_;
  Random& random_;
  const Logger log_;
  Broadcasts& news_;
  Watcher& watcher_;
  Member self_;
  bool leaving_ = false;
  std::map<std::string, std::shared_ptr<Known>> by_name_;
  std::vector<std::shared_ptr<Known>> others_;  // in the order in which they are probed
  std::map<Endpoint, int> alive_at_;            // the number of living members at each endpoint
  std::size_t next_ = 0;
  std::vector<std::string> probe_first_;
  int slowness_ = 0;
  std::uint64_t refutations_ = 0;
};

}  // namespace swarm::gossip
