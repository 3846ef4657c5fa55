// Tests that a manager, a worker and a node outside any cluster each serve Docker's clients from
// their own engine. Only the executor's settings name the engine.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>
#include <filesystem>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

// Runs common docker commands through the node. It leaves nothing behind on the engine, so the
// nodes can use the same engine in turn.
void UseTheEngine(TestNode& node, const std::string& swarm_state) {
  SCOPED_TRACE(node.name());
  const std::string since = std::to_string(std::time(nullptr) - 1);
  const std::string network = node.name() + "-network";
  const std::string volume = node.name() + "-volume";
  node.GoodDocker({"network", "create", network});
  EXPECT_EQ(node.Api("POST", "/networks/create", R"({"Name":")" + network + R"("})").status, 409);
  EXPECT_THAT(node.GoodDocker({"network", "ls", "--format", "{{.Name}} {{.Driver}} {{.Scope}}"}),
              AllOf(HasSubstr(network + " bridge local\n"), HasSubstr("host host local\n"),
                    HasSubstr("none null local\n")));
  node.GoodDocker({"volume", "create", volume});
  EXPECT_THAT(node.GoodDocker({"run", "--rm", "--network", network, "-v", volume + ":/data",
                               "busybox:latest", "ip", "address"}),
              HasSubstr("eth0"));
  EXPECT_THAT(node.GoodDocker({"system", "df", "-v"}), HasSubstr(volume));
  // A current client expects that a prune keeps named volumes.
  EXPECT_THAT(node.Api("POST", "/v1.50/volumes/prune").body, Not(HasSubstr(volume)));
  EXPECT_EQ(node.GoodDocker({"volume", "ls", "-q"}), volume + "\n");
  node.GoodDocker({"volume", "rm", volume});
  EXPECT_THAT(node.GoodDocker({"network", "prune", "-f"}), HasSubstr(network));
  EXPECT_THAT(node.GoodDocker({"events", "--since", since, "--until",
                               std::to_string(std::time(nullptr) + 1), "--filter", "type=volume"}),
              HasSubstr("volume create " + volume));
  EXPECT_EQ(node.GoodDocker(
                {"info", "--format", "{{.Images}} {{.LoggingDriver}} {{.Swarm.LocalNodeState}}"}),
            "1 json-file " + swarm_state + "\n");
}

void UseCompose(TestNode& node) {
  std::filesystem::create_directory(node.folder() / "shop");
  const std::string file = node.folder() / "shop/docker-compose.yml";
  WriteText(file, "version: '3'\nservices: {db: {image: 'busybox:latest', command: serve}}\n");
  const auto compose = [&](const Words& arguments) {
    return Good(Execute(Words{"docker-compose", "-f", file} + arguments, node.DockerEnvironment()));
  };
  compose({"up", "-d"});
  EXPECT_THAT(node.GoodDocker({"run", "--rm", "--network", "shop_default", "busybox:latest", "ping",
                               "-c1", "-w60", "db"}),
              HasSubstr("PING db"));
  compose({"down", "-t", "1"});
  EXPECT_THAT(node.GoodDocker({"network", "ls"}), Not(HasSubstr("shop_default")));
}

// Clients of API version 1.44 and later name all networks in the create request, which older
// engines refuse.
void UseTwoNetworks(TestNode& node) {
  node.GoodDocker({"network", "create", "front"});
  node.GoodDocker({"network", "create", "back"});
  const HttpAnswer created =
      node.Api("POST", "/v1.50/containers/create?name=both",
               R"({"Image":"busybox:latest","Cmd":["ip","address"],"HostConfig":{"NetworkMode":)"
               R"("front"},"NetworkingConfig":{"EndpointsConfig":{"front":{},"back":{}}}})");
  ASSERT_EQ(created.status, 201) << created.body;
  EXPECT_THAT(node.GoodDocker({"start", "-a", "both"}),
              AllOf(HasSubstr("eth0"), HasSubstr("eth1")));
  node.GoodDocker({"rm", "both"});
}

// This is a single test, because an engine takes longer to start than to use.
TEST(OwnEngineTest, EveryNodeAnswersForItsEngine) {
  if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
  DockerEngine engine;
  ASSERT_TRUE(engine.Start()) << engine.log();
  TestCluster cluster(
      {.executor = "{use: docker, payload_dir: '', engine: '" + engine.address() + "'}"});
  ASSERT_TRUE(cluster.StartNode("manager") && cluster.StartNode("worker", "worker"));
  TestNode& outside = cluster.AddNode("outside");
  ASSERT_TRUE(outside.Launch());

  UseTheEngine(cluster["manager"], "active");
  UseTheEngine(cluster["worker"], "active");
  UseTheEngine(outside, "inactive");
  EXPECT_THAT(outside.Docker({"network", "create", "-d", "overlay", "shared"}).err,
              HasSubstr("not a swarm manager"));
  UseCompose(cluster["manager"]);
  UseTwoNetworks(cluster["worker"]);
}

}  // namespace
}  // namespace swarm::test
