#include <gmock/gmock.h>

#include "cluster_problems.h"
#include "fakes/world.h"
#include "task_counts/tally.h"

namespace swarm::controlapi {
namespace {

TEST(ServiceProblemsTest, AGlobalServiceWithoutANodeIsAProblem) {
  fakes::World world;
  const auto problems = [&world] {
    const ViewPtr view = world.view();
    const WallTime now = world.runtime().clock().Now();
    task_counts::Tally tally;
    tally.Begin(*view);
    task_counts::Changes changes;
    for (const char* id : {"agent", "scaled-down"})
      changes.verdicts.push_back(task_counts::Judge(world.Service(id), tally, *view, now));
    ClusterProblems cluster;
    cluster.OnVerdicts(changes);
    std::map<std::string, Severity> out;
    for (const Problem& one : cluster.FindProblems(*view, {}, now).problems) {
      if (one.key.starts_with("service/")) out[one.key] = one.severity;
    }
    return out;
  };
  using testing::ElementsAre;
  using testing::Pair;
  world.AddNode("n1");
  world.AddService("scaled-down", 0);
  world.AddService("agent", 0, [](pb::Service& one) { one.mutable_spec()->mutable_global(); });
  EXPECT_THAT(problems(), testing::IsEmpty());
  world.sim().RunFor(std::chrono::seconds(16));
  EXPECT_THAT(problems(), ElementsAre(Pair("service/agent/nowhere", Severity::kWarning)));
  world.AddTask("task", "agent", [](Task& task) {
    task.node_id = "n1";
    task.desired_state = task.status.state = pb::RUNNING;
  });
  EXPECT_THAT(problems(), testing::IsEmpty());
  world.EditTask("task", [](Task& task) { task.desired_state = task.status.state = pb::SHUTDOWN; });
  EXPECT_THAT(problems(), ElementsAre(Pair("service/agent/nowhere", Severity::kOutage)));
}

}  // namespace
}  // namespace swarm::controlapi
