// Tests the faults of Docker Engines that became nodes through `swarmctl engine add`, and how each
// fault is reported.
#include <gtest/gtest.h>

#include <array>
#include <filesystem>
#include <iomanip>
#include <iostream>
#include <regex>

#include "support/certificates.h"
#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;

class EngineFaultsTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable(NewestRelease())) GTEST_SKIP() << *reason;
    ASSERT_TRUE(MakeCertificates(files_.path(), engine_.ip()));
    ASSERT_TRUE(
        engine_.Start({"--host", "tcp://0.0.0.0:2376", "--tlsverify", "--tlscacert", File("ca.pem"),
                       "--tlscert", File("server.pem"), "--tlskey", File("server-key.pem")}))
        << engine_.log();
    ASSERT_TRUE(manager_.StartWithConfig(
        "plugins:\n  path: [" + BuildDirectory() +
        "/plugins]\n  executor: [{use: sim}]\n  components:\n  - use: defaults\n"
        "  - {use: engine-pool, tls_ca: " +
        File("ca.pem") + ", tls_cert: " + File("client.pem") +
        ", tls_key: " + File("client-key.pem") + "}\n"))
        << manager_.log();
  }

  std::string File(const std::string& name) const { return files_ / name; }
  std::string tcp() const { return "tcp://" + engine_.ip() + ":2376"; }
  // Returns the engine's row of `engine ls`: address, state, node, reason.
  std::string Row(const std::string& address) {
    const std::string list = manager_.Ctl({"engine", "ls"}).out;
    const std::size_t begin = list.find(address + " ");
    return begin == list.npos ? "" : list.substr(begin, list.find('\n', begin) - begin);
  }
  bool Shows(const std::string& address, const std::string& pattern) {
    return Eventually([&] { return std::regex_search(Row(address), std::regex(pattern)); }, 45s);
  }
  std::string NodeOf(const std::string& address) {
    const std::string text = manager_.Ctl({"engine", "inspect", address}).out;
    std::smatch found;
    return std::regex_search(text, found, std::regex("Node *: (\\w+)")) ? found[1].str() : "";
  }
  bool NodeIs(const std::string& node, const std::string& state) {
    return Eventually(
        [&] {
          return manager_.Ctl({"node", "inspect", node}).out.find(state) != std::string::npos;
        },
        45s);
  }

  // Prints how long each step took, for the table in the plugin's README.
  template <class... Steps>
  void TimeSteps(const std::string& fault, const Steps&... steps) {
    const auto begin = std::chrono::steady_clock::now();
    std::cout << std::left << std::setw(24) << fault;
    const auto run = [&](const char* what, const auto& step) {
      if (HasFailure()) return;
      EXPECT_TRUE(step()) << fault << ": " << what << "\n" << Row(tcp()) << "\n" << manager_.log();
      const std::chrono::duration<double> took = std::chrono::steady_clock::now() - begin;
      std::cout << "  " << what << " " << std::fixed << std::setprecision(1) << took.count()
                << " s";
    };
    (run(steps.first, steps.second), ...);
    std::cout << '\n' << std::flush;
  }
  auto ReportsStep(const std::string& pattern) {
    return std::pair("told", [=, this] { return Shows(tcp(), pattern); });
  }
  auto LostStep() {
    return std::pair("lost", [this] { return Shows(tcp(), " lost "); });
  }
  auto NodeDownStep(const std::string& node) {
    return std::pair("node down", [=, this] { return NodeIs(node, "DOWN"); });
  }
  auto RecoveredStep(const std::string& node) {
    return std::pair("back",
                     [=, this] { return Shows(tcp(), " ready ") && NodeIs(node, "READY"); });
  }

  TemporaryFolder files_;
  DockerEngine engine_{NewestRelease()};
  TestNode manager_;
};

