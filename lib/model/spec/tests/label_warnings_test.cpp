#include "service/label_warnings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "base/strings.h"
#include "model/options.h"

namespace swarm::services {
namespace {

namespace pb = ::docker::swarmkit::v1;
using testing::HasSubstr;

class LabelWarningsTest : public testing::Test {
 protected:
  using Pairs = std::map<std::string, std::string>;

  LabelWarningsTest() { spec_.mutable_task()->mutable_container()->set_image("app"); }
  void DeclareLabel(const std::string& key) { known_.add_labels()->set_key(key); }
  pb::ServiceSpec With(const Pairs& service, const Pairs& container = {}) const {
    pb::ServiceSpec spec = spec_;
    spec.mutable_annotations()->mutable_labels()->insert(service.begin(), service.end());
    spec.mutable_task()->mutable_container()->mutable_labels()->insert(container.begin(),
                                                                       container.end());
    return spec;
  }
  std::string WarningsFor(const Pairs& service, const Pairs& container = {}) const {
    return base::Join(LabelWarnings(With(service, container), &known_), "\n");
  }

  LabelList known_ = LabelsWithoutPlugins();
  pb::ServiceSpec spec_;
};

TEST_F(LabelWarningsTest, EffectiveLabelsCauseNoWarning) {
  DeclareLabel("swarm.schedule");
  DeclareLabel("swarm.mine.");
  EXPECT_EQ(WarningsFor({{"swarm.schedule", "@daily"},
                         {"swarm.mine.any", ""},
                         {"swarm.mount:./data", "n1:/srv"},
                         {"swarm.run-of", "web"},
                         {"swarm.rebalance", "false"},
                         {"swarmish", "1"}},
                        {{"swarm.executor", "oci"}, {"swarm.network-mode", "none"}}),
            "");
  EXPECT_FALSE(HasOwnLabels(With({{"traefik.swarm.network", "a"}})));
  EXPECT_TRUE(HasOwnLabels(With({}, {{"swarm.a", "a"}})));
}

TEST_F(LabelWarningsTest, TheWarningNamesTheMissingPlugin) {
  for (const option::Declaration* own : option::All()) {
    if (own->plugin.empty() || (own->places & option::kService) == 0) continue;
    EXPECT_THAT(WarningsFor({{std::string(own->key), "true"}}),
                HasSubstr("add {use: " + std::string(own->plugin) + "} to plugins.components"));
  }
  EXPECT_THAT(WarningsFor({{"swarm.autoscale.min", "1"}, {"swarm.autoscale.max", "2"}}),
              testing::StartsWith("the labels swarm.autoscale.max, swarm.autoscale.min have no"));
  EXPECT_THAT(LabelWarnings(With({{"swarm.schedule", "@daily"}}), nullptr),
              testing::ElementsAre(HasSubstr("unless a swarmd with the plugin schedules leads")));
}

TEST_F(LabelWarningsTest, TyposAndMisplacedLabelsGetAdvice) {
  DeclareLabel("swarm.expire-after");
  EXPECT_THAT(WarningsFor({{"swarm.shedule", "x"}}), HasSubstr("did you mean swarm.schedule?"));
  EXPECT_THAT(WarningsFor({{"swarm.Image_Updates", "x"}}), HasSubstr("mean swarm.image-updates?"));
  EXPECT_THAT(WarningsFor({{"swarm.expire-aftr", "x"}}), HasSubstr("mean swarm.expire-after?"));
  EXPECT_THAT(WarningsFor({{"swarm.cronjob.enable", "x"}}),
              HasSubstr("load the plugin that reads it"));
  EXPECT_THAT(WarningsFor({}, {{"swarm.schedule", "x"}}),
              HasSubstr("on the containers, only on the service; use --label"));
  EXPECT_THAT(WarningsFor({}, {{"swarm.expire-after", "x"}}), HasSubstr("only on the service"));
  EXPECT_THAT(WarningsFor({{"swarm.network-mode", "none"}}), HasSubstr("use --container-label"));
  EXPECT_THAT(WarningsFor({{"swarm.engine-host", "true"}}), HasSubstr("only on a node"));
  EXPECT_THAT(WarningsFor({{"swarm.certificate", "true"}}), HasSubstr("says where it belongs"));
  EXPECT_THAT(WarningsFor({{"swarm.executors", "oci"}}),
              HasSubstr("only swarmd and swarmctl write"));

  pb::NodeSpec node;
  (*node.mutable_annotations()->mutable_labels())["swarm.allow.gpus"] = "true";
  (*node.mutable_annotations()->mutable_labels())["swarm.engine-hosts"] = "true";
  EXPECT_THAT(LabelWarnings(node, &known_),
              testing::ElementsAre(HasSubstr("only swarmd"), HasSubstr("mean swarm.engine-host?")));
}

TEST_F(LabelWarningsTest, WarnsOfValuesAndServicesThatAPluginIgnores) {
  DeclareLabel("swarm.image-updates");
  EXPECT_EQ(WarningsFor({{"swarm.may-complete", "yes"}}),
            "the label swarm.may-complete has no effect with this value; write true or false");
  EXPECT_THAT(WarningsFor({{"swarm.image-updates", "1"}}), HasSubstr("write true or false"));
  const Pairs follows = {{"swarm.image-updates", "true"}};
  spec_.mutable_task()->mutable_container()->set_image("r.test:5000/app:1@sha256:0");
  EXPECT_EQ(WarningsFor(follows), "");
  spec_.mutable_task()->mutable_container()->set_image("r.test:5000/app@sha256:0");
  EXPECT_THAT(WarningsFor(follows), HasSubstr("no tag to follow"));
  spec_.mutable_replicated_job();
  EXPECT_THAT(WarningsFor(follows), HasSubstr("would run the job again"));
}

TEST_F(LabelWarningsTest, MistakesAreRefusedUnlessTheyAreStored) {
  DeclareLabel("swarm.backups");
  for (const pb::ServiceSpec& spec :
       {With({{"swarm.volume", "shared"}}), With({{"swarm.backup-exclude", "true"}}),
        With({{"swarm.check-ports", "no"}}), With({{"swarm.engine-host", "true"}}),
        With({}, {{"swarm.backup", "false"}})}) {
    EXPECT_THAT(CheckOwnLabels(spec, &known_, {&spec_}).message(), HasSubstr("have no effect"));
    EXPECT_TRUE(CheckOwnLabels(spec, &known_, {nullptr, &spec}).ok());
  }
  // A plugin's own label, another tool's label, and the label of a plugin that is not loaded.
  for (const char* key :
       {"swarm.backups", "swarm.cronjob.enable", "swarm.autoscaler", "swarm.backup"})
    EXPECT_TRUE(CheckOwnLabels(With({{key, "true"}}), &known_).ok()) << key;
}

TEST_F(LabelWarningsTest, LabelsOfTheServiceMoveThereFromItsContainers) {
  DeclareLabel("swarm.keep");
  const Pairs staying = {{"swarm.executor", "oci"}, {"swarm.volumes", "shared"}, {"team", "a"}};
  Pairs written = staying;
  written.insert({{"swarm.backup", "false"}, {"swarm.keep", ""}});
  pb::ServiceSpec spec = With({{"swarm.volumes", "exclusive"}}, written);
  MoveLabelsToService(&known_, &spec);
  const auto pairs = [](const option::Labels& labels) {
    return Pairs(labels.begin(), labels.end());
  };
  EXPECT_EQ(pairs(spec.task().container().labels()), staying);
  EXPECT_EQ(pairs(spec.annotations().labels()),
            (Pairs{{"swarm.backup", "false"}, {"swarm.keep", ""}, {"swarm.volumes", "exclusive"}}));
}

TEST_F(LabelWarningsTest, TheTextIsBoundedAndPlain) {
  Pairs many = {{"swarm.\x1b" + std::string(100'000, 'a'), ""}};
  for (int i = 0; i < 10'000; ++i) many["swarm.x" + std::to_string(i)] = "";
  const std::string said = WarningsFor(many);
  EXPECT_LT(said.size(), 1000U);
  EXPECT_EQ(said.find('\x1b'), std::string::npos);
  EXPECT_THAT(said, HasSubstr("further labels were not checked"));
}

}  // namespace
}  // namespace swarm::services
