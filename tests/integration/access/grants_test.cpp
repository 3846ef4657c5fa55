// Tests grants, which are client certificates with a role, with real programs: from another network
// namespace, through a follower, and beside a Docker Engine.
#include <gmock/gmock.h>

#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "rpc/network.h"
#include "support/minted.h"
#include "support/test_cluster.h"
#include "swarmkit/v1/ca.pb.h"
#include "swarmkit/v1/control.pb.h"
#include "swarmkit/v1/dispatcher.pb.h"
#include "swarmkit/v1/raft.pb.h"

namespace swarm::test {
namespace {

namespace fs = std::filesystem;
namespace pb = ::docker::swarmkit::v1;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kStack = R"(
services:
  web:
    image: busybox:latest
    environment: {PASSWORD: hunter2}
    labels: {sim.log-lines: "2"}
    secrets: [key]
    configs: [page]
    volumes: ["data:/data"]
volumes: {data: {}}
secrets: {key: {file: ./key}}
configs: {page: {file: ./key}}
)";

// Returns the error of a command that must fail.
std::string Refused(const Finished& finished) {
  EXPECT_NE(finished.code, 0) << finished.out;
  return finished.err;
}

class GrantsTest : public testing::Test {
 protected:
  // Creates a grant through `manager_`, and saves its credentials in a folder named after it.
  void Grant(const std::string& name, const Words& flags) {
    manager_->GoodCtl(Words{"access", "grant", name, "--out", files_ / name} + flags);
  }
  Words CommandOf(const std::string& grant, const Words& arguments) const {
    return Words{BuildDirectory() + "/bin/swarmctl", "-s", "tcp://" + manager_->address(),
                 "--credentials", files_ / grant} +
           arguments;
  }
  Finished As(const std::string& grant, const Words& arguments) const {
    return Execute(CommandOf(grant, arguments));
  }
  Words Deploy(const std::string& stack, const std::string& yaml,
               const std::string& key = "one") const {
    WriteText(files_ / "compose.yaml", yaml);
    WriteText(files_ / "key", key);
    return {"stack", "deploy", "--wait=false", "-c", files_ / "compose.yaml", stack};
  }

  void ExpectGrantCannotActAsNode(const std::string& grant, const std::string& address) const {
    const auto network = rpc::MakeNetwork({});
    DialOptions options;
    options.server_name = "swarm-manager";
    options.credentials = std::make_shared<Credentials>(
        Credentials{ReadText(files_ / grant + "/cert.pem"), ReadText(files_ / grant + "/key.pem"),
                    ReadText(files_ / grant + "/ca.pem")});
    const auto channel = network->Dial(address, std::move(options)).value();
    EXPECT_EQ(Ask<pb::HeartbeatResponse>(*channel, "Dispatcher/Heartbeat", pb::HeartbeatRequest())
                  .status()
                  .code(),
              Code::kPermissionDenied);
    EXPECT_EQ(
        Ask<pb::JoinResponse>(*channel, "RaftMembership/Join", pb::JoinRequest()).status().code(),
        Code::kPermissionDenied);
    // Without a token, this is how a node renews its certificate.
    pb::IssueNodeCertificateRequest renewal;
    renewal.set_csr(pki::MakeCsr(pki::PrivateKey::Generate().value()).value());
    EXPECT_THAT(
        Ask<pb::IssueNodeCertificateResponse>(*channel, "NodeCA/IssueNodeCertificate", renewal)
            .status()
            .message(),
        testing::AnyOf(HasSubstr("no grant may call"), HasSubstr("valid join token")));
  }

