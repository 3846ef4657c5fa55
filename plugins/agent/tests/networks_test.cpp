// The order in which tasks are announced on the node's networks, withdrawn and disconnected.
#include <gmock/gmock.h>

#include "fakes/task_networks.h"
#include "rig.h"

namespace swarm::agent {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

struct RecordingObserver final : attachment::TaskObserver {
  void OnAgentStarted(std::shared_ptr<ManagerSource>, TaskNetworks&) override {
    calls.emplace_back("started");
  }
  void OnAgentStopped() override { calls.emplace_back("stopped"); }
  void OnTask(const pb::Task& task) override { calls.push_back("task " + task.id()); }
  void OnTaskEnded(const std::string& id) override { calls.push_back("ended " + id); }

  std::vector<std::string> calls;
};

class AgentNetworksTest : public testing::Test {
 protected:
  AgentNetworksTest() { rig_.parameters.networks = &networks_; }

  static pb::Task TaskOnNetwork(const std::string& id, pb::TaskState desired = pb::RUNNING) {
    pb::Task task = MakeTask(id, desired);
    task.add_networks()->mutable_network()->mutable_spec()->mutable_annotations()->set_name("net");
    return task;
  }
  const std::vector<std::string>& CallsOf(const std::string& id) {
    return rig_.executor.tasks[id].calls;
  }
  // Starts the agent with one running task.
  void StartWithTask() {
    rig_.Start();
    rig_.Assign({TaskOnNetwork("t")});
    EXPECT_THAT(networks_.calls(), ElementsAre("retain t", "announce t"));
    networks_.Forget();
  }

