#include "node/addresses.h"

#include <gtest/gtest.h>

namespace swarm::node {
namespace {

const std::vector<OwnAddress> kMachine = {
    {"127.0.0.1", false}, {"169.254.3.4", false}, {"192.0.2.7", false}, {"198.51.100.9", false},
    {"::1", true},        {"fe80::1", true},      {"2001:db8::7", true}};

TEST(AddressesTest, WhatIsNoWildcardIsToldAsItIs) {
  EXPECT_EQ(Dialable("10.0.0.5:4242", kMachine), "10.0.0.5:4242");
  EXPECT_EQ(Dialable("127.0.0.1:4242", kMachine), "127.0.0.1:4242");
  EXPECT_EQ(Dialable("[2001:db8::9]:4242", kMachine), "[2001:db8::9]:4242");
  EXPECT_EQ(Dialable("", kMachine), "");
}

TEST(AddressesTest, AWildcardBecomesTheFirstGlobalAddress) {
  EXPECT_EQ(Dialable("0.0.0.0:4242", kMachine), "192.0.2.7:4242");
  EXPECT_EQ(Dialable("[::]:4242", kMachine), "192.0.2.7:4242");
  EXPECT_EQ(Dialable(":4242", kMachine), "192.0.2.7:4242");
}

TEST(AddressesTest, OfTheOtherFamilyOnlyWhereItIsListenedOn) {
  const std::vector<OwnAddress> v6_only = {
      {"127.0.0.1", false}, {"::1", true}, {"2001:db8::7", true}};
  EXPECT_EQ(Dialable("[::]:4242", v6_only), "[2001:db8::7]:4242");
  EXPECT_EQ(Dialable("0.0.0.0:4242", v6_only), "127.0.0.1:4242");
}

TEST(AddressesTest, LoopbackWithoutAnyOther) {
  EXPECT_EQ(Dialable("0.0.0.0:4242", {}), "127.0.0.1:4242");
  EXPECT_EQ(Dialable("[::]:1", {{"127.0.0.1", false}, {"169.254.3.4", false}, {"fe80::1", true}}),
            "127.0.0.1:1");
}

// A wrong one makes a member that nobody reaches, and a group without a majority.
TEST(AddressesTest, NeverAWildcardAndNeverWithoutAPort) {
  const auto chosen = [](const std::string& configured) {
    return ChooseAddress("0.0.0.0:4242", {configured, ""}, kMachine).address;
  };
  EXPECT_EQ(chosen("10.0.0.1"), "10.0.0.1:4242");
  EXPECT_EQ(chosen("10.0.0.1:7000"), "10.0.0.1:7000");
  EXPECT_EQ(chosen("manager.example"), "manager.example:4242");
  EXPECT_EQ(chosen("2001:db8::9"), "[2001:db8::9]:4242");
  EXPECT_EQ(chosen("[2001:db8::9]"), "[2001:db8::9]:4242");
  EXPECT_EQ(chosen("[2001:db8::9]:7000"), "[2001:db8::9]:7000");
  for (const char* wildcard : {"", "0.0.0.0", "0.0.0.0:4242", "[::]:4242", ":4242"}) {
    EXPECT_EQ(chosen(wildcard), "192.0.2.7:4242") << wildcard;
  }
}

TEST(AddressesTest, OfSeveralTheOneThatOthersKnowOrSee) {
  const auto choose = [](const std::string& before, const std::string& towards) {
    return ChooseAddress("0.0.0.0:4242", {"", before, [&] { return towards; }}, kMachine);
  };
  EXPECT_EQ(choose("198.51.100.9:2377", "192.0.2.7").address, "198.51.100.9:4242");
  EXPECT_EQ(choose("10.9.9.9:4242", "198.51.100.9").address, "198.51.100.9:4242")
      << "the machine has another address than before";
  EXPECT_EQ(choose("", "127.0.0.1").address, "192.0.2.7:4242")
      << "loopback, seen from this machine, says nothing";
  EXPECT_TRUE(choose("", "198.51.100.9").others.empty());
  EXPECT_EQ(choose("", "").others, std::vector<std::string>{"198.51.100.9"})
      << "somebody has to say";
}

TEST(AddressesTest, ANodeListensOnIpv6OnlyIfItAdvertisesIpv6) {
  const std::vector<OwnAddress> v6_only = {{"172.17.0.1", false, true}, {"2001:db8::7", true}};
  const std::vector<OwnAddress> both = {{"2001:db8::7", true}, {"192.0.2.7", false}};
  const std::string narrow = "0.0.0.0:4242";
  const std::string wide = "[::]:4242";
  EXPECT_EQ(ListenAddress(narrow, {}, both), narrow);
  EXPECT_EQ(ListenAddress(narrow, {}, v6_only), wide);
  EXPECT_EQ(ChooseAddress(wide, {}, v6_only).address, "[2001:db8::7]:4242");
  EXPECT_EQ(ListenAddress(narrow, {"2001:db8::7", "192.0.2.7:4242"}, both), wide);
  EXPECT_EQ(ListenAddress(narrow, {"manager.example", ""}, v6_only), wide);
  EXPECT_EQ(ListenAddress(narrow, {"", "", [] { return "2001:db8::7"; }}, both), wide);
  EXPECT_EQ(ListenAddress(narrow, {"", "[2001:db8::7]:4242"}, {}), wide);
  EXPECT_EQ(ListenAddress(narrow, {"", "192.0.2.7:4242"}, v6_only), narrow) << "DHCP is late";
  EXPECT_EQ(ListenAddress("127.0.0.1:4242", {"2001:db8::7", ""}, both), "127.0.0.1:4242");
  EXPECT_TRUE(IsOwn("[2001:db8::7]:4242", narrow, "", v6_only));
}

TEST(AddressesTest, KnowsItsOwnAddressAgain) {
  EXPECT_TRUE(IsOwn("198.51.100.9:4242", "0.0.0.0:4242", "", kMachine));
  EXPECT_FALSE(IsOwn("198.51.100.9:4243", "0.0.0.0:4242", "", kMachine));
  EXPECT_FALSE(IsOwn("10.0.0.5:4242", "0.0.0.0:4242", "", kMachine));
  EXPECT_TRUE(IsOwn("10.0.0.5:4242", "0.0.0.0:4242", "10.0.0.5", kMachine));
  EXPECT_TRUE(IsOwn("127.0.0.1:34567", "127.0.0.1:0", "", kMachine));
}

TEST(AddressesTest, ContainersNetworksDoNotCount) {
  const std::vector<OwnAddress> own = {{"172.17.0.1", false, true}, {"192.0.2.7", false}};
  const ChosenAddress chosen = ChooseAddress("0.0.0.0:4242", {}, own);
  EXPECT_EQ(chosen.address, "192.0.2.7:4242");
  EXPECT_TRUE(chosen.others.empty());
}

TEST(AddressesTest, TheWayToAnotherMachineShowsTheOwnAddress) {
  EXPECT_EQ(OwnAddressTowards("127.0.0.1:4242"), "127.0.0.1");
}

TEST(AddressesTest, AnAddressOrAnInterfaceCanBeAdvertised) {
  const std::vector<OwnAddress> own = {
      {"fe80::1", true, false, "eth0"},     {"2001:db8::7", true, false, "eth0"},
      {"192.0.2.7", false, false, "eth0"},  {"2001:db8::8", true, false, "eth1"},
      {"192.0.2.20", false, false, "eth2"}, {"192.0.2.21", false, false, "eth2"}};
  const auto resolve = [&own](const std::string& text) {
    const auto address = ResolveAdvertised(text, own);
    return address.ok() ? *address : "refused";
  };
  EXPECT_EQ(resolve("198.51.100.1"), "198.51.100.1");
  EXPECT_EQ(resolve("198.51.100.1:9"), "198.51.100.1:9");
  EXPECT_EQ(resolve("2001:db8::1"), "[2001:db8::1]");
  EXPECT_EQ(resolve("[2001:db8::1]:9"), "[2001:db8::1]:9");
  EXPECT_EQ(resolve("eth0"), "192.0.2.7");
  EXPECT_EQ(resolve("eth1:9"), "[2001:db8::8]:9");
  for (const char* bad : {"", "eth2", "eth9", "0.0.0.0", "::", "[::]:9", ":9", "eth0:", "eth0:0",
                          "eth0:65536", "eth0:9x", "[::1", "[::1]9", "host.example"})
    EXPECT_EQ(resolve(bad), "refused") << bad;
}

TEST(AddressesTest, ThisMachineHasItsLoopback) {
  bool loopback = false;
  for (const OwnAddress& own : OwnAddresses()) loopback |= own.text == "127.0.0.1";
  EXPECT_TRUE(loopback);
}

}  // namespace
}  // namespace swarm::node
