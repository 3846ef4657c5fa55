// Tests that a node's networks work with real firewalls: ufw, firewalld, iptables and nftables.
#include <gmock/gmock.h>

#include <csignal>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr const char* kNode = "192.168.77.1";
constexpr const char* kNeighbour = "192.168.77.2";
constexpr const char* kLabel = "swarm.network.problem.firewall";

// The node, and a neighbour that is both a client and a server.
class FirewallsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = CutNetwork::Unavailable()) GTEST_SKIP() << *reason;
    const Finished where =
        Execute({SourceDirectory() + "/tools/fetch/unpacked", "firewalls", "--where"});
    ASSERT_EQ(where.code, 0) << where.err;
    hosts_.emplace(2, folder_.path(), "192.168.77.");
    machine_.emplace(
        hosts_->On(0) + Words{SourceDirectory() + "/tests/integration/networks/firewalled-machine",
                              where.out.substr(0, where.out.find('\n'))},
        folder_ / "machine");
    ASSERT_TRUE(AwaitLog("machine", "unix:path=")) << ReadText(folder_ / "machine");
    // Add a default route via a router that does not exist. The server would exit if it had no
    // route for an answer.
    ASSERT_EQ(
        Execute(hosts_->On(1) + Words{"ip", "route", "add", "default", "via", "192.168.77.99"})
            .code,
        0);
    server_.emplace(hosts_->On(1) + Words{"env", "NODE=neighbour", probe_, "serve"},
                    folder_ / "server");
    Shell("sysctl -q net.ipv4.ip_forward=0");
  }
  void TearDown() override {
    if (!node_.started()) return;
    if (HasFailure()) {
      ADD_FAILURE() << node_.log() << Shell("nft list ruleset") << ReadText(folder_ / "firewalld");
    }
    if (node_.running()) RemoveServices(node_);
  }

  Words OnNode() const {
    return {"nsenter", "--mount", "--net", "--target", std::to_string(machine_->pid())};
  }
  Finished Try(const std::string& script) const {
    return Execute(OnNode() + Words{"sh", "-ec", "PATH=/usr/sbin:/usr/bin\n" + script});
  }
  std::string Shell(const std::string& script) const {
    const Finished done = Try(script);
    EXPECT_EQ(done.code, 0) << script << ": " << done.out << done.err;
    return done.out + done.err;
  }
  // Waits until the named log contains the text. With `again`, only text written from now on
  // counts.
  bool AwaitLog(const std::string& log, const std::string& text, bool again = false) const {
    const std::size_t from = again ? ReadText(folder_ / log).size() : 0;
    return Eventually([&] { return ReadText(folder_ / log).find(text, from) != text.npos; }, 60s);
  }

  // The node makes no periodic repairs here, so it has to notice each change.
  void StartNode() {
    node_.RunThrough(OnNode());
    node_.ListenOn(std::string(kNode) + ":4242");
    ASSERT_TRUE(node_.StartWithConfig("node: {hostname: one}\nplugins:\n  path: [" +
                                      BuildDirectory() +
                                      "/plugins]\n  network: {use: overlay, repair_interval: 1h}\n"
                                      "  agent: {use: agent, describe_interval: 500ms}\n"));
    const Finished created = node_.Ctl({"service", "create", kAsProcess, "--name", "web", "--image",
                                        "none", "--env", "NODE=task", "--args", probe_ + ",serve",
                                        "--publish", "8080:80", "--publish", "8080:80/udp"});
    ASSERT_EQ(created.code, 0) << created.err;
    ASSERT_TRUE(Eventually([this] { return node_.TasksIn("RUNNING") == 1; }, 60s));
  }
  void StartFirewalld(const std::string& backend) {
    Shell("sed -i s/^FirewallBackend=.*/FirewallBackend=" + backend +
          "/ /etc/firewalld/firewalld.conf");
    firewalld_.emplace(OnNode() + Words{"/usr/sbin/firewalld", "--nofork", "--nopid"},
                       folder_ / "firewalld");
    ASSERT_TRUE(Eventually([this] { return Try("firewall-cmd --state").code == 0; }, 60s))
        << ReadText(folder_ / "firewalld");
    firewalld2_ = !Shell("firewall-cmd --version").starts_with("1.");
  }

  // Asks host:port with the test client network-probe, until the answer begins with `start`. The
  // default protocol is UDP, because a dropped packet times out sooner than with TCP.
  testing::AssertionResult AnswerStartsWith(const Words& from, const std::string& host,
                                            const std::string& port, const std::string& start,
                                            const std::string& transport = "udp4") const {
    std::string heard;
    const auto fits = [&] {
      heard = Execute(from + Words{probe_, "ask", transport, host, port, "1"}).out;
      return heard.starts_with(start);
    };
    if (Eventually(fits, HasFailure() ? 0s : 60s)) return testing::AssertionSuccess();
    return testing::AssertionFailure() << host << ":" << port << " says " << heard;
  }
  testing::AssertionResult PublishedPortAnswers(const std::string& start) const {
    return AnswerStartsWith(hosts_->On(1), kNode, "8080", start);
  }
  testing::AssertionResult TaskGetsAnswer(const std::string& start) const {
    return AnswerStartsWith(InItsTask(node_), kNeighbour, "80", start);
  }
  // Expects that the rules for tasks were added, and let packets through in both directions.
  void ExpectOpen(const std::string& when, const std::string& rules = "nft list ruleset") const {
    SCOPED_TRACE(when);
    const std::string added = firewalld2_
                                  ? "firewall-cmd --zone=trusted --list-interfaces | grep -q swarm"
                                  : rules + " | grep -qw swarmd";
    EXPECT_TRUE(Eventually([&] { return Try(added).code == 0; }, 60s));
    EXPECT_TRUE(PublishedPortAnswers("task"));
    EXPECT_TRUE(TaskGetsAnswer("neighbour"));
    EXPECT_TRUE(AnswerStartsWith(hosts_->On(1), kNode, "8080", "task", "tcp4"));
  }
  std::string Description() {
    return node_.Ctl({"node", "inspect", "one", "--format", "json"}).out;
  }
  bool ReportsProblem(bool reports) {
    return Eventually([&] { return (Description().contains(kLabel)) == reports; }, 60s);
  }
  // Stops swarmd with the signal, and expects that none of its rules and interfaces remain. After
  // SIGKILL, swarmd's helper program has to remove them.
  void ExpectNothingStaysAfter(int signal) {
    RemoveServices(node_);
    node_.process().Signal(signal);
    EXPECT_NE(node_.process().Wait(60s), -1);
    std::string left;
    const auto clean = [&] {
      left = Shell("nft list ruleset; iptables-legacy-save; ip link");
      return !left.contains("swarm");
    };
    EXPECT_TRUE(Eventually(clean, 60s)) << left;
  }

  const std::string probe_ = SourceDirectory() + "/tests/support/network-probe";
  TemporaryFolder folder_;
  std::optional<CutNetwork> hosts_;
  std::optional<Process> machine_;
  std::optional<Process> server_;
  std::optional<Process> firewalld_;
  // Debian 12 has firewalld 1 and Debian 13 version 2. docs/reference/networks.md says how they
  // differ.
  bool firewalld2_ = false;
  TestNode node_;
};

