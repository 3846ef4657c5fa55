// What the optional interfaces of swarm/task_access.h must do. Link
// swarm_executor_access_conformance, and instantiate the suites of the interfaces that the executor
// offers, with the factory of ExecutorSuite:
//
//   INSTANTIATE_TEST_SUITE_P(Mine, ExecSuite, testing::Values(ExecutorFactory{"mine", &Make}));
//
// The rig must be a ThreadedRig. The suites replace the command that the rig's RunForever sets by
// `sh -c SCRIPT`, and the scripts use POSIX tools. PortsSuite also needs `busybox nc` in the task.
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

  // Sets `task_` to a task that runs the script, with the variable DIR set, and then keeps running
  // until it is stopped.
  void Define(const std::string& script);
  // Starts `task_`, or takes it over if it already runs, and sets `controller_` and `client_`.
  void Start();
  void Start(const std::string& script);
  // Restarts the executor, which takes the task over. If this executor's tasks do not survive a
  // restart, the task is started again.
  void RestartExecutor();

  // A path that, before the test, exists neither in a task nor on the machine.
  const std::string folder_;
  pb::Task task_;
  Controller* controller_ = nullptr;
  std::optional<AccessClient> client_;
};

class ExecSuite : public AccessSuite {};
class FilesSuite : public AccessSuite {
 protected:
  // Starts a task that creates an empty folder and runs the script in it.
  void StartWithFolder(const std::string& script = ":");
};
class PortsSuite : public AccessSuite {};
class UsageSuite : public AccessSuite {};

}  // namespace swarm::conformance

// Instantiates all four suites. Use the macro where the suites' names are visible.
#define SWARM_INSTANTIATE_ACCESS_SUITES(prefix, factories) \
  INSTANTIATE_TEST_SUITE_P(prefix, ExecSuite, factories);  \
  INSTANTIATE_TEST_SUITE_P(prefix, FilesSuite, factories); \
  INSTANTIATE_TEST_SUITE_P(prefix, PortsSuite, factories); \
  INSTANTIATE_TEST_SUITE_P(prefix, UsageSuite, factories)
