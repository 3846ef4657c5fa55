#include <fakes/instance_context.h>
#include <fakes/world.h>
#include <gtest/gtest.h>
#include <swarm/known_labels.h>

#include <chrono>
#include <string>

extern "C" const swarm::PluginDescriptor swarm_plugin_component_template;

namespace {

namespace pb = swarm::pb;
using std::chrono::minutes;

class ExpiryTest : public testing::Test {
 protected:
  void Start() { world_.Start(swarm_plugin_component_template, {{"lifetime", "1h"}}); }
  void AddService(const std::string& id, const std::string& label) {
    world_.AddService(id, 1, [&label](pb::Service& service) {
      (*service.mutable_spec()->mutable_annotations()->mutable_labels())[label] = "";
    });
  }
  bool IsGoneWithin(const std::string& id, swarm::Duration time) {
    return world_.Until([&] { return !world_.Service(id); }, time);
  }

  swarm::fakes::World world_;
};

TEST_F(ExpiryTest, RemovesTemporaryServicesWhenTheirTimeIsUp) {
  Start();
  AddService("try", "temporary");
  AddService("web", "permanent");
  EXPECT_FALSE(IsGoneWithin("try", minutes(59)));
  EXPECT_TRUE(IsGoneWithin("try", minutes(2)));
  EXPECT_FALSE(IsGoneWithin("web", minutes(120)));
}

TEST_F(ExpiryTest, KeepsAServiceThatLosesTheLabelInTime) {
  Start();
  AddService("try", "temporary");
  world_.UpdateService("try",
                       [](pb::ServiceSpec& spec) { spec.mutable_annotations()->clear_labels(); });
  EXPECT_FALSE(IsGoneWithin("try", minutes(120)));
}

TEST_F(ExpiryTest, SparesAServiceWithTheLabelThatItDeclares) {
  const swarm::UnitDescriptor& unit = swarm_plugin_component_template.units[1];
  swarm::fakes::FakeContext context(world_.runtime());
  const auto instance = unit.create(context).value();
  ASSERT_STREQ(unit.role, swarm::KnownLabels::kRole);
  const auto labels = static_cast<swarm::KnownLabels*>(instance->role())->List();
  ASSERT_EQ(labels.size(), 1u);
  EXPECT_EQ(labels[0].key, "swarm.keep");

  Start();
  AddService("try", "temporary");
  world_.UpdateService("try", [&labels](pb::ServiceSpec& spec) {
    (*spec.mutable_annotations()->mutable_labels())[labels[0].key] = "";
  });
  EXPECT_FALSE(IsGoneWithin("try", minutes(120)));
}

// Each leader starts its own instance of the component.
TEST_F(ExpiryTest, TimeBeforeAChangeOfLeaderCounts) {
  Start();
  AddService("try", "temporary");
  EXPECT_FALSE(IsGoneWithin("try", minutes(40)));
  world_.Stop();
  Start();
  EXPECT_FALSE(IsGoneWithin("try", minutes(19)));
  EXPECT_TRUE(IsGoneWithin("try", minutes(2)));
}

}  // namespace
