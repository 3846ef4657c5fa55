// The fixture that the suites of swarm-executor-conformance share.
#pragma once

#include <gmock/gmock.h>

#include <string>

#include "given_program.h"

namespace swarm::conformance {

// A script that prints "started" once it handles SIGTERM, and "stopped" when it gets that signal.
inline constexpr const char* kStoppable =
    "trap 'echo stopped; exit 5' TERM; echo started; while :; do sleep 0.1; done";

class ProgramFixture : public ExecutorSuite {
 protected:
  ProgramRig& program() { return static_cast<ProgramRig&>(rig()); }
  pb::Task Script(const std::string& script) {
    return TaskOf([&](auto& container) { program().Shell(container, script); });
  }
  Controller& RunToCompletion(const pb::Task& spec) {
    Controller& task = Control(spec);
    Launch(task);
    EXPECT_EQ(Run(task, &Controller::Wait).status, Status::Ok());
    return task;
  }
  Controller& LaunchStoppable() {
    pb::Task spec = Script(kStoppable);
    spec.mutable_spec()->mutable_container()->mutable_stop_grace_period()->set_seconds(3600);
    Controller& task = Control(spec);
    Launch(task);
    EXPECT_TRUE(AskUntil([&] { return !program().ReadAll(task).lines.empty(); }));
    return task;
  }
};

}  // namespace swarm::conformance
