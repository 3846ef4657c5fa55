// Tests how sequences of writes, health verdicts and leader changes shape a stack's history. A
// write is "announced" if a client has listed its service when it began the release.
#include <gmock/gmock.h>

#include <chrono>

#include "fakes/world.h"
#include "model/service.h"
#include "recorder.h"
#include "records.h"
#include "service/releases.h"
#include "service/version.h"
#include "versions.h"

namespace swarm::releases {
namespace {

using api::Release;
using task_counts::State;
using testing::ElementsAre;
using namespace std::chrono_literals;

pb::Service Updated(pb::Service service, const std::string& image) {
  pb::ServiceSpec spec = service.spec();
  spec.mutable_task()->mutable_container()->set_image(image);
  spec.mutable_task()->set_force_update(spec.task().force_update() + 1);
  service.mutable_meta()->mutable_version()->set_index(service.meta().version().index() + 1);
  services::BeginVersion(spec, &service);
  return service;
}

class RecorderTest : public testing::Test {
 protected:
  RecorderTest() { NewLeader(); }

  void NewLeader() {
    Release newest = saved_.empty() ? Release() : saved_.rbegin()->second;
    newest.set_stack("s");
    recorder_.emplace(newest, services_, now_);
  }

  void Store(const std::string& name, const pb::Service& service, const std::string& user) {
    services_[name] = std::make_shared<pb::Service>(service);
    recorder_->Observe(name, services_[name], user, now_);
  }

  void Write(const std::string& name, const std::string& image, State state = State::kRunning,
             const std::string& user = "ann") {
    pb::Service service = services_.contains(name) ? *services_[name] : pb::Service();
    service.set_id(name);
    service.mutable_spec()
        ->mutable_task()
        ->mutable_container()
        ->mutable_pull_options()
        ->set_registry_auth("PASSWORD");
    Store(name, Updated(service, image), user);
    Become(name, state);
  }

  void Become(const std::string& name, State state) {
    verdicts_[name] = {services_[name], state, "exit code 1"};
  }

  api::BeginReleaseResponse Begin(const std::vector<std::string>& names, std::uint64_t target = 0) {
    api::BeginReleaseRequest request;
    request.set_target(target);
    request.mutable_to_write()->Assign(names.begin(), names.end());
    return recorder_->Begin(request, "ann", now_);
  }

  void Remove(const std::string& name) {
    services_.erase(name);
    recorder_->Observe(name, nullptr, "", now_);
  }

  void Fail(std::uint64_t number) {
    api::EndReleaseRequest request;
    request.set_number(number);
    request.set_state(Release::FAILED);
    recorder_->End(request);
  }

  // Lets `time` pass, and returns the origin and the state of each release.
  std::vector<std::string> After(Duration time) {
    const WallTime end = now_ + time;
    while (recorder_->Assess(verdicts_, now_) && now_ < end) now_ += 500ms;
    now_ = end;
    for (const Release& release : recorder_->TakeUnsaved()) saved_[release.number()] = release;
    std::vector<std::string> out;
    for (const auto& [number, release] : saved_) {
      EXPECT_THAT(release.SerializeAsString(), testing::Not(testing::HasSubstr("PASSWORD")));
      out.push_back(Release::Origin_Name(release.origin()) + " " +
                    Release::State_Name(release.state()));
    }
    return out;
  }

