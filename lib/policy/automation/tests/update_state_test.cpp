#include "automation/update_state.h"

#include <gtest/gtest.h>

#include "swarm/times.h"

namespace swarm::automation {
namespace {

using namespace std::chrono_literals;

constexpr WallTime kNow{std::chrono::hours(1000)};

pb::Service ChangedAgo(Duration age) {
  pb::Service service;
  SetTimestamp(kNow - age, service.mutable_meta()->mutable_updated_at());
  return service;
}

TEST(UpdateStateTest, FollowsTheStatus) {
  const auto with = [](pb::UpdateStatus::UpdateState state) {
    pb::Service service = ChangedAgo(1ms);
    service.mutable_update_status()->set_state(state);
    return UpdateStateOf(service, kNow);
  };
  EXPECT_EQ(with(pb::UpdateStatus::UPDATING), UpdateState::kUnderWay);
  EXPECT_EQ(with(pb::UpdateStatus::ROLLBACK_STARTED), UpdateState::kUnderWay);
  EXPECT_EQ(with(pb::UpdateStatus::PAUSED), UpdateState::kPaused);
  EXPECT_EQ(with(pb::UpdateStatus::ROLLBACK_PAUSED), UpdateState::kPaused);
  EXPECT_EQ(with(pb::UpdateStatus::COMPLETED), UpdateState::kNone);
  EXPECT_EQ(with(pb::UpdateStatus::ROLLBACK_COMPLETED), UpdateState::kNone);
}

TEST(UpdateStateTest, ARecentChangeWithoutAStatusCountsAsAnUpdate) {
  EXPECT_EQ(UpdateStateOf(ChangedAgo(1s), kNow), UpdateState::kUnderWay);
  EXPECT_EQ(UpdateStateOf(ChangedAgo(6s), kNow), UpdateState::kNone);
  // The change lies in the future, as if the leader's clock had been wrong.
  EXPECT_EQ(UpdateStateOf(ChangedAgo(-1h), kNow), UpdateState::kNone);
}

}  // namespace
}  // namespace swarm::automation
