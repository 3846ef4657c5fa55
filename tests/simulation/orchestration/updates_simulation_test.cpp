// Tests updates whose new tasks find no node at first.
#include <gtest/gtest.h>

#include "components.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;

// A resource that only one of the service's tasks per node can have.
struct Bottleneck {
  const char* name;
  void (*make)(pb::ServiceSpec& spec);
};

class CrowdedUpdateTest : public testing::TestWithParam<Bottleneck> {
 protected:
  void UpdateImage(pb::UpdateConfig::UpdateOrder order, std::int64_t added_nano_cpus = 0) {
    world_.AddNode("first", [](pb::Node& node) {
      node.mutable_description()->mutable_resources()->set_nano_cpus(1'000'000'000);
    });
    world_.RunAssignedTasks();
    StartComponents(world_);
    world_.AddService("web", 1, [&](pb::Service& service) {
      GetParam().make(*service.mutable_spec());
      service.mutable_spec()->mutable_update()->set_order(order);
      service.mutable_spec()->mutable_update()->mutable_monitor()->set_seconds(1);
    });
    ASSERT_TRUE(world_.Until([this] { return world_.Running("web").size() == 1; }));
    old_ = world_.Running("web")[0]->id;
    world_.UpdateService("web", [added_nano_cpus](pb::ServiceSpec& spec) {
      spec.mutable_task()->mutable_container()->set_image("new");
      auto& reserved = *spec.mutable_task()->mutable_resources()->mutable_reservations();
      reserved.set_nano_cpus(reserved.nano_cpus() + added_nano_cpus);
    });
    world_.sim().RunFor(1min);
  }
  pb::UpdateStatus Status() { return world_.Service("web")->update_status(); }

  fakes::World world_;
  std::string old_;
};

TEST_P(CrowdedUpdateTest, StartFirstSaysWhatItWaitsForAndGoesOnWhenThereIsRoom) {
  UpdateImage(pb::UpdateConfig::START_FIRST, 2'000'000'000);
  const std::string message = Status().message();
  EXPECT_TRUE(message.starts_with(
      "update in progress; waiting for a node for web.1 beside the task that it replaces: no "
      "suitable node ("))
      << message;
  EXPECT_NE(message.find("insufficient resources on 1 node"), std::string::npos) << message;
  EXPECT_EQ(Status().state(), pb::UpdateStatus::UPDATING);
  ASSERT_EQ(world_.Running("web").size(), 1u);
  EXPECT_EQ(world_.Running("web")[0]->id, old_)
      << "the old task must serve until its successor runs";

  world_.Stop();
  StartComponents(world_);
  world_.sim().RunFor(1min);
  EXPECT_EQ(Status().message(), message) << "the next leader must not extend the message";

  world_.AddNode("second", [](pb::Node& node) {
    node.mutable_description()->mutable_resources()->set_nano_cpus(3'000'000'000);
  });
  EXPECT_TRUE(world_.Until([this] { return Status().state() == pb::UpdateStatus::COMPLETED; }));
  EXPECT_EQ(Status().message(), "update completed");
  ASSERT_EQ(world_.Running("web").size(), 1u);
  EXPECT_EQ(world_.Running("web")[0]->spec->container().image(), "new");
}

TEST_P(CrowdedUpdateTest, StartFirstStopsFirstIfOnlyTheOldTaskIsInTheWay) {
  UpdateImage(pb::UpdateConfig::START_FIRST);
  EXPECT_EQ(Status().state(), pb::UpdateStatus::COMPLETED);
  ASSERT_EQ(world_.Running("web").size(), 1u);
  EXPECT_NE(world_.Running("web")[0]->id, old_);
}

TEST_P(CrowdedUpdateTest, StopFirstNeedsNoMoreRoom) {
  UpdateImage(pb::UpdateConfig::STOP_FIRST);
  EXPECT_EQ(Status().state(), pb::UpdateStatus::COMPLETED);
  EXPECT_EQ(world_.Running("web").size(), 1u);
}

INSTANTIATE_TEST_SUITE_P(
    , CrowdedUpdateTest,
    testing::Values(Bottleneck{"HostPort",
                               [](pb::ServiceSpec& spec) {
                                 auto& port = *spec.mutable_endpoint()->add_ports();
                                 port.set_publish_mode(pb::PortConfig::HOST);
                                 port.set_target_port(80);
                                 port.set_published_port(80);
                               }},
                    Bottleneck{"MostOnANode",
                               [](pb::ServiceSpec& spec) {
                                 spec.mutable_task()->mutable_placement()->set_max_replicas(1);
                               }},
                    Bottleneck{"Cpu",
                               [](pb::ServiceSpec& spec) {
                                 spec.mutable_task()
                                     ->mutable_resources()
                                     ->mutable_reservations()
                                     ->set_nano_cpus(1'000'000'000);
                               }}),
    [](const auto& info) { return std::string(info.param.name); });

}  // namespace
}  // namespace swarm::test
