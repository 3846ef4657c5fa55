// Tests managers that are demoted, lost, or started with force_new_cluster. The cases are
// simulated, because they wait for timeouts and need no tasks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>

#include "nodes.h"
#include "swarm/files.h"
#include "swarmd/v1/membership.pb.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::nodes {
namespace {

namespace pb = ::docker::swarmkit::v1;
using testing::HasSubstr;

constexpr int kM1 = 0;
constexpr int kM2 = 1;
constexpr int kM3 = 2;
constexpr int kM4 = 3;

// Begins with one manager. The parameter is the seed.
class OneManagerTest : public testing::TestWithParam<int> {
 protected:
  void SetUp() override {
    nodes_.KeepLogs();
    nodes_.PowerOn(kM1);
    ASSERT_TRUE(Eventually([&] { return nodes_.ready(kM1); }));
    const auto clusters =
        nodes_.Ask<pb::ListClustersResponse>(kM1, "ListClusters", pb::ListClustersRequest());
    ASSERT_TRUE(clusters.ok()) << clusters.status();
    token_ = clusters->clusters(0).root_ca().join_tokens().manager();
    worker_token_ = clusters->clusters(0).root_ca().join_tokens().worker();
  }

  bool Eventually(const std::function<bool()>& condition) {
    for (int second = 0; second < 120; ++second) {
      if (condition()) return true;
      nodes_.RunUntil([] { return false; }, std::chrono::seconds(1));
    }
    return false;
  }
  void Join(int at) {
    nodes_.Configure(at, [this](config::NodeConfig& config) {
      config.join.address = AddressOf(kM1);
      config.join.token = token_;
    });
    nodes_.PowerOn(at);
    ExpectManager(at);
  }
  void JoinAsWorker(int at) {
    nodes_.Configure(at, [this](config::NodeConfig& config) {
      config.join.address = AddressOf(kM1);
      config.join.token = worker_token_;
    });
    nodes_.PowerOn(at);
    ASSERT_TRUE(Becomes(at, pb::NodeStatus::READY));
  }
  Status Remove(const std::string& node_id) {
    pb::RemoveNodeRequest request;
    request.set_node_id(node_id);
    request.set_force(true);
    return nodes_.Ask<pb::RemoveNodeResponse>(kM1, "RemoveNode", request).status();
  }
  void Pass(Duration time) {
    nodes_.RunUntil([] { return false; }, time);
  }

  // Returns the node as the first manager lists it, or an empty node if it is not listed.
  pb::Node Listed(int at) {
    const auto all = nodes_.Ask<pb::ListNodesResponse>(kM1, "ListNodes", pb::ListNodesRequest());
    if (!all.ok()) return {};
    for (const pb::Node& node : all->nodes()) {
      if (node.description().hostname() == NameOf(at)) return node;
    }
    return {};
  }
  bool Becomes(int at, pb::RaftMemberStatus::Reachability reachability) {
    return Eventually([&] { return Listed(at).manager_status().reachability() == reachability; });
  }
  bool Becomes(int at, pb::NodeStatus::State state) {
    return Eventually([&] { return Listed(at).status().state() == state; });
  }
  bool LeavesTheGroup(int at) {
    return Eventually([&] {
      const pb::Node node = Listed(at);
      return !node.id().empty() && node.role() == pb::WORKER && !node.has_manager_status();
    });
  }
  Status Demote(int at) { return SetRole(at, pb::WORKER); }
  Status SetRole(int at, pb::NodeRole role) {
    const pb::Node node = Listed(at);
    pb::UpdateNodeRequest request;
    request.set_node_id(node.id());
    *request.mutable_node_version() = node.meta().version();
    *request.mutable_spec() = node.spec();
    request.mutable_spec()->set_desired_role(role);
    return nodes_.Ask<pb::UpdateNodeResponse>(kM1, "UpdateNode", request).status();
  }

  Status Write(int through, const std::string& name) {
    pb::CreateConfigRequest request;
    request.mutable_spec()->mutable_annotations()->set_name(name);
    request.mutable_spec()->set_data("x");
    return nodes_.Ask<pb::CreateConfigResponse>(through, "CreateConfig", request).status();
  }
  // The number of configs; -1 if the node does not answer.
  int Count(int through) {
    const auto all =
        nodes_.Ask<pb::ListConfigsResponse>(through, "ListConfigs", pb::ListConfigsRequest());
    return all.ok() ? all->configs_size() : -1;
  }
  FileSystem& files(int at) { return nodes_.host(at).runtime().files(); }

