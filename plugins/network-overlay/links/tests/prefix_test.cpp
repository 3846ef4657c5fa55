#include "links/prefix.h"

#include <gtest/gtest.h>

namespace swarm::links {
namespace {

TEST(PrefixTest, ReadsAndWritesAddresses) {
  const auto prefix = ParsePrefix("10.0.1.7/24");
  ASSERT_TRUE(prefix);
  EXPECT_EQ(prefix->address, 0x0a000107U);
  EXPECT_EQ(prefix->ToString(), "10.0.1.7/24");
  EXPECT_EQ(prefix->Subnet().ToString(), "10.0.1.0/24");
  EXPECT_TRUE(prefix->Contains(0x0a0001ffU));
  EXPECT_FALSE(prefix->Contains(0x0a000201U));
  EXPECT_EQ(ParsePrefix("10.0.1.7")->bits, 32);
  EXPECT_TRUE(ParsePrefix("0.0.0.0/0")->Contains(0xffffffffU));
}

TEST(PrefixTest, RejectsInvalidPrefixes) {
  for (const char* text : {"", "/", "10.0.1/24", "10.0.1.7/", "10.0.1.7/33", "10.0.1.7/-1",
                           "10.0.1.7/24 ", "fd00::1/64", "10.0.1.256/24", "10.0.1.7/24/3"}) {
    EXPECT_FALSE(ParsePrefix(text)) << text;
  }
  EXPECT_FALSE(ParsePrefix(std::string_view("10.0.1.7\0x/24", 13)));
}

TEST(IpAddressTest, KnowsBothFamilies) {
  EXPECT_EQ(base::IpPrefix::Parse("FD00:0::1/64")->ToString(), "fd00::1/64");
  EXPECT_EQ(base::IpPrefix::Parse("fd00::1")->bits, 128);
  EXPECT_EQ(base::IpAddress::Parse("fd00::1")->WithNumber(0x0a000107).ToString(), "fd00::a00:107");
  EXPECT_EQ(base::IpAddress::Parse("fd00::a00:107")->number(), 0x0a000107U);
  EXPECT_NE(base::IpAddress::Parse("::"), base::IpAddress::Parse("0.0.0.0"));
  for (const char* text : {"::1", "127.1.2.3"})
    EXPECT_TRUE(base::IpAddress::Parse(text)->loopback());
  for (const char* text : {"ff02::1", "224.0.0.1"})
    EXPECT_TRUE(base::IpAddress::Parse(text)->multicast());
  for (const char* text : {"fd00::1/129", "[::1]", "fe80::1%eth0", ":::", "::1 }"}) {
    EXPECT_FALSE(base::IpPrefix::Parse(text)) << text;
  }
}

TEST(PrefixTest, DerivesTheMacFromTheAddress) {
  EXPECT_EQ(MacOf(ParsePrefix("10.0.1.254")->address), "02:42:0a:00:01:fe");
}

}  // namespace
}  // namespace swarm::links
