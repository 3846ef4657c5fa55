#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "switch_encryption.h"
#include "switch_other_networks.h"
#include "switch_task.h"
#include "switch_traces.h"

namespace swarm::network_overlay {
namespace {

using testing::ElementsAre;

const std::vector<links::FilterTable> kTables{{"ip", "filter"},
                                              {"ip", "swarm1a2b3c4d"},
                                              {"inet", "swarm1a2b3c4d_uplink"},
                                              {"ip", "swarm1a2b3c4e"},
                                              {"ip", "swarmish"}};

TEST(SwitchTextsTest, FindsTheTablesOfOneSwitch) {
  EXPECT_THAT(SwitchesWithTables(kTables), ElementsAre("swarm1a2b3c4d", "swarm1a2b3c4e"));
  EXPECT_EQ(RemovalOfTables(kTables, "swarm1a2b3c4d"),
            "delete table ip swarm1a2b3c4d\ndelete table inet swarm1a2b3c4d_uplink\n");
  EXPECT_EQ(RemovalOfTables({}, "swarm1a2b3c4d"), "");
}

TEST(SwitchTextsTest, NoEmptyTableStaysForOtherNetworks) {
  EXPECT_THAT(OtherNetworksRules({}), testing::EndsWith("delete table ip other_networks\n"));
}

TEST(SwitchTextsTest, EachDirectionOfATunnelHasAFixedSpi) {
  constexpr std::uint32_t kOne = 0xc0000201;  // 192.0.2.1
  constexpr std::uint32_t kTwo = 0xc0000202;
  EXPECT_EQ(SecurityIndex(kOne, kTwo, 5), 0x802a0113U);
  EXPECT_EQ(SecurityIndex(kTwo, kOne, 5), 0x49ed43a3U);
}

TEST(SwitchTextsTest, APluggedTaskIsRecoveredFromItsAlias) {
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
