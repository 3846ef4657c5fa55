#include "policy.h"

#include <gtest/gtest.h>

#include <string>

#include "model/options.h"

namespace swarm::rebalancer {
namespace {

using namespace std::chrono_literals;

constexpr WallTime kNow{std::chrono::hours(1000)};

pb::Service Replicated(const std::string& label = "") {
  pb::Service service;
  service.mutable_spec()->mutable_annotations()->set_name("web");
  service.mutable_spec()->mutable_replicated()->set_replicas(2);
  auto& labels = *service.mutable_spec()->mutable_annotations()->mutable_labels();
  if (!label.empty()) labels["swarm.rebalance"] = label;
  return service;
}

TEST(RebalancePolicyTest, LabelsDecide) {
  EXPECT_TRUE(MayMove(Replicated(), kNow));
  EXPECT_TRUE(MayMove(Replicated("true"), kNow));
  EXPECT_FALSE(MayMove(Replicated("false"), kNow));
  EXPECT_FALSE(MayMove(Replicated("no"), kNow));
  EXPECT_EQ(CheckLabels(Replicated("no").spec()).message(),
            "label swarm.rebalance of service web is \"no\"; use true or false");
}

TEST(RebalancePolicyTest, TasksWithDataMoveOnlyWithTheLabel) {
  for (const auto type : {pb::Mount::BIND, pb::Mount::VOLUME, pb::Mount::CLUSTER}) {
    pb::Service service = Replicated();
    service.mutable_spec()->mutable_task()->mutable_container()->add_mounts()->set_type(type);
    EXPECT_FALSE(MayMove(service, kNow));
    (*service.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.rebalance"] = "true";
    EXPECT_TRUE(MayMove(service, kNow));
  }
  pb::Service service = Replicated();
  service.mutable_spec()->mutable_task()->mutable_container()->add_mounts()->set_type(
      pb::Mount::TMPFS);
  EXPECT_TRUE(MayMove(service, kNow));
}

TEST(RebalancePolicyTest, GlobalAndNeverRestartedTasksDoNotMove) {
  pb::Service global = Replicated();
  global.mutable_spec()->mutable_global();
  EXPECT_FALSE(MayMove(global, kNow));
  pb::Service once = Replicated();
  once.mutable_spec()->mutable_task()->mutable_restart()->set_condition(pb::RestartPolicy::NONE);
  EXPECT_FALSE(MayMove(once, kNow));
}

TEST(RebalancePolicyTest, NotDuringAnUpdate) {
  pb::Service service = Replicated();
  service.mutable_update_status()->set_state(pb::UpdateStatus::UPDATING);
  EXPECT_FALSE(MayMove(service, kNow));
  service.mutable_update_status()->set_state(pb::UpdateStatus::PAUSED);
  EXPECT_FALSE(MayMove(service, kNow));
  service.mutable_update_status()->set_state(pb::UpdateStatus::COMPLETED);
  EXPECT_TRUE(MayMove(service, kNow));
}

TEST(RebalancePolicyTest, ThePaceIsThatOfUpdates) {
  EXPECT_EQ(PaceOf(Replicated().spec()).parallelism, 1u);
  EXPECT_FALSE(PaceOf(Replicated().spec()).start_first);
  pb::Service service = Replicated();
  auto& update = *service.mutable_spec()->mutable_update();
  update.set_parallelism(3);
  update.set_order(pb::UpdateConfig::START_FIRST);
  update.mutable_delay()->set_seconds(40);
  EXPECT_EQ(PaceOf(service.spec()).parallelism, 3u);
  EXPECT_TRUE(PaceOf(service.spec()).start_first);
  EXPECT_EQ(PaceOf(service.spec()).watch, 40s);
}

TEST(PaceTest, AMoveWaitsForTheGracePeriodAndNoDurationOverflows) {
  pb::ServiceSpec spec;
  EXPECT_EQ(PaceOf(spec).stop, std::chrono::minutes(1));
  spec.mutable_task()->mutable_container()->mutable_stop_grace_period()->set_seconds(300);
  spec.mutable_update()->mutable_delay()->set_seconds(INT64_MAX);
  EXPECT_EQ(PaceOf(spec).stop, std::chrono::seconds(330));
  EXPECT_EQ(PaceOf(spec).watch, std::chrono::hours(1'000'000));
}

TEST(PaceTest, OnlyAServiceWithVisitorsRunsTwiceWhenItReturnsToItsProject) {
  pb::ServiceSpec spec;
  spec.mutable_replicated()->set_replicas(1);
  option::kProjectNode.Set(spec.mutable_annotations()->mutable_labels(), "n1");
  EXPECT_FALSE(PaceOf(spec).start_first);
  spec.mutable_endpoint()->add_ports()->set_target_port(80);
  EXPECT_TRUE(PaceOf(spec).start_first);
}

}  // namespace
}  // namespace swarm::rebalancer
