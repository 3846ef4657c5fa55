// Tests the dispatcher with very many tasks and nodes: changes share messages, small services
// overtake large services, and no node is marked down because the manager is busy.
#include <span>

#include "rig.h"
#include "support/stalling_runtime.h"

namespace swarm::dispatcher {
namespace {

class OverloadTest : public testing::Test {
 protected:
  struct Node {
    std::string id;
    std::string session;
    std::unique_ptr<Received<pb::AssignmentsMessage>> stream;
  };

  virtual void Start() { rig_.Start(); }
  void SetUp() override {
    Start();
    for (const auto& [id, replicas] : {std::pair("small", 3U), std::pair("large", 100'000U)}) {
      pb::Service service;
      service.set_id(id);
      service.mutable_spec()->mutable_annotations()->set_name(id);
      service.mutable_spec()->mutable_replicated()->set_replicas(replicas);
      rig_.Put(service);
    }
  }
  void Connect(int count) {
    for (int i = 0; i < count; ++i) {
      Node& node = nodes_.emplace_back();
      node.id = "n" + std::to_string(i);
      node.session = rig_.Connect(node.id);
      node.stream = rig_.Assignments(node.id, node.session);
      node.stream->Take();
    }
  }
  // Assigns the tasks in one commit. Returns the ID of the last task.
  std::string Assign(const std::string& service, const Node& node, int count = 1) {
    const int first = std::exchange(tasks_, tasks_ + count);
    const auto spec = SpecWith({});
    const auto annotations = std::make_shared<const pb::Annotations>();
    rig_.Write([&](Transaction& tx) {
      for (int i = first; i < tasks_; ++i) {
        auto task = std::make_shared<Task>(MakeTask(TaskId(i), node.id, pb::ASSIGNED));
        task->service_id = service;
        task->spec = spec;
        task->service_annotations = annotations;
        SWARM_RETURN_IF_ERROR(tx.CreateTask(std::move(task)));
      }
      return Status::Ok();
    });
    return TaskId(tasks_ - 1);
  }
  Status ReportAllRunning(const Node& node) {
    pb::UpdateTaskStatusRequest all;
    all.set_session_id(node.session);
    for (int i = 0; i < tasks_; ++i) {
      auto* update = all.add_updates();
      update->set_task_id(TaskId(i));
      update->mutable_status()->set_state(pb::RUNNING);
    }
    return rig_.Call<pb::UpdateTaskStatusResponse>(node.id, "UpdateTaskStatus", all).status();
  }
  std::ptrdiff_t Served() const {
    return std::ranges::count_if(nodes_, [](const Node& n) { return !n.stream->messages.empty(); });
  }
  static std::string TaskId(int number) { return "t" + std::to_string(number); }
  static bool WasSent(const Node& node, const std::string& task_id) {
    return std::ranges::any_of(node.stream->messages, [&](const auto& message) {
      return Changes(*message).contains("+task:" + task_id);
    });
  }

  Rig rig_{Rig::Texts{{"assignment_rate", "10"}}};
  std::vector<Node> nodes_;
  int tasks_ = 0;
};

TEST_F(OverloadTest, BeyondTheRateNodesTakeTurnsAndGetEachTaskOnce) {
  Connect(20);
  for (int round = 0; round < 30; ++round) {
    for (const Node& node : nodes_) Assign("large", node);
    rig_.sim.RunFor(100ms);
  }
  rig_.sim.RunFor(2100ms);
  std::size_t messages = 0;
  for (const Node& node : nodes_) {
    int changes = 0;
    for (const auto& message : node.stream->messages) changes += message->changes_size();
    EXPECT_EQ(changes, 30) << node.id;
    messages += node.stream->messages.size();
  }
  EXPECT_LE(messages, 61U) << "10 at once, and 10 in each second";
}

TEST_F(OverloadTest, ASmallServiceIsSentBeforeTheNodesThatWaitForALargeOne) {
  Connect(60);
  for (const Node& node : nodes_) Assign("large", node);
  const std::string small = Assign("small", nodes_.back());
  rig_.sim.RunFor(200ms);
  EXPECT_TRUE(WasSent(nodes_.back(), small));
  EXPECT_TRUE(nodes_[20].stream->messages.empty());
}

TEST_F(OverloadTest, SmallServicesDoNotKeepALargeOneWaiting) {
  Connect(60);
  for (const Node& node : std::span(nodes_).subspan(1)) Assign("small", node);
  const std::string large = Assign("large", nodes_[0]);
  rig_.sim.RunFor(200ms);
  EXPECT_TRUE(WasSent(nodes_[0], large));
}

TEST_F(OverloadTest, ALargeServiceWaitsUntilNodesAnswerButNotForASilentNode) {
  Connect(4);
  const std::string last = Assign("large", nodes_[0], 5000);
  const std::string held = Assign("large", nodes_[1], 5000);
  const std::string small = Assign("small", nodes_[2]);
  EXPECT_TRUE(WasSent(nodes_[2], small));
  ASSERT_TRUE(rig_.Report(nodes_[2].id, nodes_[2].session, small, pb::RUNNING).ok());
  rig_.sim.RunFor(500ms);
  EXPECT_FALSE(WasSent(nodes_[1], held));
  ASSERT_TRUE(rig_.Report(nodes_[0].id, nodes_[0].session, last, pb::RUNNING).ok());
  rig_.sim.RunFor(20ms);
  EXPECT_TRUE(WasSent(nodes_[1], held));

  const std::string behind_silent = Assign("large", nodes_[3]);
  rig_.sim.RunFor(900ms);
  EXPECT_FALSE(WasSent(nodes_[3], behind_silent));
  rig_.sim.RunFor(200ms);
  EXPECT_TRUE(WasSent(nodes_[3], behind_silent));
}

TEST_F(OverloadTest, UnwrittenReportsOfALargeServiceHoldUpOnlyLargeServices) {
  Connect(2);
  const Node& busy = nodes_[0];
  Assign("large", busy, 5000);
  // Refused reports are retried after a second.
  rig_.store.consensus().RefuseNext({Code::kUnavailable, "not now"});
  ASSERT_TRUE(ReportAllRunning(busy).ok());
  const std::string held = Assign("large", nodes_[1]);
  const std::string small = Assign("small", busy);
  ASSERT_TRUE(rig_.Report(busy.id, busy.session, small, pb::RUNNING).ok());
  rig_.sim.RunFor(900ms);
  EXPECT_EQ(rig_.store.Read()->GetTask(small)->status.state, pb::RUNNING);
  EXPECT_FALSE(WasSent(nodes_[1], held));
  rig_.sim.RunFor(200ms);
  EXPECT_EQ(rig_.store.Read()->GetTask(TaskId(4999))->status.state, pb::RUNNING);
  EXPECT_TRUE(WasSent(nodes_[1], held));
}

TEST_F(OverloadTest, OnlySmallServicesMaySpendSavedRateInABurst) {
  Connect(8);
  rig_.sim.RunFor(1s);
  for (const Node& node : std::span(nodes_).first(4)) Assign("large", node);
  EXPECT_EQ(Served(), 1);
  for (const Node& node : std::span(nodes_).last(4)) Assign("small", node);
  EXPECT_EQ(Served(), 5);
  rig_.sim.RunFor(35ms);
  EXPECT_EQ(Served(), 8);
}

TEST_F(OverloadTest, ReportsOfALargeServiceAreWrittenOldestFirst) {
  Connect(1);
  Assign("large", nodes_[0], 1000);
  ASSERT_TRUE(ReportAllRunning(nodes_[0]).ok());
  rig_.sim.RunFor(20ms);
  const ViewPtr view = rig_.store.Read();
  std::vector<std::uint64_t> versions;
  for (int i = 0; i < tasks_; ++i) {
    const TaskPtr task = view->GetTask(TaskId(i));
    ASSERT_EQ(task->status.state, pb::RUNNING) << task->id;
    versions.push_back(task->version);
  }
  EXPECT_TRUE(std::ranges::is_sorted(versions));
}

TEST(BusyLeaderTest, NoNodeIsDownWhileOthersKeepReturningToANewLeader) {
  Rig rig;
  for (int i = 0; i < 10; ++i) rig.PutNode("n" + std::to_string(i));
  rig.PutNode("dead");
  rig.Start();
  for (int i = 0; i < 10; ++i) {
    rig.sim.RunFor(10s);
    const std::string id = "n" + std::to_string(i);
    EXPECT_EQ(rig.NodeStatus(id).state(), pb::NodeStatus::UNKNOWN) << id;
    rig.Session(id);
  }
  rig.sim.RunFor(14s);
  EXPECT_EQ(rig.NodeStatus("n0").state(), pb::NodeStatus::READY) << "it may be connecting again";
  rig.Session("n0");
  rig.sim.RunFor(2s);
  EXPECT_EQ(rig.NodeStatus("dead").state(), pb::NodeStatus::DOWN)
      << "a node's second session does not extend the wait";
  EXPECT_EQ(rig.NodeStatus("n1").state(), pb::NodeStatus::DOWN);
}

class StallingLeaderTest : public OverloadTest {
 protected:
  ~StallingLeaderTest() override { rig_.Stop(); }

  void Start() override {
    const PluginDescriptor& plugin = swarm_plugin_dispatcher;
    context_.router_part = &rig_.router;
    context_.values = fakes::SettingReader::Read({plugin.settings, plugin.setting_count},
                                                 CalmDispatcher({}).settings);
    context_.Provide<Store>(kStoreRole, rig_.store);
    rig_.instances.push_back(*plugin.units[0].create(context_));
    rig_.instances.back()->Start([](const Status& started) { EXPECT_TRUE(started.ok()); });
    rig_.Settle();
  }
  // Returns how many nodes get their first message within 200 ms if each millisecond takes `delay`
  // longer.
  std::ptrdiff_t ServedWithDelay(Duration delay) {
    const std::ptrdiff_t before = Served();
    for (int i = 0; i < 200; ++i) {
      runtime_.stalled += delay;
      rig_.sim.RunFor(1ms);
    }
    return Served() - before;
  }

  test::StallingRuntime runtime_{rig_.runtime};
  fakes::FakeContext context_{runtime_};
};

TEST_F(StallingLeaderTest, LargeServicesGetAQuarterOfTheMessagesOnlyWhileItIsBusy) {
  Connect(800);
  for (const Node& node : nodes_) Assign("large", node);
  EXPECT_EQ(ServedWithDelay(0ms), 200);
  ServedWithDelay(200us);
  EXPECT_EQ(ServedWithDelay(200us), 50);
  ServedWithDelay(0ms);
  ServedWithDelay(0ms);
  EXPECT_GE(ServedWithDelay(0ms), 190);
}

TEST_F(StallingLeaderTest, AStalledLeaderRestartsTheHeartbeatTimeouts) {
  const std::string session = rig_.Connect("alive");
  rig_.Connect("dead");
  rig_.sim.RunFor(14500ms);
  runtime_.stalled = 20s;
  rig_.sim.RunFor(10s);
  EXPECT_TRUE(rig_.Beat("alive", session).ok());
  rig_.sim.RunFor(14s);
  EXPECT_TRUE(rig_.Beat("alive", session).ok());
  EXPECT_EQ(rig_.NodeStatus("dead").state(), pb::NodeStatus::READY);
  rig_.sim.RunFor(2s);
  EXPECT_EQ(rig_.NodeStatus("dead").state(), pb::NodeStatus::DOWN);
  EXPECT_EQ(rig_.NodeStatus("alive").state(), pb::NodeStatus::READY);
}

}  // namespace
}  // namespace swarm::dispatcher
