// Tests that another manager takes over the engines of a dead manager, without disturbing their
// tasks.
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <set>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;

class EngineTakeoverTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    ASSERT_TRUE(engine_.Start({"--host", "tcp://0.0.0.0:2375"})) << engine_.log();
    for (const char* name : {"m1", "m2", "m3"}) ASSERT_TRUE(cluster_.StartNode(name));
  }

  std::string engine() const { return "tcp://" + engine_.ip() + ":2375"; }
  // Returns the value in a line of `engine inspect` at manager `at`, such as "State : ready".
  std::string EngineField(int at, const std::string& title) {
    const std::string text = cluster_.node(at).Ctl({"engine", "inspect", engine()}).out;
    const std::size_t row = text.find(title);
    if (row == text.npos) return "";
    const std::size_t begin = text.find_first_not_of(" \t:", row + title.size());
    return text.substr(begin, text.find('\n', begin) - begin);
  }
  std::string Tasks(int at) { return cluster_.node(at).Ctl({"task", "ls", "-q"}).out; }
  std::set<std::string> Containers() {
    std::set<std::string> out;
    for (const auto& one : engine_.Containers()) {
      if (one["State"] == "running") out.insert(one["Id"].get<std::string>());
    }
    return out;
  }

  DockerEngine engine_;
  TestCluster cluster_{
      {.executor = "{use: sim}",
       .plugins = {"components: [{use: defaults}, {use: engine-pool, "
                   "allow_unencrypted_root_access: true, docker: {pull: missing}}]"}},
      AtEnd::kKill};
};

TEST_F(EngineTakeoverTest, AnotherManagerGoesOnWithTheSameNodeAndTasks) {
  ASSERT_EQ(cluster_.node(0).Ctl({"engine", "add", engine()}).code, 0);
  ASSERT_TRUE(Eventually([this] { return EngineField(0, "State") == "ready"; }, 60s))
      << cluster_.node(0).log();
  ASSERT_EQ(cluster_.node(0)
                .Ctl({"service", "create", "--name", "web", "--image", "busybox:latest",
                      "--replicas", "3", "--constraint", "node.role==worker", "--args", "serve"})
                .code,
            0);
  ASSERT_TRUE(Eventually([this] { return Containers().size() == 3; }, 60s));
  ASSERT_TRUE(Eventually([this] { return cluster_.node(0).TasksIn("RUNNING") == 3; }, 60s));
  const std::set<std::string> containers = Containers();
  const std::string tasks = Tasks(0);
  const std::string node = EngineField(0, "Node");

  const std::string host = EngineField(0, "Host");
  const auto id_of = [this](int at) {
    return cluster_.node(at).Ctl({"node", "inspect", "m" + std::to_string(at + 1)}).out;
  };
  int gone = 0;
  while (gone < 3 && !id_of(gone).contains(host)) ++gone;
  ASSERT_LT(gone, 3) << host;
  const int left = (gone + 1) % 3;
  cluster_.node(gone).process().Signal(SIGKILL);

  bool down = false;
  EXPECT_TRUE(Eventually(
      [&] {
        down = down || cluster_.node(left).Ctl({"node", "inspect", node}).out.find("DOWN") !=
                           std::string::npos;
        const std::string now = EngineField(left, "Host");
        return !now.empty() && now != host && EngineField(left, "State") == "ready";
      },
      60s))
      << cluster_.node(left).log();
  EXPECT_FALSE(down) << "the engine's node was down for a time";
  EXPECT_EQ(EngineField(left, "Node"), node);
  // The manager that took over controls the existing containers.
  ASSERT_EQ(cluster_.node(left).Ctl({"service", "update", "web", "--replicas", "2"}).code, 0);
  EXPECT_TRUE(Eventually([this] { return Containers().size() == 2; }, 60s));
  const std::set<std::string> kept = Containers();
  EXPECT_TRUE(std::includes(containers.begin(), containers.end(), kept.begin(), kept.end()));
  EXPECT_EQ(Tasks(left).size(), tasks.size() / 3 * 2)
      << "a task has moved:\n"
      << cluster_.node(left).Ctl({"task", "ls", "--all"}).out;
}

}  // namespace
}  // namespace swarm::test
