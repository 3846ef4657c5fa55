#include "service/label_warnings.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "base/strings.h"
#include "service/labels.h"

namespace swarm::services {
namespace {

namespace pb = ::docker::swarmkit::v1;
using testing::HasSubstr;

class LabelWarningsTest : public testing::Test {
 protected:
  using Pairs = std::map<std::string, std::string>;

  LabelWarningsTest() {
    known_.set_defaults(3);
    spec_.mutable_task()->mutable_container()->set_image("app");
  }
  void Load(const std::string& key, int min_defaults = 1) {
    auto* label = known_.add_labels();
    label->set_key(key);
    label->set_min_defaults(min_defaults);
  }
  pb::ServiceSpec With(const Pairs& service, const Pairs& container = {}) const {
    pb::ServiceSpec spec = spec_;
    spec.mutable_annotations()->mutable_labels()->insert(service.begin(), service.end());
    spec.mutable_task()->mutable_container()->mutable_labels()->insert(container.begin(),
                                                                       container.end());
    return spec;
  }
  std::string Said(const Pairs& service, const Pairs& container = {}) const {
    return base::Join(LabelWarnings(With(service, container), &known_), "\n");
  }

  LabelList known_ = LabelsWithoutPlugins();
  pb::ServiceSpec spec_;
};

TEST_F(LabelWarningsTest, LabelsThatWorkGetNone) {
  Load("swarm.schedule", 3);
  Load("swarm.mine.");
  EXPECT_EQ(Said({{"swarm.schedule", "@daily"},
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

TEST_F(LabelWarningsTest, EveryLabelOfAPluginNamesIt) {
  for (const OwnLabel& own : OwnLabels()) {
    if (own.plugin.empty() || (own.places & OwnLabel::kService) == 0) continue;
    EXPECT_THAT(Said({{std::string(own.key), "true"}}),
                HasSubstr("add {use: " + std::string(own.plugin) + "} to plugins.components"));
  }
  EXPECT_THAT(Said({{"swarm.autoscale.min", "1"}, {"swarm.autoscale.max", "2"}}),
              testing::StartsWith("the labels swarm.autoscale.max, swarm.autoscale.min have no"));
  EXPECT_THAT(LabelWarnings(With({{"swarm.schedule", "@daily"}}), nullptr),
              testing::ElementsAre(HasSubstr("unless a swarmd with the plugin schedules leads")));
}

TEST_F(LabelWarningsTest, EarlierDefaultsNameTheSwitch) {
  Load("swarm.schedule", 3);
  Load("swarm.image-updates", 3);
  Load("swarm.rebalance");
  known_.set_defaults(2);
  const Pairs labels = {
      {"swarm.schedule", "@daily"}, {"swarm.image-updates", "false"}, {"swarm.rebalance", "true"}};
  EXPECT_THAT(Said(labels), HasSubstr("--defaults 3"));
  EXPECT_THAT(LabelsThatBeginToAct(With(labels), known_, 3),
              testing::ElementsAre("swarm.schedule"));
}

TEST_F(LabelWarningsTest, TypingErrorsAndWrongPlacesNameTheCure) {
  Load("swarm.expire-after");
  EXPECT_THAT(Said({{"swarm.shedule", "x"}}), HasSubstr("did you mean swarm.schedule?"));
  EXPECT_THAT(Said({{"swarm.Image_Updates", "x"}}), HasSubstr("mean swarm.image-updates?"));
  EXPECT_THAT(Said({{"swarm.expire-aftr", "x"}}), HasSubstr("mean swarm.expire-after?"));
  EXPECT_THAT(Said({{"swarm.cronjob.enable", "x"}}), HasSubstr("load the plugin that reads it"));
  EXPECT_THAT(Said({}, {{"swarm.schedule", "x"}}),
              HasSubstr("on the containers, only on the service; use --label"));
  EXPECT_THAT(Said({}, {{"swarm.expire-after", "x"}}), HasSubstr("only on the service"));
  EXPECT_THAT(Said({{"swarm.network-mode", "none"}}), HasSubstr("use --container-label"));
  EXPECT_THAT(Said({{"swarm.engine-host", "true"}}), HasSubstr("only on a node"));
  EXPECT_THAT(Said({{"swarm.certificate", "true"}}), HasSubstr("says where it belongs"));
  EXPECT_THAT(Said({{"swarm.executors", "oci"}}), HasSubstr("only swarmd and swarmctl write"));

  pb::NodeSpec node;
  (*node.mutable_annotations()->mutable_labels())["swarm.allow.gpus"] = "true";
  (*node.mutable_annotations()->mutable_labels())["swarm.engine-hosts"] = "true";
  EXPECT_THAT(LabelWarnings(node, &known_),
              testing::ElementsAre(HasSubstr("only swarmd"), HasSubstr("mean swarm.engine-host?")));
}

TEST_F(LabelWarningsTest, ValuesAndServicesThatAPluginPassesOver) {
  Load("swarm.image-updates");
  EXPECT_EQ(Said({{"swarm.may-complete", "yes"}}),
            "the label swarm.may-complete has no effect with this value; write true or false");
  EXPECT_THAT(Said({{"swarm.image-updates", "1"}}), HasSubstr("write true or false"));
  const Pairs follows = {{"swarm.image-updates", "true"}};
  spec_.mutable_task()->mutable_container()->set_image("r.test:5000/app:1@sha256:0");
  EXPECT_EQ(Said(follows), "");
  spec_.mutable_task()->mutable_container()->set_image("r.test:5000/app@sha256:0");
  EXPECT_THAT(Said(follows), HasSubstr("no tag to follow"));
  spec_.mutable_replicated_job();
  EXPECT_THAT(Said(follows), HasSubstr("would run the job again"));
}

TEST_F(LabelWarningsTest, TheTextIsBoundedAndPlain) {
  Pairs many = {{"swarm.\x1b" + std::string(100'000, 'a'), ""}};
  for (int i = 0; i < 10'000; ++i) many["swarm.x" + std::to_string(i)] = "";
  const std::string said = Said(many);
  EXPECT_LT(said.size(), 1000U);
  EXPECT_EQ(said.find('\x1b'), std::string::npos);
  EXPECT_THAT(said, HasSubstr("further labels were not checked"));
}

}  // namespace
}  // namespace swarm::services
