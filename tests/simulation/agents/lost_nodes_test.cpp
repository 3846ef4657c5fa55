// Tests nodes that become unreachable together, and cloned nodes, with real agents and all of a
// leader's components.
#include <gmock/gmock.h>

#include <set>

#include "agents_fixture.h"
#include "conditions/faults.h"
#include "slots/standbys.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_orchestrator, swarm_plugin_allocator,
    swarm_plugin_scheduler;

namespace swarm::agents_simulation {
namespace {

using testing::HasSubstr;

// Four workers. The parameter is the seed.
class LostNodesTest : public testing::TestWithParam<int>, public Fixture {
 protected:
  LostNodesTest() : Fixture(static_cast<std::uint64_t>(GetParam()), 4, 0) {
    StartComponents();
    sim.RunFor(1s);
  }
  void TearDown() override { StopComponents(); }

  void ChangeLeader() {
    StopComponents();
    StopDispatcher();
    StartDispatcher();
    StartComponents();
  }
  void AddService(const std::string& id, void (*edit)(pb::ServiceSpec&)) {
    pb::Service service;
    service.set_id(id);
    pb::ServiceSpec& spec = *service.mutable_spec();
    spec.mutable_annotations()->set_name(id);
    spec.mutable_task()->mutable_container()->set_image("sim");
    spec.mutable_replicated()->set_replicas(4);
    edit(spec);
    Write([&](Transaction& tx) { return tx.Create(std::make_shared<pb::Service>(service)); });
    sim.RunFor(20s + sim.random().Between(0s, 5s));
  }
  // Returns the IDs of the matching tasks that are meant to run.
  std::set<std::string> Wanted(const By& by = By::All()) {
    std::set<std::string> out;
    (void)store.Read()->FindTasks(by, [&out](const TaskPtr& task) {
      if (task->desired_state <= pb::COMPLETE) out.insert(task->id);
      return true;
    });
    return out;
  }
  pb::Node Stored(const SimulatedNode& node) { return *store.Read()->Get<pb::Node>(node.id); }
  SimulatedNode& StartCloneOf(const SimulatedNode& original) {
    SimulatedNode& clone = nodes.emplace_back();
    clone.id = original.id;
    clone.machine = &sim.AddMachine("copy");
    StartAgent(clone);
    return clone;
  }

 private:
  struct Running {
    explicit Running(Runtime& runtime) : context(runtime) {}
    fakes::FakeContext context;
    std::unique_ptr<Instance> instance;
  };

  void StartComponents() {
    for (const PluginDescriptor* plugin :
         {&swarm_plugin_orchestrator, &swarm_plugin_allocator, &swarm_plugin_scheduler}) {
      Running& one = components_.emplace_back(manager.runtime());
      one.context.values = fakes::SettingReader::Read({plugin->settings, plugin->setting_count});
      one.context.Provide<Store>(kStoreRole, store);
      one.instance = *plugin->units[0].create(one.context);
      one.instance->Start([](const Status& status) { EXPECT_TRUE(status.ok()) << status; });
    }
    sim.Settle();
  }
  void StopComponents() {
    for (; !components_.empty(); components_.pop_back()) {
      bool stopped = false;
      components_.back().instance->Stop([&stopped] { stopped = true; });
      EXPECT_TRUE(sim.RunUntil([&stopped] { return stopped; }, 1s));
    }
  }

