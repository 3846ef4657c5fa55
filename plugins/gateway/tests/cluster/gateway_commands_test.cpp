// Tests `swarmctl gateway` on real managers. No node meets the gateway's placement constraints, so
// no proxy runs.
#include <gmock/gmock.h>

#include "support/pebble.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::AllOf;
using testing::ContainsRegex;
using testing::HasSubstr;
using testing::Not;

class GatewayCommandsTest : public testing::Test {
 protected:
  void SetUp() override {
    for (const char* name : {"n1", "n2", "n3"}) ASSERT_TRUE(cluster_.StartNode(name));
    ASSERT_TRUE(cluster_.AwaitManagers(3));
    leader_ = cluster_.Leader();
    ASSERT_NE(leader_, nullptr);
    follower_ = &cluster_[leader_->name() == "n2" ? "n3" : "n2"];
    follower_->GoodCtl({"gateway", "nodes", "--constraint", "node.labels.edge==true"});
    for (const std::string stack : {"shop", "blog"}) {
      follower_->GoodCtl({"service", "create", "--name", stack + "_web", "--image", "a", "--label",
                          "com.docker.stack.namespace=" + stack, "--label",
                          "swarm.domain=" + stack + ".test:80"});
    }
    ASSERT_TRUE(Eventually([&] { return Domains() == "blog.test local\nshop.test local\n"; }));
  }
  std::string Domains() {
    return follower_->Ctl({"gateway", "ls", "--format", "{{.Domain}} {{.Certificate}}"}).out;
  }
  Finished As(const std::string& grant, const Words& command) {
    return Execute(Words{BuildDirectory() + "/bin/swarmctl", "-s", "tcp://" + follower_->address(),
                         "--credentials", follower_->folder() / grant} +
                   command);
  }

  TestCluster cluster_{{.executor = "{use: sim}"}, AtEnd::kKill};
  Member* leader_ = nullptr;
  TestNode* follower_ = nullptr;
};

TEST_F(GatewayCommandsTest, SettingsAndTheRootOutliveTheLeaderAndNoKeyIsShown) {
  const Pebble pebble;
  const Words enable = {"gateway", "enable", "--email", "a@b.test", "--acme", pebble.directory()};
  EXPECT_THAT(follower_->Ctl(enable).err, HasSubstr("--acme-ca"));
  EXPECT_THAT(follower_->GoodCtl(enable + Words{"--acme-ca", pebble.server_roots_file()}),
              HasSubstr("accept its terms: data:"));
  const std::string root = follower_->GoodCtl({"gateway", "root"});
  EXPECT_THAT(root, HasSubstr("BEGIN CERTIFICATE"));
  const std::string audit = follower_->GoodCtl({"audit", "--format", "json"});
  EXPECT_THAT(audit, AllOf(HasSubstr("a@b.test"), HasSubstr("node.labels.edge")));

  leader_->Kill();
  ASSERT_TRUE(Eventually([&] { return !Domains().empty(); }, kElection));
  EXPECT_EQ(follower_->GoodCtl({"gateway", "root"}), root);
  const Finished list = follower_->Ctl({"gateway", "ls"});
  EXPECT_THAT(list.out, AllOf(ContainsRegex("shop.test +shop_web +80 +local .* due"),
                              HasSubstr("shop.test of shop_web: no node has a working proxy")));
  EXPECT_THAT(list.err, HasSubstr("meets the constraints"));
  EXPECT_EQ(pebble.orders(), 0);
  EXPECT_EQ(follower_->GoodCtl({"secret", "ls", "-q"}), "");
  EXPECT_THAT(audit + follower_->GoodCtl({"gateway", "ls", "--format", "json"}) + leader_->log(),
              Not(HasSubstr("PRIVATE KEY")));
}

TEST_F(GatewayCommandsTest, AGrantSeesItsStacksAndOnlyAnAdminChangesSettings) {
  for (const char* role : {"viewer", "deployer"}) {
    follower_->GoodCtl({"access", "grant", role, "--role", role, "--stack", "shop", "--out",
                        follower_->folder() / role});
    EXPECT_EQ(As(role, {"gateway", "ls", "-q"}).out, "shop.test\n");
    EXPECT_EQ(As(role, {"gateway", "root"}).code, 0);
    for (const Words& command :
         {Words{"enable", "--email", "a@b.test", "--acme", "https://" + FreeAddress()},
          Words{"disable"}, Words{"nodes", "--all"}}) {
      EXPECT_THAT(As(role, Words{"gateway"} + command).err, HasSubstr("admin"));
    }
  }
}

}  // namespace
}  // namespace swarm::test
