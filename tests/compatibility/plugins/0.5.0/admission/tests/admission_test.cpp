#include <fakes/instance_context.h>
#include <gtest/gtest.h>
#include <swarm/admission.h>
#include <swarm/simulation.h>

#include <cstdint>

extern "C" const swarm::PluginDescriptor swarm_plugin_admission_template;

namespace {

swarm::pb::ServiceSpec WithReplicas(std::uint64_t replicas) {
  swarm::pb::ServiceSpec spec;
  spec.mutable_annotations()->set_name("web");
  spec.mutable_replicated()->set_replicas(replicas);
  return spec;
}

TEST(ReplicaLimitTest, RefusesOnlyGrowthPastTheLimit) {
  swarm::Simulation simulation(1);
  swarm::fakes::FakeContext context(simulation.AddMachine("manager").runtime());
  const swarm::PluginDescriptor& plugin = swarm_plugin_admission_template;
  context.values = swarm::fakes::SettingReader::Read({plugin.settings, plugin.setting_count});
  const auto instance = plugin.units[0].create(context).value();
  auto& rule = *static_cast<swarm::Admission*>(instance->role());

  EXPECT_TRUE(rule.Check({WithReplicas(5), nullptr, nullptr}).ok());
  EXPECT_EQ(rule.Check({WithReplicas(6), nullptr, nullptr}).message(),
            "service web may have at most 5 replicas");
  const swarm::pb::ServiceSpec stored = WithReplicas(9);
  EXPECT_TRUE(rule.Check({WithReplicas(8), &stored, nullptr}).ok());
  EXPECT_FALSE(rule.Check({WithReplicas(10), &stored, nullptr}).ok());
}

}  // namespace
