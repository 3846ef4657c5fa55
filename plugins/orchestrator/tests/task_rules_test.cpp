#include "task_rules.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "fakes/world.h"
#include "job_rules.h"
#include "succession.h"

namespace swarm::orchestrator {
namespace {

// Pinned by SwarmKit: when a manager learnt of a state counts before when a node reached it.
TEST(TaskRulesTest, TasksAreOrderedByWhenTheirStateWasApplied) {
  Task a;
  Task b;
  a.status.timestamp = {5, 0, true};
  b.status.timestamp = {6, 0, true};
  EXPECT_LT(TaskTimestamp(a), TaskTimestamp(b));
  a.status.applied_at = {7, 0, true};
  EXPECT_LT(TaskTimestamp(b), TaskTimestamp(a));
  b.status.applied_at = {8, 0, true};
  EXPECT_LT(TaskTimestamp(a), TaskTimestamp(b));
  EXPECT_LT(TaskTimestamp(Task()), TaskTimestamp(a));
}

TEST(TaskRulesTest, MissingDownAndDrainedNodesAreInvalid) {
  EXPECT_TRUE(IsInvalid(nullptr));
  pb::Node node;
  for (const auto state :
       {pb::NodeStatus::UNKNOWN, pb::NodeStatus::READY, pb::NodeStatus::DISCONNECTED}) {
    node.mutable_status()->set_state(state);
    EXPECT_FALSE(IsInvalid(&node));
  }
  node.mutable_spec()->set_availability(pb::NodeSpec::PAUSE);
  EXPECT_FALSE(IsInvalid(&node));
  node.mutable_spec()->set_availability(pb::NodeSpec::DRAIN);
  EXPECT_TRUE(IsInvalid(&node));
  node.mutable_spec()->set_availability(pb::NodeSpec::ACTIVE);
  node.mutable_status()->set_state(pb::NodeStatus::DOWN);
  EXPECT_TRUE(IsInvalid(&node));
}

pb::Service ServiceWith(const std::string& spec) {
  pb::Service service;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(spec, service.mutable_spec())) << spec;
  return service;
}

TEST(TaskRulesTest, ACompleteTaskIsDoneUnlessThePolicyRestartsIt) {
  const struct {
    const char* spec;
    bool done;
  } cases[] = {
      {"", false},
      {"task { restart { condition: ANY } }", false},
      {"task { restart { condition: ON_FAILURE } }", true},
      {"task { restart {} }", true},
      {"annotations { labels { key: 'swarm.may-complete' value: 'true' } }", true},
  };
  for (const auto& [spec, done] : cases) {
    const pb::Service service = ServiceWith(spec);
    Task task;
    task.spec = std::make_shared<pb::TaskSpec>(service.spec().task());
    task.status.state = pb::COMPLETE;
    EXPECT_EQ(HasDoneItsWork(service, task), done) << spec;
    task.status.state = pb::FAILED;
    EXPECT_FALSE(HasDoneItsWork(service, task)) << spec;
  }
}

TEST(TaskRulesTest, AJobRunsAgainWhileItsPolicyHasAttemptsLeft) {
  const struct {
    const char* spec;
    std::vector<int> failed_at;  // in seconds
    bool again;
  } cases[] = {
      {"", {1, 2, 3}, true},
      {"task { restart {} }", {1}, false},
      {"task { restart { condition: ANY max_attempts: 2 } }", {1, 2}, true},
      {"task { restart { condition: ANY max_attempts: 2 } }", {1, 2, 3}, false},
      {"task { restart { condition: ANY max_attempts: 1 window { seconds: 5 } } }", {1, 5}, false},
      {"task { restart { condition: ANY max_attempts: 1 window { seconds: 5 } } }", {1, 6}, true},
  };
  for (const auto& [spec, failed_at, again] : cases) {
    Slot tasks;
    for (const int second : failed_at) {
      auto task = std::make_shared<Task>();
      task->created_at = task->status.timestamp = {second, 0, true};
      task->status.state = pb::FAILED;
      tasks.push_back(task);
    }
    EXPECT_EQ(MayRunAgain(ServiceWith(spec), tasks), again) << spec << " " << failed_at.back();
  }
}

TEST(TaskRulesTest, SlotsThatWriteDataKeepTheirHostnames) {
  const struct {
    std::string mount;
    bool keeps;
  } cases[] = {
      {"type: VOLUME source: 'data'", true},
      {"type: VOLUME", true},
      {"type: VOLUME source: 'data' readonly: true", false},
      {"type: BIND source: '/srv/data'", true},
      {"type: BIND source: '/var/run/docker.sock'", false},
      {"type: CLUSTER source: 'data' readonly: true", true},
      {"type: TMPFS", false},
  };
  fakes::World world;
  for (const auto& [mount, keeps] : cases) {
    const pb::Service service = ServiceWith("task { container { mounts { " + mount + " } } }");
    EXPECT_EQ(KeepsHostnames(service.spec(), service_data::EmptyCatalog(), *world.view()), keeps)
        << mount;
  }
}

}  // namespace
}  // namespace swarm::orchestrator
