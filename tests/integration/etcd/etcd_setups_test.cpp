// Tests managers on real-world etcd setups: with users, behind etcd's proxy, restored, or wrongly
// repaired. A "stranger" is a configured endpoint that belongs to another etcd cluster.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "base/strings.h"
#include "etcd_servers.h"
#include "support/ports.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr char kUnconfirmedLog[] = "Too few endpoints of etcd answer to confirm";

class EtcdSetupsTest : public testing::Test {
 protected:
  // Adds the etcd user of docs/appendix/etcd.md, and returns the settings for that user.
  std::string AddUser(const EtcdServers& etcd) {
    for (const Words& command : std::vector<Words>{
             {"user", "add", "root:root"},
             {"user", "add", "swarmd:right"},
             {"role", "add", "swarmd"},
             {"role", "grant-permission", "swarmd", "--prefix", "readwrite", "/swarmd/v1/"},
             {"user", "grant-role", "swarmd", "swarmd"},
             {"auth", "enable"}}) {
      Good(etcd.Ctl(command));
    }
    WriteText(files_ / "password", "right\n");
    return "user: swarmd, password_file: " + files_ / "password";
  }
  static NodeOptions NodeWithConsensus(const std::string& consensus) {
    return {.executor = "{use: sim}", .plugins = {consensus}, .ctl_timeout = "5s"};
  }
  static std::string EtcdConsensus(const std::string& endpoints, const std::string& more = "") {
    return "consensus: {use: etcd, endpoints: [" + endpoints + "], " + more + "}";
  }
  static std::string Url(const EtcdServers& etcd, int member = 0) {
    return "'" + etcd.urls()[member] + "'";
  }
  // `init` needs a majority of the endpoints. So this creates the cluster on `etcd` alone, and then
  // restarts its manager "a" with all `endpoints`.
  static bool StartAndAddEndpoints(TestCluster& cluster, const EtcdServers& etcd,
                                   const std::string& endpoints) {
    TestNode& a = cluster.AddNodeWith({.name = "a",
                                       .executor = "{use: sim}",
                                       .plugins = {etcd.Consensus()},
                                       .ctl_timeout = "5s"});
    if (!cluster.Enter(a) || !a.Stop()) return false;
    a.Configure("plugins: {executor: [{use: sim}], " + EtcdConsensus(endpoints) + "}\n");
    return a.Start();
  }

  bool Write(const TestNode& node) {
    const std::string label = "n=" + std::to_string(++writes_);
    return node.Ctl({"node", "update", node.name(), "--label", label}).code == 0;
  }
  bool EventuallyWrites(const TestNode& node) {
    return Eventually([&] { return Write(node); }, 60s);
  }
  static bool AwaitLog(const TestNode& node, const std::string& text) {
    return Eventually([&] { return node.log().contains(text); }, 60s);
  }
  static std::string StrangerWarning(const EtcdServers& etcd, int member = 0) {
    return "etcd at " + etcd.urls()[member] + " is a member of the etcd cluster";
  }
  static std::string Keys(const EtcdServers& etcd, int member = 0) {
    return Good(etcd.Ctl({"get", "--prefix", "--keys-only", "/"}, member));
  }
  // Returns whether the leader's key stays unchanged for five seconds. A lease lasts three seconds,
  // so that shows that the lease is renewed.
  static bool KeepsItsLease(const EtcdServers& etcd, const Words& login = {}) {
    std::string key;
    auto since = std::chrono::steady_clock::now();
    const auto outlasts = [&] {
      const auto now = std::chrono::steady_clock::now();
      std::string read =
          Good(etcd.Ctl(login + Words{"get", "-w=fields", "/swarmd/v1/state/leader"}));
      read.erase(0, read.find("\"Key\""));
      if (std::exchange(key, read) != read || read.empty()) since = now;
      return now - since > 5s;
    };
    return Eventually(outlasts, 60s);
  }

  const EtcdOptions quick_logins_{.flags = {"--bcrypt-cost=4"}};
  TemporaryFolder files_;
  int writes_ = 0;
};

