// Tests that an engine moves to another host without disturbing its tasks. An engine's host is the
// swarmd node that runs the agent for that engine. Here the hosts are workers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <array>
#include <filesystem>
#include <set>

#include "support/certificates.h"
#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;

class EngineHostsTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    ASSERT_TRUE(MakeCertificates(files_.path(), engine_.ip()));
    ASSERT_TRUE(engine_.Start({"--host", "tcp://0.0.0.0:2376", "--tlsverify", "--tlscacert",
                               files_ / "ca.pem", "--tlscert", files_ / "server.pem", "--tlskey",
                               files_ / "server-key.pem"}))
        << engine_.log();
    manager_.ListenOn(address_);
    // Only the manager has the client certificate that the engines require.
    ASSERT_TRUE(Start(manager_, "m1", "",
                      "tls_ca: " + files_ / "ca.pem" + ", tls_cert: " + files_ / "client.pem" +
                          ", tls_key: " + files_ / "client-key.pem" + ", docker: {pull: missing}"))
        << manager_.log();
    join_ = "join: {address: '" + address_ + "', token: " + JoinToken(manager_, "worker") + "}\n";
  }
  void TearDown() override {
    for (TestNode* node : {&workers_[0], &workers_[1], &manager_}) {
      if (node->started()) node->process().Signal(SIGKILL);
    }
  }

  static bool Start(TestNode& node, const std::string& name, const std::string& join,
                    const std::string& settings) {
    return node.StartWithConfig("node: {hostname: " + name + "}\n" + join + "plugins:\n  path: [" +
                                BuildDirectory() +
                                "/plugins]\n  executor: [{use: sim}]\n  components:\n"
                                "  - use: defaults\n  - {use: engine-pool" +
                                (settings.empty() ? "" : ", " + settings) + "}\n");
  }
  bool StartWorker(std::size_t at, const std::string& settings = "") {
    return Start(workers_[at], Name(at), join_, settings);
  }
  static std::string Name(std::size_t at) { return "w" + std::to_string(at + 1); }
  bool AllowHosting(std::size_t at) {
    return manager_.Ctl({"node", "update", Name(at), "--label-add", "swarm.engine-host=true"})
               .code == 0;
  }
  std::string tcp() const { return "tcp://" + engine_.ip() + ":2376"; }
  // Returns the value in a line of `engine inspect`, such as "State : ready".
  std::string EngineField(const std::string& title, const std::string& address) {
    const std::string text = manager_.Ctl({"engine", "inspect", address}).out;
    const std::size_t row = text.find(title);
    if (row == text.npos) return "";
    const std::size_t begin = text.find_first_not_of(" \t:", row + title.size());
    return text.substr(begin, text.find('\n', begin) - begin);
  }
  // Returns whether the node `name` becomes the host, without the engine's node going down
  // meanwhile.
  bool AwaitHost(const std::string& name, std::chrono::milliseconds limit = 30s) {
    const std::string id = NodeField(manager_, name, "ID");
    const std::string node = EngineField("Node", tcp());
    bool down = false;
    const bool hosts = Eventually(
        [&] {
          down = down || NodeField(manager_, node, "State") == "DOWN";
          return EngineField("Host", tcp()) == id && EngineField("State", tcp()) == "ready";
        },
        limit);
    EXPECT_FALSE(down) << "the engine's node was down for a time";
    return hosts;
  }
  std::set<std::string> Containers() {
    std::set<std::string> out;
    for (const auto& one : engine_.Containers()) {
      if (one["State"] == "running") out.insert(one["Id"].get<std::string>());
    }
    return out;
  }
  std::string Logs() { return manager_.log() + workers_[0].log() + workers_[1].log(); }

  const TemporaryFolder files_;
  DockerEngine engine_;
  const std::string address_ = FreeAddress();
  std::string join_;
  TestNode manager_;
  std::array<TestNode, 2> workers_;
};

