// Tests that CPU and memory usage gets from the executors of three nodes to swarmctl and the
// autoscaler.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;

NodeOptions QuickNodes(const std::string& executor) {
  NodeOptions options;
  options.executor = executor;
  options.plugins = {
      "components: [{use: defaults}, {use: usage, interval: 500ms}, "
      "{use: autoscaler, interval: 1s, window: 5s, settle: 1s, cooldown: 1s}]"};
  return options;
}

std::string Stats(const Member& manager, const Words& arguments, const std::string& format) {
  return manager.Ctl(Words{"stats", "--format", format} + arguments).out;
}

TEST(UsageClusterTest, AnyManagerShowsTheFiguresOfAllNodesAlsoUnderANewLeader) {
  TestCluster cluster(QuickNodes("{use: sim}"), AtEnd::kKill);
  for (const char* name : {"n1", "n2", "n3"}) ASSERT_TRUE(cluster.StartNode(name));
  ASSERT_TRUE(cluster.AwaitManagers(3));
  TestNode& follower = cluster["n2"];
  follower.GoodCtl({"service", "create", "--name", "web", "--image", "any", "--mode", "global",
                    "--container-label", "sim.memory=64MiB", "--container-label", "sim.cpu=0.5"});
  std::string seen;
  EXPECT_TRUE(Eventually(
      [&] {
        seen = Stats(follower, {}, "{{.Service}} {{.Tasks}} {{.Memory}} {{.CPU}}");
        return testing::Value(seen, ContainsRegex("^web 3 192 MiB 1[45][0-9]\\.[0-9]%"));
      },
      60s))
      << seen;
  EXPECT_TRUE(Eventually(
      [&] {
        seen = Stats(follower, {"web"}, "{{.Task}} {{.Memory}}") +
               Stats(follower, {"--nodes"}, "{{.Node}} {{.TaskMemory}} {{.CPU}}") +
               follower.Ctl({"top"}).out;
        return testing::Value(seen, testing::AllOf(HasSubstr("web.n3 64 MiB\n"),
                                                   ContainsRegex("n3 64 MiB [0-9.]+%\n"),
                                                   ContainsRegex("3/3 .*% +192 MiB")));
      },
      60s))
      << seen;

  Member* leader = cluster.Leader();
  ASSERT_NE(leader, nullptr);
  leader->Kill();
  const TestNode& survivor = leader == &follower ? cluster["n3"] : follower;
  EXPECT_TRUE(Eventually(
      [&] { return (seen = Stats(survivor, {}, "{{.Memory}}")).ends_with("128 MiB\n"); }, 60s))
      << seen;
}

TEST(UsageClusterTest, ABusyProcessIsScaledByItsCpuWithoutPrometheus) {
  TestCluster cluster(QuickNodes("{use: process}"));
  ASSERT_TRUE(cluster.StartNode("n1"));
  TestNode& manager = cluster["n1"];
  const std::string busy = manager.folder() / "busy";
  WriteText(busy, "");
  const Words create = {"service",
                        "create",
                        kAsProcess,
                        "--image",
                        "any",
                        "--label",
                        "swarm.autoscale.min=1",
                        "--label",
                        "swarm.autoscale.max=2"};
  // Slot 1 spins while the file exists. Even on a loaded machine, it uses over 2% of a CPU.
  manager.GoodCtl(
      create + Words{"--name", "web", "--label", "swarm.autoscale.cpu=0.02", "--env",
                     "SLOT={{.Task.Slot}}", "--args",
                     "sh,-c,while [ $SLOT = 1 -a -e " + busy + " ]; do :; done; exec sleep 3600"});
  EXPECT_TRUE(Eventually([&] { return RunningTasks(manager, "web") == 2; }, 60s));
  Shell({}, "rm " + busy);
  std::string history;
  EXPECT_TRUE(Eventually(
      [&] {
        history = manager.Ctl({"service", "history", "web"}).out;
        return history.contains("deploy.replicas: 2 → 1");
      },
      60s))
      << history;
  EXPECT_THAT(history, ContainsRegex("automation:autoscaler +Scale\n +label swarm.autoscale.cpu\n"
                                     " +deploy.replicas: 1 → 2"));

  EXPECT_THAT(manager
                  .Ctl(create + Words{"--name", "queue", "--label", "swarm.autoscale.query=up",
                                      "--label", "swarm.autoscale.target=1"})
                  .err,
              HasSubstr("a query needs Prometheus"));
}

}  // namespace
}  // namespace swarm::test
