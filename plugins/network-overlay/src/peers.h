// Which addresses of one network live on which nodes.
//
// Several gossip records can name one address. The records of a dead node stay for a while, and
// managers may have given its addresses to other tasks by then. If the node returns, it claims
// those addresses until a manager tells it to stop its tasks.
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
  // `id` is the record's key. `member` has written the record, and is empty for this node.
  void Set(const std::string& id, std::string member, const RemotePeer& peer);
  // Returns the content of the removed record.
  std::optional<RemotePeer> Remove(const std::string& id);
  // Whether no other node claims any address.
  bool empty() const;

  // Returns where the packets for an address go. Of several claims, a live member's is preferred,
  // then the claim of the newer task (see RemotePeer::version), then the most recent. Returns
  // nothing if the packets go to no other node.
  std::optional<RemotePeer> Owner(const std::string& address, const Members& members) const;
  // Returns the owner of every address.
  std::vector<RemotePeer> Owners(const Members& members) const;
  // Returns the addresses that several live nodes claim, each with these nodes.
  std::map<std::string, std::set<std::string>> Disputes(const Members& members) const;
  // Returns whether a live member claims `address` for a newer task than `member` does.
  bool IsOutranked(const std::string& address, const std::string& member,
                   const Members& members) const;
  std::vector<RemotePeer> ClaimsOf(const std::string& address) const;
  // Returns the addresses with several claims. Unlike Disputes, this also counts dead members.
  std::vector<std::string> Contested() const;

 private:
  struct Claim {
    RemotePeer peer;
    std::string member;
    std::uint64_t number = 0;  // later claims have larger numbers
  };
  using Claims = std::map<std::string, Claim>;  // by record key

  const Claims& Find(const std::string& address) const;
  static bool HasLater(const Claims& claims, std::uint64_t version, const Members& members);
  static const Claim& Best(const Claims& claims, const Members& members);

  // By address, without the prefix length. Every entry has at least one claim.
  std::map<std::string, Claims> claims_;
  std::map<std::string, std::string> addresses_;  // by record key
  std::uint64_t last_number_ = 0;
};

}  // namespace swarm::network_overlay
