// The fields of a service and of its image, as the container's process sees them.
#include <gmock/gmock.h>

#include "base/oom_score.h"
#include "conformance/access_client.h"
#include "oci_rig.h"
#include "task_io/processes.h"

namespace swarm::executor_oci {
namespace {

using testing::HasSubstr;

class FieldsTest : public RuntimeFixture {};
SWARM_WITH_EACH_RUNTIME(FieldsTest);
// These cases also run in an emulated machine with Debian's kernel, which has only cgroup v2.
INSTANTIATE_TEST_SUITE_P(DebiansKernel, FieldsTest, testing::Values("crun"));

TEST_P(FieldsTest, TheImageSuppliesDefaultsForUnsetFields) {
  config().entrypoint = {"sh", "-c", "echo $0 $A $B $HOME; pwd; id; hostname; cat /etc/hostname"};
  config().cmd = {"argument"};
  config().env = {"A=image", "B=image"};
  config().user = "web";
  config().working_dir = "/not/there";
  Make([](pb::ContainerSpec& c) { c.add_env("B=service"); });
  ASSERT_TRUE(RunToEnd().status.ok()) << Output(true);
  EXPECT_EQ(Output(),
            "argument image service /srv\n/not/there\nuid=33(web) gid=44(web) "
            "groups=44(web),55(logs)\ntask\ntask\n");
}

TEST_P(FieldsTest, UsersAndGroupsAreThoseOfTheImage) {
  container().set_user("web:audio");
  container().add_groups("777");
  EXPECT_EQ(OutputOf("id -u; id -G; echo again > /dev/stdout"), "33\n29 777\nagain\n");
  Forget();
  container().set_user("1000650000");
  EXPECT_EQ(OutputOf("id -u; id -g"), "1000650000\n0\n");
  Forget();
  container().set_user("nobody");
  EXPECT_EQ(FailureOf("true"),
            "unable to find user nobody: the image's /etc/passwd has no such entry");
}

TEST_P(FieldsTest, TheMachinesNullDeviceKeepsItsOwner) {
  container().set_user("4242");
  pb::HealthConfig& check = *container().mutable_healthcheck();
  for (const char* word : {"CMD-SHELL", "true"}) check.add_test(word);
  check.mutable_interval()->set_nanos(1'000'000);
  Make([&](pb::ContainerSpec& c) { rig_.RunForever(c); });
  ASSERT_TRUE(StartUp().status.ok());
  struct stat null{};
  ASSERT_EQ(stat("/dev/null", &null), 0);
  EXPECT_NE(null.st_uid, 4242u);
}

TEST_P(FieldsTest, ItIsIsolated) {
  EXPECT_EQ(OutputOf(R"(echo $$; ls /sys/class/net; grep -E 'CapEff|Seccomp:' /proc/self/status
      try() { "$@" > /dev/null 2>&1 && echo "allowed: $*"; }
      try unshare -U true; try mount -t tmpfs none /bin; try sh -c 'echo 1 > /proc/sys/vm/drop_caches'
      try mkdir /sys/fs/cgroup/pids/x; mknod /kmsg c 1 11; try sh -c ': < /kmsg'
      wc -c < /proc/keys; ls /sys/firmware | wc -l)"),
            "1\nlo\nCapEff:\t00000000080020eb\nSeccomp:\t2\n0\n0\n");
}

TEST_P(FieldsTest, CapabilitiesAndFiltersCanBeChanged) {
  container().add_capability_drop("ALL");
  container().add_capability_add("SYS_ADMIN");
  container().mutable_privileges()->set_no_new_privileges(true);
  EXPECT_EQ(OutputOf("grep -E 'CapBnd|NoNewPrivs' /proc/self/status; unshare -u echo own"),
            "CapBnd:\t0000000000200000\nNoNewPrivs:\t1\nown\n");
  Forget();
  auto& seccomp = *container().mutable_privileges()->mutable_seccomp();
  seccomp.set_mode(pb::Privileges::SeccompOpts::UNCONFINED);
  EXPECT_EQ(OutputOf("grep Seccomp: /proc/self/status"), "Seccomp:\t0\n");
  Forget();
  seccomp.set_mode(pb::Privileges::SeccompOpts::CUSTOM);
  seccomp.set_profile(R"({"defaultAction": "SCMP_ACT_ALLOW",
      "syscalls": [{"names": ["mkdir", "mkdirat"], "action": "SCMP_ACT_ERRNO"}]})");
  EXPECT_THAT(OutputOf("mkdir /x 2>&1; true"), HasSubstr("Operation not permitted"));
}

TEST_P(FieldsTest, LimitsAndSysctlsApply) {
  auto& limit = *container().add_ulimits();
  limit.set_name("nofile");
  limit.set_soft(100);
  limit.set_hard(200);
  container().set_oom_score_adj(300);
  container().set_pidslimit(50);
  (*container().mutable_sysctls())["net.core.somaxconn"] = "77";
  EXPECT_EQ(
      OutputOf("ulimit -n; ulimit -Hn; cd /proc; cat self/oom_score_adj sys/net/core/somaxconn "
               "sys/net/ipv4/ip_unprivileged_port_start; cd /sys/fs/cgroup; cat pids.max "
               "pids/pids.max; true"),
      "100\n200\n" + std::to_string(base::TaskOomScore(300)) + "\n77\n0\n50\n");
}

TEST_P(FieldsTest, ATaskDoesNotInheritTheSupervisorsOomScore) {
  EXPECT_EQ(OutputOf("cat /proc/self/oom_score_adj"), std::to_string(base::TaskOomScore(0)) + "\n");
}

TEST_P(FieldsTest, UsageComesFromTheControlGroups) {
  task_.mutable_spec()->mutable_resources()->mutable_limits()->set_memory_bytes(64 << 20);
  // Only a cgroup counts these 16 MiB, because they belong to no process.
  AddMount(pb::Mount::TMPFS, "", "/memory");
  MakeShell("busybox dd if=/dev/zero of=/memory/file bs=1M count=16; echo full; exec sleep 3600");
  ASSERT_TRUE(StartUp().status.ok());
  ASSERT_TRUE(conformance::AskUntil([&] { return Output() == "full\n"; })) << Output(true);
  const auto usage = conformance::AccessClient(rig_, *controller_).Usage();
  ASSERT_TRUE(usage.ok()) << usage.status();
  EXPECT_EQ(usage->memory_limit_bytes, 64U << 20);
  EXPECT_GE(usage->memory_bytes, 16U << 20);
  EXPECT_LT(usage->memory_bytes, 32U << 20);
  EXPECT_EQ(usage->processes, 1U);
  // Filling that memory takes more than a millisecond, so this checks the unit.
  EXPECT_GT(usage->cpu_nanos, 1'000'000U);
}

TEST_P(FieldsTest, RunningOutOfMemoryIsReported) {
  task_.mutable_spec()->mutable_resources()->mutable_limits()->set_memory_bytes(32 << 20);
  EXPECT_EQ(FailureOf("exec busybox dd if=/dev/zero of=/dev/null bs=200M count=1"),
            "task: non-zero exit (137): out of memory, its limit is 32 MiB");
  Forget();
  EXPECT_THAT(FailureOf("busybox dd if=/dev/zero of=/dev/null bs=200M count=1; exit 3"),
              HasSubstr("(3): one of its processes was killed earlier: out of memory"));
}

TEST_P(FieldsTest, AUsersKillIsNotBlamedOnMemory) {
  task_.mutable_spec()->mutable_resources()->mutable_limits()->set_memory_bytes(32 << 20);
  MakeShell("busybox dd if=/dev/zero of=/dev/null bs=200M count=1; echo on; exec sleep 3600");
  ASSERT_TRUE(StartUp().status.ok());
  ASSERT_TRUE(conformance::AskUntil([&] { return Output() == "on\n"; }));
  auto& processes = dynamic_cast<task_io::TaskProcesses&>(*controller_);
  processes.ListProcesses([first = View().record.process](const Result<std::vector<int>>& all) {
    EXPECT_THAT(*all, testing::ElementsAre(first));
  });
  processes.Signal(65, [](const Status& sent) { EXPECT_EQ(sent.code(), Code::kInvalidArgument); });
  processes.Signal(9, [](const Status& sent) { EXPECT_TRUE(sent.ok()); });
  EXPECT_THAT(Run(&Controller::Wait).status.message(), HasSubstr("(137): one of its processes"));
}

TEST_P(FieldsTest, TerminalAndInit) {
  container().set_tty(true);
  container().mutable_init()->set_value(true);
  EXPECT_EQ(OutputOf("tty; echo $TERM $PPID >&2"), "/dev/pts/0\r\nxterm 1\r\n");
}

TEST_P(FieldsTest, DevicesAndPrivilegesNeedTheNodesPermission) {
  Label("swarm.devices", "/dev/kmsg:/dev/log:w");
  EXPECT_THAT(FailureOf("true"),
              HasSubstr("this node does not allow tasks to have device:/dev/kmsg"));
  rig_.options().allowance = *privileges::Allowance::Parse({"all"});
  rig_.Restart();
  EXPECT_EQ(OutputOf("(: > /dev/log) && echo writes; (: < /dev/log) || echo no reading"),
            "writes\nno reading\n");
  Forget();
  Label("swarm.devices", "/dev/no-such-device");
  EXPECT_THAT(FailureOf("true"), HasSubstr("this node has no device /dev/no-such-device"));
  Forget();
  container().clear_labels();
  Label("swarm.privileged", "true");
  EXPECT_EQ(OutputOf("mount -t tmpfs none /etc && ls /dev/kmsg; grep Seccomp: /proc/self/status"),
            "/dev/kmsg\nSeccomp:\t0\n");
}

TEST_P(FieldsTest, AContainerWithoutNetworksIsConnectedBeforeItsCommandBegins) {
  rig_.networks.connect = [](const ConnectRequest& request) {
    EXPECT_NE(std::filesystem::read_symlink(request.network_namespace),
              std::filesystem::read_symlink("/proc/self/ns/net"));
    return ConnectedTask{{"169.254.64.2/18"}, "nameserver 127.0.0.11\n", {}};
  };
  container().add_hosts("10.1.1.1 db");
  EXPECT_EQ(OutputOf("tail -2 /etc/hosts; cat /etc/resolv.conf"),
            "10.1.1.1 db\n169.254.64.2\ttask\nnameserver 127.0.0.11\n");
  EXPECT_THAT(rig_.networks.calls(), testing::IsSupersetOf({"connect task", "disconnect task"}));
}

TEST_P(FieldsTest, TheHostNetworkUsesTheMachinesNamespace) {
  task_.add_networks()->mutable_network()->mutable_spec()->mutable_annotations()->set_name("host");
  EXPECT_EQ(OutputOf("readlink /proc/self/ns/net"),
            std::filesystem::read_symlink("/proc/self/ns/net").string() + "\n");
  EXPECT_THAT(rig_.networks.calls(), testing::IsEmpty());
}

TEST_P(FieldsTest, TheImagesHealthCheckRunsInTheContainer) {
  pb::HealthConfig& check = config().healthcheck.emplace();
  check.add_test("CMD-SHELL");
  check.add_test(
      "echo $(id -u) $(cat /proc/self/oom_score_adj /mnt/state); [ $(cat /mnt/state) = good ]");
  check.set_retries(1);
  container().mutable_healthcheck()->mutable_interval()->set_nanos(20'000'000);
  container().set_user("web");
  WriteText(rig_.folder() + "/mnt/state", "good");
  AddMount(pb::Mount::BIND, rig_.folder() + "/mnt", "/mnt");
  Make([&](pb::ContainerSpec& c) { rig_.RunForever(c); });
  ASSERT_TRUE(StartUp().status.ok());
  WriteText(rig_.folder() + "/mnt/next", "bad");
  std::filesystem::rename(rig_.folder() + "/mnt/next", rig_.folder() + "/mnt/state");
  EXPECT_THAT(
      Run(&Controller::Wait).status.message(),
      testing::StartsWith("unhealthy container; the last health check said: exit code 1: 33 " +
                          std::to_string(base::TaskOomScore(0)) + " "));
}

TEST_P(FieldsTest, AHealthCheckThatHangsIsKilled) {
  pb::HealthConfig& check = *container().mutable_healthcheck();
  for (const char* word : {"CMD", "sleep", "999"}) check.add_test(word);
  check.mutable_interval()->set_nanos(1'000'000);
  check.mutable_timeout()->set_nanos(200'000'000);
  check.set_retries(2);
  Make([&](pb::ContainerSpec& c) { rig_.RunForever(c); });
  EXPECT_THAT(StartUp().status.message(), HasSubstr("no answer within 200 ms"));
}

}  // namespace
}  // namespace swarm::executor_oci
