#include "node_problems.h"

#include <gmock/gmock.h>

#include <string>
#include <vector>

#include "plugin_list/plugin_list.h"

namespace swarm::controlapi {
namespace {

// Without `plugins`, the node is a Docker Engine.
pb::Node ReadyNode(const std::string& id, pb::NodeRole role, const std::string& plugins) {
  pb::Node node;
  node.set_id(id);
  node.set_role(role);
  node.mutable_spec()->set_desired_role(role);
  node.mutable_status()->set_state(pb::NodeStatus::READY);
  auto& labels = *node.mutable_description()->mutable_engine()->mutable_labels();
  if (plugins.empty()) return node;
  labels["swarm.agent-version"] = "0.6.0";
  labels["swarm.plugins"] = plugins;
  return node;
}

TEST(NodeProblemsTest, AManagerWithoutLocalVolumesIsAProblem) {
  const pb::Node leader = ReadyNode("leader", pb::MANAGER, "raft;");
  const pb::Node follower = ReadyNode("follower", pb::MANAGER, "raft;");
  const pb::Node complete = ReadyNode("complete", pb::MANAGER, "local-volumes,raft;");
  const pb::Node worker = ReadyNode("worker", pb::WORKER, "agent;");
  const pb::Node engine = ReadyNode("engine", pb::MANAGER, "");
  LeaderFacts facts;
  facts.node_id = "leader";
  ProblemList list;
  FindNodeProblems({&leader, &follower, &complete, &worker, &engine}, facts, {}, &list);

  std::erase_if(list.problems,
                [](const Problem& one) { return !one.key.ends_with("/no-local-volumes"); });
  ASSERT_EQ(list.problems.size(), 2U);
  EXPECT_EQ(list.problems[0].run_on, "leader");
  EXPECT_EQ(list.problems[0].severity, Severity::kDegraded);
  EXPECT_EQ(list.problems[1].run_on, "follower");
  EXPECT_EQ(list.problems[1].severity, Severity::kWarning);
  EXPECT_THAT(list.problems[1].detail,
              testing::HasSubstr("{use: local-volumes} to plugins.components"));
}

}  // namespace
}  // namespace swarm::controlapi
