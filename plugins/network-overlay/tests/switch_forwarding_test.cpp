// Tests what a host forwards while it has a switch (the network namespace that carries the tasks'
// traffic, see switch.h), and that removing the switch restores the host's settings.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "links/links.h"
#include "switch_hosts.h"

namespace swarm::network_overlay {
namespace {

using testing::HasSubstr;
using testing::Not;

// The host 0 has the switch, and a second interface to a private machine. The host 1 is its
// neighbour, and would use it as a router.
class SwitchForwardingTest : public HostsTest {
 protected:
  void SetUp() override {
    HostsTest::SetUp();
    if (IsSkipped()) return;
    task_.emplace();
    private_.emplace();
    auto links = links::Links::Of(hosts_->At(0));
    ASSERT_EQ(
        links->AddPair({.name = "eth1", .up = true}, {.name = "eth0", .space = &private_->space}),
        Status::Ok());
    auto behind = links::Links::Of(private_->space);
    const int end = behind->Find("eth0")->index;
    ASSERT_EQ(behind->Change(end, {.up = true}), Status::Ok());
    ASSERT_EQ(behind->AddAddress(end, *links::ParsePrefix("192.168.88.2/24")), Status::Ok());
    ASSERT_EQ(behind->SetRoute({{0, 0}, links::ParsePrefix("192.168.88.1")->address, end}),
              Status::Ok());
    hosts_->Shell(0,
                  "ip address add 192.168.88.1/24 dev eth1; sysctl -q net.ipv4.ip_forward=0 "
                  "net.ipv4.conf.all.accept_redirects=0");
    hosts_->Shell(1, "ip route replace 192.168.88.0/24 via " + hosts_->Ip(0));
    node_ = hosts_->Make(0, "node");
  }
  void TearDown() override {
    if (!node_) return;
    node_->Remove();
    hosts_->Shell(0, "ip link delete eth1");
    EXPECT_TRUE(hosts_->Clean(0)) << hosts_->Rules(0);
    hosts_->Shell(0, "nft flush ruleset");
  }

  void OpenAndPlug() {
    ASSERT_EQ(hosts_->Open(0, *node_), Status::Ok());
    const auto plugged =
        node_->Plug({.task_id = "t", .network_namespace = task_->path(), .interfaces = {}});
    ASSERT_TRUE(plugged.ok()) << plugged.status();
    gateway_address_ = *plugged;
  }
  bool TaskReaches(const std::string& address) const {
    return ReachedFrom(task_->space, hosts_->At(1), address) == hosts_->Ip(0);
  }
  bool NeighbourIsKeptOut() const {
    const base::Fd listener = ListenIn(private_->space, 8001);
    return !Connect(hosts_->At(1), "192.168.88.2", 8001, 200);
  }
  static std::string Forwarding() { return hosts_->Shell(0, "sysctl -n net.ipv4.ip_forward"); }

