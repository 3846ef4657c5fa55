#include "introduction.h"

#include <algorithm>
#include <set>

#include "base/ip_address.h"
#include "gossip/address.h"

namespace swarm::gossip {
namespace {

// What the engine says of itself.
const Member* OwnEntry(const PushPull& view) {
  for (const Member& member : view.members) {
    if (member.name == view.node_name && member.state == MemberState::kAlive) return &member;
  }
  return nullptr;
}

std::set<std::string> AliveNames(const PushPull& view) {
  std::set<std::string> out;
  for (const Member& member : view.members) {
    if (member.state == MemberState::kAlive) out.insert(member.name);
  }
  return out;
}

}  // namespace

bool IsUsable(const std::string& address) {
  const auto ip = base::IpAddress::Parse(address);
  if (!ip || ip->unspecified() || ip->loopback() || ip->multicast()) return false;
  return ip->ipv6() || ip->number() >> 28 != 0xf;  // 240.0.0.0/4 is reserved
}

std::vector<std::vector<std::string>> GroupsOf(const Views& views) {
  std::map<std::string, std::set<std::string>> alive;
  for (const auto& [address, view] : views) alive[address] = AliveNames(view);
  std::vector<std::vector<std::string>> groups;
  std::set<std::string> placed;
  for (const auto& [first, ignored] : views) {
    if (placed.contains(first)) continue;
    std::vector<std::string> group{first};
    placed.insert(first);
    for (std::size_t i = 0; i < group.size(); ++i) {
      for (const auto& [other, view] : views) {
        const bool mutual = alive.at(group[i]).contains(view.node_name) &&
                            alive.at(other).contains(views.at(group[i]).node_name);
        if (mutual && placed.insert(other).second) group.push_back(other);
      }
    }
    std::sort(group.begin(), group.end());
    groups.push_back(std::move(group));
  }
  return groups;
}

std::vector<Introduction> Introduce(const Views& views) {
  const auto groups = GroupsOf(views);
  std::vector<Introduction> out;
  if (groups.size() < 2) return out;
  for (const auto& group : groups) {
    Introduction introduction;
    introduction.to = group.front();
    introduction.message.join = true;
    for (const auto& [address, view] : views) {
      introduction.message.time = std::max(introduction.message.time, view.time);
      if (std::binary_search(group.begin(), group.end(), address)) continue;
      const Member* own = OwnEntry(view);
      if (own == nullptr || !IsUsable(AddressText(own->address))) continue;
      introduction.message.members.push_back(*own);
      for (const Attachment& attachment : view.attachments) {
        if (attachment.node_name == view.node_name) {
          introduction.message.attachments.push_back(attachment);
        }
      }
    }
    if (!introduction.message.members.empty()) out.push_back(std::move(introduction));
  }
  return out;
}

}  // namespace swarm::gossip
