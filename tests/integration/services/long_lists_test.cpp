// A list that is too long for one message, through each kind of client, at the leader and at a
// follower.
#include <gmock/gmock.h>

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "rpc/network.h"
#include "support/minted.h"
#include "support/test_cluster.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::test {
namespace {

namespace pb = ::docker::swarmkit::v1;
using testing::HasSubstr;

constexpr int kTasks = 10'500;

// Lists the tasks in one message, as SwarmKit's clients do. Returns the number of distinct tasks.
std::size_t ListedInOneMessage(const std::string& address, DialOptions options = {}) {
  const auto network = rpc::MakeNetwork({});
  const auto channel = network->Dial(address, std::move(options)).value();
  const auto list =
      Ask<pb::ListTasksResponse>(*channel, "Control/ListTasks", pb::ListTasksRequest());
  EXPECT_TRUE(list.ok()) << list.status();
  if (!list.ok()) return 0;
  std::set<std::string> ids;
  for (const pb::Task& task : (*list)->tasks()) ids.insert(task.id());
  return ids.size();
}

std::ptrdiff_t Lines(const std::string& text) { return std::ranges::count(text, '\n'); }

TEST(LongListsTest, EveryClientGetsItsTasks) {
  TestCluster cluster({.executor = "{use: sim}"}, AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("leader"));
  ASSERT_TRUE(cluster.StartNode("follower"));
  ASSERT_TRUE(cluster.AwaitManagers(2));
  TestNode& leader = cluster["leader"];
  const auto create = [&leader](const std::string& stack, int replicas) {
    leader.GoodCtl({"service", "create", "--name", stack, "--image", "busybox", "--replicas",
                    std::to_string(replicas), "--env", "A=" + std::string(400, 'a'), "--constraint",
                    "node.labels.none==x", "--label", "com.docker.stack.namespace=" + stack});
  };
  create("shop", 500);
  create("blog", kTasks - 500);
  ASSERT_TRUE(Eventually([&] { return Lines(leader.GoodCtl({"task", "ls", "-q"})) == kTasks; }));
  const TemporaryFolder grant;
  leader.GoodCtl(
      {"access", "grant", "anna", "--role", "viewer", "--stack", "shop", "--out", grant / "anna"});
  DialOptions as_viewer;
  as_viewer.server_name = "swarm-manager";
  as_viewer.credentials = std::make_shared<Credentials>(
      Credentials{ReadText(grant / "anna/cert.pem"), ReadText(grant / "anna/key.pem"),
                  ReadText(grant / "anna/ca.pem")});

  for (const char* name : {"leader", "follower"}) {
    SCOPED_TRACE(name);
    const TestNode& node = cluster[name];
    EXPECT_EQ(ListedInOneMessage("unix://" + node.socket()), kTasks);
    EXPECT_EQ(Lines(node.GoodCtl({"task", "ls", "-q"})), kTasks);
    EXPECT_EQ(nlohmann::json::parse(node.Api("GET", "/tasks").body).size(), kTasks);
    EXPECT_THAT(node.GoodCtl({"top"}), HasSubstr("a sample of 2000 of 10500 tasks"));

    const Words viewer = {BuildDirectory() + "/bin/swarmctl", "-s", "tcp://" + node.address(),
                          "--credentials", grant / "anna"};
    ASSERT_TRUE(Eventually([&] { return Execute(viewer + Words{"node", "ls"}).code == 0; }));
    EXPECT_EQ(ListedInOneMessage(node.address(), as_viewer), 500U);
    EXPECT_EQ(Lines(Good(Execute(viewer + Words{"task", "ls", "-q"}))), 500);
    EXPECT_THAT(Good(Execute(viewer + Words{"top"})), testing::Not(HasSubstr("blog")));
  }
}

}  // namespace
}  // namespace swarm::test
