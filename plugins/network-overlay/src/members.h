// The other members of the gossip cluster, as this node has heard of them.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "gossip/participant.h"

namespace swarm::network_overlay {

// What a swarmd says of itself as a member. Docker Engines say nothing.
inline constexpr const char* kSwarmdMeta = "swarmd";

class Members {
 public:
  // Returns whether IsLost or IsDoubtful has changed for it.
  bool Note(const gossip::KnownMember& member);
  bool empty() const { return known_.empty(); }
  const std::map<std::string, gossip::KnownMember>& all() const { return known_; }
  bool IsLost(const std::string& name) const;
  bool IsDoubtful(const std::string& name) const;

  // "10.0.0.1 10.0.0.2": the addresses of all members that live, this node's included. A node that
  // is missing there cannot gossip, which no member can know by itself.
  //
  // Of the members that hear each other, only the swarmd with the first address has a roll. So a
  // new member changes one node's description, and not those of all.
  std::optional<std::string> Roll(const std::string& own_address) const;

 private:
  std::map<std::string, gossip::KnownMember> known_;  // by name
};

}  // namespace swarm::network_overlay
