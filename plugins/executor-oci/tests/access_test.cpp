// Commands, copies and usage of containers, beyond what the conformance suites ask.
#include <gmock/gmock.h>

#include "conformance/access_suite.h"
#include "oci_rig.h"

namespace swarm::executor_oci {
namespace {

using conformance::AccessClient;
using conformance::ExecSuite;
using conformance::FilesSuite;
using conformance::MakeTar;
using conformance::PortsSuite;
using conformance::ReadTar;
using conformance::UsageSuite;

std::vector<conformance::ExecutorFactory> EachRuntime() {
  if (!supervisor::OwnPermissions().Has(CAP_SYS_ADMIN)) return {};
  const auto factory = [](const char* runtime) {
    OciOptions options;
    options.runtime = runtime;
    return conformance::ExecutorFactory{runtime,
                                        [options] { return std::make_unique<OciRig>(options); }};
  };
  return {factory("crun"), factory("runc")};
}
SWARM_INSTANTIATE_ACCESS_SUITES(Oci, testing::ValuesIn(EachRuntime()));

class OciAccessTest : public RuntimeFixture {
 protected:
  AccessClient Started() {
    Make([&](pb::ContainerSpec& c) { rig_.RunForever(c); });
    const StepResult started = StartUp();
    EXPECT_TRUE(started.status.ok()) << started.status;
    AccessClient client(rig_, *controller_);
    // The runtime's `start` may end before the init program has run the command.
    EXPECT_TRUE(conformance::AskUntil([&] { return client.Shell("pidof sleep").exit_code == 0; }));
    return client;
  }
};
SWARM_WITH_EACH_RUNTIME(OciAccessTest);

TEST_P(OciAccessTest, ACommandIsConfinedLikeTheTask) {
  container().set_user("web");
  container().mutable_privileges()->set_no_new_privileges(true);
  AccessClient client = Started();
  const auto rights = [&](const std::string& process) {
    return client
        .Shell("cd /proc/" + process +
               "; grep -E '^(Uid|Gid|Groups|Cap|Seccomp:|NoNewPrivs)' status; cat cgroup limits;"
               "for name in mnt pid net ipc uts cgroup; do readlink ns/$name; done")
        .output;
  };
  const std::string own = rights("$$");
  EXPECT_THAT(own, testing::HasSubstr("Uid:\t33\t"));
  EXPECT_THAT(own, testing::HasSubstr("Seccomp:\t2"));
  EXPECT_THAT(own, testing::HasSubstr("mnt:["));
  EXPECT_EQ(own, rights("1"));
  EXPECT_EQ(client.Shell("echo $HOME > /dev/stdout").output, "/srv\n");

  ExecOptions other;
  other.user = "root:logs";
  EXPECT_EQ(client.Shell("id -u; id -g; grep CapEff /proc/$$/status", other).output,
            "0\n55\nCapEff:\t00000000080020eb\n");
  other.user = "absent";
  EXPECT_THAT(client.Shell("true", other).status.message(),
              testing::HasSubstr("unable to find user absent"));
}

TEST_P(OciAccessTest, ACommandEndsThoughItsChildKeepsTheOutputOpen) {
  const auto ended = Started().Shell("sleep 3600 & echo started; exit 4");
  EXPECT_EQ(ended.output, "started\n");
  EXPECT_EQ(ended.exit_code, 4);
}

TEST_P(OciAccessTest, ACopySeesTheMountsAndKeepsToTheirFlags) {
  WriteText(rig_.folder() + "/source/file", "bound");
  AddMount(pb::Mount::BIND, rig_.folder() + "/source", "/bound").set_readonly(true);
  AddMount(pb::Mount::TMPFS, "", "/memory");
  AccessClient client = Started();
  const std::string archive = MakeTar({{"file", '0', "new", 0600, 33}, {"same", '1', "file"}});
  EXPECT_TRUE(client.Complete(client.WriteFiles("/memory"), archive).status.ok());
  EXPECT_EQ(client.Shell("stat -c '%u %a %h' /memory/file").output, "33 600 2\n");
  EXPECT_THAT(client.Complete(client.WriteFiles("/bound"), archive).status.message(),
              testing::HasSubstr("Read-only file system"));
  const auto all = client.Complete(client.ReadFiles("/"));
  ASSERT_TRUE(all.status.ok()) << all.status;
  auto entries = ReadTar(all.output);
  EXPECT_EQ(entries["bound/file"].data, "bound");
  EXPECT_EQ(entries["memory/file"].owner, 33U);
  EXPECT_EQ(entries["dev/zero"].type, '3');
  EXPECT_FALSE(entries.contains("proc/1"));
}

TEST_P(OciAccessTest, ACopyNeedsNoProgramAndLinksStayInTheContainer) {
  const std::string outside = rig_.folder() + "/outside";
  WriteText(outside + "/file", "of the machine");
  const std::string layer = rig_.AddLayer();
  WriteText(layer + outside + "/file", "of the container");
  std::filesystem::create_symlink(outside, layer + "/absolute");
  std::filesystem::create_symlink("../../../../../../../../.." + outside, layer + "/relative");
  std::filesystem::create_symlink("/proc/1/root" + outside, layer + "/through-proc");
  AccessClient client = Started();
  ASSERT_EQ(client.Shell("rm -r /bin").exit_code, 0);
  for (const std::string link : {"absolute", "relative", "through-proc"}) {
    const auto read = client.Complete(client.ReadFiles("/" + link + "/file"));
    // The copy may lack the right to look into the container's processes.
    if (link == "through-proc" && read.status.code() == Code::kPermissionDenied) continue;
    EXPECT_EQ(ReadTar(read.output)["file"].data, "of the container") << link << read.status;
    const std::string archive = MakeTar({{link + "/new", '0', link}});
    EXPECT_TRUE(client.Complete(client.WriteFiles("/"), archive).status.ok()) << link;
    EXPECT_EQ(client.StatPath(outside + "/new")->size, static_cast<std::int64_t>(link.size()));
  }
  EXPECT_FALSE(std::filesystem::exists(outside + "/new"));
  EXPECT_EQ(client.Complete(client.WriteFiles("/"), MakeTar({{"disk", '4'}})).status.code(),
            Code::kPermissionDenied);
}

TEST_P(OciAccessTest, UsageHasTheMemoryLimitAndTheContainersNetwork) {
  task_.mutable_spec()->mutable_resources()->mutable_limits()->set_memory_bytes(64 << 20);
  const auto usage = Started().Usage();
  ASSERT_TRUE(usage.ok()) << usage.status();
  EXPECT_EQ(usage->memory_limit_bytes, 64U << 20);
  EXPECT_TRUE(usage->network_received_bytes.has_value());
}

}  // namespace
}  // namespace swarm::executor_oci
