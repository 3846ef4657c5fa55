// Tests the meaning of valid labels, and the errors for invalid labels.
#include <gtest/gtest.h>

#include "schedules_world.h"

namespace swarm::schedules {
namespace {

using Labels = SchedulesWorld::Labels;

pb::ServiceSpec SpecWith(const Labels& labels, bool job = false) {
  pb::ServiceSpec spec;
  spec.mutable_annotations()->set_name("web");
  if (job) spec.mutable_global_job();
  SchedulesWorld::Label(spec, labels);
  return spec;
}

std::string ErrorOf(const Labels& labels) {
  const auto read = ReadSchedule(SpecWith(labels), "UTC");
  EXPECT_FALSE(read.ok());
  return read.ok() ? "" : read.status().message();
}

TEST(ScheduleLabelsTest, HaveDefaults) {
  EXPECT_FALSE(ReadSchedule(SpecWith({}), "UTC")->has_value());
  const auto restart = *ReadSchedule(SpecWith({{"", "@daily"}}), "Europe/Berlin");
  EXPECT_EQ(restart->zone.name(), "Europe/Berlin");
  EXPECT_EQ(restart->overlap, option::Overlap::kSkip);
  EXPECT_EQ(restart->missed, option::Missed::kSkip);
  const auto job = *ReadSchedule(SpecWith({{"", "@daily"}}, true), "UTC");
  EXPECT_EQ(job->missed, option::Missed::kOnce);
}

TEST(ScheduleLabelsTest, SetZoneOverlapAndMissed) {
  const auto schedule = *ReadSchedule(SpecWith({{"", "0 3 * * *"},
                                                {".zone", "Asia/Tokyo"},
                                                {".overlap", "replace"},
                                                {".missed", "once"}}),
                                      "UTC");
  EXPECT_EQ(schedule->zone.name(), "Asia/Tokyo");
  EXPECT_EQ(schedule->overlap, option::Overlap::kReplace);
  EXPECT_EQ(schedule->missed, option::Missed::kOnce);
}

TEST(ScheduleLabelsTest, ErrorsNameServiceAndLabel) {
  EXPECT_EQ(ErrorOf({{"", "0 25 * * *"}}),
            "service web: schedule \"0 25 * * *\": hour \"25\": use * or numbers from 0 to 23");
  EXPECT_EQ(ErrorOf({{".zone", "UTC"}}),
            "service web has labels of a schedule, but not label swarm.schedule, which says when "
            "it runs");
  EXPECT_EQ(ErrorOf({{"", "@daily"}, {".overlap", "never"}}),
            "label swarm.schedule.overlap of service web is \"never\"; use skip, queue or replace");
  EXPECT_EQ(ErrorOf({{"", "@daily"}, {".zoen", "UTC"}}),
            "label \"swarm.schedule.zoen\" of service web is unknown; use swarm.schedule, "
            "swarm.schedule.missed, swarm.schedule.on-deploy, swarm.schedule.overlap or "
            "swarm.schedule.zone");
}

}  // namespace
}  // namespace swarm::schedules
