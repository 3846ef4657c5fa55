// Tests the keys of privileges/container_keys.h, CDI and SELinux labels.
#include <gmock/gmock.h>
#include <sys/xattr.h>

#include <random>

#include "../helper/relabel.h"
#include "cdi.h"
#include "oci_rig.h"
#include "selinux.h"
#include "support/process.h"

namespace swarm::executor_oci {
namespace {

using testing::HasSubstr;

// FOLDER stands for the folder of the file.
constexpr const char* kCdiFile = R"(cdiVersion: 0.7.0
kind: nvidia.com/gpu
containerEdits:
  env: [DRIVER=1]
  mounts: [{hostPath: FOLDER/library, containerPath: /lib/driver, options: [ro, bind]}]
  hooks: [{hookName: createRuntime, path: /bin/sh, args: [sh, -c, echo hook >> FOLDER/library]}]
devices:
  - name: "0"
    containerEdits: {deviceNodes: [{path: /dev/gpu0, hostPath: /dev/zero}], additionalGids: [77]}
  - name: all
    containerEdits: {deviceNodes: [{path: /dev/gpus, type: c, major: 1, minor: 3, fileMode: 438}]}
)";

class ContainerKeysTest : public RuntimeFixture {
 protected:
  void Configure() {
    rig_.options().allowance = *privileges::Allowance::Parse({"all"});
    rig_.options().cdi_dirs = {rig_.folder() + "/cdi"};
    rig_.options().runtimes = {"other=runc"};
    rig_.Restart();
  }
  void Key(const std::string& member, const std::string& value) {
    Label("swarm.container." + member, value);
  }
};
SWARM_WITH_EACH_RUNTIME(ContainerKeysTest);

TEST_P(ContainerKeysTest, TheHostsNamespacesNeedTheNodesPermission) {
  std::string script;
  std::string wanted;
  for (const std::string type : {"pid", "ipc", "uts", "cgroup"}) {
    Key(type, "host");
    script += "busybox readlink /proc/self/ns/" + type + ";";
    wanted += std::filesystem::read_symlink("/proc/self/ns/" + type).string() + "\n";
  }
  EXPECT_THAT(FailureOf("true"), HasSubstr("does not allow tasks to have host-namespace:"));
  Configure();
  EXPECT_EQ(OutputOf(script), wanted);
}

TEST_P(ContainerKeysTest, TheProcessSeesItsKeys) {
  Key("runtime", "missing");
  EXPECT_THAT(FailureOf("true"), HasSubstr("needs the runtime missing"));
  Forget();
  Configure();
  Key("runtime", "other");
  Key("umask", "027");
  Key("domainname", "a.test");
  Key("cpuset", "0");
  Key("cpu_quota", "50000");
  Key("ipc", "none");
  EXPECT_EQ(
      OutputOf("umask; busybox cat /proc/sys/kernel/domainname; busybox nproc; cd /sys/fs/cgroup; "
               "busybox cat cpu.max cpu*/cpu.cfs_quota_us | busybox head -c 5; "
               "busybox grep -c /dev/shm /proc/mounts || true"),
      "0027\na.test\n1\n500000\n");
}

TEST_P(ContainerKeysTest, CdiFilesDescribeDevicesAndGpus) {
  Configure();
  Label("swarm.gpus", "1");
  EXPECT_THAT(FailureOf("true"), HasSubstr("nvidia-ctk cdi generate"));
  Forget();
  const std::string folder = rig_.folder() + "/cdi";
  std::string text = kCdiFile;
  for (std::size_t at = 0; (at = text.find("FOLDER")) != std::string::npos;)
    text.replace(at, 6, folder);
  WriteText(folder + "/gpu.yaml", text);
  WriteText(folder + "/broken.json", "{");
  WriteText(folder + "/library", "");
  Key("cdi_devices", "nvidia.com/gpu=all");
  EXPECT_EQ(
      OutputOf("echo $DRIVER > /dev/gpus; echo $DRIVER; busybox cat /lib/driver; busybox id -G; "
               "busybox head -c 3 /dev/gpu0 | busybox wc -c"),
      "1\nhook\n0 77\n3\n");
  Forget();
  Key("cdi_devices", "nvidia.com/gpu=7");
  EXPECT_THAT(FailureOf("true"),
              testing::AllOf(HasSubstr("CDI device nvidia.com/gpu=7"), HasSubstr("broken.json")));
}

TEST(CdiTest, ADamagedFileGivesAnAnswer) {
  const test::TemporaryFolder folder;
  privileges::Labelled labelled;
  labelled.keys.cdi_devices = {"nvidia.com/gpu=0", "nvidia.com/gpu=all"};
  std::mt19937 random(1);
  constexpr std::string_view kLetters = "[]{}:,-a1 \n*&";
  int found = 0;
  for (int i = 0; i < 500; ++i) {
    std::string text = kCdiFile;
    text.replace(random() % text.size(), random() % 12, 1, kLetters[random() % kLetters.size()]);
    WriteText(folder.path() + "/a.yaml", text);
    found += FindCdiEdits(labelled, {folder.path()}).ok() ? 1 : 0;
  }
  EXPECT_GT(found, 0);
}

TEST(SelinuxTest, OnlyAContainerThatAsksIsConfined) {
  pb::Task task;
  privileges::ContainerKeys keys;
  keys.relabel = {{"/shared", "z"}, {"/private", "Z"}};
  supervisor::Plan plan;
  for (const char* target : {"/shared", "/private", "/other", "/volume"})
    plan.mounts.emplace_back().target = target;
  plan.mounts[3].kind = supervisor::PlanMount::Kind::kVolume;
  EXPECT_EQ(PlanSelinuxLabels(task, keys, {}, &plan), "");
  EXPECT_EQ(plan.mounts[0].label, "system_u:object_r:container_file_t:s0");
  EXPECT_EQ(plan.mounts[1].label, "system_u:object_r:container_file_t:s0:c0,c512");
  EXPECT_EQ(plan.mounts[3].label + plan.container.mount_label, "");

  auto* privileges = task.mutable_spec()->mutable_container()->mutable_privileges();
  privileges->mutable_selinux_context()->set_level("s0:c1,c2");
  EXPECT_EQ(PlanSelinuxLabels(task, keys, {}, &plan), "system_u:system_r:container_t:s0:c1,c2");
  EXPECT_EQ(plan.container.mount_label, plan.mounts[1].label);
  EXPECT_EQ(plan.mounts[2].label, "");
  EXPECT_EQ(plan.mounts[3].label, plan.mounts[0].label);
}

TEST(SelinuxTest, RelabelingFollowsNoLink) {
  SWARM_NEEDS(CAP_SYS_ADMIN);
  const test::TemporaryFolder folder;
  WriteText(folder.path() + "/data/deep/file", "");
  WriteText(folder.path() + "/outside/file", "");
  std::filesystem::create_symlink("../outside", folder.path() + "/data/link");
  const std::string label = "system_u:object_r:container_file_t:s0";
  const auto has_label = [&](const char* path) {
    char text[100] = {};
    return getxattr((folder.path() + path).c_str(), "security.selinux", text, 99) > 0 &&
           text == label;
  };
  ASSERT_EQ(Relabel(folder.path() + "/data", label), "");
  EXPECT_TRUE(has_label("/data"));
  EXPECT_TRUE(has_label("/data/deep/file"));
  EXPECT_FALSE(has_label("/outside") || has_label("/outside/file"));
}

}  // namespace
}  // namespace swarm::executor_oci