  void ExpectManager(int at) {
    EXPECT_TRUE(Becomes(at, pb::RaftMemberStatus::REACHABLE)) << nodes_.log(at);
    EXPECT_TRUE(Becomes(at, pb::NodeStatus::READY));
    EXPECT_TRUE(Eventually([&] { return Count(at) >= 0; })) << nodes_.log(at);
  }
  // Expects that the node keeps running as a worker, and has dropped its manager state.
  void ExpectWorker(int at) {
    EXPECT_TRUE(LeavesTheGroup(at)) << nodes_.log(kM1);
    EXPECT_TRUE(Eventually([&] { return !files(at).Exists("/state/raft"); })) << nodes_.log(at);
    EXPECT_TRUE(Eventually([&] {
      const auto key = ReadFile(files(at), "/state/certificates/swarm-node.key");
      return key.ok() && !key->contains("raft-dek");
    }));
    EXPECT_TRUE(Eventually([&] { return nodes_.ready(at); })) << nodes_.log(at);
    EXPECT_TRUE(Becomes(at, pb::NodeStatus::READY)) << nodes_.log(at);
    EXPECT_EQ(Count(at), -1) << "no control API on a worker";
  }

  Nodes nodes_{static_cast<std::uint64_t>(GetParam()), 4};
  std::string token_;
  std::string worker_token_;
};

// A worker is promoted. Each seed interferes at another moment of its join.
class PromotionSimulationTest : public OneManagerTest {
 protected:
  void SetUp() override {
    OneManagerTest::SetUp();
    JoinAsWorker(kM2);
    node_id_ = Listed(kM2).id();
    nodes_.network().SetDelay(std::chrono::milliseconds(10), std::chrono::milliseconds(10));
    ASSERT_TRUE(Eventually([&] { return SetRole(kM2, pb::MANAGER).ok(); }));
    ASSERT_TRUE(nodes_.RunUntil([&] { return nodes_.log(kM2).contains("becomes a manager"); },
                                std::chrono::minutes(1)));
    nodes_.simulation().RunFor(GetParam() * std::chrono::milliseconds(10));
  }
  void ExpectToLeadAlone() {
    nodes_.PowerOff(kM2);
    Pass(std::chrono::seconds(3));
    EXPECT_EQ(Write(kM1, "alone"), Status::Ok()) << nodes_.log(kM1);
  }

