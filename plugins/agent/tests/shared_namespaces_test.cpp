// Tests in which order owners and joiners start, and whose namespaces they enter.
#include <gmock/gmock.h>

#include "conditions/namespace_note.h"
#include "conditions/task_status.h"
#include "model/namespaces.h"
#include "rig.h"

namespace swarm::agent {
namespace {

using model::Namespace;
using testing::HasSubstr;

class SharedNamespacesTest : public testing::Test {
 protected:
  SharedNamespacesTest() {
    rig.parameters.executors = {{"oci", &rig.executor}};
    rig.Start();
    rig.Assign({});
  }
  static pb::Task TaskOf(const std::string& id, const std::string& stack, const std::string& key,
                         const option::Declaration& label, const std::string& value) {
    pb::Task task = MakeTask(id);
    task.mutable_service_annotations()->set_name(stack + "_" + key);
    model::SetStack(stack, task.mutable_service_annotations()->mutable_labels());
    label.Set(task.mutable_service_annotations()->mutable_labels(), value);
    return task;
  }
  static pb::Task Owner(const std::string& id) {
    return TaskOf(id, "s", "a_b", option::kShares, "network,ipc");
  }
  static pb::Task Joiner(const std::string& id, Namespace kind) {
    return TaskOf(id, "s", id, model::JoinOptionOf(kind), "service:a_b");
  }
  // The task has a process as soon as its executor is asked.
  void Add(const pb::Task& task) {
    rig.executor.tasks[task.id()].container.emplace().set_pid(7);
    rig.Change(task);
  }
  // Returns the ID of the task whose namespace the executor was told to enter.
  std::string SourceOf(const std::string& id, Namespace kind) {
    const auto sources = conditions::NamespaceSourcesOf(rig.executor.tasks[id].updates.back());
    const auto& source = sources.value().at(std::to_underlying(kind));
    return source ? source->task_id : "";
  }
  pb::TaskState StateOf(const std::string& id) { return rig.manager.Newest(id).state(); }

  Rig rig;
};

TEST_F(SharedNamespacesTest, AJoinerWaitsForTheOwnerOfItsOwnStackAndSlot) {
  Add(Joiner("app", Namespace::kNetwork));
  Add(TaskOf("foreign", "s_a", "b", option::kShares, "network"));
  pb::Task second = Owner("second");
  second.set_slot(2);
  Add(second);
  EXPECT_THAT(rig.manager.Newest("app").err(), HasSubstr("waiting for service s_a_b to start"));
  rig.executor.tasks["foreign"].End(StepResult::Ok());
  Add(Owner("vpn"));
  EXPECT_EQ(StateOf("app"), pb::RUNNING);
  EXPECT_EQ(SourceOf("app", Namespace::kNetwork), "vpn");
}

TEST_F(SharedNamespacesTest, NobodyReachesTheHostsNetworkThroughAnOwner) {
  pb::Task owner = Owner("vpn");
  owner.add_networks()->mutable_network()->mutable_spec()->mutable_annotations()->set_name("host");
  Add(owner);
  Add(Joiner("app", Namespace::kNetwork));
  EXPECT_THAT(rig.manager.Newest("app").err(), HasSubstr("the machine's network namespace"));
}

// This node has no network plugin that could connect a namespace again.
TEST_F(SharedNamespacesTest, JoinersThatCannotStayAreStoppedAlsoAfterARestart) {
  Add(Owner("old"));
  Add(Joiner("app", Namespace::kNetwork));
  Add(Joiner("reader", Namespace::kIpc));
  rig.Stop();
  rig.Start();
  rig.Assign({Owner("old"), Joiner("app", Namespace::kNetwork), Joiner("reader", Namespace::kIpc)});
  EXPECT_EQ(rig.executor.tasks["reader"].running, "wait");
  rig.executor.tasks["old"].End(StepResult::Failed({Code::kUnknown, "crash"}));
  rig.sim.Settle();
  EXPECT_EQ(StateOf("reader"), pb::SHUTDOWN);
  EXPECT_EQ(rig.executor.tasks["app"].running, "wait");
  Add(Owner("new"));
  EXPECT_EQ(conditions::ReasonOfMessage(rig.manager.Newest("app").message()),
            conditions::TaskReason::kFollowsOwner);
  EXPECT_EQ(StateOf("new"), pb::RUNNING);
  EXPECT_EQ(SourceOf("new", Namespace::kNetwork), "");
}

}  // namespace
}  // namespace swarm::agent