TEST_F(EtcdSetupsTest, AUserThatMayNotCompactIsDetectedAtStartup) {
  const EtcdServers etcd(quick_logins_);
  const std::string user = AddUser(etcd);
  // Compaction needs the role root from etcd 3.4.42, 3.5.28 and 3.6.9 on.
  const bool denied = etcd.Ctl({"--user=swarmd:right", "compact", "1"}).code != 0;
  TestCluster cluster({}, AtEnd::kKill);
  const auto add_first_node = [&](const std::string& more) -> TestNode& {
    Good(etcd.Ctl({"--user=root:root", "del", "--prefix", "/swarmd/"}));
    NodeOptions options = NodeWithConsensus(etcd.Consensus(user + more));
    options.ctl_timeout = "";
    return cluster.AddNodeWith(options);
  };
  const std::string cure = "--auto-compaction-retention";

  TestNode& current = add_first_node("");
  ASSERT_TRUE(current.Launch());
  const Finished init = current.Ctl({"init"});
  EXPECT_EQ(init.code != 0, denied);
  EXPECT_EQ(init.err.contains(cure), denied) << init.err;
  current.Kill();

  TestNode& by_the_guide = add_first_node(", compact: false");
  ASSERT_TRUE(by_the_guide.CreateCluster());
  by_the_guide.Kill();
  Good(etcd.Ctl({"--user=root:root", "user", "grant-role", "swarmd", "root"}));
  TestNode& root = add_first_node("");
  ASSERT_TRUE(root.CreateCluster());
  EXPECT_THAT(by_the_guide.log() + root.log(), Not(HasSubstr(cure)));
}

TEST_F(EtcdSetupsTest, AReinstalledEtcdMemberIsSkippedWithAWarning) {
  EtcdServers etcd({.members = 3});
  TestCluster cluster(NodeWithConsensus(etcd.Consensus()), AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("a"));
  TestNode& a = cluster["a"];
  etcd.Reinstall(0);
  ASSERT_TRUE(etcd.AwaitHealth());
  ASSERT_TRUE(EventuallyWrites(a));

  // Without a quorum, the running manager eventually tries the reinstalled etcd member, and waits.
  etcd.Kill(1);
  etcd.Kill(2);
  EXPECT_TRUE(Eventually(
      [&] {
        const std::string said = a.Ctl({"node", "ls"}).err;
        return said.contains(etcd.urls()[0] + " lacks this cluster's log");
      },
      60s));
  etcd.Start(1);
  etcd.Start(2);
  ASSERT_TRUE(EventuallyWrites(a));

  ASSERT_TRUE(a.Stop());
  ASSERT_TRUE(a.Start());
  EXPECT_TRUE(AwaitLog(a, StrangerWarning(etcd)));
  ASSERT_TRUE(cluster.StartNode("b"));
  EXPECT_TRUE(cluster.AwaitManagers(2));
  EXPECT_EQ(Keys(etcd), "");
}

TEST_F(EtcdSetupsTest, ARunningManagerDoesNotMoveToAMemberThatWasRestoredAlone) {
  EtcdServers etcd({.members = 3});
  TestCluster cluster(NodeWithConsensus(etcd.Consensus()), AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("a"));
  TestNode& a = cluster["a"];
  ASSERT_TRUE(EventuallyWrites(a));
  // Freeze the manager, so that the snapshot has everything that the manager has seen.
  a.process().Signal(SIGSTOP);
  Good(etcd.Ctl({"snapshot", "save", files_ / "snapshot"}));
  etcd.Kill(0);
  etcd.Kill(1);
  etcd.Reinstall(2, files_ / "snapshot");
  a.process().Signal(SIGCONT);
  EXPECT_TRUE(Eventually(
      [&] {
        const std::string said = a.Ctl({"node", "ls"}).err;
        return said.contains(etcd.urls()[2] + " has a copy of this cluster's log");
      },
      60s));
  EXPECT_FALSE(Write(a));
  etcd.Start(0);
  etcd.Start(1);
  ASSERT_TRUE(EventuallyWrites(a));
  EXPECT_THAT(a.log(), Not(HasSubstr(kUnconfirmedLog)));
}

