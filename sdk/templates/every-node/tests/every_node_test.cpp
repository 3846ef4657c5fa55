#include <fakes/cluster.h>
#include <gmock/gmock.h>
#include <swarm/files.h>

#include "example/reboots.calls.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_every_node_template;

namespace swarm {

class EveryNode : public testing::Test {
 protected:
  // Returns the nodes that are listed after that time.
  std::string PendingAfter(Duration time) {
    cluster_.sim().RunFor(time);
    const auto listed =
        cluster_.Call(example::Reboots::kListReboots, example::ListRebootsRequest());
    std::string names;
    for (const auto& reboot : listed.value().reboots()) names += reboot.hostname() + " ";
    return names;
  }

  fakes::FakeCluster cluster_{swarm_plugin_every_node_template,
                              {{"file", "/flag"}, {"interval", "1d"}}};
};

TEST_F(EveryNode, WorkersAndManagersReportThroughChangesOfLeaderAndRole) {
  using namespace std::chrono_literals;
  cluster_.StartLeader();
  FileSystem& manager = cluster_.StartNode("m1", pb::MANAGER).files();
  FileSystem& worker = cluster_.StartNode("w1", pb::WORKER).files();
  ASSERT_TRUE(worker.CreateDirectory("/flag", 0755).ok());
  EXPECT_EQ(PendingAfter(23h), "");
  EXPECT_EQ(PendingAfter(2h), "w1 ");

  // A new leader asks every node.
  ASSERT_TRUE(manager.CreateDirectory("/flag", 0755).ok());
  cluster_.StartLeader();
  EXPECT_EQ(PendingAfter(5s), "m1 w1 ");

  cluster_.StartNode("w1", pb::MANAGER);
  cluster_.StopNode("m1");
  ASSERT_TRUE(worker.RemoveAll("/flag").ok());
  const auto checked =
      cluster_.Call(example::Reboots::kCheckReboots, example::CheckRebootsRequest());
  EXPECT_EQ(checked.value().asked(), 1U);
  EXPECT_EQ(PendingAfter(1s), "m1 ");

  cluster_.RemoveNode("m1");
  EXPECT_EQ(PendingAfter(1s), "");
}

}  // namespace swarm
