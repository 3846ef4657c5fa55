// Tests what the kernel lets a container do under the seccomp filter and the AppArmor profile.
#include <gmock/gmock.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>

#include "base/child_process.h"
#include "base/encoding.h"
#include "conformance/access_client.h"
#include "oci_rig.h"
#include "seccomp_compiler.h"
#include "seccomp_profile.h"

namespace swarm::executor_oci {
namespace {

constexpr int kPasses = EDOM;

class CompiledFilter {
 public:
  explicit CompiledFilter(const std::string& profile,
                          const std::vector<std::string>& capabilities = {})
      : program_(*base::DecodeBase64(CompileSeccomp(*DefaultSeccomp(profile, capabilities)))) {}

  // Returns the errno with which the filter denies the call, or kPasses if it allows the call. A
  // second filter returns kPasses, so the system call never runs.
  int Verdict(unsigned call, long first = 0, long third = 0) {
    sock_filter stop[] = {BPF_STMT(BPF_LD | BPF_W | BPF_ABS, 0),
                          BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1),
                          BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | kPasses),
                          BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)};
    const sock_fprog filters[] = {
        {4, stop},
        {static_cast<unsigned short>(program_.size() / sizeof(sock_filter)),
         reinterpret_cast<sock_filter*>(program_.data())}};
    const pid_t child = fork();
    if (child == 0) {
      prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
      for (const sock_fprog& filter : filters) {
        if (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) != 0) _exit(255);
      }
      syscall(call, first, 0L, third);
      syscall(SYS_exit_group, errno);
    }
    const int status = base::WaitForChild(child);
    return WEXITSTATUS(status);
  }

 private:
  std::string program_;
};

CompiledFilter OperatorsFilter(const std::string& rules) {
  return CompiledFilter(R"({"defaultAction": "SCMP_ACT_ERRNO", "syscalls": [
      {"names": ["exit_group"], "action": "SCMP_ACT_ALLOW"},)" +
                        rules + "]}");
}

TEST(SeccompFilterTest, TheDefaultIsDockers) {
  const std::string profile = *DockersSeccompProfile(test::ReadText(kDistributionsSeccompProfile));
  CompiledFilter plain(profile);
  for (const unsigned call : {SYS_vmsplice, SYS_io_pgetevents, SYS_futex_waitv, SYS_clone})
    EXPECT_EQ(plain.Verdict(call), kPasses) << call;
  for (const unsigned call : {SYS_bpf, SYS_keyctl, SYS_io_uring_setup, SYS_setns, SYS_syslog})
    EXPECT_EQ(plain.Verdict(call), EPERM) << call;
  for (const int family : {AF_UNIX, AF_INET6, AF_NETLINK, AF_NFC, AF_XDP})
    EXPECT_EQ(plain.Verdict(SYS_socket, family, 9), kPasses) << family;
  for (const long family : {AF_ALG, AF_VSOCK}) {
    EXPECT_EQ(plain.Verdict(SYS_socket, family), EPERM);
    // The kernel ignores the upper 32 bits of the argument.
    EXPECT_NE(plain.Verdict(SYS_socket, family | 1L << 32), kPasses);
  }
  EXPECT_EQ(plain.Verdict(SYS_clone, CLONE_NEWUSER | SIGCHLD), EPERM);
  EXPECT_EQ(plain.Verdict(SYS_clone3), ENOSYS);
  CompiledFilter bpf(profile, {"CAP_BPF"});
  EXPECT_EQ(bpf.Verdict(SYS_bpf), kPasses);
  EXPECT_EQ(bpf.Verdict(SYS_perf_event_open), EPERM);
  CompiledFilter admin(profile, {"CAP_SYS_ADMIN"});
  for (const unsigned call : {SYS_bpf, SYS_syslog, SYS_quotactl_fd, SYS_clone, SYS_clone3})
    EXPECT_EQ(admin.Verdict(call, CLONE_NEWUSER), kPasses) << call;
}

