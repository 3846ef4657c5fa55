// Tests what a release waits for, and what decides its outcome, by running ApplyMigrationRules and
// a Rollout on a store.
#include <gmock/gmock.h>

#include <chrono>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "fakes/world.h"
#include "migration_rules.h"
#include "model/service.h"
#include "records.h"
#include "rollout/rollout.h"
#include "stack_state.h"
#include "swarm/times.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::releases {
namespace {

using Names = std::vector<std::string>;
using rollout::NameOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

struct RestoredData final : service_data::Catalog {
  bool WasReplacedSince(const std::string& service, WallTime time,
                        const Reader& /*store*/) const noexcept override {
    const auto found = restored_at.find(service);
    return found != restored_at.end() && found->second > time;
  }

  std::map<std::string, WallTime> restored_at;  // by the service's name
};

// The stack "s": web waits for the job migrate, which depends on db through pool. Nothing depends
// on worker. A service's ID is its name.
class ReleaseRulesTest : public testing::Test {
 protected:
  ReleaseRulesTest() {
    for (const std::string& name : all_) {
      world_.AddService(name, 1, [&name](pb::Service& service) {
        pb::ServiceSpec& spec = *service.mutable_spec();
        model::SetStack("s", spec.mutable_annotations()->mutable_labels());
        if (name == "migrate") spec.mutable_replicated_job()->set_total_completions(1);
      });
      StartTask(name);
    }
    world_.SetState(tasks_["migrate"], pb::COMPLETE);
    api::Release none;
    none.set_stack("s");
    recorder_.emplace(none, Services(), Now());
    Conclude(api::Release::CONVERGED);
  }

  WallTime Now() { return world_.runtime().clock().Now(); }

  std::map<std::string, ServicePtr> Services() {
    std::map<std::string, ServicePtr> out;
    for (const std::string& name : all_) out[name] = world_.Service(name);
    return out;
  }

  void StartTask(const std::string& name) {
    if (tasks_.contains(name)) {
      world_.EditTask(tasks_[name], [](Task& task) {
        task.desired_state = pb::SHUTDOWN;
        if (!IsTerminal(task.status.state)) task.status.state = pb::SHUTDOWN;
      });
    }
    tasks_[name] = name + std::to_string(++serial_);
    const ServicePtr service = world_.Service(name);
    world_.AddTask(tasks_[name], name, [&service](Task& task) {
      task.slot = 1;
      task.node_id = "n";
      task.status.state = pb::RUNNING;
      if (!model::Of(*service).IsJob()) return;
      auto extras = std::make_shared<TaskExtras>();
      extras->has_job_iteration = true;
      extras->job_iteration = service->job_status().job_iteration().index();
      task.extras = std::move(extras);
      task.desired_state = pb::COMPLETE;
    });
  }

  void FailForGood(const std::string& name) {
    world_.EditTask(tasks_[name], [](Task& task) {
      task.desired_state = pb::SHUTDOWN;
      task.status.state = pb::FAILED;
    });
  }

  // As in swarmctl, the plan of a rollback has neither the job nor any dependencies.
  api::ReleasePlan PlanThatChanges(const std::set<std::string>& changed, bool is_rollback) {
    api::ReleasePlan plan;
    plan.set_wait(true);
    for (const std::string& name : all_) {
      if (is_rollback && name == "migrate") continue;
      api::ReleasePlan::Step& step = *plan.add_steps();
      const ServicePtr stored = world_.Service(name);
      *step.mutable_spec() = stored->spec();
      step.mutable_stored()->set_id(name);
      step.mutable_stored()->set_name(name);
      step.mutable_stored()->set_spec_version(stored->spec_version().index());
      if (changed.contains(name)) {
        step.set_action(api::ReleasePlan::UPDATE);
        step.mutable_spec()->mutable_task()->mutable_container()->set_image(
            std::to_string(++serial_));
      }
      if (is_rollback || name == "db" || name == "worker") continue;
      api::ReleasePlan::Need& need = *step.add_needs();
      need.set_step(plan.steps_size() - 2);
      need.set_waits(name == "web");
      need.set_required(true);
    }
    return plan;
  }

  // Starts a release. Returns the services that it writes before it has to wait.
  Names Begin(api::ReleasePlan plan, std::uint64_t target = 0) {
    output_.clear();
    for (const std::string& text : ApplyMigrationRules(*recorder_, data_, *world_.view(), &plan))
      output_ += text + "\n";
    api::BeginReleaseRequest request;
    request.set_target(target);
    rollout::ListPlannedWrites(plan, &request);
    recorder_->Begin(request, "", Now());
    if (target == 0) recorder_->NoteMigrationNeeds(rollout::DirectNeedsOf(plan));
    plan_ = plan;
    steps_.emplace(std::move(plan), failing_);
    return DriveRollout();
  }
  Names Deploy(const std::set<std::string>& changed) {
    return Begin(PlanThatChanges(changed, false));
  }
  Names RollBack(const std::set<std::string>& changed) {
    return Begin(PlanThatChanges(changed, true), 1);
  }

