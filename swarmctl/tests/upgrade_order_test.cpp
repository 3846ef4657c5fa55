#include "machines/upgrade_order.h"

#include <gmock/gmock.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "fake_manager.h"
#include "machines/release_files.h"
#include "objects.h"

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

TEST(UpgradeOrderTest, OnlyTheNextReleaseIsAllowed) {
  for (const char* release : {"0.9.0", "0.9.3-20300131120000-amd64", "0.10.0", "0.10.0~rc1"})
    EXPECT_TRUE(CheckIsNextRelease(release, "0.10.1-20300201000000-amd64").ok()) << release;
  for (const char* release : {"0.8.9", "0.1.0"})
    EXPECT_FALSE(CheckIsNextRelease(release, "0.10.1").ok()) << release;
  EXPECT_TRUE(CheckIsNextRelease("0.10.0", "1.0.2").ok());
  EXPECT_FALSE(CheckIsNextRelease("0.10.0", "1.1.0").ok());
}

using UpgradeCommandTest = CommandTest;

TEST_F(UpgradeCommandTest, ANodeTwoReleasesBehindStopsTheUpgradeEvenIfSkipped) {
  std::string folder = testing::TempDir() + "upgrade-XXXXXX";
  ASSERT_NE(mkdtemp(folder.data()), nullptr);
  std::ofstream(folder + "/swarmd-0.9.1-linux-amd64.tar.gz") << "unread";
  pb::ListNodesResponse nodes;
  *nodes.add_nodes() = MakeManager("engine", "");
  *nodes.add_nodes() = MakeManager("m1", "0.8.0");
  *nodes.add_nodes() = MakeManager("m2", "0.6.2");
  nodes.mutable_nodes(2)->mutable_status()->set_state(pb::NodeStatus::DOWN);
  Answer("ListNodes", nodes);
  const Outcome outcome = Run({"cluster", "upgrade", "--packages", folder, "--skip", "m2"});
  std::filesystem::remove_all(folder);
  EXPECT_EQ(outcome.err,
            "Error: cannot upgrade m2, so no node was changed: it has swarmd 0.6.2, but a running "
            "cluster can be upgraded to 0.9.1 only from the release before it\n"
            "hint: upgrade one release at a time, each with its own swarmctl and archive, "
            "beginning with 0.7\n"
            "hint: it is down. If its machine is gone, run `swarmctl node rm id-m2`\n");
  EXPECT_THAT(manager_->calls, testing::ElementsAre(testing::Pair("ListNodes", 1)));
}

}  // namespace
}  // namespace swarm::ctl
