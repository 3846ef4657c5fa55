// Runs Prometheus as a global service with Docker's socket, the way monitoring agents are deployed.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "../docker_socket/socket_rig.h"

namespace swarm::test {
namespace {

// The containers mount the machine's Prometheus binary. It drops all targets that it discovers,
// because nothing serves metrics.
constexpr const char* kAgentsStack = R"(
services:
  prometheus:
    image: tool:1
    command:
      - sh
      - -c
      - >-
        busybox ln -s usr/lib usr/lib64 /;
        echo '{scrape_configs: [{job_name: containers,
        docker_sd_configs: [{host: "unix:///var/run/docker.sock", refresh_interval: 2s}],
        relabel_configs: [{action: drop, source_labels: [__address__]}]}]}' > /tmp/config;
        exec /usr/bin/prometheus --config.file=/tmp/config --storage.tsdb.path=/tmp/data
    volumes: ["/var/run/docker.sock:/var/run/docker.sock:ro", "/usr:/usr:ro"]
    stop_signal: SIGKILL
    deploy: {mode: global}
  app:
    image: tool:1
    command: [sleep, "600"]
    environment: [KEY=hunter2]
    stop_signal: SIGKILL
    deploy: {mode: global}
)";

std::string OwnContainerOf(TestNode& node, const std::string& service) {
  return node.Docker({"ps", "-q", "--filter", "name=" + service}).out.substr(0, 12);
}

void AddDiscovered(TestNode& node, std::multiset<std::string>& ids) {
  const Finished asked = node.Docker({"exec", OwnContainerOf(node, "s_prometheus"), "busybox",
                                      "wget", "-qO-", "http://127.0.0.1:9090/api/v1/targets"});
  auto answer = nlohmann::json::parse(asked.out, nullptr, false);
  if (!answer.is_object()) return;
  for (auto& target : answer["data"]["droppedTargets"]) {
    ids.insert(target["discoveredLabels"].value("__meta_docker_container_id", ""));
  }
}

void ExpectOnlyAViewersRights(TestNode& node) {
  const std::string id = OwnContainerOf(node, "s_app");
  std::string socket = node.docker_socket();
  socket.replace(socket.rfind("docker"), std::string::npos, "viewer.sock");
  const Words viewer = {"docker", "-H", "unix://" + socket};
  const std::string about = Good(Execute(viewer + Words{"container", "inspect", id}));
  EXPECT_THAT(about, testing::HasSubstr("KEY="));
  EXPECT_THAT(about, testing::Not(testing::HasSubstr("hunter2")));
  for (const Words& command : {Words{"exec", id, "sh"}, Words{"kill", id}, Words{"top", id},
                               Words{"cp", id + ":/tmp", "-"}}) {
    EXPECT_THAT(Execute(viewer + command).err, testing::HasSubstr("has the role viewer"));
  }
}

TEST(NodeAgentsTest, PrometheusOnEveryNodeFindsEachContainerOnce) {
  if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
  NodeOptions options = ContainerNode("oci", Host::kOwn);
  TestCluster cluster(options);
  ASSERT_TRUE(cluster.StartNode("n1") && cluster.StartNode("n2", "manager") &&
              cluster.StartNode("n3", "worker"));
  TestNode& manager = cluster["n1"];
  LoadToolImage(manager);
  WriteText(manager.folder() / "stack.yaml", kAgentsStack);
  manager.GoodCtl({"stack", "deploy", "-c", manager.folder() / "stack.yaml", "s"});
  std::multiset<std::string> expected;
  for (const char* service : {"s_prometheus", "s_app"}) {
    ASSERT_TRUE(Eventually([&] { return RunningTasks(manager, service) == 3; }, 120s))
        << manager.Ctl({"service", "ps", service}).out;
    for (const auto& task : Tasks(manager, service)) expected.insert(task.id);
  }
  std::multiset<std::string> found;
  (void)Eventually(
      [&] {
        found.clear();
        for (const char* name : {"n1", "n2", "n3"}) AddDiscovered(cluster[name], found);
        return found == expected;
      },
      90s);
  EXPECT_EQ(found, expected) << manager.Ctl({"service", "logs", "--tail", "3", "s_prometheus"}).err;
  EXPECT_THAT(manager.GoodDocker({"ps", "-q", "--filter", "node=n3"}),
              testing::HasSubstr(OwnContainerOf(cluster["n3"], "s_app")));
  ExpectOnlyAViewersRights(manager);
  ExpectOnlyAViewersRights(cluster["n3"]);

  // Now there is no leader.
  ASSERT_TRUE(cluster["n2"].Stop());
  EXPECT_EQ(manager.GoodDocker({"exec", OwnContainerOf(manager, "s_app"), "sh", "-c", "echo $KEY"}),
            "hunter2\n");
  ASSERT_TRUE(cluster["n2"].Start());
}

}  // namespace
}  // namespace swarm::test
