// What sessions do beyond the conformance suite.
#include "rig.h"

namespace swarm::dispatcher {
namespace {

TEST(SessionTest, ANodeMayBeSilentForLongerWhileItIsBeingDemoted) {
  Rig rig;
  rig.Start();
  for (const char* id : {"silent", "back", "done"}) {
    rig.Connect(id);
    rig.Edit<pb::Node>(id, [](auto& node) {
      node.mutable_spec()->set_desired_role(pb::MANAGER);
      node.mutable_certificate()->set_role(pb::MANAGER);
    });
  }
  rig.sim.RunFor(10s);
  for (const char* id : {"silent", "back", "done"}) {
    rig.Edit<pb::Node>(id, [](auto& node) { node.mutable_spec()->set_desired_role(pb::WORKER); });
  }
  rig.Edit<pb::Node>("done", [](auto& node) { node.mutable_certificate()->set_role(pb::WORKER); });
  const auto back = rig.Session("back");
  const auto done = rig.Session("done");
  rig.sim.RunFor(29s);
  EXPECT_EQ(rig.NodeStatus("silent").state(), pb::NodeStatus::READY);
  EXPECT_EQ(rig.NodeStatus("back").state(), pb::NodeStatus::READY);
  EXPECT_EQ(rig.NodeStatus("done").state(), pb::NodeStatus::DOWN);
  rig.sim.RunFor(2s);
  EXPECT_EQ(rig.NodeStatus("silent").state(), pb::NodeStatus::DOWN);
  EXPECT_EQ(rig.NodeStatus("back").state(), pb::NodeStatus::DOWN);
}

TEST(SessionTest, OnlyTheAgentsCopyOfANodeHasTheLabelForThePreviousRelease) {
  Rig rig;
  rig.Start();
  rig.Connect("n1");
  const pb::Node& copy = rig.sessions["n1"]->messages.back()->node();
  EXPECT_EQ(copy.description().engine().labels().at("swarm.defaults"), "3");
  const auto stored = rig.Stored<pb::Node>("n1");
  EXPECT_FALSE(stored->description().engine().labels().contains("swarm.defaults"));
}

TEST(SessionTest, ClusterSettingRulesThePeriodAndShortOnesAreRaised) {
  Rig rig;
  auto cluster = DefaultCluster();
  cluster.mutable_spec()->mutable_dispatcher()->mutable_heartbeat_period()->set_seconds(2);
  rig.Put(cluster);
  rig.Start();
  std::string id = rig.Connect("n1");
  EXPECT_EQ(rig.Beat("n1", id)->period().seconds(), 2);
  rig.Edit<pb::Cluster>("cluster", [](auto& c) {
    c.mutable_spec()->mutable_dispatcher()->mutable_heartbeat_period()->set_seconds(0);
    c.mutable_spec()->mutable_dispatcher()->mutable_heartbeat_period()->set_nanos(1);
  });
  EXPECT_EQ(rig.Beat("n1", id)->period().nanos(), 100'000'000);
}

// Pinned by SwarmKit.
TEST(SessionTest, DrawnPeriodsLieAroundTheSetOne) {
  Rig rig(Rig::Texts{{"heartbeat_epsilon", "500ms"}});
  rig.Start();
  std::string id = rig.Connect("n1");
  std::set<std::int64_t> drawn;
  for (int i = 0; i < 1024; ++i) {
    rig.sim.RunFor(1001us);
    auto period = rig.Beat("n1", id)->period();
    Duration d = std::chrono::seconds(period.seconds()) + Duration(period.nanos());
    EXPECT_EQ((rig.sim.Now() + d).time_since_epoch() % 250ms, 0ms) << "heartbeats come in groups";
    EXPECT_GE(d, 4500ms);
    EXPECT_LT(d, 5500ms);
    drawn.insert(d.count());
  }
  EXPECT_GT(drawn.size(), 500u);
}

TEST(SessionTest, RemovedNodeIsToldToEndItsTasksAndForgotten) {
  Rig rig;
  rig.Start();
  std::string id = rig.Connect("n1");
  rig.PutTask(MakeTask("t1", "n1", pb::RUNNING));
  rig.PutTask(MakeTask("t2", "n1", pb::RUNNING));
  auto assignments = rig.Assignments("n1", id);
  assignments->Take();
  rig.Write([](Transaction& tx) { return tx.Remove<pb::Node>("n1"); });
  ASSERT_EQ(assignments->messages.size(), 1u);
  EXPECT_EQ(Changes(*assignments->messages[0]), (std::set<std::string>{"-task:t1", "-task:t2"}));
  EXPECT_EQ(rig.Beat("n1", id).status().code(), Code::kNotFound);
  EXPECT_FALSE(assignments->end) << "it has a moment to hear of that";
  rig.sim.RunFor(5s);
  EXPECT_TRUE(rig.sessions["n1"]->end);
  EXPECT_TRUE(assignments->end);
}

// Were all others to die now, the agents would have to know where to turn.
TEST(SessionTest, ANewManagerIsToldToAllAsSoonAsItsOwnAgentIsThere) {
  Rig rig;
  rig.Start();
  rig.Connect("n1");
  rig.sessions["n1"]->Take();
  rig.members.members.push_back({RaftId(2), "m2", "10.0.0.2:4242", false, false, true});
  rig.Connect("m2");
  ASSERT_EQ(rig.sessions["n1"]->messages.size(), 1u);
  EXPECT_EQ(rig.sessions["n1"]->messages[0]->managers_size(), 2);
}

TEST(SessionTest, ANodeThatStartsWithoutItsEngineKeepsWhatItOffered) {
  Rig rig;
  rig.Start();
  rig.PutNode("n1");
  const auto describe = [&rig](const pb::NodeDescription& description) {
    pb::SessionRequest request;
    *request.mutable_description() = description;
    rig.Open<pb::SessionMessage>("n1", "Session", request);
    return rig.store.Read()->Get<pb::Node>("n1")->description();
  };
  pb::NodeDescription whole;
  (*whole.mutable_engine()->mutable_labels())["swarm.executors"] = "docker";
  pb::NodeDescription blank = whole;
  (*blank.mutable_engine()->mutable_labels())["swarm.unavailable.docker"] = "refused";
  whole.mutable_platform()->set_os("linux");
  whole.mutable_resources()->set_memory_bytes(5);
  describe(whole);
  const pb::NodeDescription kept = describe(blank);
  EXPECT_EQ(kept.resources().memory_bytes(), 5);
  EXPECT_TRUE(kept.engine().labels().contains("swarm.unavailable.docker"));
  EXPECT_FALSE(describe(whole).engine().labels().contains("swarm.unavailable.docker"));
}

TEST(SessionTest, AHeartbeatPeriodThatOverflowsIsVeryLong) {
  Rig rig;
  pb::Cluster cluster = DefaultCluster();
  cluster.mutable_spec()->mutable_dispatcher()->mutable_heartbeat_period()->set_seconds(INT64_MAX);
  rig.Put(cluster);
  rig.Start();
  const auto beat = rig.Beat("n1", rig.Connect("n1"));
  ASSERT_TRUE(beat.ok());
  EXPECT_EQ(beat->period().seconds(), 30 * 24 * 3600);
}

}  // namespace
}  // namespace swarm::dispatcher
