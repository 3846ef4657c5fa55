// Tests that each node reports its plugins, and that differing lists on managers cause a warning.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <nlohmann/json.hpp>
#include <string>

#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;

int Occurrences(const std::string& text, const std::string& part) {
  int count = 0;
  for (auto at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++count;
  return count;
}

TEST(PluginListsTest, AManagerWithAnotherListIsAWarningUntilItIsDemoted) {
  TestCluster cluster({.executor = "{use: sim}"}, AtEnd::kKill);
  ASSERT_TRUE(cluster.StartNode("a"));
  cluster.defaults().executor = "{use: process}";
  ASSERT_TRUE(cluster.StartNode("b"));
  ASSERT_TRUE(cluster.AwaitManagers(2));
  TestNode& a = cluster["a"];
  const Finished equal = a.Ctl({"plugin", "ls"});
  EXPECT_THAT(Good(equal), HasSubstr("With:     executor-process\nWithout:  executor-sim\n"));
  EXPECT_EQ(equal.err, "");

  cluster.defaults().plugins = {"components: [{use: defaults}, {use: admission-policy}]"};
  ASSERT_TRUE(cluster.StartNode("c"));
  ASSERT_TRUE(cluster.AwaitManagers(3));
  const std::string difference = "admission-policy: a and b lack it; c has it";
  EXPECT_THAT(cluster["b"].Ctl({"plugin", "ls"}).err, HasSubstr(difference));
  const nlohmann::json nodes = a.Json({"plugin", "ls", "--cluster"});
  EXPECT_EQ(nodes.at(2).at("plugins").at("admission-policy"), nodes.at(2).at("version"));
  EXPECT_THAT(a.GoodCtl({"node", "inspect", "c"}), HasSubstr(", admission-policy, "));

  Member* leader = cluster.Leader();
  ASSERT_NE(leader, nullptr);
  a.GoodCtl({"node", "update", "c", "--label", "changes=nothing"});
  a.GoodCtl({"node", "demote", "c"});
  ASSERT_TRUE(Eventually([&] { return Occurrences(leader->log(), "no longer differ") == 1; }, 60s));
  EXPECT_EQ(Occurrences(leader->log(), difference), 1);
  EXPECT_THAT(a.Ctl({"plugin", "ls"}).err, Not(HasSubstr("differ")));
}

}  // namespace
}  // namespace swarm::test
