// Tests when services run: on time, late, during the previous run, and after a change of leader.
#include <gtest/gtest.h>

#include <utility>
#include <vector>

#include "audit/recorder.h"
#include "cron/next_run.h"
#include "hung_runs.h"
#include "schedules_world.h"
#include "service/image_pins.h"
#include "swarm/admission.h"
#include "swarmd/v1/audit.pb.h"

namespace swarm::schedules {
namespace {

class RunsTest : public testing::Test {
 protected:
  SchedulesWorld world_;
};

TEST_F(RunsTest, AServiceIsRestartedAtEachTime) {
  world_.Lead();
  world_.AddRestarted("web", {{"", world_.DailyIn(2h)}});
  world_.AddRestarted("other", {});
  world_.sim().RunFor(110min);
  EXPECT_EQ(world_.Restarts("web"), 0u);
  world_.sim().RunFor(20min);
  EXPECT_EQ(world_.Restarts("web"), 1u);
  world_.sim().RunFor(48h);
  EXPECT_EQ(world_.Restarts("web"), 3u);
  EXPECT_EQ(world_.Restarts("other"), 0u);
}

TEST_F(RunsTest, NextRunUsesTheLeadersTimeZone) {
  world_.AddJob("backup", {{"", "0 3 * * *"}});
  const auto next = [this] { return cron::NextRun(*world_.view(), *world_.Service("backup")); };
  EXPECT_FALSE(next()) << "no leader has recorded the schedule yet";
  world_.Lead({{"zone", "Asia/Tokyo"}});
  const cron::Time first = next().value_or(cron::Time());
  EXPECT_TRUE(cron::Format(first).ends_with("T18:00:00+00:00")) << cron::Format(first);
  ASSERT_TRUE(world_.Until([this] { return world_.Iteration("backup") == 1; }, 25h));
  EXPECT_EQ(next(), first + 24h);
}

// The updater must see an update, and a rollback needs a previous specification.
TEST_F(RunsTest, ARestartIsAnUpdateLikeAForcedOne) {
  world_.Lead();
  world_.AddRestarted("web", {{"", "* * * * *"}});
  world_.SetUpdate("web", pb::UpdateStatus::COMPLETED);
  const auto before = world_.Service("web");
  ASSERT_TRUE(world_.Until([&] { return world_.Restarts("web") == 1; }, 2min));
  const auto after = world_.Service("web");
  EXPECT_EQ(after->previous_spec().SerializeAsString(), before->spec().SerializeAsString());
  EXPECT_FALSE(after->has_update_status());
  EXPECT_GT(after->spec_version().index(), before->spec_version().index());
}

TEST_F(RunsTest, ARestartKeepsTheImage) {
  world_.Lead();
  world_.AddRestarted("web", {{"", "* * * * *"}});
  swarmd::v1::ImagePins pins;
  (*pins.add_pins() = services::PinScopeOf(*world_.Service("web"))).set_digest("v1");
  world_.Write([&](Transaction& tx) { return services::kImagePins.Put(tx, "web", pins); });
  ASSERT_TRUE(world_.Until([&] { return world_.Restarts("web") == 3; }, 5min));
  EXPECT_EQ(services::PinnedDigestOf(*world_.view(), *world_.Service("web")), "v1");
  EXPECT_EQ(services::kImagePins.Get(*world_.view(), "web").value_or(pins).pins_size(), 2);
}

TEST_F(RunsTest, AJobBeginsANewIteration) {
  world_.Lead();
  world_.AddJob("backup", {{"", world_.DailyIn(1h)}});
  world_.sim().RunFor(49h);
  EXPECT_EQ(world_.Iteration("backup"), 3u);
  EXPECT_EQ(world_.Service("backup")->spec().task().force_update(), 0u);
  const Duration age =
      world_.Now() - ToWallTime(world_.Service("backup")->job_status().last_execution());
  EXPECT_LT(age, 2h);
}

TEST_F(RunsTest, ARunThatHoldsUpTheNextOneIsAProblem) {
  world_.Lead();
  world_.AddJob("backup", {{"", world_.DailyIn(1h)}});
  world_.sim().RunFor(2h);
  world_.AddJobTask("hung", "backup", pb::RUNNING);
  for (const std::size_t expected : {0, 1}) {
    world_.sim().RunFor(12h);
    std::vector<Problem> problems;
    HungRuns("UTC")(*world_.view(), world_.Now(), &problems);
    EXPECT_EQ(problems.size(), expected);
  }
}

TEST(RecordedRunsTest, RunsAreAuditedButSkippedRunsAreNot) {
  struct Runs final : audit::Recorder {
    void Record(swarmd::v1::AuditRecord /*record*/) noexcept override { ADD_FAILURE(); }
    void RecordChange(audit::AutomaticChange run) noexcept override {
      all.push_back(std::move(run));
    }
    std::vector<audit::AutomaticChange> all;
  } runs;
  SchedulesWorld world;
  world.context().Provide<audit::Recorder>(audit::Recorder::kRole, runs);
  world.Lead();
  world.AddRestarted("web", {{"", world.DailyIn(1h)}});
  world.AddJob("backup", {{"", world.DailyIn(2h)}});
  world.AddJob("busy", {{"", "0 * * * *"}});
  world.AddJobTask("long", "busy", pb::RUNNING);
  world.sim().RunFor(3h);
  ASSERT_EQ(runs.all.size(), 2U);
  const audit::AutomaticChange& restart = runs.all[0];
  EXPECT_EQ(restart.plugin, "schedules");
  EXPECT_EQ(restart.action, "ScheduledRun");
  EXPECT_EQ(restart.before->spec().task().force_update(), 0U);
  EXPECT_EQ(restart.after->spec().task().force_update(), 1U);
  EXPECT_EQ(runs.all[1].after->id(), "backup");
  EXPECT_EQ(runs.all[1].after->job_status().job_iteration().index(), 1U);
}

TEST(AdmittedRunsTest, ARefusedRunIsSkippedAndTheNextOneIsTried) {
  struct Rule final : Admission {
    Status Check(const ServiceRequest& /*request*/) noexcept override {
      ++asked;
      return verdict;
    }
    Status verdict = {Code::kInvalidArgument, "not today"};
    int asked = 0;
  } rule;
  SchedulesWorld world;
  world.context().Provide<Admission>(Admission::kRole, rule);
  world.Lead();
  world.AddRestarted("web", {{"", world.DailyIn(1h)}});
  world.AddJob("backup", {{"", world.DailyIn(1h)}});
  world.sim().RunFor(2h);
  EXPECT_EQ(rule.asked, 2);
  rule.verdict = Status::Ok();
  world.sim().RunFor(2h);
  EXPECT_EQ(world.Restarts("web") + world.Iteration("backup"), 0U);
  world.sim().RunFor(24h);
  EXPECT_EQ(world.Restarts("web"), 1U);
  EXPECT_EQ(world.Iteration("backup"), 1U);
}

TEST_F(RunsTest, GoesOnAfterAClockThatWasAhead) {
  const PluginDescriptor& plugin = swarm_plugin_schedules;
  Machine& leader = world_.sim().AddMachine("leader");
  fakes::FakeContext context(leader.runtime());
  context.Provide<Store>(kStoreRole, world_.store());
  context.values = fakes::SettingReader::Read({plugin.settings, plugin.setting_count});
  const auto instance = plugin.units[0].create(context).value();
  leader.JumpClock(20 * 24h);
  instance->Start([](const Status&) {});
  world_.AddRestarted("web", {{"", "0 * * * *"}});
  EXPECT_TRUE(world_.Until([&] { return world_.Restarts("web") == 1; }, 2h));
  world_.sim().RunFor(10min);
  leader.JumpClock(-20 * 24h);
  EXPECT_TRUE(world_.Until([&] { return world_.Restarts("web") == 2; }, 2h));
  instance->Stop([] {});
}

TEST_F(RunsTest, FollowsTheZonesClock) {
  world_.Lead({{"zone", "Asia/Tokyo"}});  // nine hours ahead
  world_.AddJob("here", {{"", world_.DailyIn(10h)}});
  world_.AddJob("utc", {{"", world_.DailyIn(10h)}, {".zone", "UTC"}});
  world_.sim().RunFor(2h);
  EXPECT_EQ(world_.Iteration("here"), 1u);
  EXPECT_EQ(world_.Iteration("utc"), 0u);
  world_.sim().RunFor(9h);
  EXPECT_EQ(world_.Iteration("utc"), 1u);
}

TEST_F(RunsTest, SkipsARunWhileTheOneBeforeIsNotOver) {
  world_.Lead();
  world_.AddJob("backup", {{"", "0 * * * *"}});
  world_.AddJobTask("long", "backup", pb::RUNNING);
  world_.sim().RunFor(3h);
  EXPECT_EQ(world_.Iteration("backup"), 0u);
  world_.SetState("long", pb::COMPLETE);
  world_.sim().RunFor(30s);
  EXPECT_EQ(world_.Iteration("backup"), 0u) << "skipped runs are not queued";
  world_.sim().RunFor(1h);
  EXPECT_EQ(world_.Iteration("backup"), 1u);
}

TEST_F(RunsTest, QueuesOneRun) {
  world_.Lead();
  world_.AddJob("backup", {{"", "0 * * * *"}, {".overlap", "queue"}});
  world_.AddJobTask("long", "backup", pb::RUNNING);
  world_.sim().RunFor(3h);
  EXPECT_EQ(world_.Iteration("backup"), 0u);
  EXPECT_TRUE(ReadRecord(*world_.view(), "backup")->queued);
  world_.ChangeLeader();
  world_.SetState("long", pb::COMPLETE);
  ASSERT_TRUE(world_.Until([&] { return world_.Iteration("backup") == 1; }, 30s));
  EXPECT_FALSE(ReadRecord(*world_.view(), "backup")->queued);
}

TEST_F(RunsTest, ReplacesTheRunBefore) {
  world_.Lead();
  world_.AddJob("backup", {{"", "0 * * * *"}, {".overlap", "replace"}});
  world_.AddJobTask("long", "backup", pb::RUNNING);
  world_.sim().RunFor(1h);
  EXPECT_EQ(world_.Iteration("backup"), 1u);
}

// One of five completions is done, and the next task is about to be created.
TEST_F(RunsTest, AJobBetweenTwoTasksIsNotOver) {
  world_.Lead();
  world_.AddJob("backup", {{"", "0 * * * *"}, {".overlap", "queue"}}, 5);
  world_.AddJobTask("first", "backup", pb::RUNNING);
  world_.sim().RunFor(1h);
  ASSERT_TRUE(ReadRecord(*world_.view(), "backup")->queued);
  world_.SetState("first", pb::COMPLETE);
  world_.sim().RunFor(6s);
  EXPECT_EQ(world_.Iteration("backup"), 0u);
  world_.AddJobTask("second", "backup", pb::RUNNING);
  world_.sim().RunFor(30s);
  EXPECT_EQ(world_.Iteration("backup"), 0u);
}

TEST_F(RunsTest, DoesNotRestartAServiceInTheMiddleOfAnUpdate) {
  world_.Lead();
  world_.AddRestarted("web", {{"", "0 * * * *"}});
  world_.SetUpdate("web", pb::UpdateStatus::UPDATING);
  world_.sim().RunFor(1h);
  EXPECT_EQ(world_.Restarts("web"), 0u);
  world_.SetUpdate("web", pb::UpdateStatus::COMPLETED);
  world_.sim().RunFor(1h);
  EXPECT_EQ(world_.Restarts("web"), 1u);
}

// Resuming the update would spread the version that failed.
TEST_F(RunsTest, NeverResumesAPausedUpdate) {
  world_.Lead();
  world_.AddRestarted("web", {{"", "0 * * * *"}, {".overlap", "replace"}});
  world_.SetUpdate("web", pb::UpdateStatus::PAUSED);
  world_.sim().RunFor(3h);
  EXPECT_EQ(world_.Restarts("web"), 0u);
  EXPECT_EQ(world_.Service("web")->update_status().state(), pb::UpdateStatus::PAUSED);
}

TEST_F(RunsTest, AChangeOfLeaderLosesNoRunAndDoublesNone) {
  world_.Lead();
  world_.AddRestarted("web", {{"", world_.DailyIn(1h)}});
  world_.AddJob("backup", {{"", world_.DailyIn(1h)}});
  world_.sim().RunFor(30min);
  // The time of the run falls between the two leaders.
  const auto due = std::chrono::floor<std::chrono::minutes>(world_.Now() + 30min);
  world_.sim().RunFor(due - world_.Now() - 3s);
  world_.ChangeLeader(6s);
  EXPECT_EQ(world_.Restarts("web"), 1u);
  EXPECT_EQ(world_.Iteration("backup"), 1u);
  for (int i = 0; i < 5; ++i) world_.ChangeLeader();
  world_.sim().RunFor(1h);
  EXPECT_EQ(world_.Restarts("web"), 1u);
  EXPECT_EQ(world_.Iteration("backup"), 1u);
}

TEST_F(RunsTest, MissedRunsAreMadeUpOnceOrSkipped) {
  world_.Lead();
  world_.AddJob("backup", {{"", "0 * * * *"}});
  world_.AddJob("report", {{"", "0 * * * *"}, {".missed", "skip"}});
  world_.AddRestarted("web", {{"", "0 * * * *"}});
  world_.AddRestarted("db", {{"", "0 * * * *"}, {".missed", "once"}});
  // The time without a leader ends at half past the hour.
  const auto hour = std::chrono::ceil<std::chrono::hours>(world_.Now());
  world_.ChangeLeader(hour + 5h + 30min - world_.Now());
  EXPECT_EQ(world_.Iteration("backup"), 1u);
  EXPECT_EQ(world_.Iteration("report"), 0u);
  EXPECT_EQ(world_.Restarts("web"), 0u);
  EXPECT_EQ(world_.Restarts("db"), 1u);
  world_.sim().RunFor(40min);
  EXPECT_EQ(world_.Iteration("backup"), 2u);
  EXPECT_EQ(world_.Iteration("report"), 1u);
  EXPECT_EQ(world_.Restarts("web"), 1u);
  EXPECT_EQ(world_.Restarts("db"), 2u);
}

// A new schedule has no missed runs, however old the service is.
TEST_F(RunsTest, ANewScheduleHasNoMissedRuns) {
  world_.AddJob("backup", {});
  world_.sim().RunFor(48h);
  world_.Lead();
  world_.UpdateService(
      "backup", [](pb::ServiceSpec& spec) { SchedulesWorld::Label(spec, {{"", "0 * * * *"}}); });
  world_.sim().RunFor(10s);
  const std::string daily = world_.DailyIn(-1h);
  world_.UpdateService("backup",
                       [&](pb::ServiceSpec& spec) { SchedulesWorld::Label(spec, {{"", daily}}); });
  // Each update of a job is a run, too.
  const std::uint64_t iteration = world_.Iteration("backup");
  world_.sim().RunFor(10s);
  EXPECT_EQ(world_.Iteration("backup"), iteration);
  world_.sim().RunFor(23h);
  EXPECT_EQ(world_.Iteration("backup"), iteration + 1);
}

TEST_F(RunsTest, AnInvalidScheduleIsIgnoredUntilCorrected) {
  world_.Lead();
  world_.AddRestarted("web", {{"", "* * * * * *"}});
  world_.sim().RunFor(1h);
  EXPECT_EQ(world_.Restarts("web"), 0u);
  world_.UpdateService(
      "web", [](pb::ServiceSpec& spec) { SchedulesWorld::Label(spec, {{"", "* * * * *"}}); });
  world_.SetUpdate("web", pb::UpdateStatus::COMPLETED);
  EXPECT_TRUE(world_.Until([&] { return world_.Restarts("web") == 1; }, 2min));
}

TEST_F(RunsTest, NothingIsKeptOfAServiceThatIsGone) {
  world_.Lead();
  world_.AddJob("backup", {{"", "0 * * * *"}});
  world_.AddJob("report", {{"", "0 * * * *"}});
  world_.AddJob("export", {{"", "0 * * * *"}});
  world_.sim().RunFor(10s);
  EXPECT_EQ(RecordedServices(*world_.view()).size(), 3u);
  world_.RemoveService("backup");
  world_.UpdateService("report",
                       [](pb::ServiceSpec& spec) { spec.mutable_annotations()->clear_labels(); });
  world_.sim().RunFor(10s);
  EXPECT_EQ(RecordedServices(*world_.view()), std::vector<std::string>{"export"});
  world_.Stop();
  world_.RemoveService("export");
  world_.Lead();
  EXPECT_TRUE(RecordedServices(*world_.view()).empty());
}

TEST_F(RunsTest, ManyServicesRunAtOneTime) {
  world_.Lead();
  const std::string daily = world_.DailyIn(1h);
  for (int i = 0; i < 300; ++i) world_.AddJob("job" + std::to_string(i), {{"", daily}});
  world_.sim().RunFor(61min);
  for (int i = 0; i < 300; ++i) EXPECT_EQ(world_.Iteration("job" + std::to_string(i)), 1u);
}

TEST_F(RunsTest, AServiceThatIsTooLargeSkipsItsRunsAndHoldsUpNoOther) {
  world_.Lead();
  world_.AddService("large", 1, [](pb::Service& service) {
    SchedulesWorld::Label(*service.mutable_spec(), {{"", "* * * * *"}, {".missed", "once"}});
    service.mutable_spec()->mutable_task()->mutable_container()->add_env(std::string(900'000, 'x'));
  });
  world_.AddRestarted("small", {{"", "* * * * *"}});
  world_.sim().RunFor(5min);
  EXPECT_GE(world_.Restarts("small"), 4u);
  EXPECT_EQ(world_.Restarts("large"), 0u);
  const auto record = ReadRecord(*world_.view(), "large");
  ASSERT_TRUE(record);
  EXPECT_TRUE(record->settled > world_.Now() - 62s) << "its runs are not tried again and again";
  EXPECT_FALSE(record->last_run);
}

TEST_F(RunsTest, ExtremeStoredTimesDoNotStopRuns) {
  world_.Lead();
  world_.AddJob("job", {{"", "* * * * *"}});
  world_.sim().RunFor(2s);
  world_.Write([](Transaction& tx) {
    auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("job"));
    service->mutable_job_status()->mutable_last_execution()->set_seconds(INT64_MAX);
    SWARM_RETURN_IF_ERROR(tx.Update(std::move(service)));
    auto record = std::make_shared<pb::Resource>(*tx.Get<pb::Resource>("swarm.schedule.job"));
    (*record->mutable_annotations()->mutable_labels())["settled"] = "infinite-past";
    return tx.Update(std::move(record));
  });
  world_.sim().RunFor(3min);
  EXPECT_GE(world_.Iteration("job"), 2u);
  EXPECT_LE(world_.Iteration("job"), 4u);
}

}  // namespace
}  // namespace swarm::schedules
