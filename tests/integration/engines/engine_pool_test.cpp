// Tests that the plugin engine-pool turns Docker Engines into nodes, given only their addresses.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <regex>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

class EnginePoolTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    ASSERT_TRUE(first_.Start({"--host", "tcp://0.0.0.0:2375"})) << first_.log();
    ASSERT_TRUE(second_.Start()) << second_.log();
    ASSERT_TRUE(manager_.StartWithConfig(
        "plugins:\n  path: [" + BuildDirectory() +
        "/plugins]\n  executor: [{use: sim}]\n  components:\n  - use: defaults\n"
        "  - use: engine-pool\n    engines: ['" +
        remote() +
        "', 'unix:///nowhere.sock']\n    allow_unencrypted_root_access: true\n"
        "    docker: {pull: missing}\n"))
        << manager_.log();
  }
  std::string remote() const { return "tcp://" + first_.ip() + ":2375"; }
  // Counts the nodes in this state, except for the manager's own node.
  int Nodes(const std::string& state) {
    const std::string list = manager_.Ctl({"node", "ls"}).out;
    int count = 0;
    for (std::size_t at = list.find(state); at != list.npos; at = list.find(state, at + 1)) ++count;
    return state == "READY" ? count - 1 : count;
  }
  static std::size_t Running(DockerEngine& engine) {
    const auto all = engine.Containers();
    return static_cast<std::size_t>(std::count_if(
        all.begin(), all.end(), [](const auto& one) { return one["State"] == "running"; }));
  }

  DockerEngine first_;
  DockerEngine second_{NewestRelease()};
  TestNode manager_;
};

TEST_F(EnginePoolTest, EnginesAreNodesWhileTheyAnswer) {
  EXPECT_EQ(manager_.Ctl({"engine", "add", second_.address()}).out, second_.address() + "\n");
  ASSERT_TRUE(Eventually([this] { return Nodes("READY") == 2; }, 60s)) << manager_.log();
  EXPECT_TRUE(Eventually([this] {
    const std::string list = manager_.Ctl({"engine", "ls"}).out;
    return std::regex_search(list, std::regex(":2375 +ready (.*\n)*.*docker\\.sock +ready ")) &&
           std::regex_search(list, std::regex("nowhere.sock +pending .*no such socket"));
  })) << manager_.Ctl({"engine", "ls"}).out;
  ASSERT_EQ(manager_
                .Ctl({"service", "create", "--name", "web", "--image", "busybox:latest",
                      "--replicas", "4", "--constraint", "node.role==worker", "--args", "serve"})
                .code,
            0);
  EXPECT_TRUE(Eventually([this] { return Running(first_) == 2 && Running(second_) == 2; }, 60s))
      << manager_.Ctl({"task", "ls"}).out << manager_.log();

  second_.Freeze();
  EXPECT_TRUE(Eventually([this] { return Nodes("DOWN") == 1; }, 60s)) << manager_.log();
  EXPECT_TRUE(Eventually([this] { return Running(first_) == 4; }, 60s)) << manager_.log();
  // The tasks that ran on the frozen engine must not run twice after it returns.
  second_.Thaw();
  EXPECT_TRUE(Eventually([this] { return Nodes("READY") == 2; }, 90s)) << manager_.log();
  EXPECT_TRUE(Eventually([this] { return Running(second_) == 0; }, 60s)) << manager_.log();
  EXPECT_EQ(Running(first_), 4U);

  EXPECT_EQ(manager_.Ctl({"engine", "rm", remote()}).code, 0);
  EXPECT_TRUE(Eventually([this] { return Nodes("READY") == 1 && Nodes("DOWN") == 0; }, 60s))
      << manager_.Ctl({"node", "ls"}).out;
  EXPECT_TRUE(Eventually([this] { return Running(first_) == 0 && Running(second_) == 4; }, 60s));
}

}  // namespace
}  // namespace swarm::test
