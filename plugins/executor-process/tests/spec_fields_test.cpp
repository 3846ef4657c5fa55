#include <gtest/gtest.h>

#include "executor_fields.h"
#include "process_setup.h"
#include "setup_text.h"
#include "support/process.h"

namespace swarm::executor_process {
namespace {

TEST(SpecFieldsTest, EachIsAppliedRefusedReportedOrLeftOut) {
  const test::TemporaryFolder groups;
  const NodeRules rules = supervisor::RulesOfRoot(groups.path());
  const auto outcome = [&rules](const pb::Task& task) {
    const auto setup = executor_process::SetUp(task, rules);
    return setup.ok() ? supervisor::SetupText(*setup) : "refused: " + setup.status().message();
  };
  EXPECT_TRUE(test::ExecutorCoversEveryField(
      outcome,
      {{"task.container.image", "a process has no image"},
       {"task.container.labels", "the executor checks the labels swarm.* before the setup"},
       {"task.container.init", "the supervisor always reaps orphans"},
       {"task.container.isolation", "`process` is the default, and `hyperv` is refused"},
       {"task.container.privileges.apparmor", "no profile is applied that could be disabled"},
       {"task.container.privileges.selinux_context.disable", "no label is applied"},
       {"task.container.privileges.seccomp",
        "there is no filter, and the mode `custom` is refused"},
       {"task.container.mounts.bind_options.readonlyforcerecursive", "that is the default"}}));
}

}  // namespace
}  // namespace swarm::executor_process
