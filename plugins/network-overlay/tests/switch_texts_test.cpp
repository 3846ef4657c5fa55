#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "switch_encryption.h"
#include "switch_task.h"
#include "switch_traces.h"
#include "switch_uplink.h"

namespace swarm::network_overlay {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

constexpr const char* kTables =
    "table ip filter # handle 1\n"
    "table ip swarm1a2b3c4d # handle 2\n"
    "table inet swarm1a2b3c4d_uplink # handle 3\n"
    "table ip swarm1a2b3c4e # handle 4\n"
    "table ip swarmish # handle 5\n";

TEST(SwitchTextsTest, FindsTheTablesOfOneSwitch) {
  EXPECT_THAT(SwitchesWithTables(kTables), ElementsAre("swarm1a2b3c4d", "swarm1a2b3c4e"));
  EXPECT_EQ(RemovalOfTables(kTables, "swarm1a2b3c4d"),
            "delete table ip swarm1a2b3c4d\ndelete table inet swarm1a2b3c4d_uplink\n");
  EXPECT_EQ(RemovalOfTables("Error: no\n", "swarm1a2b3c4d"), "");
}

TEST(SwitchTextsTest, FindsItsRulesAmongDockers) {
  const std::string forward =
      "table ip filter {\n"
      "\tchain FORWARD { # handle 1\n"
      "\t\ttype filter hook forward priority filter; policy drop;\n"
      "\t\tiifname \"swarm1a2b3c4d\" accept # handle 8\n"
      "\t\tiifname \"swarm1a2b3c4e\" accept # handle 9\n\t}\n";
  EXPECT_EQ(RemovalOfRules(forward + "\tchain DOCKER-USER { # handle 2\n"
                                     "\t\toifname \"swarm1a2b3c4d\" accept # handle 10\n"
                                     "\t\tcounter packets 0 bytes 0 return # handle 3\n\t}\n}\n",
                           "swarm1a2b3c4d"),
            "delete rule ip filter FORWARD handle 8\n"
            "delete rule ip filter DOCKER-USER handle 10\n");
  // An operator's own rules stay.
  EXPECT_EQ(RemovalOfRules(forward + "}\n", "swarm1a2b3c4d"), "");
}

TEST(SwitchTextsTest, FindsWhatDropsForwardedPackets) {
  EXPECT_THAT(ChainsThatDrop("table ip filter {\n"
                             "\tchain FORWARD {\n"
                             "\t\ttype filter hook forward priority filter; policy drop;\n\t}\n"
                             "\tchain DOCKER-USER {\n\t}\n"
                             "\tchain INPUT {\n"
                             "\t\ttype filter hook input priority filter; policy drop;\n\t}\n}\n"
                             "table ip6 filter {\n"
                             "\tchain FORWARD {\n"
                             "\t\ttype filter hook forward priority filter; policy drop;\n\t}\n}\n"
                             "table inet own {\n"
                             "\tchain a {\n"
                             "\t\ttype filter hook forward priority filter; policy accept;\n\t}\n"
                             "\tchain b {\n"
                             "\t\ttype filter hook forward priority 5; policy drop;\n\t}\n}\n"),
              ElementsAre("ip filter FORWARD", "inet own b"));
  EXPECT_THAT(ChainsThatDrop(""), IsEmpty());
}

TEST(SwitchTextsTest, BothEndsOfATunnelFindTheSameKeys) {
  constexpr std::uint32_t kOne = 0xc0000201;  // 192.0.2.1
  constexpr std::uint32_t kTwo = 0xc0000202;
  EXPECT_EQ(SecurityIndex(kOne, kTwo, 5), 0x802a0113U);
  EXPECT_EQ(SecurityIndex(kTwo, kOne, 5), 0x49ed43a3U);
}

TEST(SwitchTextsTest, ATasksAliasSaysAllOfIt) {
  const PluggedTask task{.id = "t1", .address = 0xa9fe4007, .interfaces = 2, .outside = false};
  EXPECT_EQ(task.ToAlias(), "t1 169.254.64.7 2 inside");
  const auto read = PluggedTask::FromAlias(task.ToAlias());
  ASSERT_TRUE(read);
  EXPECT_EQ(read->id, "t1");
  EXPECT_EQ(read->address, task.address);
  EXPECT_EQ(read->interfaces, 2U);
  EXPECT_FALSE(read->outside);
  for (const char* alias : {"", "t1", "t1 169.254.64.7", "t1 here 2 inside"}) {
    EXPECT_FALSE(PluggedTask::FromAlias(alias)) << alias;
  }
}

}  // namespace
}  // namespace swarm::network_overlay
