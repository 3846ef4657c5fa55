// The conformance suite passes for this dispatcher, and fails for faulty implementations.
// Notices(case, fault) returns whether the case fails with that fault planted in a method.
#include "rig.h"
#include "support/planted_faults.h"

namespace swarm {

fakes::PluginUnderTest conformance::DispatcherUnderTest() {
  if (std::getenv("SWARM_SLOW_DISPATCHER") == nullptr) {
    return test::WithPlantedFault(dispatcher::CalmDispatcher({}));
  }
  fakes::PluginUnderTest slow =
      dispatcher::CalmDispatcher({{"flush_interval", "50ms"}, {"assignment_interval", "50ms"}});
  slow.delay = std::chrono::milliseconds(100);
  return slow;
}

namespace {

TEST(ConformanceTest, FailsForWrongDispatchers) {
  using test::Notices;
  EXPECT_TRUE(Notices("DispatcherSessionSuite.HeartbeatNeedsTheSessionId", "swallow /Heartbeat"));
  EXPECT_TRUE(Notices("DispatcherSessionSuite.HeartbeatsKeepANodeUp", "skip /Heartbeat"));
  EXPECT_TRUE(Notices("DispatcherSessionSuite.ChangesOfTheNodeAreToldToItAlone", "mute /Session"));
  EXPECT_TRUE(Notices("DispatcherAssignmentsSuite.DesiredStateIsTold", "mute /Assignments"));
  EXPECT_TRUE(
      Notices("DispatcherAssignmentsSuite.ReportsMoveATaskForwardOnly", "skip /UpdateTaskStatus"));
  EXPECT_TRUE(Notices("DispatcherAssignmentsSuite.ReportsOfForeignTasksAreRefusedWhole",
                      "swallow /UpdateTaskStatus"));
}

TEST(ConformanceTest, PassesForADispatcherThatGathersChanges) {
  const test::Finished run = test::Execute({std::filesystem::read_symlink("/proc/self/exe"),
                                            "--gtest_filter=Dispatcher*Suite.*", "--gtest_output="},
                                           {{"SWARM_SLOW_DISPATCHER", "1"}});
  EXPECT_EQ(run.code, 0) << run.out << run.err;
}

}  // namespace
}  // namespace swarm
