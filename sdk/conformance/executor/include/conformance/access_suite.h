// What the optional interfaces of swarm/task_access.h must do. Link
// swarm_executor_access_conformance, and instantiate the suites of the interfaces that the executor
// offers, with the factory of ExecutorSuite:
//
//   INSTANTIATE_TEST_SUITE_P(Mine, ExecSuite, testing::Values(ExecutorFactory{"mine", &Make}));
//
// The rig is a ThreadedRig. The suites replace the command of RunForever by `sh -c SCRIPT`, which
// uses POSIX's tools. PortsSuite also needs `busybox nc` there.
#pragma once

#include <optional>
#include <string>

#include "conformance/access_client.h"
#include "conformance/executor_suite.h"

namespace swarm::conformance {

class AccessSuite : public ExecutorSuite {
 protected:
  AccessSuite();
  ~AccessSuite() override;

  // Sets `task_`, whose script has the variable DIR and goes on until it is stopped.
  void Define(const std::string& script);
  // Starts `task_`, or takes it over, and sets `controller_` and `client_`.
  void Start();
  void Start(const std::string& script);
  // The next executor takes the task over. If its tasks do not survive, it starts the task again.
  void RestartExecutor();

  // A path that exists neither in a task nor on the machine before a test.
  const std::string folder_;
  pb::Task task_;
  Controller* controller_ = nullptr;
  std::optional<AccessClient> client_;
};

class ExecSuite : public AccessSuite {};
class FilesSuite : public AccessSuite {
 protected:
  // Starts a task with an empty folder, in which the script has run.
  void StartWithFolder(const std::string& script = ":");
};
class PortsSuite : public AccessSuite {};
class UsageSuite : public AccessSuite {};

}  // namespace swarm::conformance

// For an executor that offers all four. Use it where the suites' names are visible.
#define SWARM_INSTANTIATE_ACCESS_SUITES(prefix, factories) \
  INSTANTIATE_TEST_SUITE_P(prefix, ExecSuite, factories);  \
  INSTANTIATE_TEST_SUITE_P(prefix, FilesSuite, factories); \
  INSTANTIATE_TEST_SUITE_P(prefix, PortsSuite, factories); \
  INSTANTIATE_TEST_SUITE_P(prefix, UsageSuite, factories)
