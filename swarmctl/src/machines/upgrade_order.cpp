#include "machines/upgrade_order.h"

#include <algorithm>
#include <string>
#include <tuple>
#include "output/words.h"

namespace swarm::ctl {
namespace {

bool IsReachableRaftMember(const pb::Node& node) {
  return node.manager_status().reachability() == pb::RaftMemberStatus::REACHABLE;
}

}  // namespace

void SortForUpgrade(std::vector<pb::Node>& nodes) {
  std::ranges::stable_sort(nodes, {}, [](const pb::Node& node) {
    const bool up = node.has_manager_status() ? IsReachableRaftMember(node)
                                              : node.status().state() != pb::NodeStatus::DOWN;
    return std::tuple(up, node.has_manager_status(), node.manager_status().leader(),
                      node.description().hostname());
  });
}

Status CheckMajorityWithout(const pb::Node& node, const std::vector<pb::Node>& all) {
  std::vector<std::string> missing;
  std::size_t managers = 0;
  for (const pb::Node& other : all) {
    if (!other.has_manager_status()) continue;
    ++managers;
    if (!IsReachableRaftMember(other)) missing.push_back(other.description().hostname());
  }
  if (!IsReachableRaftMember(node) || missing.empty() ||
      managers - missing.size() - 1 > managers / 2)
    return {};
  return {Code::kFailedPrecondition,
          "the managers would lose their majority while " + node.description().hostname() +
              " restarts, because these are unreachable: " + Join(missing, ", ") +
              "\nhint: bring them back, or demote them with `swarmctl node demote`"};
}

}  // namespace swarm::ctl
