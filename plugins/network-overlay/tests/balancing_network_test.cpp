// Tests the nftables rules of balancing.h with real traffic between network namespaces.
#include <gtest/gtest.h>

#include <atomic>
#include <cerrno>
#include <cstring>
#include <map>
#include <memory>
#include <thread>

#include "nodes.h"
#include "port_keeper.h"
#include "runtime/production.h"
#include "spaces.h"
#include "support/cut_network.h"

namespace swarm::network_overlay::test {
namespace {

constexpr std::uint16_t kPort = 8080;
constexpr const char* kClient = "192.0.2.100";
constexpr const char* kHost1 = "192.0.2.1";
constexpr const char* kHost2 = "192.0.2.2";
constexpr const char* kVirtualIp = "10.0.1.5";
const Answer kRefused{.error = ECONNREFUSED, .server = {}, .client = {}};

class BalancingNetworkTest : public testing::Test {
 protected:
  static void SetUpTestSuite() {
    if (swarm::test::CutNetwork::Unavailable()) return;
    nodes_ = std::make_unique<Nodes>();
    servers_ = std::make_unique<Servers>();
    for (const char* task : {"a", "b", "c"}) {
      servers_->Listen(nodes_->Space(task), task, Nodes::kTarget);
    }
    // An engine's tasks get the published port, and translate it themselves.
    servers_->Listen(nodes_->Space("engine"), "engine", kPort);
    servers_->Listen(nodes_->Space("client"), "outside", kPort);
  }
  static void TearDownTestSuite() {
    servers_.reset();
    nodes_.reset();
  }

  void SetUp() override {
    if (const auto reason = swarm::test::CutNetwork::Unavailable()) GTEST_SKIP() << *reason;
  }
  void TearDown() override {
    if (nodes_ != nullptr) nodes_->Unpublish();
  }

  static Answer Ask(const std::string& from, const std::string& address,
                    Protocol protocol = Protocol::kTcp, const std::string& own = "") {
    return AskFrom(nodes_->Space(from), address, kPort, protocol, own);
  }

  // Makes `count` connections, and counts them by "SERVER CLIENT", where CLIENT is the address that
  // the server saw.
  static std::map<std::string, int> Spread(const std::string& from, const std::string& address,
                                           int count) {
    std::map<std::string, int> spread;
    In(nodes_->Space(from), [&] {
      for (int i = 0; i < count; ++i) {
        const Answer answer = Client(Protocol::kTcp, address, kPort).Ask();
        ++spread[answer.server + " " + answer.client +
                 (answer.error == 0 ? "" : std::strerror(answer.error))];
      }
    });
    return spread;
  }