  // Drives the release for ten seconds, and returns the services that it has written.
  Names DriveRollout() {
    Names written;
    for (int second = 0; second < 10; ++second) {
      world_.sim().RunFor(std::chrono::seconds(1));
      const SteadyTime now = world_.runtime().clock().SteadyNow();
      for (const std::string& id : steps_->Watched()) {
        const auto seen = ObserveService(*world_.view(), "s", id);
        steps_->Observe(id, seen ? &*seen : nullptr, now, Now());
      }
      while (const auto call = steps_->NextCall(now)) {
        written.push_back(Answer(*call));
        steps_->OnAnswer(answer_, now);
      }
    }
    const api::RolloutProgress progress = steps_->TakeProgress();
    for (const api::RolloutEvent& event : progress.events()) output_ += event.text() + "\n";
    return written;
  }

  // Ends the release. A new leader takes over, and knows only the store.
  void Conclude(api::Release::State state) {
    api::EndReleaseRequest end;
    end.set_number(recorder_->newest().number());
    end.set_state(state);
    recorder_->End(end);
    for (const api::Release& release : recorder_->TakeUnsaved())
      world_.Write([&release](Transaction& tx) { return SaveRelease(tx, release, 10); });
    recorder_.emplace(ReadReleases(*world_.view(), "s").back(), Services(), Now());
  }

  void RestoreVolumeOf(const std::string& service) { data_.restored_at[service] = Now(); }

  void MigrateAndRollBack() {
    Deploy({"migrate", "web"});
    world_.SetState(tasks_["migrate"], pb::COMPLETE);
    DriveRollout();
    Conclude(api::Release::FAILED);
    RollBack({"web"});
    Conclude(api::Release::CONVERGED);
  }

  const Names all_ = {"db", "pool", "migrate", "web", "worker"};
  fakes::World world_;
  RestoredData data_;
  std::map<std::string, std::string> tasks_;  // the ID of each service's newest task
  std::set<std::string> failing_;
  std::optional<Recorder> recorder_;
  api::ReleasePlan plan_;
  std::optional<rollout::Rollout> steps_;
  std::string output_;

 private:
  // Returns the name of the service that the call is about.
  std::string Answer(const rollout::Rollout::Call& call) {
    if (call.method.ends_with("RemoveService")) {
      answer_ = Payload::Of(pb::RemoveServiceResponse());
      return (*call.request.As<pb::RemoveServiceRequest>())->service_id();
    }
    const pb::ServiceSpec spec = (*call.request.As<pb::UpdateServiceRequest>())->spec();
    const std::string& name = spec.annotations().name();
    world_.UpdateService(name, [&spec](pb::ServiceSpec& stored) { stored = spec; });
    world_.Write([&](Transaction& tx) {
      auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>(name));
      SetTimestamp(Now(), service->mutable_job_status()->mutable_last_execution());
      return tx.Update(std::move(service));
    });
    StartTask(name);
    recorder_->Observe(name, world_.Service(name), "", Now());
    pb::UpdateServiceResponse response;
    *response.mutable_service() = *world_.Service(name);
    answer_ = Payload::Of(std::move(response));
    return name;
  }

  Payload answer_;
  int serial_ = 0;
};

TEST_F(ReleaseRulesTest, ARollbackWaitsForTheMigrationOnlyIfItRestartsADependency) {
  EXPECT_THAT(Deploy({"db", "migrate", "web", "worker"}), ElementsAre("db", "worker", "migrate"))
      << "the migration starts only after the update of its database";
  Conclude(api::Release::FAILED);
  EXPECT_THAT(RollBack({"worker"}), ElementsAre("worker"));
  Conclude(api::Release::CONVERGED);
  EXPECT_THAT(RollBack({"db"}), IsEmpty());
  steps_.emplace(plan_);
  EXPECT_THAT(DriveRollout(), IsEmpty()) << "a new leader has the same plan";
  world_.SetState(tasks_["migrate"], pb::COMPLETE);
  EXPECT_THAT(DriveRollout(), ElementsAre("db"));
}

TEST_F(ReleaseRulesTest, ALaterReleaseNeitherReplacesNorPrunesNorDisturbsAMigration) {
  Deploy({"migrate"});
  Conclude(api::Release::FAILED);
  EXPECT_THAT(Deploy({"migrate"}), IsEmpty());
  EXPECT_THAT(Deploy({"pool"}), IsEmpty());
  api::ReleasePlan pruning = PlanThatChanges({}, true);
  pruning.set_prune(true);
  pruning.add_orphans()->set_id("migrate");
  pruning.mutable_orphans(0)->set_name("migrate");
  EXPECT_THAT(Begin(pruning), IsEmpty());
  FailForGood("migrate");
  EXPECT_THAT(DriveRollout(), ElementsAre("migrate"));
}

