// Who the members are and how they do. Members tell each other of changes: who says the newest
// about a member is right, and each member alone can make its own news newer.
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

// Another member, as this one knows it.
struct Known {
  Member member;
  Endpoint endpoint;
  SteadyTime since;  // when it became alive, suspect, dead
  std::unique_ptr<Suspicion> suspicion;
  bool leaving = false;  // it said so: its end will be no failure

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
    // It is new, or was dead.
    virtual void OnAlive(const Known& known) = 0;
    virtual void OnChanged(const Known& known) = 0;
    // It has died or left, as its state says.
    virtual void OnGone(const Known& known) = 0;
    // Others held this member for dead.
    virtual void OnRevived() = 0;
  };

  Roster(Loop& loop, const Clock& clock, Random& random, Logger log, Broadcasts& news, Member self,
         Watcher& watcher);

  // --- what others say ---
  void Alive(Member member);
  void Suspect(const Accusation& accusation);
  void Dead(const Accusation& accusation);
  void Merge(const std::vector<Member>& members);
  void Leaving(const std::string& name);
  // What this member has found out.
  void DoesNotAnswer(const std::string& name, std::uint32_t incarnation);

  // This member goes: others are told, and no rumour about it is denied any more.
  void Leave();

  // --- what is known ---
  const Member& self() const { return self_; }
  std::vector<Member> All() const;  // with this one
  const Known* Find(const std::string& name) const;
  const Known* FindAlive(const std::string& name) const;
  const std::vector<std::shared_ptr<Known>>& others() const { return others_; }
  // All that died lately count too, as they do for other members.
  std::size_t size() const { return others_.size() + 1; }
  // Up to `count` of those that fit, at random.
  std::vector<const Known*> Pick(std::size_t count, const std::function<bool(const Known&)>& fits);
  // Each living member once, in an order that changes from round to round. Null: there is none.
  const Known* NextToProbe();

  // 0 to 7: how slow this member itself seems to be. Slow ones give others more time.
  int slowness() const { return slowness_; }
  void AddSlowness(int change);
  // How often this member had to say that it lives.
  std::uint64_t denials() const { return denials_; }

 private:
  Known* Get(const std::string& name);
  Known* Add(Member member);
  void AliveSelf(const Member& member);
  void Deny(std::uint32_t incarnation, bool dead);
  void Announce(const std::string& name, std::string message);
  void Become(Known& known, MemberState state);
  void End(Known& known, std::uint32_t incarnation, MemberState state);
  bool IsReplaced(const Known& known) const;
  void ForgetTheDead();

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
  std::map<Endpoint, int> alive_at_;            // how many
  std::size_t next_ = 0;
  std::vector<std::string> urgent_;  // to be probed first
  int slowness_ = 0;
  std::uint64_t denials_ = 0;
};

}  // namespace swarm::gossip
