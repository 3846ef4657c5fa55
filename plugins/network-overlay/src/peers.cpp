#include "peers.h"

#include <algorithm>
#include <utility>

namespace swarm::network_overlay {

void Peers::Set(const std::string& id, std::string member, const RemotePeer& peer) {
  Remove(id);
  addresses_[id] = peer.address;
  claims_[peer.address][id] = {peer, std::move(member), ++last_number_};
}

std::optional<RemotePeer> Peers::Remove(const std::string& id) {
  const auto address = addresses_.extract(id);
  if (address.empty()) return std::nullopt;
  Claims& claims = claims_.at(address.mapped());
  RemotePeer peer = claims.extract(id).mapped().peer;
  if (claims.empty()) claims_.erase(address.mapped());
  return peer;
}

const RemotePeer& Peers::Best(const Claims& claims, const Members& members) {
  const auto rank = [&members](const Claims::value_type& entry) {
    return std::pair(!members.IsLost(entry.second.member), entry.second.number);
  };
  return std::ranges::max_element(claims, {}, rank)->second.peer;
}

std::optional<RemotePeer> Peers::Owner(const std::string& address, const Members& members) const {
  const auto found = claims_.find(address);
  if (found == claims_.end()) return std::nullopt;
  return Best(found->second, members);
}

std::vector<RemotePeer> Peers::Owners(const Members& members) const {
  std::vector<RemotePeer> out;
  out.reserve(claims_.size());
  for (const auto& [address, claims] : claims_) out.push_back(Best(claims, members));
  return out;
}

std::map<std::string, std::set<std::string>> Peers::Disputes(const std::vector<RemotePeer>& own,
                                                             const Members& members) const {
  std::map<std::string, std::set<std::string>> nodes;
  for (const RemotePeer& peer : own) nodes[peer.address].insert(peer.node);
  for (const auto& [address, claims] : claims_) {
    for (const auto& [id, claim] : claims) {
      if (!members.IsLost(claim.member)) nodes[address].insert(claim.peer.node);
    }
  }
  std::erase_if(nodes, [](const auto& entry) { return entry.second.size() < 2; });
  return nodes;
}

}  // namespace swarm::network_overlay
