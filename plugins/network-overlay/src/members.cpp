#include "members.h"

#include <set>

namespace swarm::network_overlay {

bool Members::Note(const gossip::KnownMember& member) {
  const bool changed =
      IsLost(member.name) == member.alive || IsDoubtful(member.name) != member.suspect;
  known_[member.name] = member;
  return changed;
}

bool Members::IsLost(const std::string& name) const {
  const auto found = known_.find(name);
  return found != known_.end() && !found->second.alive;
}

bool Members::IsDoubtful(const std::string& name) const {
  const auto found = known_.find(name);
  return found != known_.end() && found->second.suspect;
}

std::optional<std::string> Members::MemberListLabel(const std::string& own_address) const {
  std::set<std::string> addresses = {own_address};
  for (const auto& [name, member] : known_) {
    if (!member.alive) continue;
    if (member.meta == kSwarmdMeta && member.address < own_address) return std::nullopt;
    addresses.insert(member.address);
  }
  std::string list;
  for (const std::string& address : addresses) list += (list.empty() ? "" : " ") + address;
  return list;
}

}  // namespace swarm::network_overlay
