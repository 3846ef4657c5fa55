#include <gmock/gmock.h>

#include <nlohmann/json.hpp>
#include <string>

#include "fake_manager.h"
#include "machines/plugin_installation.h"
#include "objects.h"
#include "swarmd/v1/plugins.pb.h"

namespace swarm::ctl {
namespace {

using testing::HasSubstr;
using testing::Not;

class PluginCommandTest : public CommandTest {
 protected:
  PluginCommandTest() {
    Add("m2", pb::MANAGER, "0.3.0", "raft,rules@1.2;executor-oci");
    Add("m1", pb::MANAGER, "0.3.0", "raft,rules@1.2;executor-oci");
    Add("m3", pb::MANAGER, "0.3.0", "audit,raft;executor-oci");
    Add("engine", pb::WORKER, "", "");
    for (int i = 1; i <= 1000; ++i) {
      Add("w" + std::to_string(i), pb::WORKER, "0.3.0", "raft,rules@1.2;executor-oci");
    }
    Answer("ListNodes", nodes_);
    Refuse("ListPlugins", {Code::kUnimplemented, "unknown service"});
  }
  void Add(const std::string& name, pb::NodeRole role, const std::string& release,
           const std::string& plugins) {
    pb::Node& node = *nodes_.add_nodes();
    node.set_id("id-" + name);
    node.set_role(role);
    node.mutable_description()->set_hostname(name);
    auto& labels = *node.mutable_description()->mutable_engine()->mutable_labels();
    if (!release.empty()) labels["swarm.agent-version"] = release;
    if (!plugins.empty()) labels["swarm.plugins"] = plugins;
  }

  pb::ListNodesResponse nodes_;
};

TEST_F(PluginCommandTest, NodesWithEqualListsAreShownTogether) {
  const Outcome outcome = Run({"plugin", "ls"});
  EXPECT_EQ(outcome.exit_code, 0);
  EXPECT_EQ(outcome.out, R"(Managers: m1, m2
Workers:  w1, w2, w3, w4, w5, w6, w7, w8 and 992 more
Version:  0.3.0
Plugins:  executor-oci, raft, rules 1.2

Managers: m3
Version:  0.3.0
Plugins:  as in the first list
With:     audit
Without:  rules 1.2

Workers:  engine
Plugins:  unknown (a Docker Engine, or a node that has not reported)
)");
  EXPECT_THAT(outcome.err, HasSubstr("  rules: m3 lacks it; m1 and m2 have 1.2\n"));
  EXPECT_THAT(Run({"plugin", "ls", "--no-trunc"}).out, HasSubstr("w1000\n"));
}

TEST_F(PluginCommandTest, JsonAndTemplatesHaveOneEntryForEachNode) {
  const auto all =
      nlohmann::json::parse(Run({"plugin", "ls", "--cluster", "--format", "json"}).out);
  ASSERT_EQ(all.size(), 1004U);
  EXPECT_TRUE(all[0]["plugins"].is_null());
  EXPECT_EQ(all[1]["plugins"].dump(), R"({"executor-oci":"0.3.0","raft":"0.3.0","rules":"1.2"})");
  EXPECT_THAT(Run({"plugin", "ls", "--cluster", "--format", "{{.Name}}={{.Plugins}}"}).out,
              testing::StartsWith("engine=unknown\nm1=executor-oci, raft, rules 1.2\n"));
}

TEST_F(PluginCommandTest, ScriptsGetOnlyThisNodesExternalPlugins) {
  EXPECT_THAT(Run({"plugin", "ls", "--format", "json"}).err, HasSubstr("this node has no plugin"));
  Answer("ListPlugins", Make<swarmd::v1::ListPluginsResponse>("plugins { name: 'python' }"));
  EXPECT_EQ(Run({"plugin", "ls", "-q"}).out, "python\n");
  EXPECT_THAT(Run({"plugin", "ls", "--format", "json"}).out, HasSubstr(R"("name": "python")"));
  const Outcome piped = Run({"plugin", "ls"});
  EXPECT_THAT(piped.out, Not(HasSubstr("Managers")));
  EXPECT_THAT(piped.err, HasSubstr("--cluster"));
  EXPECT_EQ(manager_->calls["ListNodes"], 0);

  output_columns_ = 100;
  EXPECT_THAT(Run({"plugin", "ls"}).out, testing::ContainsRegex("python.*\n\nManagers: m1"));
  Refuse("ListNodes", {Code::kUnavailable, "this node is a worker"});
  EXPECT_EQ(Run({"plugin", "ls"}).exit_code, 0);
}

TEST(PluginInstallationTest, TheLaterBuildWinsEvenIfItIsInstalled) {
  const PluginBuild by_hand{"rules", "amd64", "/abi", "/abi/rules.so", "", "old", "old digest"};
  const PluginBuild current{"rules", "amd64", "/abi", "/abi/rules.so", "", "new", "new digest"};
  MachineFacts machine;
  machine.architecture = "amd64";
  MachinePlugins present;
  present.folder = "/abi";
  present.plugins["rules"].builds[current.path] = current.digest;
  FileChanges changes;
  ASSERT_TRUE(PlanInstallation(machine, present, "rules", {&by_hand, &current}, "", &changes).ok());
  EXPECT_FALSE(changes.contains(current.path));
}

TEST(PluginInstallationTest, ManagersMustEndWithTheSameSettings) {
  using Settings = std::optional<std::string>;
  // The nodes are the managers n1 and n2, and the worker n3.
  const auto check = [](const std::vector<Settings>& all) {
    SettingsComparison comparison;
    for (std::size_t i = 0; i < all.size(); ++i) {
      pb::Node node;
      node.set_id("n" + std::to_string(i + 1));
      node.mutable_spec()->set_desired_role(i < 2 ? pb::MANAGER : pb::WORKER);
      MachinePlugin plugin;
      plugin.settings = all[i];
      comparison.Add(node, plugin);
    }
    return comparison.Check("rules").message();
  };
  EXPECT_THAT(check({"a: 1", "a: 2"}), HasSubstr("different settings for rules (n1; n2)"));
  EXPECT_THAT(check({"a: 1", "a: 1", std::nullopt}), HasSubstr("(n3; n1, n2)"));
  EXPECT_EQ(check({"a: 1", "a: 1\n", "a: 2"}), "");
  EXPECT_EQ(check({"{}\n", "", std::nullopt}), "");
}

}  // namespace
}  // namespace swarm::ctl
