// Tests the switch (the network namespace that carries the tasks' traffic, see switch.h) on two
// hosts, with the real kernel.
#include "switch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>

#include "links/links.h"
#include "switch_hosts.h"

namespace swarm::network_overlay {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class SwitchTest : public HostsTest {
 protected:
  void TearDown() override {
    for (auto& node : nodes_) node->Remove();
  }

  Switch& Open(int host, const std::string& name) {
    nodes_.push_back(hosts_->Make(host, name));
    EXPECT_EQ(hosts_->Open(host, *nodes_.back()), Status::Ok());
    return *nodes_.back();
  }
  static OverlayNetwork Web() {
    OverlayNetwork network = NetworkOf("webid", "10.1.1.", 4097);
    network.name = "web";
    return network;
  }
  // With one interface on "web".
  static TaskPlug PlugFor(const std::string& id, const TestTask& task, const std::string& address) {
    return {
        .task_id = id, .network_namespace = task.path(), .interfaces = {{"webid", address, ""}}};
  }
  RemotePeer PeerAt(int host, const std::string& address) const {
    return {address, links::MacOf(links::ParsePrefix(address)->address), hosts_->Ip(host)};
  }

  std::vector<std::unique_ptr<Switch>> nodes_;
};

TEST_F(SwitchTest, TasksOfTwoNodesReachEachOther) {
  Switch& first = Open(0, "first");
  Switch& second = Open(1, "second");
  const TestTask a;
  const TestTask b;
  const TestTask neighbour;
  for (Switch* node : {&first, &second}) ASSERT_EQ(node->SetNetwork(Web()), Status::Ok());
  ASSERT_TRUE(first.Plug(PlugFor("a", a, "10.1.1.7/24")).ok());
  ASSERT_TRUE(first.Plug(PlugFor("neighbour", neighbour, "10.1.1.9/24")).ok());
  ASSERT_TRUE(second.Plug(PlugFor("b", b, "10.1.1.8/24")).ok());
  ASSERT_EQ(first.SetPeer("webid", PeerAt(1, "10.1.1.8/24")), Status::Ok());
  ASSERT_EQ(second.SetPeer("webid", PeerAt(0, "10.1.1.7/24")), Status::Ok());

  EXPECT_EQ(ReachedFrom(a.space, b.space, "10.1.1.8"), "10.1.1.7");
  EXPECT_EQ(ReachedFrom(b.space, a.space, "10.1.1.7"), "10.1.1.8");
  EXPECT_EQ(ReachedFrom(a.space, neighbour.space, "10.1.1.9"), "10.1.1.7");
  // 28 bytes of headers fill the network's MTU, and the tunnel's 50 bytes fill the physical MTU.
  EXPECT_TRUE(CarriesDatagram(a.space, b.space, "10.1.1.8", 1450 - 28));

  // The task's interface looks the same as under a Docker Engine.
  auto links = links::Links::Of(a.space);
  const auto eth0 = links->Find("eth0");
  EXPECT_EQ(eth0->mac, "02:42:0a:01:01:07");
  EXPECT_EQ(eth0->mtu, 1450);
  EXPECT_TRUE(links->Find("eth1").ok());

  // A peer that is gone is not found any more.
  first.RemovePeer("webid", PeerAt(1, "10.1.1.8/24"));
  const base::Fd listener = ListenIn(b.space, 8002);
  EXPECT_FALSE(Connect(a.space, "10.1.1.8", 8002, 200));
}

TEST_F(SwitchTest, TasksReachTheHostAndBeyondButNotEachOtherAtTheGateway) {
  Switch& node = Open(0, "node");
  ASSERT_EQ(node.SetNetwork(Web()), Status::Ok());
  const TestTask a;
  const TestTask b;
  const TestTask inner;
  TaskPlug plug = PlugFor("inner", inner, "10.1.1.9/24");
  plug.outside = false;
  ASSERT_TRUE(node.Plug(PlugFor("a", a, "10.1.1.7/24")).ok());
  const auto address = node.Plug(PlugFor("b", b, "10.1.1.8/24"));
  ASSERT_TRUE(address.ok()) << address.status();
  const auto inner_address = node.Plug(plug);
  ASSERT_TRUE(inner_address.ok()) << inner_address.status();

  EXPECT_EQ(ReachedFrom(a.space, hosts_->At(0), hosts_->Ip(0)), node.switch_end());
  EXPECT_EQ(ReachedFrom(a.space, hosts_->At(0), node.host_end()), node.switch_end());
  EXPECT_EQ(ReachedFrom(a.space, hosts_->At(1), hosts_->Ip(1)), hosts_->Ip(0));
  const base::Fd listener = ListenIn(b.space, 8002);
  EXPECT_FALSE(Connect(a.space, *address, 8002, 200));

  // Listen where the name server will listen.
  base::Fd names;
  ASSERT_EQ(node.InSwitch([&] {
    names.Reset(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
    const sockaddr_in own = AddressOf(node.gateway_address(), 53);
    EXPECT_EQ(bind(names.get(), reinterpret_cast<const sockaddr*>(&own), sizeof own), 0);
    EXPECT_EQ(listen(names.get(), 16), 0);
  }),
            Status::Ok());
  const base::Fd question = Connect(inner.space, node.gateway_address(), 53);
  const Accepted asked = Accept(names);
  EXPECT_TRUE(Carries(question, asked.connection));
  EXPECT_EQ(asked.client, *inner_address);
  const base::Fd outside = ListenIn(hosts_->At(1), 8003);
  EXPECT_FALSE(Connect(inner.space, hosts_->Ip(1), 8003, 200));
  // The task cannot get out even with a route of its own.
  auto links = links::Links::Of(inner.space);
  ASSERT_EQ(links->SetRoute({{0, 0},
                             links::ParsePrefix(node.gateway_address())->address,
                             links->Find("eth1")->index}),
            Status::Ok());
  EXPECT_FALSE(Connect(inner.space, hosts_->Ip(1), 8003, 200));
}

// Every task is plugged again after a restart of swarmd.
TEST_F(SwitchTest, TheDefaultRouteOfAVpnStays) {
  Switch& node = Open(0, "node");
  ASSERT_EQ(node.SetNetwork(Web()), Status::Ok());
  const TestTask task;
  TaskPlug plug = PlugFor("vpn", task, "10.1.1.7/24");
  plug.own_routes = true;
  ASSERT_TRUE(node.Plug(plug).ok());
  EXPECT_EQ(ReachedFrom(task.space, hosts_->At(1), hosts_->Ip(1)), hosts_->Ip(0));
  auto links = links::Links::Of(task.space);
  ASSERT_EQ(links->SetRoute({{0, 0}, {}, links->Find("lo")->index}), Status::Ok());
  ASSERT_TRUE(node.Plug(plug).ok());
  const base::Fd outside = ListenIn(hosts_->At(1), 8003);
  EXPECT_FALSE(Connect(task.space, hosts_->Ip(1), 8003, 200));
  // It also stays if the interface to the gateway must be made again.
  ASSERT_EQ(links->Remove("eth1"), Status::Ok());
  ASSERT_TRUE(node.Plug(plug).ok());
  EXPECT_FALSE(Connect(task.space, hosts_->Ip(1), 8003, 200));
}

TEST_F(SwitchTest, ALaterRunTakesOver) {
  const TestTask task;
  std::string address;
  std::string name;
  base::Fd client;
  Accepted accepted;
  const RemotePeer peer = PeerAt(1, "10.1.1.8/24");
  {
    const auto earlier = hosts_->Make(0, "node");
    ASSERT_EQ(hosts_->Open(0, *earlier), Status::Ok());
    name = earlier->name();
    ASSERT_EQ(earlier->SetNetwork(Web()), Status::Ok());
    ASSERT_EQ(earlier->SetPeer("webid", peer), Status::Ok());
    const auto plugged = earlier->Plug(PlugFor("task", task, "10.1.1.7/24"));
    ASSERT_TRUE(plugged.ok()) << plugged.status();
    address = *plugged;
    const base::Fd listener = ListenIn(hosts_->At(1), 8000);
    client = Connect(task.space, hosts_->Ip(1), 8000);
    accepted = Accept(listener);
    ASSERT_TRUE(Carries(client, accepted.connection));
  }
  EXPECT_TRUE(Carries(client, accepted.connection));
  Switch& later = Open(0, "node");
  EXPECT_EQ(later.name(), name);
  EXPECT_THAT(later.Plugged(), ElementsAre("task"));
  EXPECT_THAT(later.Networks(), ElementsAre("webid"));
  EXPECT_EQ(later.SetNetwork(Web()), Status::Ok());
  const auto plugged = later.Plug(PlugFor("task", task, "10.1.1.7/24"));
  ASSERT_TRUE(plugged.ok()) << plugged.status();
  EXPECT_EQ(*plugged, address);
  EXPECT_TRUE(Carries(client, accepted.connection));
  EXPECT_EQ(*later.Repair("webid", {peer}), 0);

  later.Unplug({"task"});
  later.Unplug({"task"});
  EXPECT_THAT(later.Plugged(), IsEmpty());
  later.RemoveNetwork("webid");
  EXPECT_THAT(later.Networks(), IsEmpty());
  later.Remove();
  EXPECT_FALSE(later.open());
  EXPECT_TRUE(hosts_->Clean(0)) << hosts_->Rules(0);
}

TEST_F(SwitchTest, RepairsTheKernelEntriesOfPeers) {
  Switch& node = Open(0, "node");
  ASSERT_EQ(node.SetNetwork(Web()), Status::Ok());
  const RemotePeer first = PeerAt(1, "10.1.1.8/24");
  RemotePeer moved = first;
  moved.node = "10.0.0.9";
  const RemotePeer other = PeerAt(1, "10.1.1.9/24");
  ASSERT_EQ(node.SetPeer("webid", first), Status::Ok());
  ASSERT_EQ(node.SetPeer("webid", moved), Status::Ok());
  // The earlier owner's record is removed later, and must not remove the new owner's entries.
  node.RemovePeer("webid", first);
  EXPECT_EQ(*node.Repair("webid", {moved}), 0);
  // Each peer has two kernel entries. Moving one peer and adding another changes three entries, and
  // removing both changes four.
  EXPECT_EQ(*node.Repair("webid", {first, other}), 3);
  EXPECT_EQ(*node.Repair("webid", {first, other}), 0);
  EXPECT_EQ(*node.Repair("webid", {}), 4);
  EXPECT_EQ(*node.Repair("webid", {}), 0);

  EXPECT_EQ(node.SetPeer("other", first).message(), "network other is not set up on this node");
  EXPECT_EQ(node.SetPeer("webid", PeerAt(1, "10.1.2.8/24")).message(),
            "network web has no subnet with 10.1.2.8/24");
  EXPECT_EQ(node.SetPeer("webid", {"10.1.1.8/24", "02:42", "10.0.0.2"}).code(),
            Code::kInvalidArgument);
  EXPECT_EQ(node.SetPeer("webid", {"10.1.1.8/24", first.mac, "fd00::2"}).code(),
            Code::kInvalidArgument);
}

TEST_F(SwitchTest, ANodeMayHaveOneMacForSeveralAddresses) {
  Switch& node = Open(0, "node");
  ASSERT_EQ(node.SetNetwork(Web()), Status::Ok());
  const RemotePeer own = PeerAt(1, "10.1.1.3/24");
  RemotePeer task = own;
  task.address = "10.1.1.8/24";
  ASSERT_EQ(node.SetPeer("webid", own), Status::Ok());
  ASSERT_EQ(node.SetPeer("webid", task), Status::Ok());
  node.RemovePeer("webid", task);
  EXPECT_EQ(*node.Repair("webid", {own}), 0);
  node.RemovePeer("webid", own);
  EXPECT_EQ(*node.Repair("webid", {}), 0);
}

TEST_F(SwitchTest, SetReturnRoutesReplacesTheMarkRules) {
  Switch& node = Open(0, "node");
  ASSERT_EQ(node.SetNetwork(Web()), Status::Ok());
  const ReturnRoute uplink{77, 1, node.host_end()};
  const ReturnRoute other{0x0a010103, 0x0a010103, "10.1.1.3"};
  const auto rules = [&] {
    std::vector<links::MarkRule> out;
    EXPECT_EQ(node.InSwitch([&] {
      out = *links::Links::Of(*links::NetworkNamespace::Current())->MarkRules();
    }),
              Status::Ok());
    return out;
  };
  ASSERT_EQ(node.SetReturnRoutes({uplink, other}, false), Status::Ok());
  ASSERT_EQ(node.SetReturnRoutes({uplink, other}, false), Status::Ok());
  EXPECT_EQ(rules().size(), 2U);
  ASSERT_EQ(node.SetReturnRoutes({uplink}, false), Status::Ok());
  EXPECT_THAT(rules(), ElementsAre(links::MarkRule{77, 1}));
  EXPECT_EQ(node.SetReturnRoutes({{1, 1, "nowhere"}}, false).message(),
            "nowhere is not an IP address");
}

TEST_F(SwitchTest, EncryptsWhatLeavesTheNode) {
  OverlayNetwork secret = Web();
  secret.encrypted = true;
  secret.mtu = 1424;
  Switch& first = Open(0, "first");
  Switch& second = Open(1, "second");
  const Status status = first.SetNetwork(secret);
  if (status.code() == Code::kUnimplemented) {
    EXPECT_THAT(status.message(), HasSubstr("network web is encrypted: this kernel cannot"));
    EXPECT_THAT(first.Networks(), IsEmpty());
    EXPECT_THAT(hosts_->Rules(0), Not(HasSubstr("ipsec")));
    GTEST_SKIP() << status.message();
  }
  ASSERT_EQ(status, Status::Ok());
  ASSERT_EQ(second.SetNetwork(secret), Status::Ok());
  const TestTask a;
  const TestTask b;
  ASSERT_TRUE(first.Plug(PlugFor("a", a, "10.1.1.7/24")).ok());
  ASSERT_TRUE(second.Plug(PlugFor("b", b, "10.1.1.8/24")).ok());
  ASSERT_EQ(first.SetPeer("webid", PeerAt(1, "10.1.1.8/24")), Status::Ok());
  ASSERT_EQ(second.SetPeer("webid", PeerAt(0, "10.1.1.7/24")), Status::Ok());
  const base::Fd listener = ListenIn(b.space, 8002);
  EXPECT_FALSE(Connect(a.space, "10.1.1.8", 8002, 200));
  const std::vector<TunnelKey> keys = {{1, std::string(16, 'a')}, {2, std::string(16, 'b')}};
  ASSERT_EQ(first.SetKeys(keys), Status::Ok());
  EXPECT_FALSE(Connect(a.space, "10.1.1.8", 8002, 200));
  ASSERT_EQ(second.SetKeys(keys), Status::Ok());
  EXPECT_EQ(ReachedFrom(a.space, b.space, "10.1.1.8"), "10.1.1.7");
  EXPECT_TRUE(CarriesDatagram(a.space, b.space, "10.1.1.8", 1424 - 28));
}

TEST_F(SwitchTest, EncryptsBehindNat) {
  OverlayNetwork secret = Web();
  secret.encrypted = true;
  Switch& first = Open(0, "first");
  Switch& second = Open(1, "second");
  const std::string outer = "203.0.113.1";
  first.SetTunnelAddress(outer, hosts_->Ip(0));
  const Status status = first.SetNetwork(secret);
  if (status.code() == Code::kUnimplemented) GTEST_SKIP() << status.message();
  ASSERT_EQ(status, Status::Ok());
  ASSERT_EQ(second.SetNetwork(secret), Status::Ok());
  // Simulate NAT: each host translates the ESP packets that it receives, before decrypting them.
  const auto translate = [](int host, const std::string& rule) {
    hosts_->Shell(host,
                  "nft 'table ip cloud { chain c { type filter hook prerouting priority raw; ip "
                  "protocol esp " +
                      rule + "; }; }'");
  };
  translate(0, "ip daddr set " + hosts_->Ip(0));
  translate(1, "ip saddr set " + outer);
  hosts_->Shell(1, "ip route add " + outer + " via " + hosts_->Ip(0));
  const TestTask a;
  const TestTask b;
  ASSERT_TRUE(first.Plug(PlugFor("a", a, "10.1.1.7/24")).ok());
  ASSERT_TRUE(second.Plug(PlugFor("b", b, "10.1.1.8/24")).ok());
  RemotePeer behind = PeerAt(0, "10.1.1.7/24");
  behind.node = outer;
  ASSERT_EQ(first.SetPeer("webid", PeerAt(1, "10.1.1.8/24")), Status::Ok());
  ASSERT_EQ(second.SetPeer("webid", behind), Status::Ok());
  for (Switch* node : {&first, &second})
    ASSERT_EQ(node->SetKeys({{1, std::string(16, 'a')}}), Status::Ok());
  EXPECT_EQ(ReachedFrom(a.space, b.space, "10.1.1.8"), "10.1.1.7");
  for (const int host : {0, 1}) hosts_->Shell(host, "nft delete table ip cloud");
}

TEST_F(SwitchTest, RoutesBetweenTheSubnetsOfANetwork) {
  OverlayNetwork wide = Web();
  wide.subnets.push_back({"10.1.2.0/24", "10.1.2.1", 4098});
  Switch& first = Open(0, "first");
  Switch& second = Open(1, "second");
  const OverlayNetwork other = NetworkOf("other", "10.1.3.", 4099);
  for (Switch* node : {&first, &second}) ASSERT_EQ(node->SetNetwork(wide), Status::Ok());
  ASSERT_EQ(first.SetNetwork(other), Status::Ok());
  const TestTask a;
  const TestTask b;
  const TestTask stranger;
  ASSERT_TRUE(first.Plug(PlugFor("a", a, "10.1.1.7/24")).ok());
  ASSERT_TRUE(second.Plug(PlugFor("b", b, "10.1.2.8/24")).ok());
  ASSERT_TRUE(first
                  .Plug({.task_id = "stranger",
                         .network_namespace = stranger.path(),
                         .interfaces = {{"other", "10.1.3.7/24", ""}}})
                  .ok());
  ASSERT_EQ(first.SetPeer("webid", PeerAt(1, "10.1.2.8/24")), Status::Ok());
  ASSERT_EQ(second.SetPeer("webid", PeerAt(0, "10.1.1.7/24")), Status::Ok());
  EXPECT_EQ(ReachedFrom(a.space, b.space, "10.1.2.8"), "10.1.1.7");

  // Another network's tasks stay apart, whatever routes they make.
  auto links = links::Links::Of(stranger.space);
  ASSERT_EQ(links->SetRoute({*links::ParsePrefix("10.1.1.0/24"),
                             links::ParsePrefix("10.1.3.1")->address, links->Find("eth0")->index}),
            Status::Ok());
  const base::Fd listener = ListenIn(a.space, 8002);
  EXPECT_FALSE(Connect(stranger.space, "10.1.1.7", 8002, 200));
}

TEST_F(SwitchTest, AnswersForTheAddressOfATask) {
  OverlayNetwork ingress = NetworkOf("ingress", "10.2.0.", 4096);
  ingress.ingress = true;
  ingress.node_address = "10.2.0.2/24";
  Switch& first = Open(0, "first");
  ASSERT_EQ(first.SetNetwork(ingress), Status::Ok());
  ingress.node_address = "10.2.0.3/24";
  Switch& second = Open(1, "second");
  ASSERT_EQ(second.SetNetwork(ingress), Status::Ok());
  const TestTask task;
  const auto address =
      second.Plug({.task_id = "task", .network_namespace = task.path(), .interfaces = {}});
  ASSERT_TRUE(address.ok()) << address.status();
  ASSERT_EQ(second.HoldAddress("ingress", "10.2.0.7/24"), Status::Ok());
  ASSERT_EQ(second.HoldAddress("ingress", "10.2.0.7/24"), Status::Ok());
  // An exited task's leftover address is removed, and a missing address is restored.
  const auto differed = [&] { return second.HoldOnly("ingress", {"10.2.0.7/24"}).value(); };
  EXPECT_FALSE(differed());
  ASSERT_EQ(second.HoldAddress("ingress", "10.2.0.2/24"), Status::Ok());
  EXPECT_TRUE(differed());
  EXPECT_FALSE(differed());
  ASSERT_EQ(second.RulesInSwitch("flush map bridge gateway held"), Status::Ok());
  EXPECT_TRUE(differed());
  ASSERT_EQ(second.SetPeer("ingress", PeerAt(0, "10.2.0.2/24")), Status::Ok());
  ASSERT_EQ(first.SetPeer("ingress", PeerAt(1, "10.2.0.7/24")), Status::Ok());
  ASSERT_EQ(second.RulesInSwitch("table ip test {\n chain c {\n type nat hook prerouting priority "
                                 "dstnat;\n ip daddr 10.2.0.7 tcp dport 8080 dnat to " +
                                 *address + ":80\n }\n}\n"),
            Status::Ok());

  const base::Fd listener = ListenIn(task.space, 80);
  base::Fd client;
  ASSERT_EQ(first.InSwitch(
                [&] { client = Connect(*links::NetworkNamespace::Current(), "10.2.0.7", 8080); }),
            Status::Ok());
  const Accepted accepted = Accept(listener);
  EXPECT_TRUE(Carries(client, accepted.connection));
  EXPECT_EQ(accepted.client, "10.2.0.2");

  // The switch's tracked connections can be flushed on demand.
  second.ForgetConnections({"10.2.0.7"}, links::Connections::kAll);
  second.DropAddresses("ingress", {"10.2.0.7/24", "10.2.0.99/24"});
  ASSERT_EQ(first.InSwitch([&] {
    client = Connect(*links::NetworkNamespace::Current(), "10.2.0.7", 8080, 200);
  }),
            Status::Ok());
  EXPECT_FALSE(client);
}

TEST_F(SwitchTest, TwoNodesShareAMachineUnlessTheyAreOfOneCluster) {
  Switch& first = Open(0, "one of two");
  Switch& second = Open(0, "two of two");
  EXPECT_NE(first.name(), second.name());
  EXPECT_NE(first.host_end(), second.host_end());
  ASSERT_EQ(first.SetNetwork(Web()), Status::Ok());
  const Status taken = second.SetNetwork(Web());
  EXPECT_EQ(taken.code(), Code::kAlreadyExists);
  EXPECT_EQ(taken.message(),
            "network web: this machine has a tunnel with id 4097 and port 4789 already; a Docker "
            "Engine or another swarmd of the same cluster runs here");
  OverlayNetwork other = Web();
  other.subnets[0].tunnel_id = 5000;
  ASSERT_EQ(second.SetNetwork(other), Status::Ok());
  const TestTask a;
  const TestTask b;
  ASSERT_TRUE(first.Plug(PlugFor("task", a, "10.1.1.7/24")).ok());
  ASSERT_TRUE(second.Plug(PlugFor("task", b, "10.1.1.7/24")).ok());
  EXPECT_EQ(ReachedFrom(a.space, hosts_->At(1), hosts_->Ip(1)), hosts_->Ip(0));
  EXPECT_EQ(ReachedFrom(b.space, hosts_->At(0), hosts_->Ip(0)), second.switch_end());

  const auto third = hosts_->Make(0, "one of two");
  EXPECT_THAT(hosts_->Open(0, *third).message(), HasSubstr("another swarmd uses"));
}

TEST_F(SwitchTest, RejectsInvalidNetworksTasksAndRules) {
  Switch& node = Open(0, "node");
  OverlayNetwork strange = Web();
  strange.subnets[0].gateway = "10.1.2.1";
  EXPECT_EQ(node.SetNetwork(strange).message(),
            "network web: the gateway 10.1.2.1 is not in 10.1.1.0/24");
  strange.subnets.clear();
  EXPECT_EQ(node.SetNetwork(strange).message(), "network web: it has no subnet");
  EXPECT_THAT(node.Networks(), IsEmpty());

  const TestTask task;
  EXPECT_EQ(node.Plug(PlugFor("task", task, "10.1.1.7/24")).status().message(),
            "task task: network webid is not set up on this node");
  TaskPlug plug{.task_id = "task", .network_namespace = "/proc/self/ns/net", .interfaces = {}};
  ASSERT_EQ(hosts_->At(0).Inside([&] {
    plug.network_namespace = "/proc/thread-self/ns/net";
    EXPECT_THAT(node.Plug(plug).status().message(),
                HasSubstr("not a network namespace of its own"));
    return Status::Ok();
  }),
            Status::Ok());
  // Another program's interface is left alone.
  auto links = links::Links::Of(task.space);
  ASSERT_EQ(links->AddBridge({.name = "eth0"}), Status::Ok());
  plug.network_namespace = task.path();
  EXPECT_THAT(node.Plug(plug).status().message(), HasSubstr("has an interface eth0 already"));
  EXPECT_TRUE(links->Find("eth0").ok());
  EXPECT_THAT(node.Plugged(), IsEmpty());

  EXPECT_THAT(node.RulesInSwitch("table ip x { nonsense }").message(), HasSubstr("syntax error"));
  EXPECT_EQ(node.RulesInTask("task", "").code(), Code::kFailedPrecondition);
  const auto closed = hosts_->Make(0, "closed");
  EXPECT_EQ(closed->SetNetwork(Web()).code(), Code::kFailedPrecondition);
  EXPECT_FALSE(std::filesystem::exists(hosts_->Folder("closed")));
}

}  // namespace
}  // namespace swarm::network_overlay
