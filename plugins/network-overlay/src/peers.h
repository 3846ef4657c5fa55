// Which addresses of one network live on which other nodes.
//
// Several records can name one address. The records of a dead node stay for a while, and managers
// may have given its addresses to other tasks by then.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "members.h"
#include "switch.h"

namespace swarm::network_overlay {

class Peers {
 public:
  // `id`: the record's key. `member`: who has written it.
  void Set(const std::string& id, std::string member, const RemotePeer& peer);
  // Returns what the record has said.
  std::optional<RemotePeer> Remove(const std::string& id);
  bool empty() const { return claims_.empty(); }

  // Where the packets for an address go: to a member that lives, and of several to the one that has
  // claimed it last.
  std::optional<RemotePeer> Owner(const std::string& address, const Members& members) const;
  // The same for every address.
  std::vector<RemotePeer> Owners(const Members& members) const;
  // The addresses that several living nodes claim, each with these nodes. `own`: what this node
  // claims.
  std::map<std::string, std::set<std::string>> Disputes(const std::vector<RemotePeer>& own,
                                                        const Members& members) const;

 private:
  struct Claim {
    RemotePeer peer;
    std::string member;
    std::uint64_t number = 0;  // later ones have larger numbers
  };
  using Claims = std::map<std::string, Claim>;  // by id

  static const RemotePeer& Best(const Claims& claims, const Members& members);

  std::map<std::string, Claims> claims_;          // by address; none is empty
  std::map<std::string, std::string> addresses_;  // by id
  std::uint64_t last_number_ = 0;
};

}  // namespace swarm::network_overlay
