// Tests the scripts of balancing.h by loading them with nft, in a separate network namespace.
#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "balancing.h"
#include "base/ip_address.h"
#include "links/network_namespace.h"
#include "links/nft.h"
#include "support/cut_network.h"
#include "support/process.h"

namespace swarm::network_overlay {
namespace {

using swarm::test::Execute;

const Uplink kUplink{.name = "swarm-ab12",
                     .host_end = "169.254.1.1",
                     .switch_end = "169.254.1.2",
                     .gateway_subnet = "169.254.64.0/18",
                     .ingress_subnet = "10.0.0.0/24",
                     .ingress_address = "10.0.0.2",
                     .ingress_nodes = {"10.0.0.3", "no address"}};

PublishedService Web(std::uint16_t port) {
  return {
      .published = port,
      .tasks = {{.ingress_address = "10.0.0.5", .gateway_address = "169.254.64.2", .target = 80},
                {.ingress_address = "10.0.0.6", .on_swarmd = true},
                {.ingress_address = "10.0.0.7"}}};
}

// Applies the scripts one after the other. Returns the rules at the end, or what nft says.
std::string RulesAfterScripts(const std::vector<std::string>& scripts) {
  const swarm::test::TemporaryFolder folder;
  std::string commands;
  for (std::size_t i = 0; i < scripts.size(); ++i) {
    const std::string file = folder / std::to_string(i);
    swarm::test::WriteText(file, scripts[i]);
    commands += "nft -f " + file + " && ";
  }
  const auto result = Execute({"unshare", "--net", "sh", "-c", commands + "nft list ruleset"});
  return result.code == 0 ? result.out : "error: " + result.err;
}

// Returns the rules of a task that starts with the first of `steps`, and gets the other steps as
// changes.
std::string RulesAfterChanges(const std::vector<VirtualIp>& steps) {
  std::string rules;
  const Status status = links::NetworkNamespace::Make()->Inside([&] {
    EXPECT_TRUE(links::RunNft(TaskRules({steps.front()}, {"169.254.64.1"})).ok);
    SWARM_ASSIGN_OR_RETURN(const links::NftSocket socket, links::NftSocket::Open());
    for (std::size_t i = 1; i < steps.size(); ++i) {
      links::ElementChanges changes;
      ReplaceVirtualIp(steps[i - 1], steps[i], changes);
      SWARM_RETURN_IF_ERROR(socket.Apply(changes));
    }
    rules = links::RunNft("list ruleset").output;
    return Status::Ok();
  });
  EXPECT_EQ(status, Status::Ok());
  return rules;
}

VirtualIp WithTasks(std::uint32_t count, const std::string& address) {
  VirtualIp out{.address = address, .tasks = {}};
  const base::IpAddress first = *base::IpAddress::Parse(address);
  for (std::uint32_t i = 1; i <= count; ++i) {
    out.tasks.push_back(first.WithNumber(first.number() + i).ToString());
  }
  return out;
}

class BalancingRulesTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = swarm::test::CutNetwork::Unavailable()) GTEST_SKIP() << *reason;
  }
};

TEST_F(BalancingRulesTest, ChangesLeadToTheSameRulesAsWritingAllAnew) {
  PublishedService fewer = Web(8080);
  fewer.tasks.erase(fewer.tasks.begin());
  fewer.address = "192.0.2.1";
  const PublishedService dns{.protocol = Protocol::kUdp, .published = 53, .tasks = Web(1).tasks};
  EXPECT_EQ(
      RulesAfterScripts({HostRules(kUplink, {Web(8080)}), ReplaceOnHost(kUplink, Web(8080), fewer),
                         ReplaceOnHost(kUplink, {}, dns)}),
      RulesAfterScripts({HostRules(kUplink, {}), HostRules(kUplink, {dns, fewer})}));
  EXPECT_EQ(
      RulesAfterScripts({HostRules(kUplink, {Web(8080)}), ReplaceOnHost(kUplink, Web(8080), {})}),
      RulesAfterScripts({HostRules(kUplink, {})}));

  EXPECT_EQ(RulesAfterScripts({SwitchRules(kUplink, {Web(80), Web(8080)}),
                               ReplaceInSwitch(kUplink, Web(8080), fewer),
                               ReplaceInSwitch(kUplink, {}, dns)}),
            RulesAfterScripts({SwitchRules(kUplink, {Web(80)}), ReplaceInSwitch(kUplink, {}, fewer),
                               ReplaceInSwitch(kUplink, {}, dns)}));

  Uplink alone = kUplink;
  alone.ingress_nodes.clear();
  EXPECT_EQ(RulesAfterScripts({SwitchRules(alone, {}), ReplaceNodes(alone, kUplink)}),
            RulesAfterScripts({SwitchRules(kUplink, {})}));
}

