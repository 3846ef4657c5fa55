#include "model/options.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "model/option_check.h"
#include "parse.h"

namespace swarm::model {
namespace {

using namespace std::chrono_literals;

TEST(OptionsTest, EveryDeclarationIsComplete) {
  for (const option::Declaration* one : option::All()) {
    SCOPED_TRACE(one->key);
    EXPECT_TRUE(one->key.starts_with(option::kPrefix));
    EXPECT_EQ(option::Find(one->key), one) << "an earlier declaration covers this label";
    EXPECT_NE(one->sentence, "");
    EXPECT_TRUE(one->written || !one->choices.empty() || !one->example.empty());
    EXPECT_TRUE(one->type != option::Type::kChoice || !one->choices.empty());
    EXPECT_EQ(one->most > 0, one->type == option::Type::kCount || one->type == option::Type::kTime);
    EXPECT_EQ(one->by_default.empty() ? "" : one->WhyInvalid(one->by_default), "");
  }
}

TEST(OptionsTest, ReadsTypedValuesAndDefaults) {
  const auto spec = Web({{"swarm.volumes", "shared"},
                         {"swarm.backup", "false"},
                         {"swarm.backup.max-pause", "1m30s"},
                         {"swarm.backup.check-timeout", "soon"},
                         {"swarm.autoscale.min", "0"},
                         {"swarm.autoscale.target", "2.5"},
                         {"swarm.machine", ""},
                         {"swarm.schedule", ""}});
  const Service web = Of(spec);
  EXPECT_EQ(web.Get(option::kVolumes), option::DataPolicy::kShared);
  EXPECT_EQ(web.Get(option::kBackup), false);
  EXPECT_EQ(web.Get(option::kRebalance), std::nullopt);
  EXPECT_EQ(web.Value(option::kBackupMaxPause), 90s);
  EXPECT_EQ(web.Value(option::kBackupCheckTimeout), 2min);
  EXPECT_EQ(web.Get(option::kAutoscaleMin), 0U);
  EXPECT_EQ(web.Get(option::kAutoscaleTarget), 2.5);
  EXPECT_EQ(web.Get(option::kMachine), "");
  EXPECT_EQ(web.Get(option::kSchedule), std::nullopt);
  EXPECT_TRUE(web.Value(option::kCheckPorts));
}

TEST(OptionsTest, ReadsALabelOnlyWhereItBelongs) {
  auto spec =
      Web({{"swarm.gpus", "1"}, {"swarm.network-mode", "none"}, {"swarm.domain.header.A", "1"}});
  auto& labels = *spec.mutable_task()->mutable_container()->mutable_labels();
  for (const char* key : {"swarm.gpus", "swarm.devices", "swarm.machine", "swarm.domain.header.A",
                          "swarm.domain.header.B"})
    labels[key] = "2";
  for (int more = 0; more < 40; ++more) {
    const Service web = Of(spec);
    EXPECT_EQ(web.Get(option::kGpus), "1");
    EXPECT_EQ(web.Get(option::kDevices), "2");
    EXPECT_FALSE(web.Has(option::kMachine));
    EXPECT_FALSE(web.HasNoNetwork());
    EXPECT_THAT(web.MembersOf(option::kDomainHeader),
                testing::ElementsAre(testing::Pair("A", "1"), testing::Pair("B", "2")));
    labels[std::to_string(more)] = "";
  }
  option::kDomainHeader.Erase(&labels, "A");
  EXPECT_THAT(option::kDomainHeader.MembersIn(labels), testing::ElementsAre(testing::Key("B")));
  option::kDomainHeader.Erase(&labels);
  option::kGpus.Erase(&labels);
  EXPECT_EQ(labels.size(), 42U);
}

TEST(OptionsTest, RefusesWrongValuesAndNamesWithAdvice) {
  const struct {
    const char *plugin, *label, *value, *message;
  } rows[] = {
      {"backup", "swarm.backup", "true", ""},
      {"backup", "swarm.backups", "yes", ""},
      {"backup", "swarm.rebalance", "yes", ""},
      {"", "swarm.may-complete", "yes", ""},
      {"backup", "swarm.backup", "yes",
       R"(label swarm.backup of service web is "yes"; use true or false)"},
      {"backup", "swarm.backup.dump", "", "give it a value or remove it"},
      {"backup", "swarm.backup.max-pause", "11m", "use a time such as 90s or 5m, at most 10m0s"},
      {"backup", "swarm.backup.max-pause", "-1s", "use a time"},
      {"schedules", "swarm.schedule.overlap", "Skip", "use skip, queue or replace"},
      {"autoscaler", "swarm.autoscale.max", "0", "use a number from 1 to 100000"},
      {"autoscaler", "swarm.autoscale.max", "3 ", "use a number from"},
      {"autoscaler", "swarm.autoscale.max", "99999999999999999999", "use a number from"},
      {"autoscaler", "swarm.autoscale.target", "inf", "use a number above 0"},
      {"autoscaler", "swarm.autoscale", "true", R"("swarm.autoscale" of service web is unknown)"},
      {"local-volumes", "swarm.volumes.nearby", "x",
       "is unknown; use swarm.volumes or swarm.volumes.near"},
      {"gateway", "swarm.domain.headers", "x", "swarm.domain.header.NAME, "}};
  for (const auto& row : rows) {
    const auto spec = Web({{row.label, row.value}});
    const Status status = OptionCheck(Of(spec), row.plugin).Finish();
    EXPECT_EQ(status.ok(), *row.message == '\0') << row.label << "=" << row.value;
    EXPECT_THAT(status.message(), testing::HasSubstr(row.message));
  }
}

TEST(OptionsTest, TheFirstErrorCountsAndQuotesLittle) {
  const auto spec = Web({{"swarm.backup.keep", std::string(5000, 'x')}, {"swarm.backup.a", ""}});
  OptionCheck check(Of(spec), "backup");
  EXPECT_TRUE(check.any());
  EXPECT_TRUE(check.error().ok());
  check.Refuse(option::kBackupKeep, "first");
  check.Refuse(option::kBackup, "second");
  EXPECT_THAT(check.Finish().message(), testing::EndsWith("; first"));
  EXPECT_LT(check.Finish().message().size(), 200U);
  EXPECT_FALSE(OptionCheck(Of(spec), "schedules").any());
}

}  // namespace
}  // namespace swarm::model
