// Searches for other gossip members, at the initial addresses given to Meet and at the addresses of
// lost members. A member is lost if it has died without leaving.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "roster.h"
#include "states.h"
#include "swarm/runtime.h"

namespace swarm::gossip {

// Threading: [loop].
class Finder {
 public:
  Finder(const Clock& clock, Random& random, Roster& roster, States& states)
      : clock_(clock), random_(random), roster_(roster), states_(states) {}

  void Meet(std::vector<std::string> addresses);
  void OnGone(const Known& known);
  // Returns whether the member was lost.
  bool OnAlive(const Known& known) { return lost_.erase(known.member.name) > 0; }
  // Forgets the lost members whose address `known` now has, and returns their names.
  std::vector<std::string> TakeReplaced(const Known& known);
  // Tries to reach the members and addresses that are due. Call it every second.
  void Look();

  struct Lost {
    Endpoint endpoint;
    std::string meta;
    SteadyTime since;
    SteadyTime next;  // when it is tried again
  };
  const std::map<std::string, Lost>& lost() const { return lost_; }

 private:
  void TryLostMember();
  void TryGivenAddress();
  void Try(const Endpoint& endpoint, bool may_repeat);

  const Clock& clock_;
  Random& random_;
  Roster& roster_;
  States& states_;
  std::map<std::string, Lost> lost_;  // by name
  std::vector<std::string> addresses_;
  std::size_t attempts_ = 0;
  SteadyTime next_;
};

}  // namespace swarm::gossip
