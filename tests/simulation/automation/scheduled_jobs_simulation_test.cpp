// Tests that jobs are run again, and services restarted, at the times of their schedule.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <map>
#include <string>

#include "whole_world.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_schedules;

namespace swarm::test {
namespace {

using namespace std::chrono_literals;

class ScheduledWorld : public WholeWorld {
 public:
  ScheduledWorld() : WholeWorld(1, swarm_plugin_schedules) {
    AddNode("a");
    AddNode("b");
    Lead();
  }
  void AddScheduled(const std::string& id, const std::function<void(pb::Service&)>& edit) {
    AddService(id, 2, [&edit](pb::Service& service) {
      (*service.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.schedule"] =
          "@hourly";
      edit(service);
    });
  }
  // Returns the number of completed tasks by job iteration, among the tasks still in the store.
  std::map<std::uint64_t, int> Completed(const std::string& id) {
    std::map<std::uint64_t, int> out;
    for (const TaskPtr& task : Tasks(id)) {
      if (task->status.state == pb::COMPLETE) ++out[task->extras->job_iteration];
    }
    return out;
  }
};

TEST(ScheduledJobsTest, EachRunIsCompleted) {
  ScheduledWorld world;
  world.AddScheduled("backup", [](pb::Service& service) {
    service.mutable_spec()->mutable_replicated_job()->set_max_concurrent(1);
    service.mutable_spec()->mutable_replicated_job()->set_total_completions(3);
    service.mutable_job_status();
  });
  for (std::uint64_t run = 0; run < 5; ++run) {
    world.sim().RunFor(30min);
    EXPECT_EQ(world.Service("backup")->job_status().job_iteration().index(), run);
    // The job does not run when it is created.
    EXPECT_EQ(world.Completed("backup")[run], run == 0 ? 0 : 3) << "run " << run;
    world.ChangeLeader();
    world.sim().RunFor(30min);
  }
}

// A scheduled restart follows the service's update policy, so the tasks never all stop at once.
TEST(ScheduledJobsTest, AServiceIsRestartedTaskByTask) {
  ScheduledWorld world;
  world.AddScheduled("web", [](pb::Service&) {});
  ASSERT_TRUE(world.Until([&] { return world.Running("web").size() == 2; }));
  std::map<std::string, int> seen;
  std::size_t least = 2;
  world.Until(
      [&] {
        const auto running = world.Running("web");
        for (const TaskPtr& task : running) seen[task->id] = 1;
        least = std::min(least, running.size());
        return false;
      },
      3h + 30min);
  EXPECT_EQ(seen.size(), 8u) << "two tasks at first, and two more for each of three restarts";
  EXPECT_EQ(least, 1u);
}

}  // namespace
}  // namespace swarm::test
