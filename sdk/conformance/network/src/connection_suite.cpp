// Tests of connecting tasks to networks and disconnecting them.
#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <atomic>
#include <thread>

#include "conformance/network_suite.h"

namespace swarm::conformance {

using Space = NetworkNamespace;

TEST_P(NetworkSuite, SaysWhatItConnects) {
  pb::NodeDescription first;
  networks().Describe(&first);
  pb::NodeDescription second;
  networks().Describe(&second);
  EXPECT_TRUE(google::protobuf::util::MessageDifferencer::Equals(first, second));
  const auto& plugins = first.engine().plugins();
  const std::string driver = NetworkOf(1).driver_state().name();
  EXPECT_TRUE(std::any_of(plugins.begin(), plugins.end(),
                          [&driver](const auto& plugin) {
                            return plugin.type() == "Network" && plugin.name() == driver;
                          }))
      << "no manager would place a task here that needs " << driver;
}

TEST_P(NetworkSuite, CarriesOnlyTasksOnItsNetworks) {
  EXPECT_TRUE(networks().Carries(TaskOn({1})));
  pb::Task task = TaskOn({});
  EXPECT_FALSE(networks().Carries(task));
  auto* host = task.add_networks()->mutable_network();
  host->mutable_spec()->mutable_annotations()->set_name("host");
  host->mutable_spec()->mutable_driver_config()->set_name("host");
  host->mutable_driver_state()->set_name("host");
  EXPECT_FALSE(networks().Carries(task));
}

TEST_P(NetworkSuite, TasksOnANetworkReachEachOther) {
  const Space a, b;
  const auto at_a = Connected(TaskOn({1}), a);
  const auto at_b = Connected(TaskOn({1}), b);
  EXPECT_TRUE(Reaches(a, b, at_b[0]));
  EXPECT_TRUE(Reaches(b, a, at_a[0]));
}

// Tasks on different networks do not reach each other.
TEST_P(NetworkSuite, ButNotThoseOfAnother) {
  const Space a, b;
  (void)Connected(TaskOn({1}), a);
  const auto at_b = Connected(TaskOn({2}), b);
  EXPECT_TRUE(IsCutOff(a, b, at_b[0]));
}

TEST_P(NetworkSuite, ATaskMayBeOnSeveral) {
  const Space a, b, both;
  const auto at_a = Connected(TaskOn({1}), a);
  const auto at_b = Connected(TaskOn({2}), b);
  const auto at_both = Connected(TaskOn({1, 2}), both);
  EXPECT_TRUE(Reaches(both, a, at_a[0]));
  EXPECT_TRUE(Reaches(both, b, at_b[0]));
  EXPECT_TRUE(Reaches(a, both, at_both[0]));
  EXPECT_TRUE(Reaches(b, both, at_both[1]));
  EXPECT_TRUE(IsCutOff(a, b, at_b[0]));
}

TEST_P(NetworkSuite, ConnectingAgainChangesNothing) {
  const Space a, b;
  const pb::Task task = TaskOn({1});
  const auto at_a = Connected(task, a);
  (void)Connected(TaskOn({1}), b);
  const Socket listener = a.Listen(7001);
  const Socket client = b.Dial(at_a[0], 7001, std::chrono::seconds(10));
  Socket server;
  ASSERT_TRUE(Talk(client, listener, &server));
  EXPECT_EQ(Connected(task, a), at_a);
  EXPECT_TRUE(PassWord(client, server)) << "the connection broke";
  EXPECT_EQ(a.Interfaces().size(), b.Interfaces().size());
}

TEST_P(NetworkSuite, ConnectionsOutliveARestart) {
  const Space a, b;
  const pb::Task task = TaskOn({1});
  const auto at_a = Connected(task, a);
  (void)Connected(TaskOn({1}), b);
  const Socket listener = a.Listen(7001);
  const Socket client = b.Dial(at_a[0], 7001, std::chrono::seconds(10));
  Socket server;
  ASSERT_TRUE(Talk(client, listener, &server));
  Restart();
  EXPECT_TRUE(PassWord(client, server)) << "after the restart";
  EXPECT_EQ(Connected(task, a), at_a);
  EXPECT_TRUE(PassWord(client, server)) << "after the task was connected again";
  EXPECT_TRUE(Reaches(b, a, at_a[0]));
}

TEST_P(NetworkSuite, DisconnectingLeavesNothing) {
  const Space a, b;
  const pb::Task task = TaskOn({1, 2});
  const auto at_a = Connected(task, a);
  (void)Connected(TaskOn({1}), b);
  ASSERT_FALSE(a.Interfaces().empty());
  Disconnect(task.id());
  EXPECT_TRUE(a.Interfaces().empty());
  EXPECT_TRUE(IsCutOff(b, a, at_a[0]));
  Disconnect(task.id());
  // Another task may now get the same addresses.
  const Space next;
  EXPECT_EQ(Connected(task, next).size(), 2U);
}

TEST_P(NetworkSuite, UnknownTasksDoNoHarm) {
  networks().Announce("unknown");
  Withdraw("unknown");
  Disconnect("unknown");
  networks().Retain({"unknown"});
}

TEST_P(NetworkSuite, ANamespaceThatIsGoneCannotBeConnected) {
  Space space;
  const std::string path = space.path();
  space.End();
  const pb::Task task = TaskOn({1});
  const auto refused = Connect(task, path);
  EXPECT_FALSE(refused.ok());
  EXPECT_FALSE(refused.status().message().empty());
  // The failed attempt has left nothing behind.
  const Space next;
  EXPECT_EQ(Connected(task, next).size(), 1U);
}

TEST_P(NetworkSuite, ATaskWhoseNamespaceHasGoneIsDisconnected) {
  const Space a;
  Space b;
  const pb::Task task = TaskOn({1});
  (void)Connected(TaskOn({1}), a);
  (void)Connected(task, b);
  b.End();
  Disconnect(task.id());
  const Space next;
  const auto at_next = Connected(task, next);
  EXPECT_TRUE(Reaches(a, next, at_next[0]));
}

TEST_P(NetworkSuite, ATaskMayBeDisconnectedWhileItIsBeingConnected) {
  const Space space;
  const pb::Task task = TaskOn({1});
  std::atomic<int> ended = 0;
  networks().Connect({task, space.path(), {}}, [&ended](const Result<ConnectedTask>&) { ++ended; });
  Disconnect(task.id());
  EXPECT_TRUE(Eventually([&ended] { return ended == 1; }));
  EXPECT_TRUE(Eventually([&space] { return space.Interfaces().empty(); }));
}

// Tasks that are in Retain's list, or were connected after that call, stay connected.
TEST_P(NetworkSuite, RetainDisconnectsTheOthers) {
  const Space kept, ended, fresh;
  const pb::Task first = TaskOn({1});
  const pb::Task second = TaskOn({1});
  const auto at_kept = Connected(first, kept);
  (void)Connected(second, ended);
  Restart();
  EXPECT_EQ(Connected(first, kept), at_kept);
  networks().Retain({first.id()});
  (void)Connected(TaskOn({1}), fresh);
  EXPECT_TRUE(Eventually([&ended] { return ended.Interfaces().empty(); }));
  EXPECT_TRUE(Reaches(fresh, kept, at_kept[0]));
}

TEST_P(NetworkSuite, ManyThreadsMayCall) {
  if (GetParam().traits.one_thread) GTEST_SKIP() << "the rig has one thread";
  constexpr int kTasks = 6;
  std::vector<std::unique_ptr<Space>> spaces;
  std::vector<pb::Task> tasks;
  std::vector<std::thread> threads;
  for (int i = 0; i < kTasks; ++i) {
    spaces.push_back(std::make_unique<Space>());
    tasks.push_back(TaskOn({1 + i % 2}));
  }
  threads.reserve(tasks.size());
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    threads.emplace_back([&, i] {
      const auto address = Connected(tasks[i], *spaces[i]);
      networks().Announce(tasks[i].id());
      pb::NodeDescription description;
      networks().Describe(&description);
      EXPECT_TRUE(networks().Carries(tasks[i]));
      Withdraw(tasks[i].id());
      if (i % 3 == 0) Disconnect(tasks[i].id());
    });
  }
  for (std::thread& thread : threads) thread.join();
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    EXPECT_EQ(spaces[i]->Interfaces().empty(), i % 3 == 0) << i;
  }
}

}  // namespace swarm::conformance