  fakes::FakeTaskNetworks networks_;
  RecordingObserver observer_;
  Rig rig_;
};

TEST_F(AgentNetworksTest, NetworksGetTheNodeAndKeysAndAppearInTheDescription) {
  rig_.executor.description->mutable_engine()->add_plugins()->set_name("local");
  rig_.manager.greeting.mutable_node()->set_id("n1");
  rig_.manager.greeting.mutable_node()->mutable_spec()->mutable_annotations()->set_name("here");
  rig_.manager.greeting.add_network_bootstrap_keys()->set_lamport_time(3);
  rig_.manager.greeting.add_managers()->mutable_peer()->set_addr("10.0.0.1:4242");
  rig_.Start();
  const auto& plugins = rig_.manager.session_requests.at(0).description().engine().plugins();
  ASSERT_EQ(plugins.size(), 2);
  EXPECT_EQ(plugins[1].name(), "fake") << "the network plugin follows the executor's plugins";
  ASSERT_EQ(networks_.nodes().size(), 2u);
  EXPECT_EQ(networks_.nodes()[0].id(), "n1") << "the networks get the node ID before any session";
  EXPECT_EQ(networks_.nodes()[1].spec().annotations().name(), "here");
  EXPECT_THAT(networks_.managers(), ElementsAre("10.0.0.1:4242"));
  ASSERT_EQ(networks_.keys().size(), 1u);
  EXPECT_EQ(networks_.keys()[0].at(0).lamport_time(), 3u);
}

TEST_F(AgentNetworksTest, AnAttachmentGoesToTheObserverAndKeepsItsContainerConnected) {
  rig_.observer = &observer_;
  rig_.Start();
  pb::Task attachment = TaskOnNetwork("a");
  attachment.mutable_spec()->mutable_attachment()->set_container_id("c1");
  rig_.Assign({attachment});
  EXPECT_THAT(observer_.calls, ElementsAre("started", "task a"));
  EXPECT_THAT(networks_.calls(), ElementsAre("retain c1"));
  EXPECT_THAT(CallsOf("a"), IsEmpty()) << "no executor gets an attachment task";

  observer_.calls.clear();
  rig_.Stop();
  rig_.Start();
  rig_.Assign({});
  EXPECT_THAT(observer_.calls, ElementsAre("stopped", "task a", "started", "ended a"));
}

TEST_F(AgentNetworksTest, ATaskIsAnnouncedOnlyWhileItRuns) {
  rig_.executor.automatic = false;
  rig_.Start();
  rig_.Assign({TaskOnNetwork("t")});
  rig_.executor.tasks["t"].End(StepResult::Ok());
  rig_.sim.Settle();
  ASSERT_EQ(rig_.executor.tasks["t"].running, "start");
  EXPECT_THAT(networks_.calls(), ElementsAre("retain t"));
  rig_.executor.tasks["t"].End(StepResult::Ok());
  rig_.sim.Settle();
  EXPECT_THAT(networks_.calls(), ElementsAre("retain t", "announce t"));
  networks_.Forget();
  rig_.executor.tasks["t"].End(StepResult::Ok());
  rig_.sim.Settle();
  EXPECT_THAT(networks_.calls(), ElementsAre("withdraw t", "disconnect t"));
  rig_.executor.automatic = true;
  rig_.Assign({});
  EXPECT_EQ(networks_.calls().size(), 2u) << "an ended task is not disconnected again";
}

TEST_F(AgentNetworksTest, ANewVersionOfATaskChangesNothing) {
  StartWithTask();
  pb::Task task = TaskOnNetwork("t");
  task.mutable_service_annotations()->set_name("renamed");
  rig_.Change(task);
  EXPECT_EQ(CallsOf("t").back(), "wait");
  EXPECT_THAT(networks_.calls(), IsEmpty());
}

TEST_F(AgentNetworksTest, StoppingWaitsUntilTheTaskIsWithdrawn) {
  StartWithTask();
  networks_.Hold();
  rig_.Change(TaskOnNetwork("t", pb::SHUTDOWN));
  EXPECT_EQ(CallsOf("t").back(), "cancel");
  EXPECT_THAT(networks_.calls(), ElementsAre("withdraw t"));
  networks_.Release();
  rig_.sim.Settle();
  EXPECT_EQ(CallsOf("t").back(), "shutdown");
  EXPECT_THAT(networks_.calls(), ElementsAre("withdraw t", "disconnect t"));
  EXPECT_EQ(rig_.manager.Newest("t").state(), pb::SHUTDOWN);
}

TEST_F(AgentNetworksTest, StoppingWaitsAtMost20SecondsForTheWithdrawal) {
  StartWithTask();
  networks_.Hold();
  rig_.Change(TaskOnNetwork("t", pb::SHUTDOWN));
  rig_.sim.RunFor(19s);
  EXPECT_EQ(CallsOf("t").back(), "cancel");
  rig_.sim.RunFor(2s);
  EXPECT_EQ(CallsOf("t").back(), "shutdown");
  networks_.Release();
  rig_.sim.Settle();
  EXPECT_EQ(std::count(CallsOf("t").begin(), CallsOf("t").end(), "shutdown"), 1);
}

TEST_F(AgentNetworksTest, ARemovedTaskIsDisconnectedBeforeItIsForgotten) {
  StartWithTask();
  networks_.Hold();
  rig_.Assign({});
  EXPECT_THAT(networks_.calls(), ElementsAre("withdraw t"));
  EXPECT_EQ(CallsOf("t").back(), "cancel");
  networks_.Release();
  networks_.Hold();
  rig_.sim.Settle();
  EXPECT_EQ(CallsOf("t").back(), "remove");
  EXPECT_THAT(networks_.calls(), ElementsAre("withdraw t", "disconnect t"));
  EXPECT_FALSE(rig_.executor.tasks["t"].closed);
  networks_.Release();
  rig_.sim.Settle();
  EXPECT_TRUE(rig_.executor.tasks["t"].closed);
}

TEST_F(AgentNetworksTest, AfterARestartRunningTasksAreAnnouncedAgain) {
  rig_.Start();
  rig_.Assign({TaskOnNetwork("t"), TaskOnNetwork("ended")});
  rig_.executor.tasks["ended"].End(StepResult::Ok());
  rig_.sim.Settle();
  networks_.Forget();
  rig_.Stop();
  EXPECT_THAT(networks_.calls(), IsEmpty()) << "the tasks keep running and stay connected";
  rig_.Start();
  EXPECT_THAT(networks_.calls(), ElementsAre("announce t"));
  rig_.Assign({TaskOnNetwork("t"), TaskOnNetwork("ended")});
  rig_.Assign({TaskOnNetwork("t"), TaskOnNetwork("ended")});
  EXPECT_THAT(networks_.calls(), ElementsAre("announce t", "retain t"));
}

// Other nodes may still know the task from before the restart.
TEST_F(AgentNetworksTest, ATaskThatWasToStopBeforeARestartIsWithdrawnAgain) {
  StartWithTask();
  networks_.Hold();
  rig_.Change(TaskOnNetwork("t", pb::SHUTDOWN));
  rig_.Stop();
  EXPECT_EQ(CallsOf("t").back(), "cancel");
  networks_.Release();
  networks_.Forget();
  rig_.Start();
  EXPECT_EQ(CallsOf("t").back(), "shutdown");
  EXPECT_THAT(networks_.calls(), ElementsAre("withdraw t", "disconnect t"));
}

TEST_F(AgentNetworksTest, TasksWithoutNetworksAreNotAnnounced) {
  rig_.Start();
  rig_.Assign({MakeTask("t")});
  rig_.Change(MakeTask("t", pb::SHUTDOWN));
  rig_.Assign({});
  EXPECT_THAT(networks_.calls(), ElementsAre("retain t"));
}

}  // namespace
}  // namespace swarm::agent
