// Tests notifications from real nodes to a webhook on the loopback interface.
#include <gmock/gmock.h>

#include <memory>
#include <mutex>
#include <string>

#include "base/json.h"
#include "http/server.h"
#include "runtime/production.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class NotifyClusterTest : public testing::Test {
 protected:
  void Handle(const std::shared_ptr<http::Exchange>& exchange) {
    const http::ServerRequest& request = exchange->request();
    if (request.path != "/hunter2") return exchange->Reply({404, "Cannot POST " + request.path});
    EXPECT_EQ(request.method, "POST");
    EXPECT_EQ(request.Header("content-type"), "application/json");
    const std::lock_guard lock(mutex_);
    chat_ += base::ParseJson(request.body).at("text").get<std::string>() + "\n";
    exchange->Reply({200, "ok"});
  }
  std::string Chat() {
    const std::lock_guard lock(mutex_);
    return chat_;
  }
  bool AwaitMessage(const std::string& text) {
    return Eventually([&] { return Chat().contains(text); }, kElection);
  }

  std::mutex mutex_;
  std::string chat_;  // guarded by mutex_
  std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  http::Server server_{
      *runtime_, {.name = "chat", .handler = [this](const auto& exchange) { Handle(exchange); }}};
  const std::string url_ = "http://" + server_.Listen("127.0.0.1:0").value() + "/hunter2";
  TestCluster cluster_{{.executor = "{use: sim}"}, AtEnd::kKill};
};

TEST_F(NotifyClusterTest, TheNextLeaderReportsTheDeadLeaderAndRepeatsNoAlert) {
  for (const char* name : {"n1", "n2", "n3"}) ASSERT_TRUE(cluster_.StartNode(name));
  ASSERT_TRUE(cluster_.AwaitManagers(3));
  Member* leader = cluster_.Leader();
  ASSERT_NE(leader, nullptr);
  TestNode& follower = cluster_[leader->name() == "n2" ? "n3" : "n2"];
  follower.GoodCtl({"notify", "add", "ops", url_});
  follower.GoodCtl({"service", "create", "--name", "web", "--image", "a", "--constraint",
                    "node.hostname==nowhere"});
  ASSERT_TRUE(AwaitMessage("Service `web` is failing: `no suitable node")) << Chat();
  for (const Words& view : {Words{"info"}, Words{"problem", "ls"}})
    EXPECT_THAT(follower.GoodCtl(view), HasSubstr("Service web is failing: no suitable node"));
  // Make sure that the delivery is stored before the leader dies: the leader begins to store it
  // before it shows the state "ok", so it is committed once a later write is.
  ASSERT_TRUE(Eventually(
      [&] { return follower.GoodCtl({"notify", "ls", "--format", "{{.State}}"}) == "ok\n"; }));
  follower.GoodCtl({"node", "pause", follower.name()});

  leader->Kill();
  EXPECT_TRUE(AwaitMessage("Node `" + leader->name() + "` is down")) << Chat();
  const std::string chat = Chat();
  EXPECT_EQ(chat.find("`web`"), chat.rfind("`web`")) << chat;
}

TEST_F(NotifyClusterTest, TheUrlIsNeverShownAndOnlyAdminsManageWebhooks) {
  ASSERT_TRUE(cluster_.StartNode("n1"));
  TestNode& manager = cluster_["n1"];
  WriteText(manager.folder() / "url", url_ + "\r\n");
  manager.GoodCtl({"notify", "add", "ops", "--file", manager.folder() / "url"});
  manager.GoodCtl({"notify", "add", "wrong", url_ + "x"});
  EXPECT_EQ(manager.GoodCtl({"notify", "test", "ops"}), "ops has taken the message\n");
  EXPECT_THAT(Chat(), HasSubstr("This is a test"));

  std::string seen = manager.Ctl({"notify", "test", "wrong"}).err;
  EXPECT_THAT(seen, HasSubstr("HTTP status 404"));
  for (const Words& bad : {Words{"ops", url_}, Words{url_, "ops"}, Words{"new", url_ + " x"}}) {
    const Finished refused = manager.Ctl(Words{"notify", "add"} + bad);
    EXPECT_NE(refused.code, 0);
    seen += refused.err;
  }
  for (const char* role : {"viewer", "deployer"}) {
    const std::string folder = manager.folder() / role;
    manager.GoodCtl({"access", "grant", role, "--role", role, "--stack", "*", "--out", folder});
    for (const Words& command :
         {Words{"add", "mine", url_}, Words{"ls"}, Words{"test", "ops"}, Words{"rm", "ops"}}) {
      const Finished refused =
          Execute(Words{BuildDirectory() + "/bin/swarmctl", "-s", "tcp://" + manager.address(),
                        "--credentials", folder, "notify"} +
                  command);
      EXPECT_THAT(refused.err, HasSubstr("admin"));
    }
  }
  EXPECT_THAT(
      manager.GoodCtl({"notify", "ls"}),
      AllOf(testing::ContainsRegex("ops +ok"), testing::ContainsRegex("wrong +failing.*404")));
  const std::string audit = manager.GoodCtl({"audit", "--format", "json"});
  EXPECT_THAT(audit, HasSubstr("AddReceiver"));
  seen += audit + manager.GoodCtl({"notify", "ls", "--format", "json"}) + manager.log();
  EXPECT_THAT(seen, Not(HasSubstr("hunter2")));
  EXPECT_EQ(manager.GoodCtl({"notify", "rm", "ops", "wrong"}), "ops\nwrong\n");
}

}  // namespace
}  // namespace swarm::test
