// What the suites of the command have in common.
#pragma once

#include <gmock/gmock.h>

#include <string>

#include "given_program.h"

namespace swarm::conformance {

// Says when it can take its stop signal, and then shows that it was alive to get it.
inline constexpr const char* kStoppable =
    "trap 'echo stopped; exit 5' TERM; echo started; while :; do sleep 0.1; done";

class ProgramFixture : public ExecutorSuite {
 protected:
  ProgramRig& program() { return static_cast<ProgramRig&>(rig()); }
  pb::Task Script(const std::string& script) {
    return TaskOf([&](auto& container) { program().Shell(container, script); });
  }
  Controller& RunToItsEnd(const pb::Task& spec) {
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
