#include <gtest/gtest.h>

#include "container_setup.h"
#include "executor_fields.h"
#include "runtime_spec.h"
#include "setup_text.h"
#include "supervisor/network_files.h"
#include "support/process.h"

namespace swarm::executor_oci {
namespace {

Result<std::string> BundleText(const pb::Task& task, const supervisor::NodeRules& rules,
                               const ContainerHost& host) {
  SWARM_RETURN_IF_ERROR(CheckContainerTask(task, rules, host));
  SWARM_ASSIGN_OR_RETURN(supervisor::TaskSetup setup, SetUpContainer(task, rules));
  SWARM_ASSIGN_OR_RETURN(setup.plan.container, DescribeContainer(task, setup.plan, rules, host));
  return supervisor::SetupText(setup) + supervisor::HostsFile(task, {}) +
         supervisor::ResolvConf(task.spec().container().dns_config(), "", "");
}

TEST(SpecFieldsTest, EachIsAppliedRefusedReportedOrLeftOut) {
  const swarm::test::TemporaryFolder groups;
  const supervisor::NodeRules rules = supervisor::RulesOfRoot(groups.path());
  ContainerHost host;
  host.init = std::string("/bin/init");
  host.seccomp_profile = R"({"defaultAction":"SCMP_ACT_ERRNO","syscalls":[]})";
  const auto outcome = [&](const pb::Task& task) {
    const auto text = BundleText(task, rules, host);
    return text.ok() ? *text : "refused: " + text.status().message();
  };
  EXPECT_TRUE(swarm::test::ExecutorCoversEveryField(
      outcome,
      {{"task.container.image", "the controller asks the plugin images for it"},
       {"task.container.labels", "only the labels swarm.* have an effect"},
       {"task.container.isolation", "`process` is the default, and `hyperv` is refused"},
       {"task.container.privileges.apparmor", "it has an effect only with AppArmor"},
       {"task.container.privileges.selinux_context", "it has an effect only with SELinux"},
       {"task.container.mounts.bind_options.readonlyforcerecursive", "that is the default"}}));
}

}  // namespace
}  // namespace swarm::executor_oci