  TemporaryFolder files_;
  TestCluster cluster_{{.executor = "{use: sim}"}, AtEnd::kKill};
  TestNode* manager_ = nullptr;
};

// `manager_` is a follower. Both managers have network namespaces of their own.
class FollowerTest : public GrantsTest {
 protected:
  void SetUp() override {
    if (const auto reason = TestCluster::NoHosts()) GTEST_SKIP() << *reason;
    cluster_.defaults().host = Host::kOwn;
    cluster_.defaults().plugins = {
        "network: {use: none}",
        "components: [{use: defaults}, {use: admission-policy, rules: ['allow=all', "
        "'from=grant:ci allow=network:proxy,mount:/srv/shop']}]"};
    ASSERT_TRUE(cluster_.StartNode("leader"));
    ASSERT_TRUE(cluster_.StartNode("follower"));
    ASSERT_TRUE(cluster_.AwaitManagers(2));
    manager_ = &cluster_["follower"];
    Grant("ci", {"--role", "deployer", "--stack", "shop*", "--expires", "30d"});
  }
};

TEST_F(FollowerTest, ADeployerManagesOnlyItsStackAndAViewerOnlyReads) {
  Grant("anna", {"--role", "viewer"});
  manager_->GoodCtl(Deploy("blog", kStack));
  EXPECT_THAT(Good(As("ci", Deploy("shop", kStack) + Words{"--wait"})),
              HasSubstr("shop_web created"));
  EXPECT_THAT(Good(As("ci", Deploy("shop", kStack))), HasSubstr("shop_web unchanged"));
  EXPECT_THAT(Good(As("ci", Deploy("shop", kStack, "two") + Words{"--wait"})),
              HasSubstr("shop_web updated"));
  Good(As("ci", {"service", "scale", "shop_web=2"}));
  Good(As("ci", {"service", "rollback", "shop_web"}));
  EXPECT_TRUE(Eventually(
      [&] {
        return As("ci", {"service", "logs", "shop_web"}).out.find("line") != std::string::npos;
      },
      60s));
  for (const std::string kind : {"service", "task", "secret", "config", "network", "stack"}) {
    const std::string listed = Good(As("ci", {kind, "ls"}));
    EXPECT_THAT(listed, HasSubstr("shop")) << kind;
    EXPECT_THAT(listed, Not(HasSubstr("blog"))) << kind;
  }
  EXPECT_THAT(Refused(As("ci", {"service", "rm", "blog_web"})), HasSubstr("not found"));
  EXPECT_THAT(Refused(As("ci", Deploy("blog", kStack))),
              HasSubstr("the grant ci does not cover the stack blog; it covers only shop"));
  EXPECT_THAT(Refused(As("ci", {"access", "ls"})), HasSubstr("needs the role admin"));

  EXPECT_THAT(Good(As("ci", {"service", "inspect", "shop_web", "--format", "json"})),
              HasSubstr("hunter2"));
  const std::string seen = Good(As("anna", {"service", "ls", "--format", "json"})) +
                           Good(As("anna", {"task", "ls", "--format", "json"}));
  EXPECT_THAT(seen, HasSubstr("blog_web"));
  EXPECT_THAT(seen, HasSubstr("PASSWORD="));
  EXPECT_THAT(seen, Not(HasSubstr("hunter2")));
  EXPECT_THAT(Good(As("anna", {"cluster", "inspect", "default"})), Not(HasSubstr("SWMTKN")));
  EXPECT_THAT(Refused(As("anna", {"service", "scale", "shop_web=0"})),
              HasSubstr("needs the role deployer"));

  EXPECT_THAT(Good(As("ci", {"stack", "rm", "shop"})), HasSubstr("network shop_default removed"));
  EXPECT_TRUE(HasService(*manager_, "blog_web"));
}

TEST_F(FollowerTest, ARefusedDeploymentNamesAllRefusalsAndMakesNothing) {
  const Words deploy = Deploy("shop", R"(services:
  web: {image: busybox:latest, networks: [fine, lan]}
  root: {image: busybox:latest, privileged: true}
networks: {fine: {}, lan: {name: lan}})");
  for (const Words& command : {deploy + Words{"--dry-run"}, deploy}) {
    const std::string error = Refused(As("ci", command));
    EXPECT_THAT(error, HasSubstr("networks.lan: network lan: a deployer's names must begin"));
    EXPECT_THAT(error, HasSubstr("services.root: "));
    EXPECT_THAT(error, Not(HasSubstr("services.web: ")));
  }
  EXPECT_THAT(manager_->GoodCtl({"network", "ls"}), Not(HasSubstr("shop_fine")));
}

TEST_F(FollowerTest, WhatAViewerMayNotDoFailsAtOnce) {
  Grant("anna", {"--role", "viewer"});
  Good(As("ci", Deploy("shop", kStack) + Words{"--wait"}));
  EXPECT_THAT(Refused(As("anna", {"port-forward", "shop_web", "0:80"})),
              HasSubstr("needs the role deployer"));
  EXPECT_THAT(Refused(As("anna", {"node", "join-token", "-q"})), HasSubstr("the admin role"));
}

TEST_F(FollowerTest, EachWayToRootIsRefusedUnlessARuleNamesTheGrant) {
  manager_->GoodCtl({"network", "create", "--name", "proxy", "--driver", "overlay"});
  const std::string head = "services:\n  web:\n    image: busybox:latest\n    ";
  const std::vector<std::pair<std::string, std::string>> ways = {
      {"volumes: ['/:/host']", "mount:/"},
      {"volumes: ['/var/run/docker.sock:/var/run/docker.sock']", "docker.sock"},
      {"volumes: ['v:/v']\nvolumes: {v: {driver_opts: {type: none, o: bind, device: /etc}}}",
       "mount:/etc"},
      {"cap_add: [SYS_ADMIN]", "capability:SYS_ADMIN"},
      {"network_mode: host", "host-network"},
      {"privileged: true", "privileged"},
      {"devices: ['/dev/sda']", "device:/dev/sda"},
      {"security_opt: ['seccomp=unconfined']", "security-profile"},
      {"deploy: {labels: {swarm.executor: process}}", "executor:process"},
      {"volumes: ['v:/v']\nvolumes: {v: {external: true, name: blog_data}}", "volume:blog_data"}};
  for (const auto& [lines, permission] : ways) {
    const std::string error = Refused(As("ci", Deploy("shop", head + lines)));
    EXPECT_THAT(error, HasSubstr("swarmctl access update ci --allow="));
    EXPECT_THAT(error, HasSubstr(permission));
  }
  EXPECT_FALSE(HasService(*manager_, "shop_web"));
  Good(As("ci", Deploy("shop", head + "volumes: ['/srv/shop:/data']\n    networks: "
                                      "[proxy]\nnetworks: {proxy: {external: true}}")));
}

TEST_F(FollowerTest, PermissionsAndLimitsChangeWhileTheClusterRuns) {
  Grant("root", {"--role", "admin"});
  const std::string yaml = "services: {web: {image: 'busybox:latest', cap_add: [NET_ADMIN]}}";
  Refused(As("ci", Deploy("shop", yaml)));
  const Words update = {"access",  "update", "ci", "--allow=capability:NET_ADMIN",
                        "--limit", "tasks=3"};
  EXPECT_THAT(Refused(As("ci", update)), HasSubstr("needs the role admin"));
  Good(As("root", update));
  Good(As("ci", Deploy("shop", yaml)));
  EXPECT_THAT(Refused(As("ci", {"service", "scale", "shop_web=4"})),
              HasSubstr("would have 4 tasks, and its limit is 3"));
  manager_->GoodCtl({"service", "scale", "shop_web=6"});
  Good(As("ci", {"service", "scale", "shop_web=5"}));
  EXPECT_TRUE(Eventually(
      [&] {
        return testing::Value(Good(As("ci", {"access", "inspect"})),
                              testing::ContainsRegex("tasks +5 +3"));
      },
      60s));
  EXPECT_THAT(Good(As("root", {"access", "inspect", "ci", "--format", "json"})),
              HasSubstr("capability:NET_ADMIN"));
  EXPECT_THAT(Refused(As("ci", {"access", "inspect", "root"})), HasSubstr("only an admin"));
  EXPECT_TRUE(Eventually(
      [&] {
        return Good(As("root", {"audit", "--user", "root"})).find("capability:NET_ADMIN") !=
               std::string::npos;
      },
      60s));
}

TEST_F(FollowerTest, RevokingEndsOpenStreamsAndInvalidatesTheCredentialsForGood) {
  Good(As("ci", Deploy("shop", kStack) + Words{"--wait"}));
  Process logs(CommandOf("ci", {"service", "logs", "--follow", "shop_web"}), files_ / "logs");
  ASSERT_TRUE(
      Eventually([&] { return ReadText(files_ / "logs").find("line") != std::string::npos; }, 60s));
  cluster_["leader"].GoodCtl({"access", "revoke", "ci"});
  EXPECT_GT(logs.Wait(60s), 0);
  EXPECT_THAT(ReadText(files_ / "logs"), HasSubstr("the grant ci was revoked"));

  manager_->GoodCtl({"access", "grant", "ci", "--role", "admin", "--out", files_ / "new"});
  EXPECT_THAT(Refused(As("ci", {"service", "ls"})), HasSubstr("the grant ci was revoked"));
  EXPECT_THAT(Good(As("new", {"access", "ls"})), HasSubstr("admin"));
  ExpectGrantCannotActAsNode("new", manager_->address());
}

TEST_F(GrantsTest, CredentialsArePrivateAndEndOnExpiryOrRootRotation) {
  ASSERT_TRUE(cluster_.StartNode("m"));
  manager_ = &cluster_["m"];
  Grant("anna", {"--role", "viewer"});
  EXPECT_EQ(fs::status(files_ / "anna").permissions(), fs::perms::owner_all);
  EXPECT_THAT(ReadText(files_ / "anna/token"), testing::StartsWith("SWMGRT-1-anna-"));
  Good(Execute(
      {BuildDirectory() + "/bin/swarmctl", "node", "ls"},
      {{"SWARM_SOCKET", "tcp://" + manager_->address()}, {"SWARM_CREDENTIALS", files_ / "anna"}}));

  const Finished printed = manager_->Ctl({"access", "grant", "job", "--role", "viewer", "--print"});
  const auto with = [&](const std::string& variable, const std::string& text) {
    const Finished done =
        Execute({BuildDirectory() + "/bin/swarmctl", "access", "inspect"},
                {{"SWARM_SOCKET", "tcp://" + manager_->address()}, {variable, text}});
    EXPECT_THAT(done.err, Not(HasSubstr(printed.out.substr(100, 20))));
    return done;
  };
  EXPECT_THAT(Good(with("SWARM_GRANT", printed.out)), HasSubstr(": job"));
  EXPECT_THAT(Refused(with("SWARM_GRANT", printed.out.substr(0, 1000))), HasSubstr("incomplete"));
  EXPECT_THAT(Refused(with("SWARM_GRANT", printed.out.substr(1))), HasSubstr("must begin with"));
  EXPECT_THAT(Refused(with("SWARM_CREDENTIALS", printed.out)), HasSubstr("take a folder"));
  manager_->GoodCtl({"access", "revoke", "job"});

  const auto grant = [&](const std::string& name, const std::string& folder,
                         const std::string& role) {
    return Refused(
        manager_->Ctl({"access", "grant", name, "--role", role, "--out", files_ / folder}));
  };
  EXPECT_THAT(grant("bob", "anna", "viewer"), HasSubstr("is not empty"));
  EXPECT_THAT(grant("anna", "second", "viewer"), HasSubstr("exists already"));
  EXPECT_THAT(grant("bob", "second", "deployer"), HasSubstr("needs its stacks"));
  EXPECT_FALSE(fs::exists(files_ / "second"));
  EXPECT_THAT(Refused(manager_->Ctl({"--credentials", files_ / "anna", "node", "ls"})),
              HasSubstr("is a local socket"));

  Grant("brief", {"--role", "viewer", "--expires", "1s"});
  EXPECT_TRUE(Eventually(
      [&] { return As("brief", {"node", "ls"}).err.find("has expired") != std::string::npos; },
      60s));

  const Finished rotation = manager_->Ctl({"cluster", "update", "default", "--rotate-ca"});
  ASSERT_EQ(rotation.code, 0) << rotation.err;
  EXPECT_THAT(rotation.err, HasSubstr("swarmctl access renew NAME --out FOLDER"));
  EXPECT_THAT(rotation.err,
              HasSubstr("all access grants (1) become invalid when the rotation is complete"));
  ASSERT_TRUE(Eventually(
      [&] {
        return manager_->Ctl({"access", "ls"}).out.find("ended by root rotation") !=
               std::string::npos;
      },
      60s));
  EXPECT_THAT(Refused(As("anna", {"node", "ls"})), HasSubstr("root CA was rotated"));
  Grant("later", {"--role", "viewer"});
  EXPECT_TRUE(Eventually([&] { return As("later", {"node", "ls"}).code == 0; }, 60s));
}

TEST_F(GrantsTest, GrantsAreUsedCreatedAndRevokedInSafeMode) {
  ASSERT_TRUE(cluster_.StartNode("m"));
  manager_ = &cluster_["m"];
  Grant("ci", {"--role", "deployer", "--stack", "shop"});
  for (const std::string stack : {"shop", "blog"}) {
    manager_->GoodCtl({"service", "create", "--name", stack + "_web", "--image", "any", "--label",
                       "com.docker.stack.namespace=" + stack});
  }
  ASSERT_TRUE(manager_->Stop());
  ASSERT_TRUE(manager_->Start({"--safe-mode"})) << manager_->log();
  EXPECT_THAT(Refused(As("ci", {"service", "rm", "blog_web"})), HasSubstr("not found"));
  Good(As("ci", {"service", "rm", "shop_web"}));
  Grant("anna", {"--role", "viewer"});
  EXPECT_THAT(Good(As("anna", {"service", "ls"})), HasSubstr("blog_web"));
  EXPECT_THAT(Good(As("anna", {"audit", "--user", "ci"})), HasSubstr("RemoveService"));
  manager_->GoodCtl({"access", "revoke", "ci"});
  EXPECT_THAT(Refused(As("ci", {"service", "ls"})), HasSubstr("the grant ci was revoked"));
}

TEST_F(GrantsTest, NoGrantIsIssuedWithoutTheRootCaKey) {
  MintedManager minted("127.0.0.1:" + std::to_string(FreePort()),
                       MintedManager::RootKey::kElsewhere);
  ASSERT_TRUE(minted.manager().Start()) << minted.manager().log();
  EXPECT_THAT(Refused(minted.manager().Ctl(
                  {"access", "grant", "a", "--role", "viewer", "--out", files_ / "a"})),
              HasSubstr("only an external CA has it"));
}

TEST_F(GrantsTest, RightsHoldInASwarmThatDockerCreated) {
  if (const auto reason = TestCluster::NoEngines()) GTEST_SKIP() << *reason;
  TestEngine& engine = cluster_.AddEngine();
  manager_ = &cluster_.AddNodeWith({.host = Host::kBesideEngines, .executor = "{use: sim}"});
  ASSERT_TRUE(cluster_.Enter(engine));
  ASSERT_TRUE(cluster_.Enter(*manager_));
  ASSERT_TRUE(cluster_.AwaitManagers(2));
  ASSERT_TRUE(ManagerIs(*manager_, manager_->name(), "REACHABLE *"));
  Grant("ci", {"--role", "deployer", "--stack", "shop"});

  const std::string head =
      "services:\n  web:\n    image: busybox:latest\n    deploy: {replicas: 0}\n    ";
  const std::string stack = head + "secrets: [key]\nsecrets: {key: {file: ./key}}";
  manager_->GoodCtl(Deploy("blog", stack));
  Good(As("ci", Deploy("shop", stack)));
  EXPECT_THAT(Good(As("ci", Deploy("shop", stack, "two"))), HasSubstr("shop_web updated"));
  EXPECT_THAT(Good(As("ci", {"service", "ls"})), Not(HasSubstr("blog")));
  EXPECT_THAT(
      Refused(As("ci", Deploy("shop", head + "volumes: ['/:/host']") + Words{"--no-validate"})),
      HasSubstr("mount:/"));
  Good(As("ci", {"stack", "rm", "shop"}));

  ExpectGrantCannotActAsNode("ci", engine.address());
  EXPECT_THAT(
      Refused(Execute({BuildDirectory() + "/bin/swarmctl", "-s", "tcp://" + engine.address(),
                       "--credentials", files_ / "ci", "service", "ls"})),
      HasSubstr("does not support grants"));
  manager_->GoodCtl({"access", "revoke", "ci"});
  EXPECT_THAT(Refused(As("ci", {"service", "ls"})), HasSubstr("was revoked"));
}

}  // namespace
}  // namespace swarm::test
