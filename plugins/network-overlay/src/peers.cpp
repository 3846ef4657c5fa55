#include "peers.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "addresses.h"

namespace swarm::network_overlay {

void Peers::Set(const std::string& id, std::string member, const RemotePeer& peer) {
  Remove(id);
  const std::string& address = addresses_[id] = WithoutPrefix(peer.address);
  claims_[address][id] = {peer, std::move(member), ++last_number_};
}

std::optional<RemotePeer> Peers::Remove(const std::string& id) {
  const auto address = addresses_.extract(id);
  if (address.empty()) return std::nullopt;
  Claims& claims = claims_.at(address.mapped());
  RemotePeer peer = claims.extract(id).mapped().peer;
  if (claims.empty()) claims_.erase(address.mapped());
  return peer;
}

bool Peers::empty() const {
  return std::ranges::all_of(claims_, [](const auto& address) {
    return std::ranges::all_of(address.second,
                               [](const auto& one) { return one.second.member.empty(); });
  });
}

const Peers::Claims& Peers::Find(const std::string& address) const {
  static const Claims kNone;
  const auto found = claims_.find(WithoutPrefix(address));
  return found == claims_.end() ? kNone : found->second;
}

bool Peers::HasLater(const Claims& claims, std::uint64_t version, const Members& members) {
  return version != 0 && std::ranges::any_of(claims, [&](const Claims::value_type& other) {
           return other.second.peer.version > version && !members.IsLost(other.second.member);
         });
}

const Peers::Claim& Peers::Best(const Claims& claims, const Members& members) {
  const auto rank = [&](const Claims::value_type& entry) {
    const Claim& claim = entry.second;
    return std::tuple(!members.IsLost(claim.member), !HasLater(claims, claim.peer.version, members),
                      claim.number);
  };
  return std::ranges::max_element(claims, {}, rank)->second;
}

std::optional<RemotePeer> Peers::Owner(const std::string& address, const Members& members) const {
  const Claims& claims = Find(address);
  if (claims.empty()) return std::nullopt;
  const Claim& best = Best(claims, members);
  return best.member.empty() ? std::nullopt : std::optional(best.peer);
}

std::vector<RemotePeer> Peers::Owners(const Members& members) const {
  std::vector<RemotePeer> out;
  out.reserve(claims_.size());
  for (const auto& [address, claims] : claims_) {
    if (const Claim& best = Best(claims, members); !best.member.empty()) out.push_back(best.peer);
  }
  return out;
}

bool Peers::IsOutranked(const std::string& address, const std::string& member,
                        const Members& members) const {
  const Claims& claims = Find(address);
  std::uint64_t version = 0;
  for (const auto& [id, claim] : claims) {
    if (claim.member == member) version = std::max(version, claim.peer.version);
  }
  return HasLater(claims, version, members);
}

std::vector<RemotePeer> Peers::ClaimsOf(const std::string& address) const {
  std::vector<RemotePeer> out;
  for (const auto& [id, claim] : Find(address)) out.push_back(claim.peer);
  return out;
}

std::vector<std::string> Peers::Contested() const {
  std::vector<std::string> out;
  for (const auto& [address, claims] : claims_) {
    if (claims.size() > 1) out.push_back(address);
  }
  return out;
}

std::map<std::string, std::set<std::string>> Peers::Disputes(const Members& members) const {
  std::map<std::string, std::set<std::string>> nodes;
  for (const auto& [address, claims] : claims_) {
    for (const auto& [id, claim] : claims) {
      if (!members.IsLost(claim.member)) nodes[claim.peer.address].insert(claim.peer.node);
    }
  }
  std::erase_if(nodes, [](const auto& entry) { return entry.second.size() < 2; });
  return nodes;
}

}  // namespace swarm::network_overlay
