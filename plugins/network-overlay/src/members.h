// The other members of the gossip cluster, as far as this node knows them.
#pragma once

#include <map>
#include <optional>
#include <string>

#include "gossip/participant.h"

namespace swarm::network_overlay {

// The metadata by which a swarmd member identifies itself. Docker Engines send none.
inline constexpr const char* kSwarmdMeta = "swarmd";

class Members {
 public:
  // Stores the member's state. Returns whether IsLost or IsDoubtful has changed for it.
  bool Note(const gossip::KnownMember& member);
  bool empty() const { return known_.empty(); }
  const std::map<std::string, gossip::KnownMember>& all() const { return known_; }
  // A member is lost if gossip has declared it dead, and doubtful if gossip suspects it.
  bool IsLost(const std::string& name) const;
  bool IsDoubtful(const std::string& name) const;

  // Returns the addresses of all live members, including this node: "10.0.0.1 10.0.0.2". A node
  // that is missing from the list cannot gossip, which no member can detect by itself.
  //
  // Among the members that hear each other, only the swarmd with the lowest address returns a list.
  // So a new member changes the description of only one node.
  std::optional<std::string> MemberListLabel(const std::string& own_address) const;

 private:
  std::map<std::string, gossip::KnownMember> known_;  // by name
};

}  // namespace swarm::network_overlay
