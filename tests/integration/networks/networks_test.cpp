// Overlay networks between nodes of ours: tasks are processes in network namespaces of their own.
// They run `probe_` (tests/support/network-probe), which answers with $NODE and the client's
// address.
#include <gmock/gmock.h>
#include <netinet/in.h>
#include <sys/socket.h>

#include <regex>
#include <string>
#include <vector>

#include "lan_test.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;

const Words kPorts = {"--publish", "8080:80", "--publish", "8080:80/udp"};

// The manager "one", the worker "two", and a client outside of the cluster.
class NetworksTest : public LanTest {
 protected:
  void SetUp() override {
    LanTest::SetUp();
    if (IsSkipped()) return;
    for (int i = 0; i <= kClient; ++i)
      Shell(On(i), "ip address add " + Ip6(i) + "/64 dev eth0 nodad");
  }
  void TearDown() override {
    if (cluster_.node_count() == 0) return;
    if (HasFailure()) ADD_FAILURE() << Node(0).Ctl({"task", "ls", "--all"}).out;
    RemoveServices(Node(0));
    for (int i = cluster_.node_count() - 1; i >= 0; --i) {
      EXPECT_TRUE(Node(i).Stop());
      const auto left = [&] { return Shell(On(i), "ip -br link; nft list tables; ip xfrm state"); };
      // The helper swarm-switch keeps the node's networks until the last task has ended.
      EXPECT_TRUE(Eventually([&] { return !std::regex_search(left(), std::regex("swarm|esp")); }))
          << left();
    }
  }

  // Starts both nodes, and creates the network "back" and the global service "web".
  void StartCluster(const Words& network_flags, const Words& service_flags = kPorts,
                    int tasks = 2) {
    cluster_.defaults().plugins = {
        "network: {use: overlay, repair_interval: 2s}",
        "components: [{use: defaults}, {use: keymanager, rotation: " + rotation_ + "}]"};
    for (int i = 0; i < 2; ++i) {
      TestNode& node = cluster_.AddNode(i == 0 ? "one" : "two");
      if (over_ipv6_) node.ListenOn("[" + Ip6(i) + "]:4242");
      ASSERT_TRUE(cluster_.Enter(node, "worker"));
      // With a long heartbeat period, the manager does not replace the tasks of a lost node. So the
      // tests see what the nodes do by themselves.
      if (i == 0) Node(0).GoodCtl({"cluster", "update", "--heartbeatperiod", heartbeat_});
    }
    ASSERT_TRUE(NodeIs(Node(0), "two", "READY"));
    Node(0).GoodCtl(Words{"network", "create", "--name", "back"} + network_flags);
    Node(0).GoodCtl(Words{"service", "create", kAsProcess, "--name", "web", "--image", "none",
                          "--mode", "global", "--network", "back", "--env",
                          "NODE={{.Node.Hostname}}", "--args", probe_ + ",serve"} +
                    service_flags);
    ASSERT_TRUE(Eventually([&] { return Node(0).TasksIn("RUNNING") == tasks; }, 90s));
  }

  static std::string Ip6(int host) { return "fd77::" + std::to_string(host + 1); }
  // Returns the task's address on "back". `family` is "4" or "6".
  std::string AddressOfTask(int node, const std::string& family) {
    return Shell(
        InTask(node),
        "ip -br -" + family + " address show eth0 scope global | awk -F '[ /]+' '{ printf $3 }'");
  }