TEST_F(ReleaseRulesTest, AnUndoneMigrationRunsAgainAfterARestore) {
  MigrateAndRollBack();
  RestoreVolumeOf("db");
  EXPECT_THAT(Deploy({"web"}), ElementsAre("migrate"));
  EXPECT_THAT(output_, HasSubstr("its data was restored"));
  world_.SetState(tasks_["migrate"], pb::COMPLETE);
  EXPECT_THAT(DriveRollout(), ElementsAre("web"));
  Conclude(api::Release::FAILED);
  RollBack({"web"});
  Conclude(api::Release::CONVERGED);
  EXPECT_THAT(Deploy({"web"}), ElementsAre("web"))
      << "migrate has already run on the restored data";
}

TEST_F(ReleaseRulesTest, AnUndoneMigrationOnlyCausesAWarningIfItsDataWasNotRestored) {
  MigrateAndRollBack();
  RestoreVolumeOf("worker");
  EXPECT_THAT(Deploy({"web"}), ElementsAre("web"));
  EXPECT_THAT(output_, HasSubstr("job migrate does not run again"));
  Conclude(api::Release::CONVERGED);
  Deploy({"web"});
  EXPECT_THAT(output_, testing::Not(HasSubstr("does not run again")));
}

TEST_F(ReleaseRulesTest, AMigrationRunsAgainIfANewVolumeReplacesItsData) {
  const auto mount_in_db = [this](const std::string& volume) {
    api::ReleasePlan plan = PlanThatChanges({"db"}, false);
    pb::ContainerSpec& db =
        *plan.mutable_steps(0)->mutable_spec()->mutable_task()->mutable_container();
    db.clear_mounts();
    pb::Mount& mount = *db.add_mounts();
    mount.set_type(pb::Mount::VOLUME);
    mount.set_source(volume);
    mount.set_target("/data");
    const Names written = Begin(plan);
    Conclude(api::Release::CONVERGED);
    return written;
  };
  EXPECT_THAT(mount_in_db("a"), ElementsAre("db")) << "the volume is at an additional path";
  EXPECT_THAT(mount_in_db("a"), ElementsAre("db"));
  EXPECT_THAT(mount_in_db("b"), ElementsAre("db", "migrate"));
  EXPECT_THAT(output_, HasSubstr("starts empty"));
}

TEST_F(ReleaseRulesTest, ARestoreWithoutARollbackRepeatsNoMigration) {
  Deploy({"migrate"});
  world_.SetState(tasks_["migrate"], pb::COMPLETE);
  Conclude(api::Release::CONVERGED);
  RestoreVolumeOf("db");
  EXPECT_THAT(Deploy({"web"}), ElementsAre("web"));
}

TEST_F(ReleaseRulesTest, ARunningServiceThatMayBeAMigrationCausesAWarning) {
  api::ReleasePlan plan = PlanThatChanges({"worker"}, false);
  plan.mutable_steps(4)->mutable_spec()->mutable_task()->mutable_restart()->set_condition(
      pb::RestartPolicy::NONE);
  Begin(plan);
  const auto at_the_end = [this] { return UnawaitedWarnings(*recorder_, *world_.view(), plan_); };
  EXPECT_THAT(at_the_end(), ElementsAre(HasSubstr("{worker: {condition: service_completed_")));
  Deploy({"web"});
  EXPECT_THAT(output_, testing::Not(HasSubstr("still runs")));
  Deploy({"worker"});
  EXPECT_THAT(output_, HasSubstr("service worker still runs, and this release stops it"));
  plan = PlanThatChanges({"worker"}, false);
  plan.mutable_steps(4)->mutable_spec()->mutable_replicated_job();
  EXPECT_THAT(Begin(plan), IsEmpty()) << "a release that makes worker a job waits for its task";
  EXPECT_EQ(output_, "");
  world_.SetState(tasks_["worker"], pb::COMPLETE);
  EXPECT_THAT(at_the_end(), IsEmpty());
}

TEST_F(ReleaseRulesTest, AnOldFailureOnlyCausesAWarning) {
  FailForGood("worker");
  Deploy({"web"});
  EXPECT_THAT(steps_->result().message(), HasSubstr("service worker does not converge"));
  failing_ = {"worker"};
  Deploy({"web"});
  EXPECT_TRUE(steps_->done() && steps_->result().ok());
  EXPECT_THAT(output_, HasSubstr("service worker was already failing"));
}

TEST_F(ReleaseRulesTest, AnOldFailureHoldsUpOnlyAChangedDependant) {
  FailForGood("migrate");
  failing_ = {"migrate"};
  EXPECT_THAT(Deploy({"worker"}), ElementsAre("worker"));
  EXPECT_TRUE(steps_->done() && steps_->result().ok());
  EXPECT_THAT(Deploy({"web"}), IsEmpty());
  EXPECT_THAT(steps_->result().message(), HasSubstr("job migrate failed"));
}

}  // namespace
}  // namespace swarm::releases