TEST_F(FirewallsTest, Ufw) {
  Shell("ufw --force enable");
  ASSERT_NO_FATAL_FAILURE(StartNode());
  ExpectOpen("ufw was first");
  EXPECT_THAT(Shell("iptables -S FORWARD"),
              HasSubstr("swarmd -j ACCEPT\n-A FORWARD -j ufw-after-logging-forward\n"));
  EXPECT_THAT(Shell("iptables-save | iptables-restore; ufw reload; ufw status"),
              HasSubstr("Status: active"));
  ExpectOpen("reloaded");

  Shell("ufw route reject to any port 8080; ufw route reject in on swarm+");
  EXPECT_TRUE(PublishedPortAnswers("error: Connection refused"));
  EXPECT_TRUE(TaskGetsAnswer("error: Connection refused"));

  Shell("ufw --force reset; nft flush ruleset; ufw default reject routed; ufw --force enable");
  ExpectOpen("swarmd was first");
  ExpectNothingStaysAfter(SIGKILL);
}

TEST_F(FirewallsTest, Firewalld) {
  ASSERT_NO_FATAL_FAILURE(StartFirewalld("nftables"));
  ASSERT_NO_FATAL_FAILURE(StartNode());
  ExpectOpen("firewalld was first");
  // The host's own ports stay closed to tasks, except in the zone `trusted`.
  if (firewalld2_) {
    EXPECT_TRUE(
        AnswerStartsWith(InItsTask(node_), kNode, "4243", "error: Connection refused", "tcp4"));
  } else {
    EXPECT_TRUE(
        AnswerStartsWith(InItsTask(node_), kNode, "4242", "error: No route to host", "tcp4"));
  }

  Shell(
      "echo '<policy target=\"CONTINUE\"><ingress-zone name=\"ANY\"/><egress-zone name=\"ANY\"/>"
      "</policy>' > /etc/firewalld/policies/guard.xml; firewall-cmd --reload");
  ExpectOpen("reloaded");
  Shell("firewall-cmd --set-default-zone=work");
  ExpectOpen("another default zone");
  Shell(
      "firewall-cmd --policy=guard --add-rich-rule='rule port port=8080 protocol=udp reject' "
      "--add-rich-rule='rule port port=80 protocol=udp reject'");
  EXPECT_TRUE(TaskGetsAnswer("error: Connection refused"));
  if (firewalld2_) {
    // firewalld 2 accepts published ports before it evaluates policies.
    const std::string rule =
        " ipv4 mangle FORWARD 0 -s " + std::string(kNeighbour) + " -o swarm+ -j DROP";
    Shell("firewall-cmd --direct --add-rule" + rule);
    EXPECT_TRUE(PublishedPortAnswers("error: timed out"));
    Shell("firewall-cmd --direct --remove-rule" + rule);
  } else {
    EXPECT_TRUE(PublishedPortAnswers("error: Connection refused"));
  }
  ExpectNothingStaysAfter(SIGTERM);
}

