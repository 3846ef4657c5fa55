#include "machines/upgrade_order.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "machines/release_files.h"

namespace swarm::ctl {
namespace {

// L is the leader, M a manager and W a worker. In lower case, the node is down.
std::vector<pb::Node> NodesByLetters(const std::string& letters) {
  std::vector<pb::Node> nodes;
  for (const char letter : letters) {
    pb::Node& node = nodes.emplace_back();
    node.mutable_description()->set_hostname(std::string(1, letter));
    node.mutable_status()->set_state(letter < 'a' ? pb::NodeStatus::READY : pb::NodeStatus::DOWN);
    if (letter == 'W' || letter == 'w') continue;
    node.mutable_manager_status()->set_leader(letter == 'L');
    node.mutable_manager_status()->set_reachability(
        letter == 'm' ? pb::RaftMemberStatus::UNREACHABLE : pb::RaftMemberStatus::REACHABLE);
  }
  return nodes;
}

TEST(UpgradeOrderTest, NodesThatAreDownComeFirstAndTheLeaderLast) {
  std::vector<pb::Node> nodes = NodesByLetters("LMWmWw");
  SortForUpgrade(nodes);
  std::string order;
  for (const pb::Node& node : nodes) order += node.description().hostname();
  EXPECT_EQ(order, "wmWWML");
}

TEST(UpgradeOrderTest, RefusesARestartThatLosesQuorumAvoidably) {
  const auto first_may_restart = [](const char* letters) {
    const std::vector<pb::Node> nodes = NodesByLetters(letters);
    return CheckMajorityWithout(nodes[0], nodes).ok();
  };
  for (const char* letters : {"L", "ML", "MMLw", "mML", "WMLm", "MMMLm"})
    EXPECT_TRUE(first_may_restart(letters)) << letters;
  for (const char* letters : {"MLm", "LMmWW", "MMLm", "MMLmm"})
    EXPECT_FALSE(first_may_restart(letters)) << letters;
}

TEST(UpgradeOrderTest, ReleasesAreComparedByTheirNumbers) {
  EXPECT_TRUE(IsEarlierRelease("0.9.0", "0.10.0-20300131120000-amd64"));
  EXPECT_FALSE(IsEarlierRelease("0.10.0", "0.9.1"));
  EXPECT_TRUE(IsEarlierRelease("0.4.0-20300131120000-amd64", "0.4.0-20300201000000-amd64"));
  EXPECT_FALSE(IsEarlierRelease("0.4.0", "0.4.0~rc1"));
}

}  // namespace
}  // namespace swarm::ctl