  // Makes many connections, and returns the distinct answers. `to` has the protocol, host and port,
  // as network-probe takes them.
  std::string Ask(const Words& from, const Words& to) {
    return Execute(from + Words{probe_, "ask"} + to + Words{"24"}).out;
  }
  testing::AssertionResult AnswersMatch(const Words& from, const Words& to,
                                        const std::string& pattern) {
    std::string heard;
    const auto fits = [&] { return std::regex_match(heard = Ask(from, to), std::regex(pattern)); };
    // After a first failure, do not wait, or each further failure would also run into the timeout.
    if (Eventually(fits, HasFailure() ? 0s : 60s)) return testing::AssertionSuccess();
    return testing::AssertionFailure() << testing::PrintToString(to) << ":\n"
                                       << heard << "instead of\n"
                                       << pattern;
  }
  static std::string BothTasksReport(const std::string& client) {
    return "one " + client + "\ntwo " + client + "\n";
  }
  // Expects that tasks see the client's address, via the virtual IP and the published port, on both
  // nodes.
  void ExpectClientsAreSeen(const std::string& protocol, const std::string& family) {
    const auto ip = [&](int host) { return family == "4" ? Ip(host) : Ip6(host); };
    const std::string transport = protocol + family;
    for (int i = 0; i < 2; ++i) {
      EXPECT_TRUE(AnswersMatch(InTask(i), {transport, "web", "80"},
                               BothTasksReport(AddressOfTask(i, family))));
      EXPECT_TRUE(
          AnswersMatch(On(kClient), {transport, ip(i), "8080"}, BothTasksReport(ip(kClient))));
    }
  }

  // A network-probe that runs in the background and writes the answers to a file.
  class Client {
   public:
    explicit Client(const Words& argv) : process_(argv, folder_ / "heard") {}
    std::string heard() const { return ReadText(folder_ / "heard"); }
    bool AwaitNewAnswer(const std::string& text) const {
      const std::size_t from = heard().size();
      return Eventually([&] { return heard().find(text, from) != text.npos; }, 60s);
    }

   private:
    TemporaryFolder folder_;
    Process process_;
  };

  bool ManagerLosesAMember() {
    return Eventually([&] { return Node(0).log().contains("does not answer any more"); }, 60s);
  }

  bool over_ipv6_ = false;  // whether the nodes know each other by IPv6 addresses
  std::string rotation_ = "12h";
  std::string heartbeat_ = "60s";
};

TEST_F(NetworksTest, NamesAndPortsLeadToAllTasksWhichSeeTheClient) {
  ASSERT_NO_FATAL_FAILURE(StartCluster({}));
  for (const char* protocol : {"tcp", "udp"}) ExpectClientsAreSeen(protocol, "4");
  EXPECT_THAT(Shell(InTask(0), "getent hosts tasks.web"),
              testing::AllOf(HasSubstr(AddressOfTask(0, "4")), HasSubstr(AddressOfTask(1, "4"))));
  // The tasks have no IPv6, so the node proxies the connection, and its IPv6 forwarding stays off.
  EXPECT_TRUE(AnswersMatch(On(kClient), {"tcp6", Ip6(0), "8080"}, BothTasksReport("[0-9.]+")));
  EXPECT_EQ(Shell(On(0), "sysctl -n net.ipv6.conf.all.forwarding"), "0\n");
}

TEST_F(NetworksTest, TasksOfInternalNetworksAnswerAtPublishedPorts) {
  ASSERT_NO_FATAL_FAILURE(StartCluster({"--internal"}));
  ExpectClientsAreSeen("tcp", "4");
}

TEST_F(NetworksTest, EverythingWorksWithIpv6) {
  ASSERT_NO_FATAL_FAILURE(StartCluster({"--ipv6", "--subnet", "fd00:1::/64"}));
  EXPECT_THAT(AddressOfTask(1, "6"), testing::StartsWith("fd00:1::"));
  for (const char* protocol : {"tcp", "udp"}) ExpectClientsAreSeen(protocol, "6");
  ExpectClientsAreSeen("tcp", "4");
  EXPECT_THAT(Shell(InTask(0), "getent hosts " + AddressOfTask(1, "6")), HasSubstr(" web."));
  for (const std::string& own : {Ip6(0), std::string("::1")}) {
    EXPECT_TRUE(AnswersMatch(On(0), {"tcp6", own, "8080"}, BothTasksReport(".*")));
  }
  const Process outside(On(kClient) + Words{probe_, "serve"}, folder_ / "outside",
                        {{"NODE", "outside"}});
  EXPECT_TRUE(AnswersMatch(InTask(1), {"tcp6", Ip6(kClient), "80"}, "outside " + Ip6(1) + "\n"));
  EXPECT_EQ(Shell(On(0), "sysctl -n net.ipv6.conf.eth0.accept_ra"), "2\n");

  Node(0).GoodCtl({"service", "create", kAsProcess, "--name", "single", "--image", "none",
                   "--network", "back", "--env", "NODE=single", "--constraint",
                   "node.hostname==one", "--ports", "a:80:9090", "--label",
                   "swarm.publish-address=" + Ip6(0), "--args", probe_ + ",serve"});
  EXPECT_TRUE(AnswersMatch(On(kClient), {"tcp6", Ip6(0), "9090"}, "single " + Ip6(kClient) + "\n"));
  EXPECT_EQ(Ask(On(kClient), {"tcp4", Ip(0), "9090"}), "error: Connection refused\n");
}