  std::deque<Running> components_;
};

TEST_P(LostNodesTest, ALeaderThatWasCutOffEndsNoTask) {
  AddService("web", [](pb::ServiceSpec&) {});
  AddService("global", [](pb::ServiceSpec& spec) { spec.mutable_global(); });
  AddService("once", [](pb::ServiceSpec& spec) { spec.mutable_task()->mutable_restart(); });
  const auto before = Wanted();
  ASSERT_EQ(CountTasks(pb::RUNNING), 12);

  for (SimulatedNode& node : nodes) network.Partition(manager, *node.machine);
  // The leader changes before the nodes are down, while they are, or while they return.
  const int change = GetParam() % 4;
  if (change == 1) ChangeLeader();
  sim.RunFor(1min);
  if (change == 2) ChangeLeader();
  for (SimulatedNode& node : nodes) EXPECT_TRUE(slots::IsInMassLoss(Stored(node)));
  for (SimulatedNode& node : nodes) {
    network.Heal(manager, *node.machine);
    sim.RunFor(12s);
    if (change == 3) ChangeLeader();
  }
  sim.RunFor(20s);

  EXPECT_EQ(Wanted(), before);
  EXPECT_EQ(store.Read()->Count(Table::kTask), 12U);
  for (SimulatedNode& node : nodes) EXPECT_EQ(Stored(node).status().state(), pb::NodeStatus::READY);
}

TEST_P(LostNodesTest, ARealLossFailsOverAsFarAsThereIsRoom) {
  AddService("web", [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_placement()->set_max_replicas(2);
  });
  for (const std::size_t at : {1U, 2U, 3U}) network.Partition(manager, *nodes[at].machine);
  sim.RunFor(25s);
  EXPECT_EQ(Wanted(By::Node("node0")).size(), 2U);
  if (GetParam() % 2 == 0) ChangeLeader();
  sim.RunFor(10s);
  const auto running = Wanted(By::TaskState(pb::RUNNING));
  EXPECT_EQ(running.size(), 4U) << "two on the remaining node, and two on unreachable nodes";

  network.HealAll();
  sim.RunFor(1min);
  EXPECT_EQ(Wanted(), running);
  EXPECT_EQ(CountTasks(pb::RUNNING), 4);
}

TEST_P(LostNodesTest, ANodeThatReturnsAloneGetsTheTasksOfTheOthers) {
  AddService("web", [](pb::ServiceSpec&) {});
  for (SimulatedNode& node : nodes) network.Partition(manager, *node.machine);
  sim.RunFor(1min);
  network.Heal(manager, *nodes[0].machine);
  sim.RunFor(1min);
  EXPECT_EQ(Wanted(By::Node("node0")).size(), 4U);
  EXPECT_EQ(Wanted(By::TaskState(pb::RUNNING)), Wanted());
}

TEST_P(LostNodesTest, ACloneIsRefusedUntilTheReplaceMachineLabelIsSet) {
  AddService("web", [](pb::ServiceSpec&) {});
  const auto before = Wanted();
  const std::string address = Stored(nodes[0]).status().addr();
  SimulatedNode& clone = StartCloneOf(nodes[0]);
  sim.RunFor(5s);
  ChangeLeader();
  sim.RunFor(20s);
  EXPECT_EQ(Wanted(), before);
  CrashNode(nodes[0]);
  sim.RunFor(1min);
  EXPECT_THAT(conditions::Of(Stored(nodes[0]))["cloned"], HasSubstr(address + " is served and "));
  const std::string message = conditions::Of(Stored(nodes[0]))["cloned"];
  const std::size_t value = message.rfind('=') + 1;

  network.Partition(manager, *nodes[0].machine);
  sim.RunFor(1min);
  CrashNode(clone);
  ChangeLeader();
  sim.RunFor(10min);
  EXPECT_EQ(Stored(nodes[0]).status().state(), pb::NodeStatus::DOWN);
  EXPECT_EQ(Stored(nodes[0]).status().addr(), address);

  Write([&](Transaction& tx) {
    auto node = std::make_shared<pb::Node>(*tx.Get<pb::Node>(clone.id));
    (*node->mutable_spec()->mutable_annotations()->mutable_labels())["swarm.replace-machine"] =
        message.substr(value, message.rfind('`') - value);
    return tx.Update(std::move(node));
  });
  sim.RunFor(30s);
  EXPECT_NE(Stored(nodes[0]).status().addr(), address);
  EXPECT_FALSE(conditions::Of(Stored(nodes[0])).contains("cloned"));
  network.Heal(manager, *nodes[0].machine);
  sim.RunFor(1min);
  EXPECT_THAT(conditions::Of(Stored(nodes[0]))["cloned"], HasSubstr(address + " is refused"));
}

TEST_P(LostNodesTest, AMachineThatVanishesAndStartsAtAnotherAddressIsNoClone) {
  const std::string address = Stored(nodes[0]).status().addr();
  network.Partition(manager, *nodes[0].machine);
  StartCloneOf(nodes[0]);
  sim.RunFor(3s);
  EXPECT_NE(Stored(nodes[0]).status().addr(), address);
  EXPECT_FALSE(conditions::Of(Stored(nodes[0])).contains("cloned"));
}

INSTANTIATE_TEST_SUITE_P(Seeds, LostNodesTest, testing::Range(0, 4));

}  // namespace
}  // namespace swarm::agents_simulation
