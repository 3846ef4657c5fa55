// Containers that have a network of their engine beside an overlay network and a published port.
#include <gmock/gmock.h>

#include <csignal>
#include <memory>
#include <string>
#include <vector>

#include "joined.h"
#include "support/cluster.h"
#include "support/docker_engine.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using Words = std::vector<std::string>;

class EngineNetworksTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    engine_ = std::make_unique<DockerEngine>();
    ASSERT_TRUE(engine_->Start()) << engine_->log();
    node_.RunThrough(engine_->OnItsHost());
    node_.ListenOn(engine_->ip() + ":4242");
    ASSERT_TRUE(StartNode()) << node_.log();
  }
  void TearDown() override {
    if (node_.started()) RemoveServices(node_);
  }
  bool StartNode() {
    return node_.StartWithConfig(
        "plugins:\n  path: [" + BuildDirectory() +
        "/plugins]\n  network: {use: overlay}\n  executor: [{use: docker, default: true, pull: "
        "never, engine: \"" +
        engine_->address() + "\", payload_dir: " + engine_->folder() + "/payloads}]\n");
  }
  static void Good(const Finished& done) { EXPECT_EQ(done.code, 0) << done.err; }
  Finished AtNode(const Words& arguments) {
    return engine_->DockerAt("unix://" + (node_.folder() / "swarmd-docker.sock"), arguments);
  }
  Finished OnHost(const std::string& script) {
    Words argv = engine_->OnItsHost();
    argv.insert(argv.end(), {"sh", "-ec", script});
    return Execute(argv);
  }
  testing::AssertionResult Prints(const std::string& container, const std::string& script,
                                  const std::string& text) {
    Finished done;
    const auto prints = [&] {
      done = engine_->Docker({"exec", container, "sh", "-c", script});
      return done.out.find(text) != std::string::npos;
    };
    if (Eventually(prints, HasFailure() ? 0s : 60s)) return testing::AssertionSuccess();
    return testing::AssertionFailure() << script << ": " << done.out << done.err << node_.log();
  }
  std::string ContainerOf(const std::string& service) {
    return engine_->Docker({"ps", "-q", "--filter", "name=" + service + ".1."}).out.substr(0, 12);
  }

  std::unique_ptr<DockerEngine> engine_;
  Manager node_;
};

TEST_F(EngineNetworksTest, MacvlanWorksBesideAnOverlayAndAPublishedPort) {
  // The LAN is a bridge, on which the host and a neighbour have addresses in two subnets.
  Good(engine_->Docker({"network", "create", "--subnet", "192.168.60.0/24", "-o",
                        "com.docker.network.bridge.name=lan0", "wire"}));
  Good(
      OnHost("ip link add parent0 up type veth peer name port0; ip link set port0 master lan0 up"));
  const std::string serve = "mkdir -p /www; echo hello > /www/index.html; exec httpd -f -h /www";
  Good(engine_->Docker(
      {"run", "-d", "--name", "neighbour", "--network", "wire", "busybox", "sh", "-c", serve}));
  Good(engine_->Docker({"network", "create", "--config-only", "--subnet", "192.168.61.0/24", "-o",
                        "parent=parent0", "lan-config"}));
  Good(OnHost("ip address add 192.168.61.1/24 dev lan0; nsenter -n -t " +
              std::to_string(std::stoi(
                  engine_->Docker({"inspect", "-f", "{{.State.Pid}}", "neighbour"}).out)) +
              " ip address add 192.168.61.200/24 dev eth0"));
  Good(AtNode({"network", "create", "-d", "macvlan", "--scope", "swarm", "--config-from",
               "lan-config", "lan"}));
  Good(AtNode({"network", "create", "-d", "overlay", "back"}));
  for (Words words : {Words{"both", "--network", "lan", "-p", "8080:80"}, Words{"plain"}}) {
    words.insert(words.begin(), {"service", "create", "-d", "--no-resolve-image",
                                 "--stop-grace-period", "0s", "--name"});
    words.insert(words.end(), {"--network", "back", "busybox", "sh", "-c", serve});
    Good(AtNode(words));
  }
  ASSERT_TRUE(Eventually([&] { return node_.TasksIn("RUNNING") == 2; }, 90s))
      << node_.Ctl({"task", "ls", "--all"}).out << node_.log();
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
  node_.process().Signal(SIGTERM);
  ASSERT_EQ(node_.process().Wait(60s), 0);
  ASSERT_TRUE(StartNode()) << node_.log();
  expect_traffic();
  EXPECT_EQ(ContainerOf("both"), both);
  EXPECT_EQ(engine_->Docker(links).out, before);
}

}  // namespace
}  // namespace swarm::test
