#include "service/warnings.h"

#include <gtest/gtest.h>

namespace swarm::services {
namespace {

TEST(WarningsTest, WarnOfARestartLimitThatIsNeverReached) {
  docker::swarmkit::v1::ServiceSpec spec;
  EXPECT_EQ(WarningAbout(spec), "");
  auto& policy = *spec.mutable_task()->mutable_restart();
  policy.set_max_attempts(3);
  EXPECT_EQ(WarningAbout(spec), "") << "without a window, all restarts count towards the limit";
  policy.mutable_window()->set_seconds(15);
  EXPECT_TRUE(WarningAbout(spec).starts_with(
      "the service may be restarted forever: 3 restarts, each 5s after"))
      << WarningAbout(spec);
  // Follow the warning's advice.
  policy.mutable_window()->set_seconds(16);
  EXPECT_EQ(WarningAbout(spec), "");
  policy.mutable_window()->set_seconds(0);
  EXPECT_EQ(WarningAbout(spec), "");
  policy.mutable_window()->set_seconds(1);
  policy.mutable_delay();
  EXPECT_EQ(WarningAbout(spec), "") << "without a delay, the restarts can fit into any window";
}

}  // namespace
}  // namespace swarm::services