TEST_F(EtcdSetupsTest, AManagerThatStartsOnAMinorityNamesTheUnreachableEndpoints) {
  const EtcdServers etcd;
  const std::string silent = "http://" + FreeAddress();
  const std::string endpoints = "'" + silent + "', " + Url(etcd);
  TestCluster cluster(NodeWithConsensus(EtcdConsensus(endpoints)), AtEnd::kKill);

  NodeOptions options = NodeWithConsensus(EtcdConsensus(endpoints));
  options.ctl_timeout = "";
  TestNode& current = cluster.AddNodeWith(options);
  ASSERT_TRUE(current.Launch());
  EXPECT_THAT(current.Ctl({"init"}).err, HasSubstr("too few endpoints of etcd answer"));
  EXPECT_EQ(Keys(etcd), "");
  current.Kill();

  ASSERT_TRUE(StartAndAddEndpoints(cluster, etcd, endpoints));
  const auto names_it = [&](const std::string& line) {
    return line.contains(kUnconfirmedLog) && line.contains(silent);
  };
  EXPECT_TRUE(Eventually(
      [&] { return std::ranges::any_of(base::Split(cluster["a"].log(), '\n'), names_it); }, 60s));
  EXPECT_TRUE(EventuallyWrites(cluster["a"]));
}

TEST_F(EtcdSetupsTest, ABackupIsNotRestoredIntoALoneStranger) {
  const EtcdServers stranger;
  TestCluster cluster({.executor = "{use: sim}"}, AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("a"));
  cluster["a"].GoodCtl({"cluster", "backup", files_ / "backup"});
  NodeOptions options =
      NodeWithConsensus(EtcdConsensus(Url(stranger) + ", 'http://" + FreeAddress() + "'"));
  TestNode& restored = cluster.AddNodeWith(options);
  EXPECT_FALSE(restored.Start({"--restore", files_ / "backup"}));
  EXPECT_TRUE(AwaitLog(restored, stranger.urls()[0] + " lacks this cluster's log"));
  EXPECT_EQ(Keys(stranger), "");
}

TEST_F(EtcdSetupsTest, ALoneStrangerDoesNotRefuseAManagerThatJoins) {
  const EtcdServers etcd;
  const EtcdServers stranger;
  TestCluster cluster(NodeWithConsensus(etcd.Consensus()), AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("a"));
  cluster.defaults() =
      NodeWithConsensus(EtcdConsensus(Url(stranger) + ", 'http://" + FreeAddress() + "'"));
  TestNode& b = cluster.AddNode("b");
  ASSERT_TRUE(b.Launch());
  const std::string error =
      Swarmctl(b.socket(), {"join", cluster["a"].address(), JoinToken(cluster["a"], "manager")})
          .err;
  EXPECT_THAT(error, HasSubstr("too few endpoints of etcd answer"));
  EXPECT_THAT(error, Not(HasSubstr("holds no cluster to join")));
}

TEST_F(EtcdSetupsTest, ANewClusterUsesTheEtcdClusterWithMostEndpoints) {
  const EtcdServers stranger;
  const EtcdServers etcd({.members = 2});
  TestCluster cluster(
      NodeWithConsensus(EtcdConsensus(Url(stranger) + ", " + Url(etcd) + ", " + Url(etcd, 1))),
      AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("a"));
  EXPECT_TRUE(AwaitLog(cluster["a"], StrangerWarning(stranger)));
  EXPECT_EQ(Keys(stranger), "");
}

TEST_F(EtcdSetupsTest, AStrangerWithAnOldCopyOrWithOtherUsersIsPassedOver) {
  EtcdServers copy;
  const EtcdServers locked(quick_logins_);
  AddUser(locked);
  const EtcdServers etcd;
  copy.Kill(0);
  TestCluster cluster({}, AtEnd::kKill);
  ASSERT_TRUE(
      StartAndAddEndpoints(cluster, etcd, Url(copy) + ", " + Url(locked) + ", " + Url(etcd)));
  TestNode& a = cluster["a"];
  EXPECT_TRUE(AwaitLog(a, "etcd at " + locked.urls()[0] + ": etcdserver: user name is empty"));
  Good(etcd.Ctl({"snapshot", "save", files_ / "snapshot"}));
  ASSERT_TRUE(EventuallyWrites(a));
  ASSERT_TRUE(a.Stop());
  copy.Reinstall(0, files_ / "snapshot");
  ASSERT_TRUE(copy.AwaitHealth());

  ASSERT_TRUE(a.Start());
  EXPECT_TRUE(AwaitLog(a, StrangerWarning(copy)));
  EXPECT_TRUE(EventuallyWrites(a));
}