TEST_F(NetworksTest, NodesNeedNoIpv4) {
  over_ipv6_ = true;
  for (int i = 0; i < 2; ++i) Shell(On(i), "ip -4 address flush dev eth0");
  ASSERT_NO_FATAL_FAILURE(StartCluster({"--ipv6"}));
  ExpectClientsAreSeen("tcp", "6");
  EXPECT_TRUE(
      AnswersMatch(InTask(0), {"tcp4", "web", "80"}, BothTasksReport(AddressOfTask(0, "4"))));
  EXPECT_THAT(Shell(InTask(0), "ip link show eth0"), HasSubstr("mtu 1430"));
}

TEST_F(NetworksTest, NoNewConnectionFailsWhenANodeIsCutOff) {
  ASSERT_NO_FATAL_FAILURE(StartCluster({}));
  ExpectClientsAreSeen("tcp", "4");
  const Client by_udp(On(kClient) + Words{probe_, "keep", "udp4", Ip(0), "8080", "two"});
  ASSERT_TRUE(by_udp.AwaitNewAnswer("two"));
  const std::string task = AddressOfTask(0, "4");

  // Half of these connections go to the isolated node before anybody knows that it is gone.
  cluster_.lan().Isolate(1);
  const Client by_name(InTask(0) + Words{probe_, "ask", "tcp4", "web", "80", "24"});
  EXPECT_EQ(Ask(On(kClient), {"tcp4", Ip(0), "8080"}), "one " + Ip(kClient) + "\n");
  EXPECT_TRUE(Eventually([&] { return by_name.heard() == "one " + task + "\n"; }))
      << by_name.heard();
  EXPECT_TRUE(by_udp.AwaitNewAnswer("one"));

  cluster_.lan().HealAll();
  ExpectClientsAreSeen("tcp", "4");
  EXPECT_THAT(Shell(InTask(1), "getent hosts tasks.web"), HasSubstr(task));
}

TEST_F(NetworksTest, ConnectionsOutliveAKilledSwarmdAndMayBeIdleForDays) {
  ASSERT_NO_FATAL_FAILURE(StartCluster({"--ipv6"}));
  ExpectClientsAreSeen("tcp", "6");
  // This client goes through swarmd's IPv6 relay, whose connections still occupy the port after
  // swarmd is killed.
  const Client relayed(On(1) + Words{probe_, "keep", "tcp6", "::1", "8080", "two"});
  const Client by_port(On(kClient) + Words{probe_, "keep", "tcp6", Ip6(1), "8080", "one"});
  const Client by_name(InTask(0) + Words{probe_, "keep", "tcp4", "web", "80", "two"});
  ASSERT_TRUE(relayed.AwaitNewAnswer("two") && by_port.AwaitNewAnswer("one") &&
              by_name.AwaitNewAnswer("two"));
  // The conntrack entry's timeout must be at least 100,000 seconds (six digits). For comparison,
  // Docker Engines use IPVS, whose timeout is 900 seconds.
  EXPECT_TRUE(Eventually([&] {
    return std::regex_search(Shell(InTask(0), "conntrack -L"),
                             std::regex("\\d{6} ESTABLISHED src=10"));
  }));

  const Client newcomers(On(kClient) + Words{probe_, "repeat", "tcp4", Ip(0), "8080"});
  Node(1).Kill();
  ASSERT_TRUE(Node(1).StartAsEntered());
  for (const char* family : {"4", "6"}) ExpectClientsAreSeen("tcp", family);
  EXPECT_TRUE(AnswersMatch(On(1), {"tcp6", "::1", "8080"}, BothTasksReport(".*")));
  for (const char* family : {"4", "6"}) ExpectClientsAreSeen("udp", family);
  EXPECT_TRUE(newcomers.AwaitNewAnswer("two"));
  EXPECT_TRUE(by_port.AwaitNewAnswer("one") && by_name.AwaitNewAnswer("two"));
  EXPECT_THAT(by_port.heard() + by_name.heard() + newcomers.heard(), Not(HasSubstr("error")));
  EXPECT_THAT(Node(1).log(), Not(HasSubstr("does not answer")));
}