TEST_F(BalancingRulesTest, ChangesOfVirtualIpsLeadToTheSameRulesAsWritingAllAnew) {
  for (const std::string address : {"10.0.1.5", "fd00:1::a00:105"}) {
    const auto with = [&](std::uint32_t count) { return WithTasks(count, address); };
    VirtualIp reversed = with(3);
    std::ranges::reverse(reversed.tasks);
    reversed.callers = {reversed.tasks.front()};
    EXPECT_EQ(RulesAfterChanges({with(0), with(2)}), RulesAfterChanges({with(2)}));
    EXPECT_EQ(RulesAfterChanges({with(2), with(5000), with(3), reversed}),
              RulesAfterChanges({reversed}));
    EXPECT_EQ(RulesAfterChanges({with(2), {}, with(0)}), RulesAfterChanges({with(0)}));
  }
  EXPECT_EQ(RulesAfterChanges({WithTasks(2, "10.0.1.5"), {}}), RulesAfterChanges({{}}));
}

TEST_F(BalancingRulesTest, AChangeThatDoesNotFitFailsAsAWhole) {
  const Status status = links::NetworkNamespace::Make()->Inside([] {
    EXPECT_TRUE(links::RunNft(TaskRules({WithTasks(1, "10.0.1.5")}, {})).ok);
    const std::string before = links::RunNft("list ruleset").output;
    SWARM_ASSIGN_OR_RETURN(const links::NftSocket socket, links::NftSocket::Open());
    links::ElementChanges fits;
    ReplaceVirtualIp({}, WithTasks(1, "10.0.2.5"), fits);
    links::ElementChanges both = fits;
    ReplaceVirtualIp(WithTasks(20000, "10.0.1.5"), {}, both);
    EXPECT_FALSE(socket.Apply(both).ok());
    EXPECT_EQ(links::RunNft("list ruleset").output, before);
    // An error of the failed change must not be attributed to the next change.
    return socket.Apply(fits);
  });
  EXPECT_EQ(status, Status::Ok());
}

TEST(BalancingChangesTest, AreSmallAndEmptyWhereNothingChanges) {
  PublishedService more = Web(8080);
  more.tasks.push_back({.ingress_address = "10.0.0.8"});
  EXPECT_EQ(ReplaceOnHost(kUplink, Web(8080), more), "");
  EXPECT_EQ(ReplaceInSwitch(kUplink, more, more), "");
  EXPECT_LT(ReplaceInSwitch(kUplink, Web(8080), more).size(), 700U);
}

TEST(BalancingChangesTest, ReturnRoutesLeadToTheUplinkAndToEachNode) {
  const ReturnRoute uplink{.mark = 0xffffffff, .table = 1, .gateway = "169.254.1.1"};
  const ReturnRoute node{.mark = 0x0a000003, .table = 0x0a000003, .gateway = "10.0.0.3"};
  EXPECT_EQ(ReturnRoutes(kUplink), (std::vector<ReturnRoute>{uplink, node}));
}

// A task that is no longer ready gets no new connections from this node, but still accepts those
// from nodes that have not heard of the change.
TEST_F(BalancingRulesTest, TasksThatAreNotReadyStillAcceptConnectionsFromOtherNodes) {
  PublishedService web = Web(8080);
  web.tasks.resize(1);
  web.tasks[0].ready = false;
  const std::string rules = RulesAfterScripts({SwitchRules(kUplink, {web})});
  EXPECT_NE(rules.find("10.0.0.5 . tcp . 8080 : 169.254.64.2 . 80"), std::string::npos) << rules;
  EXPECT_EQ(rules.find("jump draw_"), std::string::npos) << rules;
}

TEST_F(BalancingRulesTest, InvalidAddressesAreLeftOutOfScripts) {
  std::mt19937 random(1);
  const std::vector<std::string> odd = {"",
                                        "10.0.0.9 }\nflush ruleset",
                                        std::string("10.0.0.9\0; flush ruleset", 24),
                                        "10.0.0.256",
                                        "::1",
                                        "1.2.3.4/0",
                                        " 10.0.0.9",
                                        "$uplink",
                                        "\"",
                                        "10.0.0.9, 10.0.0.10",
                                        "0x0a000001"};
  const auto any = [&] { return odd[random() % odd.size()]; };
  std::vector<PublishedService> services;
  std::vector<VirtualIp> virtual_ips;
  for (int i = 0; i < 200; ++i) {
    PublishedService service = Web(static_cast<std::uint16_t>(random() % 300));
    service.address = any();
    service.tasks.push_back({.ingress_address = any(), .gateway_address = any(), .target = 80});
    service.tasks.push_back({.ingress_address = any(), .gateway_address = "", .target = 80});
    services.push_back(service);
    virtual_ips.push_back({.address = any(), .tasks = {any(), any()}});
    virtual_ips.push_back({.address = "10.0.1.5", .tasks = {any(), "10.0.1.7"}});
  }
  Uplink uplink = kUplink;
  uplink.name = "a\" }; b";
  for (const std::string& script : {HostRules(uplink, services), SwitchRules(uplink, services),
                                    TaskRules(virtual_ips, {any(), 53, any(), any(), any()})}) {
    EXPECT_EQ(script.find("10.0.0.9"), std::string::npos);
    const std::string rules = RulesAfterScripts({"table ip others {}\n", script});
    EXPECT_NE(rules.find("table ip others"), std::string::npos) << rules.substr(0, 2000);
  }
  // An unreadable address must not publish the port everywhere.
  PublishedService service = Web(8080);
  service.address = "localhost";
  EXPECT_EQ(ReplaceOnHost(kUplink, {}, service).find("everywhere"), std::string::npos);
}

}  // namespace
}  // namespace swarm::network_overlay