TEST_F(FirewallsTest, FirewalldWithIptables) {
  ASSERT_NO_FATAL_FAILURE(StartNode());
  ASSERT_NO_FATAL_FAILURE(StartFirewalld("iptables"));
  ExpectOpen("swarmd was first", "iptables -S FWD_public");
  Shell("firewall-cmd --reload");
  ExpectOpen("reloaded", "iptables -S FWD_public");
  ExpectNothingStaysAfter(SIGTERM);
}

// Debian 12 has firewalld 1, so add the chain by which the node recognises firewalld 2.
TEST_F(FirewallsTest, Firewalld2IsToldOfTheInterface) {
  ASSERT_NO_FATAL_FAILURE(StartFirewalld("nftables"));
  if (!firewalld2_) Shell("nft add chain inet firewalld filter_FORWARD_POLICIES");
  ASSERT_NO_FATAL_FAILURE(StartNode());
  EXPECT_TRUE(TaskGetsAnswer("neighbour"));
  EXPECT_THAT(Shell("firewall-cmd --zone=trusted --list-interfaces"), HasSubstr("swarm"));
  ExpectNothingStaysAfter(SIGKILL);
}

TEST_F(FirewallsTest, IptablesLegacy) {
  if (Try("iptables-legacy -S").code != 0) GTEST_SKIP() << "this kernel has no iptables-legacy";
  Shell("iptables-legacy -A FORWARD -p sctp -j DROP; iptables-legacy -A FORWARD -j REJECT");
  ASSERT_NO_FATAL_FAILURE(StartNode());
  ExpectOpen("at the start", "iptables-legacy -S");
  EXPECT_THAT(Shell("iptables-legacy -S FORWARD 1"), HasSubstr("sctp"));
  ExpectNothingStaysAfter(SIGTERM);
}

TEST_F(FirewallsTest, NftablesAndSteadySendersOfUdp) {
  const std::string load = R"(nft -f - <<END
flush ruleset
table inet filter {
  chain input { type filter hook input priority filter; ct state established accept; }
  chain forward { type filter hook forward priority filter; )";
  Shell(load + "policy drop; counter reject with icmp host-prohibited; }\n}\nEND");
  const Process inward(hosts_->On(1) + Words{probe_, "keep", "udp4", kNode, "8080", ""},
                       folder_ / "inward");
  ASSERT_TRUE(AwaitLog("inward", "refused"));
  ASSERT_NO_FATAL_FAILURE(StartNode());
  EXPECT_TRUE(AwaitLog("inward", "task"));
  ExpectOpen("at the start");

  // Both flows restart while the node's rules are missing.
  const Process outward(InItsTask(node_) + Words{probe_, "keep", "udp4", kNeighbour, "80", ""},
                        folder_ / "outward");
  ASSERT_TRUE(AwaitLog("outward", "neighbour"));
  node_.process().Signal(SIGSTOP);
  Shell(load + "}\n}\nEND\nconntrack -F");
  EXPECT_TRUE(AwaitLog("inward", "error", true));
  EXPECT_TRUE(AwaitLog("outward", "error", true));
  node_.process().Signal(SIGCONT);
  EXPECT_TRUE(AwaitLog("inward", "task", true));
  EXPECT_TRUE(AwaitLog("outward", "neighbour", true));

  // The flow is no longer translated once the port is free for programs of the host.
  RemoveServices(node_);
  EXPECT_TRUE(Eventually(
      [this] { return Try("conntrack -L -p udp --dport 8080 --dst-nat").out.empty(); }, 60s));
  ExpectNothingStaysAfter(SIGTERM);
}

TEST_F(FirewallsTest, ABlockingChainIsReportedWithItsFix) {
  Shell(
      "nft 'table inet own { chain common { iif lo accept; reject; }; "
      "chain forward { type filter hook forward priority 5; jump common; }; }'");
  ASSERT_NO_FATAL_FAILURE(StartNode());
  EXPECT_TRUE(ReportsProblem(true));
  EXPECT_THAT(Description(), HasSubstr("The chain common of the nftables table inet own drops"));
  EXPECT_THAT(Shell("nft list table inet own"), Not(HasSubstr("swarm")));
  Shell(R"(nft 'insert rule inet own common iifname "swarm*" accept
                insert rule inet own common oifname "swarm*" accept')");
  EXPECT_TRUE(ReportsProblem(false));
  EXPECT_TRUE(PublishedPortAnswers("task"));
  EXPECT_TRUE(TaskGetsAnswer("neighbour"));
}

}  // namespace
}  // namespace swarm::test
