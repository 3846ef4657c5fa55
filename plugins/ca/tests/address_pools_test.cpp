#include "address_pools.h"

#include <gmock/gmock.h>

#include <random>

#include "base/ip_address.h"

namespace swarm::ca {
namespace {

std::string FibTrie(const std::vector<std::string>& routes, const std::string& type = "UNICAST") {
  std::string text =
      "Main:\n  +-- 0.0.0.0/0 3 0 5\n     |-- 0.0.0.0\n        /0 universe UNICAST\n"
      "     +-- 10.0.0.0/8 2 0 2\n        |-- 127.0.0.1\n           /32 host LOCAL\n";
  for (const std::string& route : routes) {
    const std::size_t slash = route.find('/');
    text.append("     |-- ").append(route.substr(0, slash)).append("\n        ");
    text.append(route.substr(slash)).append(" link ").append(type).append("\n");
  }
  return text;
}

TEST(AddressPoolsTest, TheDefaultPoolIsChosenIfNoRouteOverlapsIt) {
  EXPECT_EQ(FreePool(""), "10.0.0.0/8");
  EXPECT_EQ(FreePool(FibTrie({"192.168.1.0/24", "0.0.0.0/1", "128.0.0.0/1"})), "10.0.0.0/8");
  EXPECT_EQ(FreePool(FibTrie({"10.0.0.0/8"}, "BLACKHOLE")), "10.0.0.0/8");
}

TEST(AddressPoolsTest, RoutesAndAddressesAreAvoided) {
  EXPECT_EQ(FreePool(FibTrie({"10.0.0.0/24"})), "10.16.0.0/12");
  EXPECT_EQ(FreePool(FibTrie({"10.128.0.7/32"}, "LOCAL")), "10.0.0.0/9");
  EXPECT_EQ(FreePool(FibTrie({"10.0.0.0/8"})), "172.16.0.0/12");
  EXPECT_EQ(FreePool(FibTrie({"10.0.0.0/8", "172.17.0.0/16"})), "172.16.0.0/16");
  EXPECT_EQ(FreePool(FibTrie({"10.0.0.0/8", "172.16.0.0/12"})), "192.168.0.0/16");
  EXPECT_EQ(FreePool(FibTrie({"10.0.0.0/8", "172.16.0.0/12", "192.168.1.0/24"})), std::nullopt);
}

TEST(AddressPoolsTest, DamagedRoutesLeadToAPoolOrToNone) {
  std::mt19937 random(1);
  for (int run = 0; run < 2000; ++run) {
    std::string text = FibTrie({"10.0.0.0/9", "10.200.0.0/16", "172.17.0.0/16"});
    for (int i = 0; i < 6; ++i) text[random() % text.size()] = "0189/.: \n|-\xff"[random() % 12];
    const auto pool = FreePool(text);
    EXPECT_TRUE(!pool || base::IpPrefix::Parse(*pool)) << text;
  }
}

TEST(AddressPoolsTest, ConfiguredPoolsMustHaveRoomForANetwork) {
  const auto read = [](const std::string& pool) {
    return ConfiguredPools(Settings({{"default_address_pools", std::vector<std::string>{pool}},
                                     {"subnet_size", std::int64_t{26}}}));
  };
  EXPECT_THAT(read("10.20.0.0/26")->pools, testing::ElementsAre("10.20.0.0/26"));
  EXPECT_EQ(read("10.20.0.0/26")->subnet_size, 26U);
  for (const char* bad : {"10.20.0.0/27", "10.20.0.0", "fd00::/8", "lan", ""}) {
    EXPECT_THAT(read(bad).status().message(), testing::HasSubstr("is not an IPv4 subnet")) << bad;
  }
}

}  // namespace
}  // namespace swarm::ca
