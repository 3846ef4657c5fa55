// The conformance suite passes for this control API, and fails for faulty implementations.
// Notices(case, fault) returns whether the case fails with that fault planted in a method.
#include "conformance/control_suite.h"
#include "support/planted_faults.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_controlapi;

namespace swarm {

fakes::PluginUnderTest conformance::ControlUnderTest() {
  return test::WithPlantedFault(
      {.descriptor = &swarm_plugin_controlapi, .settings = {{"docker_plugins", "/nonexistent"}}});
}

namespace {

TEST(ConformanceTest, FailsForWrongControlApis) {
  using test::Notices;
  EXPECT_TRUE(Notices("ControlServicesSuite.RemovesOnce", "skip /RemoveService"));
  EXPECT_TRUE(Notices("ControlServicesSuite.RefusesAnOldVersion", "swallow /UpdateService"));
  EXPECT_TRUE(Notices("ControlServicesSuite.FiltersAllCriteriaTogether", "blank /ListServices"));
  EXPECT_TRUE(Notices("ControlNodesSuite.KeepsTheQuorumAndTheLastManager", "swallow /UpdateNode"));
  EXPECT_TRUE(Notices("ControlPayloadsSuite.WhatIsInUseIsNotRemoved", "swallow /RemoveSecret"));
  EXPECT_TRUE(
      Notices("ControlCurrencySuite.AnUnsureManagerTellsNobodyWhatItHas", "skip /ListServices"));
  EXPECT_TRUE(Notices("ControlWatchSuite.ShowsNoSecrets", "mute /Watch"));
}

}  // namespace
}  // namespace swarm
