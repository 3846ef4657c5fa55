#include <conformance/placement_suite.h>
#include <fakes/instance_context.h>
#include <fakes/node_facts.h>
#include <gtest/gtest.h>
#include <swarm/simulation.h>

#include <memory>
#include <string>

extern "C" const swarm::PluginDescriptor swarm_plugin_placement_template;

namespace {

namespace pb = swarm::pb;
using swarm::Fit;

pb::Annotations OfTeam(const std::string& team) {
  pb::Annotations service;
  (*service.mutable_labels())["team"] = team;
  return service;
}

class TeamFilterTest : public testing::Test {
 protected:
  TeamFilterTest() : context_(simulation_.AddMachine("manager").runtime()) {
    const swarm::PluginDescriptor& plugin = swarm_plugin_placement_template;
    context_.values = swarm::fakes::SettingReader::Read({plugin.settings, plugin.setting_count});
    instance_ = plugin.units[0].create(context_).value();
  }
  // Returns the judge for the team's tasks, or null if they may run anywhere.
  std::unique_ptr<swarm::NodeJudge> JudgeFor(const std::string& team) {
    swarm::fakes::FakeNode nowhere("");
    return static_cast<swarm::PlacementFilter*>(instance_->role())
        ->JudgeFor(nowhere.AddTask("new", "service", {}, OfTeam(team)))
        .value();
  }

  swarm::Simulation simulation_{1};
  swarm::fakes::FakeContext context_;
  std::unique_ptr<swarm::Instance> instance_;
};

TEST_F(TeamFilterTest, KeepsTeamsApart) {
  swarm::fakes::FakeNode node("n1");
  const auto red = JudgeFor("red");
  const auto blue = JudgeFor("blue");
  node.AddTask("t1", "web");
  EXPECT_EQ(red->Judge(node), Fit::kYes);
  node.AddTask("t2", "shop", {}, OfTeam("blue"));
  EXPECT_EQ(red->Judge(node), Fit::kNo);
  EXPECT_EQ(blue->Judge(node), Fit::kYes);
}

TEST_F(TeamFilterTest, TasksWithoutATeamRunAnywhere) { EXPECT_EQ(JudgeFor(""), nullptr); }

}  // namespace

namespace swarm::conformance {

const PlacementPlugin kTemplate{&swarm_plugin_placement_template, {"team"}};

INSTANTIATE_TEST_SUITE_P(Template, FilterSuite, testing::Values(kTemplate));
INSTANTIATE_TEST_SUITE_P(Template, RankingSuite, testing::Values(kTemplate));

}  // namespace swarm::conformance
