// The audit log with real programs.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <string>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

NodeOptions Simulated() {
  NodeOptions options;
  options.executor = "{use: sim}";
  options.plugins = {"components: [{use: defaults}, {use: access}]"};
  return options;
}

// Returns the output of `swarmctl audit`. `client` has the flags that select a member's socket, or
// an address and a grant's credentials.
std::string Records(const Words& client, const Words& filters) {
  return Good(Execute(
      Words{BuildDirectory() + "/bin/swarmctl"} + client +
      Words{"audit", "--format", "{{.Node}} {{.User}} {{.Method}} {{.Object}} {{.Outcome}}"} +
      filters));
}

TEST(AuditClusterTest, AChangeThroughOneManagerIsSeenFromAnotherAndAfterARestart) {
  TestCluster cluster(Simulated(), AtEnd::kKill);
  for (const char* name : {"n1", "n2", "n3"}) ASSERT_TRUE(cluster.StartNode(name));
  ASSERT_TRUE(cluster.AwaitManagers(3));
  const Words third = {"-s", cluster["n3"].socket()};
  cluster["n1"].GoodCtl(
      {"service", "create", "--name", "web", "--image", "a:1", "--env", "PASSWORD=first-value"});
  // The orchestrator's writes change the version, so the update may conflict and need a retry.
  ASSERT_TRUE(Eventually(
      [&] {
        return cluster["n2"]
                   .Ctl({"service", "update", "web", "--image", "a:2", "--env",
                         "PASSWORD=second-value"})
                   .code == 0;
      },
      60s));

  const std::string history = cluster["n3"].GoodCtl({"service", "history", "web"});
  EXPECT_THAT(history, HasSubstr("    image: a:1 → a:2\n"));
  EXPECT_THAT(history, HasSubstr("    environment: changed PASSWORD\n"));
  const auto both = ContainsRegex(
      "^n1 socket[^ ]* CreateService web ok\n(.* failed\n)*n2 socket[^ ]* UpdateService web ok\n$");
  EXPECT_THAT(Records(third, {"--object", "web"}), both)
      << "a forwarded call is recorded only once";
  EXPECT_THAT(Records(third, {}), HasSubstr("nobody IssueNodeCertificate"));
  EXPECT_THAT(cluster["n2"].log(), ContainsRegex("method=UpdateService kind=service name=web"));
  const std::string files = cluster["n2"].state() + "/audit/changes-*";
  EXPECT_EQ(Shell({}, "stat -c %a " + files), "600\n");
  EXPECT_THAT(Shell({}, "cat " + files), Not(HasSubstr("-value")));

  ASSERT_TRUE(cluster["n2"].Stop());
  const Finished partial = cluster["n3"].Ctl({"audit", "--object", "web"});
  EXPECT_THAT(partial.out, HasSubstr("CreateService"));
  EXPECT_THAT(partial.err, HasSubstr("the records of manager n2 are missing: it does not answer"));
  ASSERT_TRUE(cluster["n2"].StartAsEntered());
  EXPECT_TRUE(
      Eventually([&] { return testing::Value(Records(third, {"--object", "web"}), both); }, 60s));
}

TEST(AuditClusterTest, ADeployerSeesItsStacksOnlyAndItsRefusalsAreRecorded) {
  TestCluster cluster(Simulated(), AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("n1"));
  TestNode& manager = cluster["n1"];
  const std::string folder = manager.folder() / "ci";
  manager.GoodCtl(
      {"access", "grant", "ci", "--role", "deployer", "--stack", "shop", "--out", folder});
  const Words deployer = {"-s", "tcp://" + manager.address(), "--credentials", folder};
  const auto create = [](const Words& client, const std::string& stack, const std::string& name) {
    return Execute(Words{BuildDirectory() + "/bin/swarmctl"} + client +
                   Words{"service", "create", "--name", stack + "_" + name, "--image", "any",
                         "--label", "com.docker.stack.namespace=" + stack})
        .code;
  };
  const Words admin = {"-s", manager.socket()};
  EXPECT_EQ(create(deployer, "shop", "web"), 0);
  EXPECT_EQ(create(admin, "bank", "db"), 0);
  EXPECT_NE(create(deployer, "bank", "web"), 0);
  EXPECT_EQ(Records(deployer, {}), "n1 grant:ci CreateService shop_web ok\n");
  EXPECT_THAT(Records(admin, {"--refused"}),
              HasSubstr("grant:ci CreateService bank_web refused\n"));

  manager.GoodCtl({"access", "revoke", "ci"});
  EXPECT_NE(
      Execute(Words{BuildDirectory() + "/bin/swarmctl"} + deployer + Words{"service", "ls"}).code,
      0);
  EXPECT_THAT(Records(admin, {"--user", "ci", "--limit", "1"}), ContainsRegex("List.* refused\n"));
  EXPECT_THAT(Records(admin, {"--object", "ci"}),
              ContainsRegex("CreateGrant ci ok\n(.*\n)*.*RevokeGrant ci ok\n"));
}

TEST(AuditClusterTest, OnAFullDiskCallsSucceedAndLostRecordsAreReported) {
  if (const auto reason = TestCluster::NoHosts()) GTEST_SKIP() << *reason;
  const TemporaryFolder folder;
  const std::string disk = folder / "disk";
  std::filesystem::create_directory(disk);
  NodeOptions options = Simulated();
  options.plugins = {"components: [{use: defaults}, {use: audit, folder: '" + disk + "'}]"};
  options.prefix = {
      "unshare",
      "--mount",
      "sh",
      "-c",
      R"(mount -t tmpfs -o size=64k audit "$0" && head -c 64k /dev/zero > "$0/filler" &&
                       printf $$ > "$0.pid" && exec "$@")",
      disk};
  TestCluster cluster(options, AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("n1"));
  TestNode& manager = cluster["n1"];
  manager.GoodCtl({"service", "create", "--name", "first", "--image", "any"});
  EXPECT_THAT(manager.GoodCtl({"audit"}), ContainsRegex("[0-9] records of changes are missing"));
  EXPECT_THAT(manager.log(), HasSubstr("the audit log cannot be written"));

  ASSERT_TRUE(
      std::filesystem::remove("/proc/" + ReadText(disk + ".pid") + "/root" + disk + "/filler"));
  manager.GoodCtl({"service", "create", "--name", "second", "--image", "any"});
  const std::string records = Records({"-s", manager.socket()}, {});
  EXPECT_THAT(records, HasSubstr("CreateService second ok"));
  EXPECT_THAT(records, HasSubstr("RecordsLost"));
  EXPECT_THAT(records, Not(HasSubstr("first")));
}

TEST(AuditClusterTest, ARollbackByTheOrchestratorIsInTheHistory) {
  TestCluster cluster;
  ASSERT_TRUE(cluster.StartNode("n1"));
  TestNode& manager = cluster["n1"];
  manager.GoodCtl({"service", "create", kAsProcess, "--name", "web", "--image", "any", "--args",
                   "sleep,3600", "--update-on-failure", "rollback", "--wait"});
  manager.GoodCtl({"service", "update", "web", "--args", "false"});
  std::string history;
  EXPECT_TRUE(Eventually(
      [&] {
        history = manager.Ctl({"service", "history", "web"}).out;
        return history.contains("automation:orchestrator");
      },
      60s));
  EXPECT_THAT(history, ContainsRegex("Rollback\n +update rolled back.*\n.*false → sleep 3600"));
}

}  // namespace
}  // namespace swarm::test