  WallTime now_{};
  std::map<std::string, ServicePtr> services_;
  Verdicts verdicts_;
  std::map<std::uint64_t, Release> saved_;
  std::optional<Recorder> recorder_;
};

TEST_F(RecorderTest, AReleaseEndsWithoutItsClientAndAcrossLeaders) {
  Begin({"a", "b"});
  Write("a", "1");
  EXPECT_THAT(After(5s), ElementsAre("DEPLOY DEPLOYING"));
  NewLeader();
  Write("b", "1", State::kStarting);
  EXPECT_THAT(After(10min), ElementsAre("DEPLOY DEPLOYING"));
  Become("b", State::kRunning);
  EXPECT_THAT(After(1s), ElementsAre("DEPLOY DEPLOYING"));
  EXPECT_THAT(After(2s), ElementsAre("DEPLOY CONVERGED"));
  Become("b", State::kFailing);
  EXPECT_THAT(After(1min), ElementsAre("DEPLOY CONVERGED"));
}

TEST_F(RecorderTest, ACompletedUpdateConvergesEvenIfTheNextReleaseFollowsAtOnce) {
  Write("a", "1");
  EXPECT_THAT(After(3s), ElementsAre("UPDATE CONVERGED"));
  Write("a", "2");
  After(0s);
  Begin({"a"});
  EXPECT_THAT(After(0s), ElementsAre("UPDATE CONVERGED", "UPDATE CONVERGED", "DEPLOY DEPLOYING"));
}

TEST_F(RecorderTest, ACompletedUpdateConvergesBeforeItsVerdictArrives) {
  Write("a", "1");
  After(3s);
  for (const char* image : {"2", "3"}) {
    Write("a", image, State::kUpdating);
    After(0s);
    pb::Service completed = *services_["a"];
    completed.mutable_update_status()->set_state(pb::UpdateStatus::COMPLETED);
    Store("a", completed, "");
  }
  Begin({"a"});
  EXPECT_THAT(After(0s), ElementsAre("UPDATE CONVERGED", "UPDATE CONVERGED", "UPDATE CONVERGED",
                                     "DEPLOY DEPLOYING"));
}

TEST_F(RecorderTest, AnUpdateUnderWayAndAServiceThatHasJustStartedAreSuperseded) {
  Write("a", "1", State::kUpdating);
  After(0s);
  pb::Service created;
  created.set_id("b");
  Store("b", created, "bob");
  Become("a", State::kRunning);
  Become("b", State::kRunning);
  After(0s);
  Begin({"a"});
  EXPECT_THAT(After(0s), ElementsAre("UPDATE SUPERSEDED", "UPDATE SUPERSEDED", "DEPLOY DEPLOYING"));
}

TEST_F(RecorderTest, ADeploymentWhoseTasksAllRunConvergesWhenTheNextReleaseBegins) {
  Begin({"a"});
  Write("a", "1");
  After(0s);
  Begin({"a"});
  Write("a", "2", State::kUpdating);
  pb::Service monitored = *services_["a"];
  monitored.mutable_update_status()->set_state(pb::UpdateStatus::UPDATING);
  Store("a", monitored, "");
  Become("a", State::kUpdating);
  verdicts_["a"].counts = {.running = 1, .wanted = 1};
  After(0s);
  Begin({"a"});
  Write("a", "3", State::kStarting);
  After(0s);
  Begin({"a"});
  EXPECT_THAT(After(0s), ElementsAre("DEPLOY CONVERGED", "DEPLOY CONVERGED", "DEPLOY SUPERSEDED",
                                     "DEPLOY DEPLOYING"));
}

TEST_F(RecorderTest, AKilledClientLeavesAnInterruptedRelease) {
  Begin({"a", "b"});
  Write("a", "1", State::kStarting);
  EXPECT_THAT(After(10min), ElementsAre("DEPLOY DEPLOYING"));
  Become("a", State::kRunning);
  EXPECT_THAT(After(2min), ElementsAre("DEPLOY INTERRUPTED"));
  EXPECT_EQ(saved_[1].reason(), "not deployed: b");
}

TEST_F(RecorderTest, AReleaseConvergesAfterATransientFailureButNotInACrashLoop) {
  Begin({"a"});
  for (int i = 0; i < 3; ++i) {
    Write("a", "1", State::kFailing);
    EXPECT_THAT(After(3s), ElementsAre("DEPLOY FAILED"));
    Become("a", State::kRunning);
    EXPECT_THAT(After(3s), ElementsAre("DEPLOY FAILED"));
  }
  EXPECT_EQ(saved_[1].reason(), "service a: exit code 1");
  EXPECT_THAT(After(10s), ElementsAre("DEPLOY CONVERGED"));
}

TEST_F(RecorderTest, AStopMakesNoReleaseAndDoesNotClearAFailedOne) {
  Begin({"a"});
  Write("a", "1", State::kFailing);
  EXPECT_THAT(After(3s), ElementsAre("DEPLOY FAILED"));
  pb::Service stopped = *services_["a"];
  option::kStopped.Set(stopped.mutable_spec()->mutable_annotations()->mutable_labels(), "true");
  Store("a", stopped, "");
  Become("a", State::kStopped);
  EXPECT_THAT(After(60s), ElementsAre("DEPLOY FAILED"));
}

TEST_F(RecorderTest, AServiceThatWasAlreadyFailingDoesNotDecideARelease) {
  Write("web", "1");
  Write("mailer", "1");
  After(1min);
  Become("mailer", State::kFailing);
  After(1s);
  Begin({"web"});
  Write("web", "2");
  After(1s);
  NewLeader();
  EXPECT_EQ(After(3s).back(), "DEPLOY CONVERGED");
  Begin({"mailer"});
  Write("mailer", "2", State::kFailing);
  EXPECT_EQ(After(3s).back(), "DEPLOY FAILED") << "this release has changed mailer";
}

TEST_F(RecorderTest, AnUnchangedServiceThatBeginsToFailDecidesTheRelease) {
  Write("db", "1");
  Write("worker", "1");
  After(1min);
  Begin({"db"});
  Write("db", "2");
  Become("worker", State::kFailing);
  EXPECT_EQ(After(3s).back(), "DEPLOY FAILED");
}

TEST_F(RecorderTest, RepeatingADeploymentDoesNotExcuseTheServicesThatItBroke) {
  const auto is_excused = [this] { return recorder_->newest().services().at("web").was_failing(); };
  Begin({"web", "late"});
  Write("web", "1", State::kFailing);
  After(3s);
  Begin({"late"});
  EXPECT_FALSE(is_excused()) << "this release only finishes the previous one";
  Write("late", "1");
  After(3s);
  Begin({});
  EXPECT_FALSE(is_excused()) << "a deployment without changes is no excuse";
  api::BeginReleaseRequest retry;
  retry.add_to_write("late");
  recorder_->Begin(retry, "ann", now_, true);
  EXPECT_FALSE(is_excused()) << "a retry of the failed tasks is no excuse";
}

TEST_F(RecorderTest, AnAutomaticRollbackFailsTheReleaseForGood) {
  Write("a", "1");
  After(3s);
  pb::Service before = *services_["a"];
  Begin({"a"});
  Write("a", "2", State::kUpdating);
  before.clear_previous_spec();
  before.mutable_meta()->mutable_version()->set_index(9);
  before.mutable_update_status()->set_state(pb::UpdateStatus::ROLLBACK_COMPLETED);
  Store("a", before, "");
  Become("a", State::kRunning);
  EXPECT_THAT(After(1min), ElementsAre("UPDATE CONVERGED", "DEPLOY FAILED"));
  NewLeader();
  EXPECT_THAT(After(1min), ElementsAre("UPDATE CONVERGED", "DEPLOY FAILED"));
  Write("a", "2");
  EXPECT_THAT(After(3s), ElementsAre("UPDATE CONVERGED", "DEPLOY FAILED", "UPDATE CONVERGED"));
}

TEST_F(RecorderTest, WritesThatNobodyAnnouncesAreGroupedByUserAndTime) {
  Write("a", "1");
  After(3s);
  Write("b", "1");
  EXPECT_THAT(After(3s), ElementsAre("UPDATE CONVERGED"));
  Write("a", "2");
  Write("b", "2", State::kRunning, "bob");
  EXPECT_THAT(After(1min),
              ElementsAre("UPDATE CONVERGED", "UPDATE SUPERSEDED", "UPDATE CONVERGED"));
  EXPECT_EQ(saved_[1].services().at("a").spec().task().container().image(), "1");
  EXPECT_EQ(saved_[2].services().at("b").spec().task().container().image(), "1");
  EXPECT_EQ(saved_[3].user(), "bob");
}

TEST_F(RecorderTest, RestartsAndEmptyDeploymentsMakeNoRelease) {
  Begin({"a"});
  Write("a", "1");
  After(1min);
  Write("a", "1");
  EXPECT_FALSE(Begin({}).created());
  EXPECT_THAT(After(1min), ElementsAre("DEPLOY CONVERGED"));
}

TEST_F(RecorderTest, ANewLeaderRecordsChangesMadeUnderALeaderWithoutThePlugin) {
  services_["a"] = std::make_shared<pb::Service>(Updated({}, "1"));
  NewLeader();
  EXPECT_THAT(After(1s), ElementsAre("FOUND DEPLOYING"));
  services_["a"] = std::make_shared<pb::Service>(Updated(*services_["a"], "2"));
  services_["b"] = services_["a"];
  NewLeader();
  EXPECT_THAT(After(1s), ElementsAre("FOUND SUPERSEDED", "UPDATE DEPLOYING"));
  services_.clear();
  NewLeader();
  EXPECT_TRUE(recorder_->gone(now_));
}

TEST_F(RecorderTest, AHistoryOutlastsAFailureBetweenTheRemovalAndTheCreationOfTheOnlyService) {
  for (const bool killed : {false, true}) {
    Write("a", "1");
    After(3s);
    const std::uint64_t number = Begin({"a"}).number();
    Remove("a");
    if (!killed) Fail(number);
    EXPECT_EQ(After(1h).back(), killed ? "DEPLOY INTERRUPTED" : "DEPLOY FAILED");
    NewLeader();
    EXPECT_FALSE(recorder_->gone(now_));
    EXPECT_TRUE(recorder_->Assess(verdicts_, now_))
        << "Assess must be repeated until the history expires";
  }
  After(23h);
  EXPECT_TRUE(recorder_->gone(now_));
}

TEST_F(RecorderTest, AHistoryEndsAtOnceIfTheStackIsRemovedOrNeverHadAService) {
  Fail(Begin({"a"}).number());
  EXPECT_TRUE(recorder_->gone(now_));
  Begin({"a", "b"});
  Write("a", "1");
  Fail(2);
  Remove("a");
  EXPECT_TRUE(recorder_->gone(now_));
}

TEST_F(RecorderTest, RestartsAndImageUpdatesAreNotTheAnnouncedWrite) {
  Write("web", "1");
  After(3s);
  Begin({"migrate", "web"});
  Write("migrate", "2", State::kStarting);
  After(3s);
  Write("web", "1", State::kRunning, "");
  pb::Service pinned = Updated(*services_["web"], "1@sha256:b");
  auto& labels = *pinned.mutable_previous_spec()->mutable_annotations()->mutable_labels();
  labels["swarm.image-updates.tried"] = "sha256:b";
  Store("web", pinned, "");
  Write("web", "1@sha256:b", State::kRunning, "");
  After(3s);
  NewLeader();
  EXPECT_THAT(recorder_->newest().to_write(), ElementsAre("web"));
  Become("migrate", State::kComplete);
  Write("web", "2");
  EXPECT_THAT(After(3s), ElementsAre("UPDATE CONVERGED", "DEPLOY CONVERGED"));
}

TEST_F(RecorderTest, AnAnnouncedWriteCountsIfItsAuthorIsLost) {
  Write("a", "1");
  Write("b", "1");
  After(3s);
  Begin({"a", "b"});
  Write("a", "2", State::kRunning, "");
  After(1s);
  services_["b"] = std::make_shared<pb::Service>(Updated(*services_["b"], "1"));
  Become("b", State::kRunning);
  NewLeader();
  EXPECT_THAT(After(3s), ElementsAre("UPDATE CONVERGED", "DEPLOY CONVERGED"));
}

TEST_F(RecorderTest, ARollbackWithoutWritesLeavesTheFailedReleaseFailed) {
  Begin({"migrate"});
  Write("migrate", "1");
  After(5s);
  Begin({"migrate"});
  Write("migrate", "2", State::kFailing);
  Fail(2);
  EXPECT_EQ(Begin({}, 1).number(), 3U);
  EXPECT_EQ(Begin({}, 1).number(), 3U) << "the request was repeated";
  EXPECT_THAT(After(0s), ElementsAre("DEPLOY CONVERGED", "DEPLOY FAILED", "ROLLBACK DEPLOYING"));
}

TEST_F(RecorderTest, OnlyARepeatedRollbackReusesItsReleaseNumber) {
  const std::uint64_t first = Begin({"a"}).number();
  EXPECT_EQ(Begin({"a"}).number(), first + 1);
  Fail(first);
  Write("a", "1");
  EXPECT_THAT(After(3s), ElementsAre("DEPLOY INTERRUPTED", "DEPLOY CONVERGED"));
  EXPECT_EQ(Begin({"a"}, 2).number(), 3U);
  After(1s);
  NewLeader();
  EXPECT_EQ(Begin({"a"}, 2).number(), 3U);
  EXPECT_EQ(Begin({"a"}, 1).number(), 4U);
}

TEST(RollbackTest, AReturnToAnotherVolumeIsReported) {
  const auto release_with = [](const std::string& volume) {
    Release release;
    release.set_stack("s");
    pb::ServiceSpec& spec = *(*release.mutable_services())["s_db"].mutable_spec();
    spec.mutable_annotations()->set_name("s_db");
    model::SetStack("s", spec.mutable_annotations()->mutable_labels());
    pb::Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
    mount.set_type(pb::Mount::VOLUME);
    mount.set_source(volume);
    return release;
  };
  const Release target = release_with("old");
  const Release failed = release_with("new");
  rollout::Services stored;
  *stored.Add()->mutable_spec() = failed.services().at("s_db").spec();
  EXPECT_THAT(
      rollout::PlanRollback(target, {stored}).value().warnings,
      ElementsAre(testing::EndsWith("returns from new to old, so new will lack later writes")));
  EXPECT_THAT(rollout::RollbackSummary(target, &failed, true),
              testing::EndsWith("; s_db has its earlier mounts again"));
  EXPECT_THAT(rollout::RollbackSummary(target, &target, true),
              testing::HasSubstr("no volume was changed"));

  const auto release_with_copy = [&](const std::string& copy) {
    Release release = release_with("files");
    pb::ContainerSpec& container =
        *(*release.mutable_services())["s_db"].mutable_spec()->mutable_task()->mutable_container();
    container.mutable_mounts(0)->set_target("/app");
    option::kCopy.Set(container.mutable_labels(), copy, "/app");
    return release;
  };
  const Release one = release_with_copy("s_files:1");
  const Release two = release_with_copy("s_files:2");
  EXPECT_THAT(rollout::RollbackSummary(one, &two, true),
              testing::EndsWith("; s_db gets the project's earlier files in its volume"));
  EXPECT_THAT(rollout::RollbackSummary(one, &one, true),
              testing::HasSubstr("no volume was changed"));

  // Only the migration of the second release has been deployed, and has delivered its files.
  rollout::Services services;
  *services.Add()->mutable_spec() = one.services().at("s_db").spec();
  const auto replaces_tasks = [&] {
    return rollout::PlanRollback(one, {services}).value().services.at(0).replaces_tasks;
  };
  EXPECT_FALSE(replaces_tasks());
  pb::ServiceSpec& migration = *services.Add()->mutable_spec() = two.services().at("s_db").spec();
  migration.mutable_annotations()->set_name("s_migrate");
  migration.mutable_replicated_job();
  EXPECT_TRUE(replaces_tasks());
}

TEST(StoppedRollbackTest, StartsOnlyWhatItChangesUnlessTheStackIsStopped) {
  Release target;
  target.set_stack("s");
  rollout::Services stored;
  for (const char* name : {"s_a", "s_b"}) {
    pb::ServiceSpec& spec = *(*target.mutable_services())[name].mutable_spec();
    spec.mutable_annotations()->set_name(name);
    model::SetStack("s", spec.mutable_annotations()->mutable_labels());
    spec.mutable_task()->mutable_container()->set_image("app:1");
    *stored.Add()->mutable_spec() = spec;
  }
  const auto stop = [&stored](int index) {
    option::kStopped.Set(stored[index].mutable_spec()->mutable_annotations()->mutable_labels(),
                         "true");
  };
  const auto stays_stopped = [&] {
    const rollout::ServicePlan plan = rollout::PlanRollback(target, {stored}).value();
    return model::Of(plan.services.at(0).spec).IsStopped();
  };
  stop(0);
  EXPECT_TRUE(stays_stopped());
  stored[0].mutable_spec()->mutable_task()->mutable_container()->set_image("app:2");
  EXPECT_FALSE(stays_stopped());
  stored[0].mutable_spec()->mutable_task()->mutable_container()->set_image("app:1");
  stop(1);
  EXPECT_FALSE(stays_stopped());
}

// The profile of `tool` was off in release 2, so it kept the copy of release 1.
TEST(RollbackCopiesTest, EveryServiceDeliversTheFilesThatTheVolumeHadInTheRelease) {
  rollout::Releases history;
  const auto deploy = [&history](const std::map<std::string, std::string>& copies) {
    Release release = history.empty() ? Release() : *history.rbegin();
    release.set_stack("s");
    release.set_number(release.number() + 1);
    for (const auto& [name, copy] : copies) {
      pb::ServiceSpec spec;
      spec.mutable_annotations()->set_name(name);
      model::SetStack("s", spec.mutable_annotations()->mutable_labels());
      pb::ContainerSpec& container = *spec.mutable_task()->mutable_container();
      pb::Mount& mount = *container.add_mounts();
      mount.set_type(pb::Mount::VOLUME);
      mount.set_source("files");
      mount.set_target("/app");
      option::kCopy.Set(container.mutable_labels(), copy, "/app");
      *(*release.mutable_services())[name].mutable_spec() = spec;
      (*release.mutable_services())[name].set_version(release.number());
    }
    *history.Add() = release;
  };
  deploy({{"s_tool", "one"}, {"s_web", "one"}});
  deploy({{"s_web", "two"}});
  deploy({{"s_tool", "one"}});  // as by `service scale`, which delivers nothing
  deploy({{"s_tool", "four"}, {"s_web", "four"}});
  rollout::Services services;
  for (const auto& [name, service] : history.rbegin()->services())
    *services.Add()->mutable_spec() = service.spec();

  for (const auto& [index, copy] : {std::pair(0, "one"), {1, "two"}, {2, "two"}}) {
    const auto plan =
        rollout::PlanRollback(history[index], {.services = services, .history = &history}).value();
    ASSERT_EQ(plan.services.size(), 2U);
    for (const rollout::ServiceStep& step : plan.services)
      EXPECT_EQ(model::Of(step.spec).MembersOf(option::kCopy).at("/app"), copy) << step.name();
  }
}

TEST(SpecsTest, AOneOffJobBelongsToNoStack) {
  pb::ServiceSpec job;
  job.mutable_replicated_job();
  auto& labels = *job.mutable_annotations()->mutable_labels();
  labels["com.docker.stack.namespace"] = "s";
  EXPECT_EQ(model::Of(job).deployed_stack(), "s");
  labels["swarm.run-of"] = "s_web";
  EXPECT_EQ(model::Of(job).deployed_stack(), "");
}

TEST(RecordsTest, FailuresDoNotDisplaceTheLastReleasesThatConverged) {
  fakes::World world;
  const auto save = [&world](const std::string& stack, int number, Release::State state,
                             const std::string& image) {
    Release release;
    release.set_stack(stack);
    release.set_number(static_cast<std::uint64_t>(number));
    release.set_state(state);
    pb::ContainerSpec& container =
        *(*release.mutable_services())["a"].mutable_spec()->mutable_task()->mutable_container();
    container.set_image(image);
    container.add_secrets()->set_secret_id(stack + std::to_string(number));
    world.Write([&](Transaction& tx) { return SaveRelease(tx, release, 4); });
  };
  for (int i = 1; i <= 12; ++i) save("s", i, i <= 3 ? Release::CONVERGED : Release::FAILED, "i");
  save("S", 1, Release::CONVERGED, std::string(2 << 20, 'i'));
  EXPECT_THAT(services::KeptPayloads(*world.view()), ElementsAre("s11", "s12", "s2", "s3"));
  world.Write([](Transaction& tx) { return RemoveReleases(tx, "s"); });
  EXPECT_THAT(RecordedStacks(*world.view()), ElementsAre("S"));
  EXPECT_TRUE(ReadReleases(*world.view(), "S").at(0).too_large());
}

// Returns the image that a rollback leads to. Each letter is the image of one update. Images with
// capital letters never run.
std::string TargetAfter(const std::string& images) {
  pb::Service service;
  service.mutable_spec()->mutable_task()->mutable_container()->set_image(images.substr(0, 1));
  std::optional<api::ServiceVersions> record;
  for (std::size_t i = 1; i < images.size(); ++i) {
    const pb::Service next = Updated(service, images.substr(i, 1));
    record = VersionsAfter(service, images[i - 1] >= 'a', record, next);
    service = next;
  }
  const auto target = RollbackTarget(service, record);
  return (target.known() ? target.spec() : service.previous_spec()).task().container().image();
}

TEST(VersionsTest, ARollbackSkipsRestartsAndWhatNeverRan) {
  const std::map<std::string, std::string> cases = {
      {"ab", "a"},  {"abb", "a"},  {"abbbb", "a"}, {"aBC", "a"}, {"aBBc", "a"}, {"abbC", "b"},
      {"abCb", ""}, {"aBcc", "a"}, {"aa", ""},     {"Ab", ""},   {"aBa", ""},   {"aba", "b"}};
  for (const auto& [images, target] : cases) EXPECT_EQ(TargetAfter(images), target) << images;
}

TEST(VersionsTest, AVersionHasRunIfItsTasksDid) {
  fakes::World world;
  world.AddService("a", 2);
  world.AddTask("t1", "a");
  const auto ran = [&world](std::optional<pb::UpdateStatus::UpdateState> state) {
    pb::Service service = *world.Service("a");
    if (state) service.mutable_update_status()->set_state(*state);
    return HasRun(service, *world.view());
  };
  EXPECT_FALSE(ran({}));
  EXPECT_TRUE(ran(pb::UpdateStatus::COMPLETED));
  world.SetState("t1", pb::RUNNING);
  EXPECT_TRUE(ran(pb::UpdateStatus::UPDATING));
  EXPECT_FALSE(ran(pb::UpdateStatus::PAUSED));
  world.AddTask("t2", "a");
  world.SetState("t2", pb::FAILED);
  EXPECT_FALSE(ran(pb::UpdateStatus::UPDATING));
  EXPECT_TRUE(ran({}));
}

}  // namespace
}  // namespace swarm::releases