TEST_F(NetworksTest, TheOnlyTaskIsReachedWhileItsSwarmdIsDown) {
  ASSERT_NO_FATAL_FAILURE(
      StartCluster({}, kPorts + Words{"--constraint", "node.hostname==two"}, 1));
  const std::string answer = "two " + Ip(kClient) + "\n";
  ASSERT_TRUE(AnswersMatch(On(kClient), {"tcp4", Ip(0), "8080"}, answer));
  Node(1).Kill();
  ASSERT_TRUE(ManagerLosesAMember());
  EXPECT_EQ(Ask(On(kClient), {"tcp4", Ip(0), "8080"}), answer);
  ASSERT_TRUE(Node(1).StartAsEntered());
}

TEST_F(NetworksTest, RunningTasksFollowANewAddressOfTheirNode) {
  // The agent notices at its next heartbeat that its connection is lost.
  heartbeat_ = "5s";
  ASSERT_NO_FATAL_FAILURE(StartCluster({}));
  ExpectClientsAreSeen("tcp", "4");
  const std::string task = AddressOfTask(1, "4");
  Shell(On(1),
        "ip address del " + Ip(1) + "/24 dev eth0; ip address add 192.168.77.22/24 dev eth0");
  ASSERT_TRUE(ManagerLosesAMember());
  for (const std::string& node : {Ip(0), std::string("192.168.77.22")}) {
    EXPECT_TRUE(AnswersMatch(On(kClient), {"tcp4", node, "8080"}, BothTasksReport(Ip(kClient))));
  }
  EXPECT_TRUE(AnswersMatch(InTask(1), {"tcp4", "web", "80"}, BothTasksReport(task)));
  EXPECT_TRUE(
      AnswersMatch(InTask(0), {"tcp4", "web", "80"}, BothTasksReport(AddressOfTask(0, "4"))));
}

TEST_F(NetworksTest, HalfClosedConnectionsMayBeSilentForAnHour) {
  ASSERT_NO_FATAL_FAILURE(StartCluster({}, {"--publish", "8081:81"}));
  const Words never_closes = {
      "python3", "-c",
      "import signal, socket; s = socket.create_server(('', 81), backlog=4096); signal.pause()"};
  const Process one(InTask(0) + never_closes, folder_ / "one");
  const Process two(InTask(1) + never_closes, folder_ / "two");
  const auto remembered = [](const Words& client, const Words& to, const Words& on_the_way) {
    return Eventually(
        [&] {
          Execute(client + Words{"busybox", "nc", "-w", "2"} + to + Words{"-e", "true"});
          return std::regex_search(Shell(on_the_way, "conntrack -L"),
                                   std::regex(" 3\\d{3} CLOSE_WAIT"));
        },
        60s);
  };
  EXPECT_TRUE(remembered(InTask(0), {"web", "81"}, InTask(0)));
  EXPECT_TRUE(remembered(On(kClient), {Ip(0), "8081"}, On(0)));
}

