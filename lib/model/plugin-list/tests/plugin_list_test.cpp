#include "plugin_list/plugin_list.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

namespace swarm::plugin_list {
namespace {

namespace pb = ::docker::swarmkit::v1;

using testing::ElementsAre;
using testing::IsEmpty;

pb::Node NodeWith(const std::string& name, const std::string& label,
                  const std::string& release = "0.3.0", pb::NodeRole role = pb::MANAGER) {
  pb::Node node;
  node.set_role(role);
  node.mutable_description()->set_hostname(name);
  auto& labels = *node.mutable_description()->mutable_engine()->mutable_labels();
  if (!label.empty()) labels["swarm.plugins"] = label;
  if (!release.empty()) labels["swarm.agent-version"] = release;
  return node;
}

std::vector<std::string> Differences(const std::vector<pb::Node>& nodes) {
  std::vector<const pb::Node*> all;
  all.reserve(nodes.size());
  for (const pb::Node& node : nodes) all.push_back(&node);
  return DifferencesOfManagers(all);
}

TEST(PluginListTest, TheLabelOmitsDuplicatesAndVersionsEqualToSwarmds) {
  const std::string label = LabelOf({{{"raft", "0.3.0", "consensus"},
                                      {"executor-external", "0.3.0", "executor"},
                                      {"executor-external", "0.3.0", "executor"},
                                      {"odd", "1,2;3@\n\xff", "components"},
                                      {"house-rules", "1.2", "admission"}}},
                                    "0.3.0");
  EXPECT_EQ(label, "house-rules@1.2,odd@1_2_3___,raft;executor-external");
  EXPECT_THAT(Names(Of(NodeWith("a", label)).value_or(List())),
              ElementsAre("executor-external", "house-rules 1.2", "odd 1_2_3___", "raft"));
}

TEST(PluginListTest, EnginesAndInvalidLabelsGiveNoList) {
  EXPECT_FALSE(Of(pb::Node()));
  EXPECT_FALSE(Of(NodeWith("silent", "")));
  EXPECT_FALSE(Of(NodeWith("engine", "raft;", "")));
  EXPECT_FALSE(Of(NodeWith("huge", std::string(100'000, 'x') + ";")));
}

TEST(PluginListTest, DifferencesIgnoreExecutorsWorkersAndManagersWithoutAList) {
  EXPECT_THAT(
      Differences({NodeWith("a", "raft;executor-oci"), NodeWith("b", "raft;executor-docker"),
                   NodeWith("engine", "", ""), NodeWith("w", "x;", "0.4.0", pb::WORKER)}),
      IsEmpty());
}

TEST(PluginListTest, EachDifferenceNamesItsManagers) {
  EXPECT_THAT(Differences({NodeWith("c", "raft,rules@1;"), NodeWith("b", "raft,rules@2;", "0.3.1"),
                           NodeWith("a", "audit,raft,rules@1;")}),
              ElementsAre("swarmd: a and c have 0.3.0; b has 0.3.1",
                          "audit: b and c lack it; a has it", "rules: a and c have 1; b has 2"));
}

TEST(PluginListTest, AnyLabelGivesFewAndPrintableDifferences) {
  std::mt19937 random(1);
  const std::string alphabet = "ab,,;@\n\x1b\xff";
  for (int round = 0; round < 500; ++round) {
    std::string label(random() % 400, ' ');
    for (char& c : label) c = alphabet[random() % alphabet.size()];
    const auto found = Differences({NodeWith("a", ";"), NodeWith("b", label + ";")});
    EXPECT_LE(found.size(), 21U);
    for (const std::string& one : found)
      EXPECT_EQ(one.find_first_of("\n\x1b\xff"), std::string::npos);
  }
}

}  // namespace
}  // namespace swarm::plugin_list
