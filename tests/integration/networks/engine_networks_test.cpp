// Containers that have a network of their engine beside an overlay network and a published port.
#include <gmock/gmock.h>

#include <csignal>
#include <string>
#include <vector>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

class EngineNetworksTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    node_ = &cluster_.AddNodeWith(
        {.host = Host::kOwn,
         .engine = true,
         .executor = R"({use: docker, default: true, pull: never, engine: "$ENGINE", )"
                     R"(payload_dir: "$PAYLOAD"})",
         .plugins = {"network: {use: overlay}"}});
    engine_ = &node_->engine();
    ASSERT_TRUE(node_->Start());
  }
  testing::AssertionResult Prints(const std::string& container, const std::string& script,
                                  const std::string& text) {
    Finished done;
    const auto prints = [&] {
      done = engine_->Docker({"exec", container, "sh", "-c", script});
      return done.out.find(text) != std::string::npos;
    };
    if (Eventually(prints, HasFailure() ? 0s : 60s)) return testing::AssertionSuccess();
    return testing::AssertionFailure() << script << ": " << done.out << done.err << node_->log();
  }
  std::string ContainerOf(const std::string& service) {
    return engine_->Docker({"ps", "-q", "--filter", "name=" + service + ".1."}).out.substr(0, 12);
  }

  TestCluster cluster_;
  TestNode* node_ = nullptr;
  DockerEngine* engine_ = nullptr;
};

TEST_F(EngineNetworksTest, MacvlanWorksBesideAnOverlayAndAPublishedPort) {
  // The LAN is a bridge, on which the host and a neighbour have addresses in two subnets.
  Good(engine_->Docker({"network", "create", "--subnet", "192.168.60.0/24", "-o",
                        "com.docker.network.bridge.name=lan0", "wire"}));
  Shell(
      node_->OnItsHost(),
      "set -e; ip link add parent0 up type veth peer name port0; ip link set port0 master lan0 up");
  const std::string serve = "mkdir -p /www; echo hello > /www/index.html; exec httpd -f -h /www";
  Good(engine_->Docker(
      {"run", "-d", "--name", "neighbour", "--network", "wire", "busybox", "sh", "-c", serve}));
  Good(engine_->Docker({"network", "create", "--config-only", "--subnet", "192.168.61.0/24", "-o",
                        "parent=parent0", "lan-config"}));
  Shell(node_->OnItsHost(),
        "set -e; ip address add 192.168.61.1/24 dev lan0; nsenter -n -t " +
            std::to_string(
                std::stoi(engine_->Docker({"inspect", "-f", "{{.State.Pid}}", "neighbour"}).out)) +
            " ip address add 192.168.61.200/24 dev eth0");
  node_->GoodDocker({"network", "create", "-d", "macvlan", "--scope", "swarm", "--config-from",
                     "lan-config", "lan"});
  node_->GoodDocker({"network", "create", "-d", "overlay", "back"});
  for (Words words : {Words{"both", "--network", "lan", "-p", "8080:80"}, Words{"plain"}}) {
    words.insert(words.begin(), {"service", "create", "-d", "--no-resolve-image",
                                 "--stop-grace-period", "0s", "--name"});
    words.insert(words.end(), {"--network", "back", "busybox", "sh", "-c", serve});
    node_->GoodDocker(words);
  }
  ASSERT_TRUE(Eventually([&] { return node_->TasksIn("RUNNING") == 2; }, 90s))
      << node_->Ctl({"task", "ls", "--all"}).out << node_->log();
  const std::string both = ContainerOf("both");
  const auto get = [](const std::string& host) { return "timeout 5 wget -qO- http://" + host; };
  const auto expect_traffic = [&] {
    EXPECT_TRUE(Prints(both, "ip route", "default via 192.168.61.1 dev eth0"));
    EXPECT_TRUE(Prints(both, get("192.168.61.200"), "hello"));
    EXPECT_TRUE(Prints("neighbour", get("192.168.61.2"), "hello"));
    EXPECT_TRUE(Prints(both, get("plain"), "hello"));
    EXPECT_TRUE(Prints(ContainerOf("plain"), get("both"), "hello"));
    // From the task's own LAN, and from behind its default route.
    EXPECT_TRUE(Prints("neighbour", get("192.168.61.1:8080"), "hello"));
    EXPECT_TRUE(Prints("neighbour", get("192.168.60.1:8080"), "hello"));
  };
  expect_traffic();

  const Words links = {"exec", both, "sh", "-c", "grep . /sys/class/net/eth*/ifindex"};
  const std::string before = engine_->Docker(links).out;
  EXPECT_THAT(before, HasSubstr("eth2"));
  node_->process().Signal(SIGTERM);
  ASSERT_EQ(node_->process().Wait(60s), 0);
  ASSERT_TRUE(node_->Start()) << node_->log();
  expect_traffic();
  EXPECT_EQ(ContainerOf("both"), both);
  EXPECT_EQ(engine_->Docker(links).out, before);
}

}  // namespace
}  // namespace swarm::test