  std::optional<TestTask> task_;
  std::optional<TestTask> private_;
  std::unique_ptr<Switch> node_;
  std::string gateway_address_;
};

TEST_F(SwitchForwardingTest, TheHostForwardsOnlyForTasksAndOnlyWhileItHasASwitch) {
  ASSERT_NO_FATAL_FAILURE(OpenAndPlug());
  EXPECT_TRUE(TaskReaches(hosts_->Ip(1)));
  EXPECT_EQ(ReachedFrom(task_->space, private_->space, "192.168.88.2"), "192.168.88.1");
  EXPECT_TRUE(NeighbourIsKeptOut());

  // Frames that stay on a bridge are not routed, but may come through the same hook.
  hosts_->Shell(0, "ip link add name machines type bridge");
  EXPECT_EQ(node_->Maintain(), Status::Ok());
  EXPECT_THAT(hosts_->Rules(0), HasSubstr(R"(iif "machines" oif "machines" accept)"));
  hosts_->Shell(0, "ip link delete machines");
  EXPECT_EQ(node_->Maintain(), Status::Ok());

  hosts_->Shell(0, "nft flush ruleset");
  EXPECT_EQ(node_->Maintain(), Status::Ok());
  EXPECT_TRUE(NeighbourIsKeptOut());

  // A later run can tell that a switch turned forwarding on.
  node_ = hosts_->Make(0, "node");
  ASSERT_NO_FATAL_FAILURE(OpenAndPlug());
  EXPECT_TRUE(NeighbourIsKeptOut());
  node_->Remove();
  EXPECT_EQ(Forwarding(), "0\n");
  EXPECT_EQ(hosts_->Shell(0, "sysctl -n net.ipv4.conf.all.accept_redirects"), "0\n");
}

TEST_F(SwitchForwardingTest, OnlyInterfacesThatForwardedBeforeKeepForwarding) {
  hosts_->Shell(0, "sysctl -q net.ipv4.conf.eth1.forwarding=1");
  ASSERT_NO_FATAL_FAILURE(OpenAndPlug());
  EXPECT_TRUE(CarriesDatagram(private_->space, hosts_->At(1), hosts_->Ip(1), 10));
  EXPECT_TRUE(NeighbourIsKeptOut());
  node_->Remove();
  EXPECT_EQ(hosts_->Shell(0, "cd /proc/sys/net/ipv4/conf; cat all/forwarding eth[01]/forwarding"),
            "0\n0\n1\n");
}

TEST_F(SwitchForwardingTest, Ipv6IsForwardedOnlyForTasksToo) {
  if (!Switch::KernelHasIpv6()) GTEST_SKIP() << "this kernel has no IPv6";
  hosts_->Shell(0, "sysctl -q net.ipv4.ip_forward=1 net.ipv6.conf.all.forwarding=0");
  ASSERT_NO_FATAL_FAILURE(OpenAndPlug());
  ASSERT_EQ(node_->UseIpv6(), Status::Ok());
  EXPECT_THAT(hosts_->Rules(0), HasSubstr("meta nfproto ipv6 drop"));
  EXPECT_EQ(ReachedFrom(hosts_->At(1), private_->space, "192.168.88.2"), hosts_->Ip(1));
  node_->Remove();
  EXPECT_EQ(hosts_->Shell(0, "sysctl -n net.ipv4.ip_forward net.ipv6.conf.all.forwarding"),
            "1\n0\n");
}

TEST_F(SwitchForwardingTest, ForwardingStaysOnIfTheOperatorEnablesItLater) {
  ASSERT_NO_FATAL_FAILURE(OpenAndPlug());
  hosts_->Shell(0, "sysctl -q net.ipv4.ip_forward=1");
  EXPECT_EQ(node_->Maintain(), Status::Ok());
  EXPECT_EQ(ReachedFrom(hosts_->At(1), private_->space, "192.168.88.2"), hosts_->Ip(1));
  node_->Remove();
  EXPECT_EQ(Forwarding(), "1\n");
}

TEST_F(SwitchForwardingTest, TheLastOfTwoSwitchesTurnsForwardingOff) {
  const auto first = hosts_->Make(0, "first");
  ASSERT_EQ(hosts_->Open(0, *first), Status::Ok());
  ASSERT_NO_FATAL_FAILURE(OpenAndPlug());
  EXPECT_TRUE(TaskReaches(hosts_->Ip(1)));
  first->Remove();
  EXPECT_TRUE(TaskReaches(hosts_->Ip(1)));
  EXPECT_TRUE(NeighbourIsKeptOut());
  node_->Remove();
  EXPECT_EQ(Forwarding(), "0\n");
}

TEST_F(SwitchForwardingTest, PassesDockersRulesButNotTheOperators) {
  hosts_->Shell(0,
                "nft 'table ip filter { chain DOCKER-USER { }; chain FORWARD { type filter hook "
                "forward priority filter; policy drop; jump DOCKER-USER; }; }'");
  ASSERT_NO_FATAL_FAILURE(OpenAndPlug());
  EXPECT_TRUE(TaskReaches(hosts_->Ip(1)));
  const std::string before = hosts_->Rules(0);
  EXPECT_EQ(node_->Maintain(), Status::Ok());
  EXPECT_EQ(hosts_->Rules(0), before);

  const Uplink uplink{node_->name(),
                      node_->host_end(),
                      node_->switch_end(),
                      SwitchOptions().gateway_subnet,
                      "",
                      "",
                      {}};
  const PublishedService port{
      Protocol::kTcp, 8000, "", true, {{.gateway_address = gateway_address_, .target = 8000}}};
  ASSERT_EQ(node_->RulesInSwitch(SwitchRules(uplink, {port})), Status::Ok());
  ASSERT_EQ(node_->RulesOnHost(HostRules(uplink, {port})), Status::Ok());
  EXPECT_EQ(ReachedFrom(hosts_->At(1), task_->space, hosts_->Ip(0)), hosts_->Ip(1));

  // Place the switch's rules as an older release left them, before the operator's rule.
  hosts_->Shell(0,
                "nft -f - <<END\nflush chain ip filter FORWARD\n"
                "add rule ip filter FORWARD jump DOCKER-USER\n"
                "add rule ip filter FORWARD iifname " +
                    node_->name() +
                    " accept\n"
                    "add rule ip filter DOCKER-USER oifname " +
                    node_->name() +
                    " accept\n"
                    "add rule ip filter DOCKER-USER iifname eth0 ct state new drop\nEND");
  EXPECT_EQ(node_->Maintain(), Status::Ok());
  const base::Fd listener = ListenIn(task_->space, 8000);
  EXPECT_FALSE(Connect(hosts_->At(1), hosts_->Ip(0), 8000, 200));
  EXPECT_TRUE(TaskReaches(hosts_->Ip(1)));
  node_->Remove();
  EXPECT_THAT(hosts_->Rules(0),
              testing::AllOf(HasSubstr("ct state new drop"), Not(HasSubstr("swarm"))));
}

TEST_F(SwitchForwardingTest, PassesEachChainThatDropsByDefaultAndLeavesTheOperatorsRules) {
  if (!Switch::KernelHasIpv6()) GTEST_SKIP() << "this kernel has no IPv6";
  hosts_->Shell(0, R"(iptables-nft -A FORWARD -j REJECT
      ip6tables-nft -P FORWARD DROP
      nft 'table inet own { chain a { type filter hook forward priority filter; }
                            chain b { type filter hook forward priority 5; policy drop; }; }')");
  ASSERT_NO_FATAL_FAILURE(OpenAndPlug());
  EXPECT_TRUE(TaskReaches(hosts_->Ip(1)));
  EXPECT_TRUE(NeighbourIsKeptOut());
  EXPECT_THAT(hosts_->Shell(0, "nft list chain inet own a; ip6tables-nft -S"),
              Not(HasSubstr("swarm")));
  ASSERT_EQ(node_->UseIpv6(), Status::Ok());
  EXPECT_THAT(hosts_->Shell(0, "ip6tables-nft -S"), HasSubstr("-i " + node_->name()));

  // A rule that the operator appends later comes first too.
  hosts_->Shell(0, "nft add rule inet own b iifname " + node_->name() + " tcp dport 8000 reject");
  hosts_->Shell(0, "nft add rule inet own a iifname " + node_->name() + " accept");
  EXPECT_EQ(node_->Maintain(), Status::Ok());
  EXPECT_FALSE(TaskReaches(hosts_->Ip(1)));
  EXPECT_EQ(node_->firewall_problem(), "");
  // The operator's rules name the switch, whose random name may begin with "swarmd" too.
  const auto has_rules_of_switch = HasSubstr(R"(comment "swarmd")");
  EXPECT_THAT(hosts_->Rules(0), has_rules_of_switch);
  node_->Remove();
  EXPECT_THAT(hosts_->Rules(0), Not(has_rules_of_switch));
  EXPECT_EQ(hosts_->Shell(0, "nft list ruleset | grep -c swarm; nft flush ruleset"), "2\n");
}

TEST_F(SwitchForwardingTest, NetworksThatATaskIsNotOnHideNoLanAddress) {
  ASSERT_NO_FATAL_FAILURE(OpenAndPlug());
  // The switch itself has the neighbour's address, and a route to the private machine's.
  OverlayNetwork ingress = NetworkOf("ingress", "10.0.0.", 4096);
  ingress.ingress = true;
  ingress.node_address = hosts_->Ip(1) + "/24";
  ASSERT_EQ(node_->SetNetwork(ingress), Status::Ok());
  ASSERT_EQ(node_->SetNetwork(NetworkOf("other", "192.168.88.", 4097)), Status::Ok());
  const Uplink uplink{node_->name(),
                      node_->host_end(),
                      node_->switch_end(),
                      SwitchOptions().gateway_subnet,
                      "10.0.0.0/24",
                      hosts_->Ip(1),
                      {}};
  ASSERT_EQ(node_->RulesInSwitch(SwitchRules(uplink, {})), Status::Ok());
  EXPECT_TRUE(TaskReaches(hosts_->Ip(1)));
  EXPECT_EQ(ReachedFrom(task_->space, private_->space, "192.168.88.2"), "192.168.88.1");
}

}  // namespace
}  // namespace swarm::network_overlay