  static std::unique_ptr<Nodes> nodes_;
  static std::unique_ptr<Servers> servers_;
};

std::unique_ptr<Nodes> BalancingNetworkTest::nodes_;
std::unique_ptr<Servers> BalancingNetworkTest::servers_;

// With a random choice, each server gets 100 connections, with a standard deviation of 9.
void ExpectEven(const std::map<std::string, int>& spread, const std::vector<std::string>& servers) {
  EXPECT_EQ(spread.size(), servers.size()) << testing::PrintToString(spread);
  for (const std::string& server : servers) {
    const auto found = spread.find(server);
    const int count = found == spread.end() ? 0 : found->second;
    EXPECT_TRUE(count > 40 && count < 160) << server << " of " << testing::PrintToString(spread);
  }
}

TEST_F(BalancingNetworkTest, APublishedPortLeadsToAllTasksWithTheClientsAddress) {
  nodes_->Publish({.published = kPort}, {"a", "b", "c", "engine"});
  ExpectEven(Spread("client", kHost1, 400),
             {"a 192.0.2.100", "b 192.0.2.100", "c 192.0.2.100", "engine 10.0.0.1"});
  ExpectEven(Spread("client", kHost2, 400),
             {"a 192.0.2.100", "b 192.0.2.100", "c 192.0.2.100", "engine 10.0.0.2"});
}

TEST_F(BalancingNetworkTest, UdpIsPublishedToo) {
  nodes_->Publish({.protocol = Protocol::kUdp, .published = kPort}, {"a"});
  EXPECT_EQ(Ask("client", kHost1, Protocol::kUdp), (Answer{0, "a", kClient}));
  EXPECT_EQ(Ask("client", kHost2, Protocol::kUdp), (Answer{0, "a", kClient}));
  EXPECT_EQ(Ask("client", kHost1), kRefused);
  nodes_->Publish({.protocol = Protocol::kUdp, .published = kPort}, {});
  EXPECT_EQ(Ask("client", kHost1, Protocol::kUdp), kRefused);
}

TEST_F(BalancingNetworkTest, UdpSendersReachAPortThatIsPublishedLater) {
  servers_->Listen(nodes_->Space("host1"), "host", 5000);
  std::unique_ptr<Client> sender;
  In(nodes_->Space("client"),
     [&] { sender = std::make_unique<Client>(Protocol::kUdp, kHost1, kPort); });
  EXPECT_EQ(sender->Ask(), kRefused);
  nodes_->Publish({.protocol = Protocol::kUdp, .published = kPort}, {});
  EXPECT_EQ(sender->Ask(), kRefused);
  nodes_->Publish({.protocol = Protocol::kUdp, .published = kPort}, {"a"});
  EXPECT_EQ(sender->Ask(), (Answer{0, "a", kClient}));
  // The host's own servers are left alone.
  EXPECT_EQ(AskFrom(nodes_->Space("client"), kHost1, 5000, Protocol::kUdp).server, "host");
}

TEST_F(BalancingNetworkTest, WithoutTasksConnectionsAreRefusedAtOnce) {
  EXPECT_EQ(Ask("client", kHost1), kRefused) << "not published";
  nodes_->Publish({.published = kPort}, {});
  EXPECT_EQ(Ask("client", kHost1), kRefused) << "published without tasks";
  // Node 2 has lost its last task, but node 1 has not heard of that yet.
  nodes_->Publish({.published = kPort}, {"c"});
  nodes_->Apply("switch2", SwitchRules(UplinkOf(2), {}));
  EXPECT_EQ(Ask("client", kHost1), kRefused) << "the other node refuses the connection";
  nodes_->Apply("host2", HostRules(UplinkOf(2), {}));
  nodes_->Forget(2);
}

TEST_F(BalancingNetworkTest, ConnectionsSurviveWhenTheirTaskIsTakenOut) {
  nodes_->Publish({.published = kPort}, {"a"});
  std::unique_ptr<Client> open;
  In(nodes_->Space("client"),
     [&] { open = std::make_unique<Client>(Protocol::kTcp, kHost2, kPort); });
  EXPECT_EQ(open->Ask().server, "a");
  nodes_->Publish({.published = kPort}, {"b"});
  EXPECT_EQ(Ask("client", kHost2).server, "b");
  EXPECT_EQ(open->Ask().server, "a");
  // The connection also survives a rewrite of the rules.
  nodes_->Apply("host2", HostRules(UplinkOf(2), {}));
  nodes_->Apply("switch2", SwitchRules(UplinkOf(2), {}));
  nodes_->Forget(2);
  EXPECT_EQ(open->Ask().server, "a");
}

// Sends requests continuously while the set of ready tasks changes. Every request must succeed.
template <class Change>
void ExpectNoFailure(const std::string& space, const std::string& address, std::uint16_t port,
                     Change change) {
  const std::vector<std::vector<std::string>> turns = {{"a"}, {"a", "b"}, {"b", "c"}, {"c"}};
  change(turns[0]);
  std::atomic<bool> ending = false;
  std::atomic<int> asked = 0;
  std::map<std::string, int> answers;
  std::thread clients([&] {
    In(space, [&] {
      while (!ending) {
        const Answer answer = Client(Protocol::kTcp, address, port).Ask();
        ++answers[answer.error == 0 ? answer.server : std::strerror(answer.error)];
        ++asked;
        asked.notify_one();
      }
    });
  });
  for (std::size_t round = 0; round < 12; ++round) {
    change(turns[round % turns.size()]);
    for (int seen = asked, enough = seen + 20; seen < enough; seen = asked) asked.wait(seen);
  }
  ending = true;
  clients.join();
  EXPECT_EQ(answers.size(), 3U) << testing::PrintToString(answers);
  for (const char* task : {"a", "b", "c"}) EXPECT_GT(answers[task], 10);
}

TEST_F(BalancingNetworkTest, NoConnectionFailsWhileTasksAreExchanged) {
  // A node learns of its own tasks first, and of their exit last.
  const std::vector<std::string> all = {"a", "b", "c"};
  nodes_->Publish({.published = kPort}, {}, all);
  ExpectNoFailure(nodes_->Space("client"), kHost1, kPort,
                  [&](const auto& ready) { nodes_->Publish({.published = kPort}, ready, all); });
  ExpectNoFailure(nodes_->Space("a"), kVirtualIp, Nodes::kTarget,
                  [&](const auto& ready) { nodes_->Balance("a", ready); });
}

TEST_F(BalancingNetworkTest, APortIsPublishedAtOneAddressOnly) {
  nodes_->Publish({.published = kPort, .address = "192.0.2.11"}, {"a", "c"});
  EXPECT_EQ(Ask("client", "192.0.2.11").client, kClient);
  EXPECT_EQ(Ask("client", kHost1), kRefused);
  EXPECT_EQ(Ask("host1", "127.0.0.1"), kRefused);
  EXPECT_EQ(Ask("host1", "192.0.2.11").error, 0);
  // The port also stays unreachable if a client sends the host packets for the address of its
  // switch (see nodes.h).
  EXPECT_NE(AskFrom(nodes_->Space("client"), "169.254.1.2", kPort).error, 0);
}

TEST_F(BalancingNetworkTest, AHostModePortLeadsOnlyToLocalTasks) {
  nodes_->Publish({.published = kPort, .on_this_node_only = true}, {"a", "c"});
  EXPECT_EQ(Ask("client", kHost1), (Answer{0, "a", kClient}));
  EXPECT_EQ(Ask("client", kHost2), (Answer{0, "c", kClient}));
  EXPECT_EQ(Ask("engine", "10.0.0.11"), kRefused);
}

TEST_F(BalancingNetworkTest, TheHostReachesItsOwnPorts) {
  for (const char* task : {"a", "c", "engine"}) {
    nodes_->Publish({.published = kPort}, {task});
    EXPECT_EQ(Ask("host1", "127.0.0.1").server, task);
    EXPECT_EQ(Ask("host1", kHost1).server, task);
    EXPECT_EQ(Ask("host1", kHost1, Protocol::kTcp, "127.0.0.1").server, task);
  }
}

TEST_F(BalancingNetworkTest, TasksReachPublishedPortsAndTheOutside) {
  EXPECT_EQ(Ask("a", kClient), (Answer{0, "outside", kHost1}));
  for (const char* task : {"a", "c", "engine"}) {
    nodes_->Publish({.published = kPort}, {task});
    EXPECT_EQ(Ask("a", kHost1).server, task) << "at its own host";
    EXPECT_EQ(Ask("a", kHost2).server, task) << "at another host";
  }
  // The task reaches neither other tasks' gateway addresses, nor networks that it is not on.
  EXPECT_NE(AskFrom(nodes_->Space("a"), "10.0.0.14", kPort).error, 0);
}

TEST_F(BalancingNetworkTest, AClientsAddressMayLieInALocalOverlaySubnet) {
  nodes_->Publish({.published = kPort}, {"a"});
  EXPECT_EQ(Ask("client", kHost1, Protocol::kTcp, "10.0.1.200").server, "a");
}

TEST_F(BalancingNetworkTest, EnginesReachTasksAtThePublishedPort) {
  nodes_->Publish({.published = kPort}, {"a", "c"});
  EXPECT_EQ(Ask("engine", "10.0.0.11"), (Answer{0, "a", "10.0.0.4"}));
  EXPECT_EQ(Ask("engine", "10.0.0.13"), (Answer{0, "c", "10.0.0.4"}));
  EXPECT_EQ(AskFrom(nodes_->Space("engine"), "10.0.0.11", Nodes::kTarget), kRefused);
  EXPECT_EQ(Ask("engine", "10.0.0.12"), kRefused) << "a task of another service";
}

TEST_F(BalancingNetworkTest, Ipv6ClientsAreRelayedAtReservedPorts) {
  nodes_->Publish({.published = kPort}, {"a"});
  const auto runtime = MakeRuntime();
  std::unique_ptr<PortKeeper> keeper;
  In(nodes_->Space("host1"), [&] {
    keeper = std::make_unique<PortKeeper>(*runtime, UplinkOf(1).name);
    ASSERT_TRUE(keeper->Take(Protocol::kTcp, kPort).ok());
    ASSERT_TRUE(keeper->Take(Protocol::kUdp, kPort).ok());
  });
  EXPECT_EQ(Ask("client", "fd00::1").server, "a");
  EXPECT_EQ(Ask("client", "fd00::1", Protocol::kUdp), kRefused);
  EXPECT_EQ(Ask("client", kHost1), (Answer{0, "a", kClient}));
  nodes_->Publish({.published = kPort}, {});
  EXPECT_NE(Ask("client", "fd00::1").error, ETIMEDOUT);
  EXPECT_EQ(Ask("client", kHost1), kRefused);
}

TEST_F(BalancingNetworkTest, AVirtualIpLeadsToAllTasks) {
  const auto ask = [](Protocol protocol) {
    return AskFrom(nodes_->Space("a"), kVirtualIp, Nodes::kTarget, protocol);
  };
  nodes_->Balance("a", {"a", "b", "c"});
  std::map<std::string, int> spread;
  for (int i = 0; i < 300; ++i) ++spread[ask(Protocol::kTcp).server];
  ExpectEven(spread, {"a", "b", "c"});
  EXPECT_TRUE(Pings(nodes_->Space("a"), kVirtualIp));

  nodes_->Balance("a", {"b"});
  EXPECT_EQ(ask(Protocol::kTcp), (Answer{0, "b", "10.0.1.11"}));
  EXPECT_EQ(ask(Protocol::kUdp), (Answer{0, "b", "10.0.1.11"}));
  nodes_->Balance("a", {});
  EXPECT_EQ(ask(Protocol::kTcp), kRefused);
  EXPECT_EQ(ask(Protocol::kUdp).error, EPERM)
      << "the kernel reports EPERM if the sender's own rules reject a packet";
  EXPECT_TRUE(Pings(nodes_->Space("a"), kVirtualIp));
}

TEST_F(BalancingNetworkTest, TheRulesOfATaskTellWhetherItHasCalledAVirtualIp) {
  const auto has_called = [] {
    bool called = false;
    In(nodes_->Space("b"), [&] { called = HasCalledVirtualIps(*links::NftSocket::Open()); });
    return called;
  };
  nodes_->Balance("b", {"c"});
  EXPECT_EQ(AskFrom(nodes_->Space("b"), "10.0.1.13", Nodes::kTarget).server, "c");
  EXPECT_FALSE(has_called());
  EXPECT_EQ(AskFrom(nodes_->Space("b"), kVirtualIp, Nodes::kTarget, Protocol::kUdp).server, "c");
  EXPECT_TRUE(has_called());
}

TEST_F(BalancingNetworkTest, AStartingTaskDropsConnectionsInsteadOfRefusingThem) {
  constexpr std::uint16_t kLate = 81;
  const auto ask = [](const std::string& from, const std::string& address, std::uint16_t port) {
    return AskFrom(nodes_->Space(from), address, port);
  };
  // Extend the rules' starting period, which could otherwise expire during the test.
  nodes_->Apply("c", TaskRules({}, {"169.254.64.1"}, true) +
                         "flush set ip swarm starting\n"
                         "add element ip swarm starting { tcp timeout 1h }\n");
  EXPECT_EQ(ask("a", "10.0.1.13", kLate).error, ETIMEDOUT);
  EXPECT_EQ(ask("a", "10.0.1.13", Nodes::kTarget).server, "c");
  EXPECT_EQ(ask("c", "127.0.0.1", kLate), kRefused) << "the task's own health check is refused";
  nodes_->Apply("c", DropAtOpenPortsToo());
  EXPECT_EQ(ask("a", "10.0.1.13", Nodes::kTarget).error, ETIMEDOUT);
  EXPECT_EQ(ask("c", "127.0.0.1", kLate), kRefused);
  nodes_->Apply("c", "flush set ip swarm starting\n");
  EXPECT_EQ(ask("a", "10.0.1.13", kLate), kRefused);
  EXPECT_EQ(ask("a", "10.0.1.13", Nodes::kTarget).server, "c");
}

TEST_F(BalancingNetworkTest, TheNameServerAnswersAtALoopbackAddress) {
  servers_->Listen(nodes_->Space("switch1"), "names", 53);
  for (const Protocol protocol : {Protocol::kTcp, Protocol::kUdp}) {
    EXPECT_EQ(AskFrom(nodes_->Space("a"), "127.0.0.11", 53, protocol),
              (Answer{0, "names", "169.254.64.11"}));
  }
  // The name server is not reachable from outside.
  EXPECT_NE(AskFrom(nodes_->Space("client"), "169.254.1.2", 53).error, 0);
  EXPECT_EQ(AskFrom(nodes_->Space("engine"), "10.0.0.1", 53), kRefused);
}

}  // namespace
}  // namespace swarm::network_overlay::test