TEST_F(EngineFaultsTest, EachFaultIsReportedAndRecoveredFrom) {
  ASSERT_EQ(manager_.Ctl({"engine", "add", tcp()}).code, 0);
  TimeSteps("added", std::pair("ready", [this] { return Shows(tcp(), " ready "); }));
  const std::string node = NodeOf(tcp());
  ASSERT_FALSE(node.empty());

  EXPECT_EQ(manager_.Ctl({"engine", "add", engine_.address()}).code, 0);
  EXPECT_TRUE(Shows(engine_.address(), "pending .*it is the same engine as " + tcp()))
      << Row(engine_.address());
  EXPECT_EQ(manager_.Ctl({"engine", "rm", engine_.address()}).code, 0);
  EXPECT_NE(manager_.Ctl({"engine", "add", tcp()}).code, 0);
  const std::string port = std::to_string(FreePort());
  Process stranger({"openssl", "s_server", "-quiet", "-accept", "127.0.0.1:" + port, "-cert",
                    File("stranger.pem"), "-key", File("stranger-key.pem")},
                   File("stranger.log"));
  EXPECT_EQ(manager_.Ctl({"engine", "add", "127.0.0.1:" + port}).code, 0);
  EXPECT_TRUE(Shows("tcp://127.0.0.1:" + port, "pending .*certificate"))
      << Row("tcp://127.0.0.1:" + port);
  stranger.Signal(SIGKILL);
  stranger.Wait();

  engine_.Freeze();
  TimeSteps("hangs", ReportsStep("no answer within"), LostStep(), NodeDownStep(node));
  engine_.Thaw();
  TimeSteps("answers again", RecoveredStep(node));
  engine_.Cut();
  TimeSteps("network is cut", ReportsStep("ready .*tcp"), LostStep(), NodeDownStep(node));
  engine_.Join();
  TimeSteps("network is back", RecoveredStep(node));
  engine_.Kill();
  TimeSteps("killed", ReportsStep("refused"), LostStep(), NodeDownStep(node));
  ASSERT_TRUE(engine_.Start()) << engine_.log();
  TimeSteps("started again", RecoveredStep(node));
  engine_.Stop();
  // Wait until the manager notices the stop. If the engine came back between two pings, the manager
  // would take up to a minute to see the new ID.
  ASSERT_TRUE(Shows(tcp(), "refused")) << Row(tcp());
  std::filesystem::remove(engine_.folder() + "/data/engine-id");
  ASSERT_TRUE(engine_.Start()) << engine_.log();
  TimeSteps("returns with another ID",
            std::pair("new node",
                      [&] {
                        return Eventually(
                            [&] { return !NodeOf(tcp()).empty() && NodeOf(tcp()) != node; }, 45s);
                      }),
            NodeDownStep(node));
  EXPECT_TRUE(Shows(tcp(), " ready "));
}

TEST(EngineDiskTest, AFullDiskIsReportedAndRecoveredFrom) {
  if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
  DockerEngine engine;
  const std::string disk = engine.folder() + "/data";
  std::filesystem::create_directory(disk);
  ASSERT_EQ(Execute({"mount", "-t", "tmpfs", "-o", "size=64m", "tmpfs", disk}).code, 0);
  ASSERT_TRUE(engine.Start({"--label", "disk=small"})) << engine.log();
  TestNode manager;
  ASSERT_TRUE(manager.StartWithConfig(
      "plugins:\n  path: [" + BuildDirectory() +
      "/plugins]\n  components: [{use: defaults}, {use: engine-pool, docker: {pull: missing}}]\n"))
      << manager.log();
  ASSERT_EQ(manager.Ctl({"engine", "add", engine.address()}).code, 0);
  const auto tasks = [&] { return manager.Ctl({"task", "ls", "--all"}).out; };
  manager.Ctl({"service", "create", "--name", "web", "--image", "busybox:latest", "--args", "serve",
               "--constraint", "engine.labels.disk==small", "--restart-delay", "1s"});
  ASSERT_TRUE(Eventually([&] { return manager.TasksIn("RUNNING") == 1; })) << tasks();
  const std::string first = engine.Docker({"ps", "-q"}).out;

  Execute({"dd", "if=/dev/zero", "of=" + disk + "/filler", "bs=1M", "count=64"});
  manager.Ctl({"service", "scale", "web=2"});
  EXPECT_TRUE(Eventually([&] { return tasks().contains("no space left on device"); })) << tasks();
  EXPECT_EQ(engine.Docker({"ps", "-q"}).out, first);
  EXPECT_NE(manager.Ctl({"engine", "ls"}).out.find(" ready "), std::string::npos);

  std::filesystem::remove(disk + "/filler");
  EXPECT_TRUE(Eventually([&] { return manager.TasksIn("RUNNING") == 2; }, 60s)) << tasks();
  EXPECT_NE(engine.Docker({"ps", "-q"}).out.find(first), std::string::npos);
}

}  // namespace
}  // namespace swarm::test