TEST(SeccompFilterTest, AnOperatorsProfileIsOnlyNarrowed) {
  CompiledFilter listed = OperatorsFilter(R"({"names": ["clone3"], "action": "SCMP_ACT_ALLOW"},
      {"names": ["socket"], "action": "SCMP_ACT_ALLOW", "args": [
        {"index": 0, "value": 16, "op": "SCMP_CMP_NE"}, {"index": 2, "value": 0, "op": "SCMP_CMP_EQ"}]},
      {"names": ["socket"], "action": "SCMP_ACT_ERRNO", "errnoRet": 22, "args": [
        {"index": 0, "value": 10, "op": "SCMP_CMP_EQ"}]})");
  EXPECT_EQ(listed.Verdict(SYS_socket, AF_INET), kPasses);
  EXPECT_EQ(listed.Verdict(SYS_socket, AF_INET, 132), EPERM);
  EXPECT_EQ(listed.Verdict(SYS_socket, AF_INET6), EINVAL);
  for (const int family : {AF_NETLINK, AF_ALG, AF_VSOCK})
    EXPECT_EQ(listed.Verdict(SYS_socket, family), EPERM) << family;
  EXPECT_EQ(listed.Verdict(SYS_clone), EPERM);
  EXPECT_EQ(listed.Verdict(SYS_vmsplice), EPERM);

  // The distribution's profile denies one protocol of netlink.
  CompiledFilter copied(test::ReadText(kDistributionsSeccompProfile));
  EXPECT_EQ(copied.Verdict(SYS_socket, AF_NETLINK), kPasses);
  EXPECT_EQ(copied.Verdict(SYS_socket, AF_NETLINK, 9), EINVAL);
  EXPECT_EQ(copied.Verdict(SYS_socket, AF_ALG), EPERM);
}

class AppArmorTest : public RuntimeFixture {
 protected:
  static constexpr const char* kConfined = "swarmd-default (enforce)\n";

  void SetUp() override {
    // These cases unload the profile, which would unconfine the containers of a real machine.
    if (getenv("SWARM_APPARMOR") == nullptr) GTEST_SKIP() << "this machine is not the emulated one";
  }
  std::string Profile() {
    std::string out = OutputOf("cat /proc/self/attr/current");
    Forget();
    return out;
  }
  static bool Unload() {
    return supervisor::WriteFile("/sys/kernel/security/apparmor/.remove", "swarmd-default");
  }
};
INSTANTIATE_TEST_SUITE_P(DebiansKernel, AppArmorTest, testing::Values("crun", "runc"));

TEST_P(AppArmorTest, ConfinesTheContainerItsHealthCheckAndItsCommands) {
  container().add_capability_add("SYS_ADMIN");
  container().mutable_privileges()->set_no_new_privileges(true);
  auto& check = *container().mutable_healthcheck();
  check.add_test("CMD-SHELL");
  check.add_test("test -s /probe || cat /proc/self/attr/current > /probe");
  check.mutable_interval()->set_seconds(2);
  MakeShell("exec sleep 3600");
  ASSERT_TRUE(StartUp().status.ok());
  const auto done = conformance::AccessClient(rig_, *controller_).Shell(R"(
      cat /proc/1/attr/current /probe /proc/self/attr/current
      mount -t tmpfs none /etc || echo no mounts
      echo 1000 > /proc/self/oom_score_adj && kill -0 1 && readlink /proc/1/cwd)");
  EXPECT_EQ(done.output, std::string(kConfined) + kConfined + kConfined + "no mounts\n/\n")
      << done.errors;
}

TEST_P(AppArmorTest, SomeContainersStayUnconfined) {
  rig_.options().allowance = *privileges::Allowance::Parse({"privileged"});
  rig_.Restart();
  Label("swarm.privileged", "true");
  EXPECT_EQ(Profile(), "unconfined\n");
  container().clear_labels();
  container().mutable_privileges()->mutable_apparmor()->set_mode(
      pb::Privileges::AppArmorOpts::DISABLED);
  EXPECT_EQ(Profile(), "unconfined\n");
  container().clear_privileges();
  container().add_capability_add("SYS_ADMIN");
  EXPECT_EQ(Profile(), kConfined);
}

TEST_P(AppArmorTest, TheProfileIsLoadedAgainAndContainersRunIfThatFails) {
  ASSERT_TRUE(Unload());
  EXPECT_EQ(Profile(), kConfined);
  ASSERT_TRUE(Unload());
  ASSERT_EQ(mount("/bin/false", "/sbin/apparmor_parser", nullptr, MS_BIND, nullptr), 0);
  EXPECT_EQ(Profile(), "unconfined\n");
  EXPECT_EQ(umount2("/sbin/apparmor_parser", MNT_DETACH), 0);
}

}  // namespace
}  // namespace swarm::executor_oci
