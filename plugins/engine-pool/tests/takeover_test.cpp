#include "takeover.h"

#include <gtest/gtest.h>

#include "labels.h"

namespace swarm::engine_pool {
namespace {

pb::Resource RecordWith(const std::string& address, const EngineRegistry::Labels& labels) {
  pb::Resource record;
  record.mutable_annotations()->set_name(address);
  for (const auto& [name, value] : labels) SetLabel(name.c_str(), value, &record);
  return record;
}

TEST(TakeoverTest, EachRecordLeadsToOneAction) {
  using enum TakeoverAction;
  const char* tcp = "tcp://10.0.0.7:2376";
  const char* local = "unix:///run/e.sock";
  const struct {
    const char* address;
    const char* host;
    const char* hosts;
    HostFacts facts;
    TakeoverAction action;
  } cases[] = {
      {tcp, "me", "", {.node_id = "me"}, kSupervise},
      {tcp, "m2", "", {.node_id = "me", .manager = true, .trusted = true}, kNothing},
      {tcp, "m2", "", {.node_id = "me", .host_lost = true, .trusted = true}, kClaim},
      {tcp, "m2", "", {.node_id = "me", .host_lost = true}, kReportLostHost},
      {local, "m2", "", {.node_id = "me", .host_lost = true, .trusted = true}, kReportLostHost},
      {tcp, "m2", "m2,w1", {.node_id = "me", .host_lost = true, .trusted = true}, kRelease},
      {tcp, "", "", {.node_id = "me", .manager = true}, kClaim},
      {tcp, "", "w1", {.node_id = "me", .manager = true, .waited = true}, kNothing},
      {tcp, "", "me,w1", {.node_id = "me"}, kClaim},
      {tcp, "", "", {.node_id = "me"}, kWaitForOthers},
      {tcp, "", "", {.node_id = "me", .waited = true}, kClaim},
      {local, "", "", {.node_id = "me", .has_socket = true}, kClaim},
      {local, "", "", {.node_id = "me", .manager = true}, kWaitForOthers},
      {local, "", "", {.node_id = "me", .manager = true, .waited = true}, kClaim},
      {local, "", "me", {.node_id = "me", .waited = true}, kClaim},
      {local, "", "", {.node_id = "me", .waited = true}, kNothing},
  };
  for (const auto& one : cases) {
    const auto record = RecordWith(one.address, {{kHost, one.host}, {kHosts, one.hosts}});
    EXPECT_EQ(NextTakeover(record, one.facts), one.action) << "row " << &one - cases;
  }
}

TEST(TakeoverTest, ASupervisorLastsAsLongAsItsClaim) {
  const EngineRegistry::All all = {{"a", RecordWith("a", {{kClaim, "1"}})}};
  EXPECT_EQ(ReasonToStop(all, "a", "1"), std::nullopt);
  EXPECT_EQ(ReasonToStop(all, "a", "0"), StopReason::kHandOver);
  EXPECT_EQ(ReasonToStop(all, "b", "1"), StopReason::kRemoval);
}

TEST(TakeoverTest, AnEngineWithTwoAddressesBelongsToOnlyOne) {
  EngineRegistry::All all = {{"a", RecordWith("a", {})}, {"b", RecordWith("b", {{kEngine, "e"}})}};
  const auto nowhere = [](const std::string&) { return std::string(); };
  EXPECT_EQ(DuplicateOf(all, "a", "e", nowhere), "b");
  EXPECT_EQ(DuplicateOf(all, "b", "e", nowhere), "");
  EXPECT_EQ(DuplicateOf(all, "a", "other", nowhere), "");
  // If both have become nodes, the smaller address wins.
  const auto at_a = [](const std::string& address) { return address == "a" ? "e" : ""; };
  EXPECT_EQ(DuplicateOf(all, "a", "e", at_a), "");
  EXPECT_EQ(DuplicateOf(all, "b", "e", at_a), "a");
}

}  // namespace
}  // namespace swarm::engine_pool