// With so many ports, the task's gossip record exceeds 64 KiB, and the node has too few file
// descriptors to reserve each port with a socket.
TEST_F(NetworksTest, ThousandsOfPortsLeadToAnotherNode) {
  Words service = {"--constraint", "node.hostname==two", "--env", "NODE=many"};
  for (int port = 20'000; port < 24'000; ++port) {
    for (const char* protocol : {"/tcp", "/udp"}) {
      service.push_back("--publish=" + std::to_string(port) + ":80" + protocol);
    }
  }
  cluster_.defaults().prefix = {"prlimit", "--nofile=4096"};
  ASSERT_NO_FATAL_FAILURE(StartCluster({}));
  Node(0).GoodCtl(Words{"service", "create", kAsProcess, "--name", "many", "--image", "none",
                        "--args", probe_ + ",serve"} +
                  service);
  // So many ports take seconds of CPU time, which become minutes when other suites run too.
  EXPECT_TRUE(Eventually(
      [&] { return Ask(On(kClient), {"tcp4", Ip(0), "23999"}).starts_with("many "); }, 240s));
  for (const char* transport : {"tcp4", "udp4"}) {
    for (const char* port : {"20000", "23999"}) {
      EXPECT_TRUE(
          AnswersMatch(On(kClient), {transport, Ip(0), port}, "many " + Ip(kClient) + "\n"));
    }
  }
  EXPECT_THAT(Node(0).log(), HasSubstr("reserve only 1024 published ports"));
  // A node that stops before it has heard of the removal would rightly keep the ports.
  RemoveServices(Node(0));
  for (int i = 0; i < cluster_.node_count(); ++i) {
    const auto has_ports = [&] {
      return Shell(On(i), "nft list ruleset").find(" 23999") != std::string::npos;
    };
    EXPECT_TRUE(Eventually([&] { return !has_ports(); }, 240s));
  }
}

TEST_F(NetworksTest, PortsComeBackAfterAFirewallHasRemovedAllRules) {
  ASSERT_NO_FATAL_FAILURE(StartCluster({"--ipv6"}));
  ExpectClientsAreSeen("tcp", "4");
  Shell(On(1), "nft flush ruleset");
  for (const char* family : {"4", "6"}) ExpectClientsAreSeen("tcp", family);
}

TEST_F(NetworksTest, NoRequestFailsWhileKeysAndPortsChange) {
  rotation_ = "2s";
  ASSERT_NO_FATAL_FAILURE(
      StartCluster({}, kPorts + Words{"--health-cmd", "busybox nc 127.0.0.1 80 -e true",
                                      "--health-interval", "300ms", "--health-retries", "200"}));
  ExpectClientsAreSeen("tcp", "4");
  const Client client(On(kClient) + Words{probe_, "repeat", "tcp4", Ip(0), "8080"});
  for (const std::string port : {"8081", "8082"}) {
    Node(0).GoodCtl({"service", "update", "web", "--publish-add", port + ":80", "--update-order",
                     "start-first", "--update-delay", "2s", "--wait"});
    EXPECT_TRUE(AnswersMatch(On(kClient), {"tcp4", Ip(1), port}, BothTasksReport(Ip(kClient))));
    EXPECT_TRUE(client.AwaitNewAnswer("one") && client.AwaitNewAnswer("two"));
  }
  EXPECT_THAT(client.heard(), Not(HasSubstr("error")));
}

TEST_F(NetworksTest, SctpAndEncryptionOverIpv6) {
  if (close(socket(AF_INET, SOCK_STREAM, IPPROTO_SCTP)) != 0) {
    GTEST_SKIP() << "this kernel has no SCTP; use tools/support/virtual-machine";
  }
  over_ipv6_ = true;
  ASSERT_NO_FATAL_FAILURE(
      StartCluster({"--ipv6", "--opts", "encrypted="}, {"--publish", "8080:80/sctp"}));
  for (const char* family : {"4", "6"}) ExpectClientsAreSeen("sctp", family);
  EXPECT_THAT(Shell(On(0), "ip xfrm state"), HasSubstr("src fd77::1 dst fd77::2"));
}

}  // namespace
}  // namespace swarm::test