  std::string node_id_;
};
INSTANTIATE_TEST_SUITE_P(Seeds, PromotionSimulationTest, testing::Range(0, 16));

TEST_P(PromotionSimulationTest, EitherTheRemovalOrTheJoinIsRefused) {
  const Status removed = Remove(node_id_);
  if (!removed.ok()) {
    EXPECT_THAT(removed.message(), HasSubstr("must be demoted"));
    ExpectManager(kM2);
    // The removal now has to wait until the member has left.
    ASSERT_TRUE(Eventually([&] { return Demote(kM2).ok(); }));
    ASSERT_EQ(Remove(node_id_), Status::Ok());
  } else {
    Pass(std::chrono::seconds(2));
  }
  ExpectToLeadAlone();
}

TEST_P(PromotionSimulationTest, ADemotionUndoesIt) {
  Status demoted = Demote(kM2);
  if (demoted.cause() == Cause::kSequenceConflict) demoted = Demote(kM2);
  ASSERT_EQ(demoted, Status::Ok());
  Pass(std::chrono::seconds(2));
  EXPECT_TRUE(LeavesTheGroup(kM2)) << nodes_.log(kM1);
  EXPECT_TRUE(Eventually([&] { return Count(kM2) == -1; })) << nodes_.log(kM2);
  ExpectToLeadAlone();
}

INSTANTIATE_TEST_SUITE_P(Seeds, OneManagerTest, testing::Values(1));

TEST_P(OneManagerTest, ANodeWhosePromotionFailsStaysAWorkerAfterARestart) {
  JoinAsWorker(kM2);
  nodes_.taken_addresses().insert(AddressOf(kM2));
  ASSERT_TRUE(Eventually([&] { return SetRole(kM2, pb::MANAGER).ok(); }));
  ASSERT_TRUE(Eventually([&] { return nodes_.log(kM2).contains("cannot become a manager"); }));
  nodes_.PowerOff(kM2);
  nodes_.PowerOn(kM2);
  EXPECT_TRUE(Eventually([&] { return nodes_.ready(kM2); })) << nodes_.log(kM2);
  EXPECT_EQ(nodes_.exit_error(kM2), "");
  nodes_.taken_addresses().clear();
  ExpectManager(kM2);
}

// Begins with three managers.
class RolesSimulationTest : public OneManagerTest {
 protected:
  void SetUp() override {
    OneManagerTest::SetUp();
    Join(kM2);
    Join(kM3);
  }
  Status ForceNewCluster(int at) {
    swarmd::v1::InitClusterRequest request;
    request.set_force_new_cluster(true);
    return nodes_
        .Ask<swarmd::v1::MembershipResponse>(at, "/swarmd.v1.Membership/InitCluster", request)
        .status();
  }
};
INSTANTIATE_TEST_SUITE_P(Seeds, RolesSimulationTest, testing::Values(1, 2, 3));

// As in SwarmKit, a demotion must not break the quorum. A manager that is down can be demoted, and
// learns of that when it returns.
TEST_P(RolesSimulationTest, ADemotionThatWouldBreakTheQuorumIsRefused) {
  nodes_.PowerOff(kM3);
  ASSERT_TRUE(Becomes(kM3, pb::RaftMemberStatus::UNREACHABLE));
  EXPECT_THAT(
      Demote(kM2).message(),
      HasSubstr("can't remove member from the raft: this would result in a loss of quorum"));
  EXPECT_EQ(Listed(kM2).manager_status().reachability(), pb::RaftMemberStatus::REACHABLE);

  ASSERT_EQ(Demote(kM3), Status::Ok());
  EXPECT_TRUE(LeavesTheGroup(kM3));
  // m3 still has a manager's certificate, and its log says that it is a member.
  nodes_.PowerOn(kM3);
  ExpectWorker(kM3);
  EXPECT_THAT(nodes_.log(kM3), HasSubstr("this node was removed from the managers"));
  ASSERT_EQ(Demote(kM2), Status::Ok());
  ExpectWorker(kM2);
  // Act as if m2 had been killed before it could move its log away.
  nodes_.PowerOff(kM2);
  ASSERT_EQ(files(kM2).CreateDirectory("/state/raft", 0700), Status::Ok());
  nodes_.PowerOn(kM2);
  ExpectWorker(kM2);
}

TEST_P(RolesSimulationTest, TheLastTwoLogsOfADemotedManagerStayAndFollowAutolock) {
  const auto is_locked = [&](const std::string& name) {
    const auto key =
        ReadFile(files(kM3), "/state/replaced/" + name + "/certificates/swarm-node.key");
    EXPECT_THAT(key.ok() ? *key : "", HasSubstr("raft-dek"));
    return key.ok() && key->contains("ENCRYPTED");
  };
  ASSERT_EQ(Demote(kM3), Status::Ok());
  ExpectWorker(kM3);
  EXPECT_FALSE(is_locked("log-1"));

  const auto all =
      nodes_.Ask<pb::ListClustersResponse>(kM1, "ListClusters", pb::ListClustersRequest());
  pb::UpdateClusterRequest lock;
  lock.set_cluster_id(all->clusters(0).id());
  *lock.mutable_cluster_version() = all->clusters(0).meta().version();
  *lock.mutable_spec() = all->clusters(0).spec();
  lock.mutable_spec()->mutable_encryption_config()->set_auto_lock_managers(true);
  ASSERT_EQ(nodes_.Ask<pb::UpdateClusterResponse>(kM1, "UpdateCluster", lock).status(),
            Status::Ok());
  for (const char* kept : {"log-1", "log-2"}) {
    ASSERT_TRUE(Eventually([&] {
      const auto key = ReadFile(files(kM3), "/state/certificates/swarm-node.key");
      return !key->contains("ENCRYPTED") && SetRole(kM3, pb::MANAGER).ok();
    }));
    ExpectManager(kM3);
    ASSERT_TRUE(Eventually([&] { return Demote(kM3).ok(); }));
    ExpectWorker(kM3);
    EXPECT_TRUE(is_locked(kept));
  }
  EXPECT_TRUE(is_locked("log-3"));
  EXPECT_THAT(*files(kM3).List("/state/replaced"), testing::ElementsAre("log-2", "log-3"));
}

// As in SwarmKit, when the quorum is lost for good, one manager can continue with the existing
// data, and other managers can join it.
TEST_P(RolesSimulationTest, ForceNewClusterKeepsTheDataAndOtherManagersRejoin) {
  ASSERT_EQ(Write(kM1, "kept"), Status::Ok());
  for (const int at : {kM2, kM3, kM1}) nodes_.PowerOff(at);
  nodes_.Configure(kM1, [](config::NodeConfig& config) { config.node.force_new_cluster = true; });
  nodes_.PowerOn(kM1);
  EXPECT_TRUE(Eventually([&] { return Listed(kM1).manager_status().leader(); })) << nodes_.log(kM1);
  EXPECT_EQ(Count(kM1), 1);
  EXPECT_EQ(Listed(kM2).spec().desired_role(), pb::MANAGER);
  EXPECT_FALSE(Listed(kM2).has_manager_status());
  // Restart without force_new_cluster.
  nodes_.PowerOff(kM1);
  nodes_.Configure(kM1, nullptr);
  nodes_.PowerOn(kM1);
  ASSERT_TRUE(Becomes(kM2, pb::NodeStatus::DOWN));
  pb::RemoveNodeRequest removal;
  removal.set_node_id(Listed(kM2).id());
  ASSERT_EQ(nodes_.Ask<pb::RemoveNodeResponse>(kM1, "RemoveNode", removal).status(), Status::Ok());

  // m3 is still listed, so starting it is enough.
  nodes_.PowerOn(kM3);
  ExpectManager(kM3);
  // m2 was removed, so it has to join as a new node.
  nodes_.PowerOn(kM2);
  EXPECT_TRUE(Eventually([&] { return nodes_.log(kM2).contains("and leaves it now"); }))
      << nodes_.log(kM2);
  EXPECT_FALSE(nodes_.ready(kM2)) << "a node that was removed does not get ready";
  EXPECT_TRUE(Eventually([&] {
    return nodes_.log(kM2).contains("remove /state/left and start it again");
  })) << nodes_.log(kM2);
  nodes_.PowerOff(kM2);
  ASSERT_EQ(files(kM2).RemoveAll("/state/left"), Status::Ok());
  Join(kM2);
  Join(kM4);
  for (const int at : {kM2, kM3, kM4}) EXPECT_EQ(Count(at), 1) << NameOf(at);
  // The new members count for the quorum: the group works without m1.
  nodes_.PowerOff(kM1);
  EXPECT_TRUE(Eventually([&] { return Write(kM2, "later").ok(); })) << nodes_.log(kM2);
}

TEST_P(RolesSimulationTest, ANewClusterIsForcedOnlyWithoutAMajority) {
  for (const int at : {kM1, kM2})
    EXPECT_THAT(ForceNewCluster(at).message(), HasSubstr("split the cluster"));
  // m1 does not know yet that it has lost the others.
  for (const int at : {kM2, kM3}) nodes_.PowerOff(at);
  ASSERT_EQ(ForceNewCluster(kM1), Status::Ok());
  // A manager that was left out can be demoted, and returns as a worker.
  ASSERT_TRUE(Eventually([&] { return Demote(kM3).ok(); }));
  nodes_.PowerOn(kM3);
  ExpectWorker(kM3);
}

TEST_P(RolesSimulationTest, SafeModeNeverCausesANodeToBeMarkedDown) {
  const auto restart = [&](int at, bool safe) {
    nodes_.PowerOff(at);
    nodes_.Configure(at, [safe](config::NodeConfig& config) { config.node.safe_mode = safe; });
    nodes_.PowerOn(at);
  };
  const auto stays_up = [&](int at) {
    return !Eventually([&] { return Listed(at).status().state() == pb::NodeStatus::DOWN; });
  };
  // m3 must start its agent despite safe mode. Otherwise the leader, which is not in safe mode,
  // would mark m3 down and move its tasks.
  restart(kM3, true);
  EXPECT_TRUE(stays_up(kM3)) << nodes_.log(kM3);
  EXPECT_THAT(nodes_.log(kM3), HasSubstr("the leader is not in safe mode"));

  for (const int at : {kM1, kM2}) restart(at, true);
  ASSERT_TRUE(Eventually([&] { return Write(kM1, "written").ok(); })) << nodes_.log(kM1);
  nodes_.PowerOff(kM3);
  EXPECT_TRUE(stays_up(kM3));
  EXPECT_TRUE(nodes_.ready(kM1) && nodes_.ready(kM2));
  for (const int at : {kM1, kM2}) {
    EXPECT_THAT(nodes_.log(at), testing::Not(HasSubstr("the leader is not in safe mode")));
  }

  // The nodes must stay up, whichever manager leads in between.
  for (const int at : {kM3, kM2, kM1}) {
    restart(at, false);
    for (const int other : {kM1, kM2, kM3}) EXPECT_TRUE(stays_up(other)) << nodes_.log(other);
  }
  for (const int at : {kM1, kM2, kM3}) ExpectManager(at);
}

}  // namespace
}  // namespace swarm::nodes
