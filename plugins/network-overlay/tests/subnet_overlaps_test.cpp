#include "subnet_overlaps.h"

#include <gmock/gmock.h>

namespace swarm::network_overlay {
namespace {

class SubnetOverlapsTest : public testing::Test {
 protected:
  SubnetOverlapsTest() { AddNetwork("back", "10.0.1.0/24"); }
  void AddNetwork(const std::string& name, const std::string& subnet) {
    OverlayNetwork& network = task_.networks.emplace_back().network;
    network.name = name;
    network.subnets = {{subnet, "", 1}};
  }
  std::string With(const std::vector<std::string>& destinations) const {
    std::vector<links::Route> routes;
    routes.reserve(destinations.size());
    for (const std::string& to : destinations) routes.push_back({*base::IpPrefix::Parse(to)});
    return DescribeOverlaps({&task_}, "169.254.64.0/18", routes).value_or("none");
  }

  TaskPlan task_;
};

TEST_F(SubnetOverlapsTest, NamesTheNetworkTheRouteAndTheFix) {
  EXPECT_EQ(With({"10.0.1.9", "10.0.0.0/16"}),
            "Tasks cannot reach some addresses that their node reaches: subnet 10.0.1.0/24 of "
            "network back overlaps its route to 10.0.0.0/16. Create such a network again with "
            "another --subnet.");
  EXPECT_THAT(With({"169.254.70.0/24"}), testing::HasSubstr("set plugins.network.gateway_subnet"));
  task_.networks[0].network.ipv6_subnet = base::IpPrefix::Parse("fd00:1::/64");
  EXPECT_THAT(With({"fd00::/16"}), testing::HasSubstr("subnet fd00:1::/64 of network back"));
}

TEST_F(SubnetOverlapsTest, HarmlessOverlapsAreNotReported) {
  EXPECT_EQ(With({"0.0.0.0/0", "0.0.0.0/1", "169.254.0.0/16", "10.0.2.0/23", "a00::/8"}), "none");
  task_.ingress.emplace().network.subnets = {{"10.0.0.0/24", "", 1}};
  EXPECT_EQ(With({"10.0.0.0/24"}), "none");
  task_.outside = false;
  EXPECT_EQ(With({"10.0.1.0/24", "169.254.70.0/24"}), "none");
}

TEST_F(SubnetOverlapsTest, ManyOverlapsAreCounted) {
  for (int i = 2; i <= 50; ++i) AddNetwork("n", "10.0." + std::to_string(i) + ".0/24");
  EXPECT_THAT(With({"10.0.0.0/8"}), testing::HasSubstr("; and 47 more. Create"));
}

}  // namespace
}  // namespace swarm::network_overlay