TEST_F(EngineHostsTest, WorkersTakeAnEngineFromEachOtherAndItsTasksStay) {
  for (const std::size_t at : {0, 1}) ASSERT_TRUE(StartWorker(at)) << workers_[at].log();
  ASSERT_EQ(manager_.Ctl({"engine", "add", "--host", "w1", "--host", "w2", tcp()}).code, 0);
  // The workers do not have the label that allows hosting yet.
  EXPECT_TRUE(Eventually(
      [this] {
        return EngineField("Reason", tcp()).find("swarm.engine-host=true") != std::string::npos;
      },
      20s))
      << manager_.Ctl({"engine", "ls"}).out;
  ASSERT_TRUE(AllowHosting(0));
  ASSERT_TRUE(AwaitHost("w1")) << manager_.Ctl({"engine", "ls"}).out << Logs();
  ASSERT_TRUE(AllowHosting(1));
  ASSERT_EQ(
      manager_
          .Ctl({"service", "create", "--name", "web", "--image", "busybox:latest", "--replicas",
                "3", "--constraint", "node.id==" + EngineField("Node", tcp()), "--args", "serve"})
          .code,
      0);
  ASSERT_TRUE(Eventually([this] { return manager_.TasksIn("RUNNING") == 3; }, 60s)) << Logs();
  const std::set<std::string> containers = Containers();
  const std::string tasks = manager_.Ctl({"task", "ls", "-q"}).out;
  EXPECT_EQ(containers.size(), 3U);

  // A host that was only frozen releases the engine when it returns.
  workers_[0].process().Signal(SIGSTOP);
  EXPECT_TRUE(AwaitHost("w2")) << Logs();
  workers_[0].process().Signal(SIGCONT);
  EXPECT_TRUE(Eventually([this] {
    return workers_[0].log().contains("another node hosts an engine now");
  })) << workers_[0].log();
  EXPECT_TRUE(Eventually([this] {
    return std::filesystem::is_empty(workers_[0].state() + "/engines");
  })) << "the former host has kept the engine's state";
  EXPECT_EQ(Containers(), containers);

  workers_[1].process().Signal(SIGKILL);
  EXPECT_TRUE(AwaitHost("w1")) << Logs();
  // After a clean shutdown, the handover is immediate.
  ASSERT_EQ(manager_.Ctl({"engine", "update", "--host", "m1", "--host", "w1", tcp()}).code, 0);
  workers_[0].process().Signal(SIGTERM);
  EXPECT_TRUE(AwaitHost("m1")) << Logs();

  EXPECT_EQ(Containers(), containers);
  EXPECT_EQ(manager_.Ctl({"task", "ls", "-q"}).out, tasks);
  ASSERT_EQ(manager_.Ctl({"service", "update", "web", "--replicas", "2"}).code, 0);
  EXPECT_TRUE(Eventually([this] { return Containers().size() == 2; }, 60s)) << Logs();
}

TEST_F(EngineHostsTest, AWorkerHostsTheEnginesInItsOwnConfiguration) {
  const std::string local = engine_.address();
  ASSERT_TRUE(StartWorker(0, "engines: ['" + local + "']")) << workers_[0].log();
  ASSERT_TRUE(AllowHosting(0));
  ASSERT_TRUE(Eventually([&] { return EngineField("State", local) == "ready"; }, 30s)) << Logs();
  EXPECT_EQ(EngineField("Host", local), NodeField(manager_, "w1", "ID"));
  const std::string node = EngineField("Node", local);
  ASSERT_EQ(manager_
                .Ctl({"service", "create", "--name", "web", "--image", "busybox:latest",
                      "--constraint", "node.id==" + node, "--args", "serve"})
                .code,
            0);
  ASSERT_TRUE(Eventually([this] { return Containers().size() == 1; }, 60s)) << Logs();

  ASSERT_EQ(manager_.Ctl({"engine", "rm", local}).code, 0);
  EXPECT_TRUE(Eventually([&] { return NodeField(manager_, node, "State").empty(); })) << Logs();
  EXPECT_TRUE(Eventually([this] { return engine_.Containers().empty(); })) << Logs();
}

}  // namespace
}  // namespace swarm::test
