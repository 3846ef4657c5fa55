#include "automation/labels.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

namespace swarm::automation {
namespace {

using namespace std::chrono_literals;

pb::ServiceSpec SpecWith(const std::map<std::string, std::string>& labels) {
  pb::ServiceSpec spec;
  spec.mutable_annotations()->set_name("web");
  spec.mutable_annotations()->mutable_labels()->insert(labels.begin(), labels.end());
  return spec;
}

TEST(LabelsTest, ReadsValues) {
  const auto spec = SpecWith({{"swarm.try", "x"},
                              {"swarm.try.flag", "true"},
                              {"swarm.try.count", "7"},
                              {"swarm.try.time", "1m30s"},
                              {"swarm.try.number", "2.5"},
                              {"swarm.try.choice", "b"}});
  Labels labels(spec, "swarm.try");
  EXPECT_TRUE(labels.any());
  EXPECT_EQ(labels.Text(""), "x");
  EXPECT_EQ(labels.Flag("flag"), true);
  EXPECT_EQ(labels.Count("count", 1, 7), 7u);
  EXPECT_EQ(labels.Time("time", 1h), 90s);
  EXPECT_EQ(labels.Number("number"), 2.5);
  EXPECT_EQ(labels.Choice("choice", {"a", "b"}), "b");
  EXPECT_EQ(labels.Text("absent"), std::nullopt);
  EXPECT_TRUE(labels.Finish().ok());
}

TEST(LabelsTest, IgnoresLabelsWithOtherPrefixes) {
  const auto spec = SpecWith({{"swarm.tryout", "x"}, {"swarm.tr", "x"}, {"other", ""}});
  const Labels labels(spec, "swarm.try");
  EXPECT_FALSE(labels.any());
  EXPECT_TRUE(labels.Finish().ok());
}

TEST(LabelsTest, SaysWhatIsWrongWithAValue) {
  const auto error = [](const std::string& value, auto read) {
    const auto spec = SpecWith({{"swarm.try.a", value}});
    Labels labels(spec, "swarm.try");
    EXPECT_EQ(read(labels), std::nullopt) << value;
    EXPECT_EQ(labels.Finish().code(), Code::kInvalidArgument);
    return labels.Finish().message();
  };
  EXPECT_EQ(error("c", [](Labels& l) { return l.Choice("a", {"x", "y", "z"}); }),
            "label swarm.try.a of service web is \"c\"; use x, y or z");
  EXPECT_EQ(error("yes", [](Labels& l) { return l.Flag("a"); }),
            "label swarm.try.a of service web is \"yes\"; use true or false");
  EXPECT_EQ(error("", [](Labels& l) { return l.Text("a"); }),
            "label swarm.try.a of service web is \"\"; give it a value or remove it");
  for (const char* value : {"0", "11", "-1", "+2", "2.5", "2 ", "99999999999999999999"}) {
    EXPECT_EQ(error(value, [](Labels& l) { return l.Count("a", 1, 10); }),
              "label swarm.try.a of service web is \"" + std::string(value) +
                  "\"; use a number from 1 to 10");
  }
  for (const char* value : {"5", "-5s", "2h", "soon"}) {
    EXPECT_EQ(error(value, [](Labels& l) { return l.Time("a", 1h); }),
              "label swarm.try.a of service web is \"" + std::string(value) +
                  "\"; use a time such as 90s or 5m, at most 1h0m0s");
  }
  for (const char* value : {"0", "-1", "inf", "nan", "1e999", "1x"}) {
    EXPECT_EQ(error(value, [](Labels& l) { return l.Number("a"); }),
              "label swarm.try.a of service web is \"" + std::string(value) +
                  "\"; use a number above 0, such as 2.5");
  }
  EXPECT_LT(error(std::string(100'000, 'x'), [](Labels& l) { return l.Flag("a"); }).size(), 200u);
}

TEST(LabelsTest, FindsLabelsThatAreMisspelt) {
  const auto spec = SpecWith({{"swarm.try.b", "1"}, {"swarm.try.zone", "1"}});
  Labels labels(spec, "swarm.try");
  (void)labels.Text("");
  (void)labels.Text("b");
  EXPECT_EQ(labels.Finish().message(),
            "label \"swarm.try.zone\" of service web is unknown; use swarm.try or swarm.try.b");
}

}  // namespace
}  // namespace swarm::automation
