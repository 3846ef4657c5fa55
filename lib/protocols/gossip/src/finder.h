// Looks for members: at addresses where some should be, and for those that were lost.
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
  // Whether it was lost.
  bool OnAlive(const Known& known) { return lost_.erase(known.member.name) > 0; }
  // Names of lost members in whose place there is now this one.
  std::vector<std::string> TakeReplaced(const Known& known);
  // Every second.
  void Look();

  struct Lost {
    Endpoint endpoint;
    std::string meta;
    SteadyTime since;
    SteadyTime next;  // when it is tried again
  };
  const std::map<std::string, Lost>& lost() const { return lost_; }

 private:
  void LookForLost();
  void LookForFirst();
  void Try(const Endpoint& endpoint, bool again);

  const Clock& clock_;
  Random& random_;
  Roster& roster_;
  States& states_;
  std::map<std::string, Lost> lost_;  // by name
  std::vector<std::string> addresses_;
  std::size_t tried_ = 0;
  SteadyTime next_;
};

}  // namespace swarm::gossip