TEST_F(EtcdSetupsTest, AManagerRefusesToStartIfNoEndpointHasItsLog) {
  const EtcdServers first;
  const EtcdServers second;
  TestCluster cluster({}, AtEnd::kKill);
  ASSERT_TRUE(StartAndAddEndpoints(cluster, first, Url(first) + ", " + Url(second)));
  ASSERT_TRUE(cluster["a"].Stop());
  Good(first.Ctl({"del", "--prefix", "/"}));
  EXPECT_FALSE(cluster["a"].Start());
  EXPECT_THAT(cluster["a"].log(), HasSubstr(first.urls()[0] + " does not hold this cluster's log"));
}

TEST_F(EtcdSetupsTest, ManagersWorkThroughEtcdsProxy) {
  EtcdServers etcd;
  TestCluster cluster(NodeWithConsensus(EtcdConsensus("'" + etcd.StartProxy() + "'")),
                      AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("a"));
  EXPECT_TRUE(KeepsItsLease(etcd));
  ASSERT_TRUE(cluster.StartNode("b"));
  ASSERT_TRUE(cluster.AwaitManagers(2));
  cluster["a"].Kill();
  EXPECT_TRUE(EventuallyWrites(cluster["b"]));
}

TEST_F(EtcdSetupsTest, APermissionErrorThroughTheProxyIsNotReportedAsAnOutage) {
  EtcdServers etcd(quick_logins_);
  const std::string user = AddUser(etcd);
  TestCluster cluster(
      NodeWithConsensus(EtcdConsensus("'" + etcd.StartProxy() + "'", user + ", prefix: /other")),
      AtEnd::kKill);
  TestNode& a = cluster.AddNode("a");
  ASSERT_TRUE(a.Launch());
  const std::string error = Swarmctl(a.socket(), {"init"}).err;
  EXPECT_THAT(error, HasSubstr("readwrite /other/v1/"));
  EXPECT_THAT(error, Not(HasSubstr("no endpoint of etcd answers")));
}

// Newer versions of etcd demand a login for renewals, which their proxy does not pass on.
TEST_F(EtcdSetupsTest, AUserWorksThroughTheProxyIfEtcdctlCanRenewALeaseThere) {
  EtcdServers etcd(quick_logins_);
  const std::string user = AddUser(etcd);
  const std::string proxy = etcd.StartProxy();
  const Words login = {"--user=swarmd:right"};
  const std::string lease = Good(etcd.Ctl(login + Words{"lease", "grant", "600"})).substr(6, 16);
  const Words renew = {"timeout", "10", EtcdServers::Program("etcdctl"), "--endpoints=" + proxy};
  // If the proxy cannot renew the lease, it answers late, with a TTL below 600.
  const Finished renewed = Execute(renew + login + Words{"lease", "keep-alive", "--once", lease});
  const bool possible = renewed.out.contains("TTL(600)");
  TestCluster cluster(
      NodeWithConsensus(EtcdConsensus("'" + proxy + "'", user + ", compact: false")), AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("a"));
  EXPECT_TRUE(possible ? KeepsItsLease(etcd, login)
                       : AwaitLog(cluster["a"], "name etcd's members as endpoints"));
}

// The restored etcd has another cluster ID, and restarts the numbering of its entries.
TEST_F(EtcdSetupsTest, ARunningManagerLogsInToARestoredEtcd) {
  EtcdServers etcd({.members = 3, .flags = quick_logins_.flags});
  const std::string user = AddUser(etcd);
  TestCluster cluster(NodeWithConsensus(etcd.Consensus(user + ", compact: false")), AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("a"));
  TestNode& a = cluster["a"];
  for (int i = 0; i < 20; ++i) ASSERT_TRUE(EventuallyWrites(a));
  ASSERT_TRUE(a.Stop());
  ASSERT_TRUE(a.Start());
  ASSERT_TRUE(EventuallyWrites(a));
  // Freeze the manager, so that the snapshot has everything that the manager has seen.
  a.process().Signal(SIGSTOP);
  Good(etcd.Ctl({"--user=root:root", "snapshot", "save", files_ / "snapshot"}, 2));
  etcd.Restore(files_ / "snapshot");
  a.process().Signal(SIGCONT);
  EXPECT_TRUE(EventuallyWrites(a));
}

}  // namespace
}  // namespace swarm::test
