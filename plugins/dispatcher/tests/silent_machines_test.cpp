// Tests when a node is marked down if the network plugin reports its machine as unreachable
// ("silent"). A report is "confirmed" if other nodes cannot reach the machine either.
#include "attachment/silent_machines.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>
#include <utility>

#include "rig.h"
#include "silent_networks.h"
#include "slots/standbys.h"

namespace swarm::dispatcher {
namespace {

class SilentMachinesTest : public testing::Test {
 protected:
  explicit SilentMachinesTest(Rig::Texts settings = {})
      : rig_(With(networks_, std::move(settings))) {}

  static fakes::PluginUnderTest With(TaskNetworks& networks, Rig::Texts settings) {
    settings.emplace("manager_poll", "200ms");
    fakes::PluginUnderTest plugin = CalmDispatcher(std::move(settings));
    plugin.prepare = [&networks](fakes::FakeContext& context) {
      context.Provide(TaskNetworks::kRole, networks);
    };
    return plugin;
  }
  void Start() {
    rig_.Put(cluster_);
    rig_.Start();
    for (const std::string id : {"1", "2", "3", "4"}) Connect(id);
    rig_.sim.RunFor(1s);
  }
  void Connect(const std::string& id) {
    sessions_[id] = rig_.Connect(id);
    rig_.Edit<pb::Node>(id, [&id](auto& node) { node.mutable_status()->set_addr("10.0.1." + id); });
  }
  // Reports the machine as unreachable since now. The real plugin reports this some seconds later.
  void Report(const std::string& id, bool confirmed = true) {
    networks_.Tell({"10.0.1." + id, rig_.sim.Now(), confirmed});
  }
  void RunWithHeartbeatsOf(const std::set<std::string>& ids, int seconds) {
    for (; seconds > 0; --seconds) {
      rig_.sim.RunFor(1s);
      for (const std::string& id : ids) ASSERT_TRUE(rig_.Beat(id, sessions_[id]).ok());
    }
  }
  bool IsDown(const std::string& id) { return rig_.NodeStatus(id).state() == pb::NodeStatus::DOWN; }

  pb::Cluster cluster_ = DefaultCluster();
  attachment::SilentNetworks networks_;
  conformance::DispatcherRig rig_;
  std::map<std::string, std::string> sessions_;
};

TEST_F(SilentMachinesTest, TheNodeIsDownOnceItHasMissedAHeartbeat) {
  Start();
  Report("1");
  RunWithHeartbeatsOf({"2", "3", "4"}, 4);
  EXPECT_FALSE(IsDown("1"));
  RunWithHeartbeatsOf({"2", "3", "4"}, 1);
  EXPECT_TRUE(IsDown("1"));
  EXPECT_EQ(rig_.NodeStatus("1").message(),
            "heartbeat failure; its tasks are kept until others serve");
}

TEST_F(SilentMachinesTest, TheSilenceTimeoutHoldsWithAndWithoutAConfirmation) {
  (*cluster_.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.silence-timeout"] =
      "1m";
  Start();
  Report("1");
  RunWithHeartbeatsOf({"3", "4"}, 59);
  EXPECT_FALSE(IsDown("1"));
  RunWithHeartbeatsOf({"3", "4"}, 2);
  EXPECT_TRUE(IsDown("1"));
  EXPECT_FALSE(IsDown("2"));
  RunWithHeartbeatsOf({"3", "4"}, 15);
  EXPECT_TRUE(IsDown("2"));
}

TEST_F(SilentMachinesTest, ANewLeaderWaitsAtLeastOneHeartbeatPeriod) {
  cluster_.mutable_spec()->mutable_dispatcher()->mutable_heartbeat_period()->set_seconds(15);
  Start();
  rig_.Stop();
  rig_.Start();
  Report("1");
  rig_.sim.RunFor(1s);
  for (const char* id : {"2", "3"}) rig_.sessions[id] = rig_.Session(id);
  rig_.sim.RunFor(13s);
  EXPECT_FALSE(IsDown("1"));
  rig_.sim.RunFor(2s);
  EXPECT_TRUE(IsDown("1"));
}

TEST_F(SilentMachinesTest, AReportIsIgnoredIfUnconfirmedOrFollowedByAHeartbeat) {
  Start();
  Report("1", false);
  Report("2");
  RunWithHeartbeatsOf({"2", "3", "4"}, 1);
  RunWithHeartbeatsOf({"3", "4"}, 12);
  EXPECT_FALSE(IsDown("1"));
  EXPECT_FALSE(IsDown("2"));
}

TEST_F(SilentMachinesTest, NodesThatFallSilentTogetherKeepTheirTasks) {
  Start();
  Report("1");
  RunWithHeartbeatsOf({"4"}, 13);
  EXPECT_FALSE(IsDown("1"));
  RunWithHeartbeatsOf({"4"}, 2);
  EXPECT_TRUE(slots::IsInMassLoss(*rig_.Stored<pb::Node>("1")));
}

TEST_F(SilentMachinesTest, AfterAShortOutageOfMostNodesTheLastToReturnStaysUp) {
  Start();
  for (const char* id : {"1", "2", "3"}) Report(id);
  RunWithHeartbeatsOf({"4"}, 8);
  RunWithHeartbeatsOf({"2", "3", "4"}, 3);
  EXPECT_FALSE(IsDown("1"));
}

TEST_F(SilentMachinesTest, AMachineThatAnswersAgainGetsTheFullHeartbeatTimeout) {
  Start();
  Report("1");
  networks_.Tell({"10.0.1.1", {}, true, true});
  RunWithHeartbeatsOf({"2", "3", "4"}, 13);
  EXPECT_FALSE(IsDown("1"));
}

TEST_F(SilentMachinesTest, ANewLeaderWaitsOnlyUntilMostOtherNodesAreBack) {
  Start();
  rig_.Stop();
  rig_.Start();
  Report("1");
  rig_.sim.RunFor(2s);
  EXPECT_FALSE(IsDown("1"));
  for (const char* id : {"2", "3"}) rig_.sessions[id] = rig_.Session(id);
  rig_.sim.RunFor(1s);
  EXPECT_TRUE(IsDown("1"));
  EXPECT_FALSE(IsDown("4"));
}

class SilentMachinesWithLongGraceTest : public SilentMachinesTest {
 protected:
  SilentMachinesWithLongGraceTest()
      : SilentMachinesTest({{"grace_multiplier", "1000"}, {"heartbeat_epsilon", "500ms"}}) {}
};

TEST_F(SilentMachinesWithLongGraceTest, TheNodeIsDownWhateverItsRandomHeartbeatPeriod) {
  Start();
  for (int number = 5; number < 15; ++number) {
    const std::string id = std::to_string(number);
    Connect(id);
    RunWithHeartbeatsOf({id}, 1);
    Report(id);
    RunWithHeartbeatsOf({"1", "2", "3", "4"}, 7);
    EXPECT_TRUE(IsDown(id)) << id;
  }
}

}  // namespace
}  // namespace swarm::dispatcher
