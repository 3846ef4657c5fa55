// The engines of a manager that dies go on under another manager, and their tasks notice nothing.
#include <gtest/gtest.h>
#include <signal.h>

#include <algorithm>
#include <array>
#include <set>

#include "support/cluster.h"
#include "support/docker_engine.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;

class EngineTakeoverTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    ASSERT_TRUE(engine_.Start({"--host", "tcp://0.0.0.0:2375"})) << engine_.log();
    ASSERT_TRUE(Start(0, "")) << managers_[0].log();
    const std::string token = Token();
    ASSERT_FALSE(token.empty());
    for (const std::size_t at : {1, 2}) {
      ASSERT_TRUE(Start(at, "join: {address: '" + addresses_[0] + "', token: " + token + "}\n"))
          << managers_[at].log();
    }
  }
  void TearDown() override {
    for (Manager& manager : managers_) {
      if (manager.started()) manager.process().Signal(SIGKILL);
    }
  }

  bool Start(std::size_t at, const std::string& join) {
    managers_[at].ListenOn(addresses_[at]);
    return managers_[at].StartWithConfig(
        "node: {hostname: m" + std::to_string(at + 1) + "}\n" + join + "plugins:\n  path: [" +
        BuildDirectory() +
        "/plugins]\n  executor: [{use: sim}]\n  components:\n  - use: defaults\n"
        "  - {use: engine-pool, allow_unencrypted_root_access: true, docker: {pull: missing}}\n");
  }
  std::string Token() {
    const std::string text = managers_[0].Ctl({"cluster", "inspect", "default"}).out;
    const std::size_t row = text.find("Manager");
    const std::size_t begin = text.find("SWMTKN-", row);
    return begin == text.npos ? "" : text.substr(begin, text.find_first_of(" \r\n", begin) - begin);
  }
  std::string engine() const { return "tcp://" + engine_.ip() + ":2375"; }
  // The value of a line such as "State : ready".
  std::string Of(std::size_t at, const std::string& title) {
    const std::string text = managers_[at].Ctl({"engine", "inspect", engine()}).out;
    const std::size_t row = text.find(title);
    if (row == text.npos) return "";
    const std::size_t begin = text.find_first_not_of(" \t:", row + title.size());
    return text.substr(begin, text.find('\n', begin) - begin);
  }
  std::string Tasks(std::size_t at) { return managers_[at].Ctl({"task", "ls", "-q"}).out; }
  std::set<std::string> Containers() {
    std::set<std::string> out;
    for (const auto& one : engine_.Containers()) {
      if (one["State"] == "running") out.insert(one["Id"].get<std::string>());
    }
    return out;
  }

  DockerEngine engine_;
  std::array<Manager, 3> managers_;
  const std::array<std::string, 3> addresses_ = {"127.0.0.1:" + std::to_string(FreePort()),
                                                 "127.0.0.1:" + std::to_string(FreePort()),
                                                 "127.0.0.1:" + std::to_string(FreePort())};
};

TEST_F(EngineTakeoverTest, AnotherManagerGoesOnWithTheSameNodeAndTasks) {
  ASSERT_EQ(managers_[0].Ctl({"engine", "add", engine()}).code, 0);
  ASSERT_TRUE(Eventually([this] { return Of(0, "State") == "ready"; }, 60s)) << managers_[0].log();
  ASSERT_EQ(managers_[0]
                .Ctl({"service", "create", "--name", "web", "--image", "busybox:latest",
                      "--replicas", "3", "--constraint", "node.role==worker", "--args", "serve"})
                .code,
            0);
  ASSERT_TRUE(Eventually([this] { return Containers().size() == 3; }, 60s));
  ASSERT_TRUE(Eventually([this] { return managers_[0].TasksIn("RUNNING") == 3; }, 60s));
  const std::set<std::string> containers = Containers();
  const std::string tasks = Tasks(0);
  const std::string node = Of(0, "Node");

  const std::string host = Of(0, "Host");
  const auto id_of = [this](std::size_t at) {
    return managers_[at].Ctl({"node", "inspect", "m" + std::to_string(at + 1)}).out;
  };
  std::size_t gone = 0;
  while (gone < 3 && id_of(gone).find(host) == std::string::npos) ++gone;
  ASSERT_LT(gone, 3U) << host;
  const std::size_t left = (gone + 1) % 3;
  managers_[gone].process().Signal(SIGKILL);

  bool down = false;
  EXPECT_TRUE(Eventually(
      [&] {
        down = down ||
               managers_[left].Ctl({"node", "inspect", node}).out.find("DOWN") != std::string::npos;
        const std::string now = Of(left, "Host");
        return !now.empty() && now != host && Of(left, "State") == "ready";
      },
      60s))
      << managers_[left].log();
  EXPECT_FALSE(down) << "the engine's node was down for a time";
  EXPECT_EQ(Of(left, "Node"), node);
  // The new worker answers for the same containers.
  ASSERT_EQ(managers_[left].Ctl({"service", "update", "web", "--replicas", "2"}).code, 0);
  EXPECT_TRUE(Eventually([this] { return Containers().size() == 2; }, 60s));
  const std::set<std::string> kept = Containers();
  EXPECT_TRUE(std::includes(containers.begin(), containers.end(), kept.begin(), kept.end()));
  EXPECT_EQ(Tasks(left).size(), tasks.size() / 3 * 2)
      << "a task has moved:\n"
      << managers_[left].Ctl({"task", "ls", "--all"}).out;
}

}  // namespace
}  // namespace swarm::test
