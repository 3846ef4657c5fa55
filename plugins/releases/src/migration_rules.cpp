#include "migration_rules.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>

#include "base/canonical_bytes.h"
#include "model/service.h"
#include "rollout/migrations.h"
#include "service/server.h"
#include "stack_state.h"
#include "swarm/times.h"
#include "task_counts/tally.h"

namespace swarm::releases {
namespace {

using rollout::NameOf;

// Returns the rollback that has undone the release in which the job last ran, or null. Also returns
// null if a deployment has converged since that rollback, because it has accepted the job's work.
const api::Release* RollbackThatUndid(const rollout::Releases& releases, const std::string& job) {
  const api::Release* rollback = nullptr;
  for (auto release = releases.rbegin(); release != releases.rend(); ++release) {
    const auto service = release->services().find(job);
    if (service == release->services().end()) break;
    if (service->second.changed())
      return rollback != nullptr && rollback->target() < release->number() ? rollback : nullptr;
    if (rollback != nullptr) continue;
    if (release->origin() == api::Release::ROLLBACK) rollback = &*release;
    if (release->origin() == api::Release::DEPLOY && release->state() == api::Release::CONVERGED)
      break;
  }
  return nullptr;
}

// Returns whether the cluster records the volume's copies, so that a volume without a record is
// new.
bool IsRecordedVolume(const model::Mount& mount) {
  return mount.Is(model::Mount::Kind::kVolume) && mount.IsPlainVolume() && mount.writable() &&
         !mount.templated();
}

bool IsMigrationStep(const api::ReleasePlan::Step& step) {
  return model::Of(step.spec()).RunsOnce();
}

// Returns whether the step starts its service on a new volume in place of earlier data. A volume at
// an additional path, such as one for logs, replaces nothing. `stored` is null for a new service.
bool StartsEmpty(const api::ReleasePlan::Step& step, const pb::Service* stored,
                 const service_data::Catalog& data, const Reader& store) {
  const model::Service service = model::Of(step.spec());
  const auto is_stopped = [](const pb::ServiceSpec& one) {
    return one.has_replicated() && one.replicated().replicas() == 0;
  };
  if (!rollout::ChangesService(step) || is_stopped(step.spec()) || service.IsDisposable())
    return false;
  return std::ranges::any_of(service.Mounts(), [&](const model::Mount& mount) {
    if (!IsRecordedVolume(mount) || data.HasVolume(mount.source(), store)) return false;
    if (stored == nullptr) return true;
    if (const auto old = model::Of(*stored).MountAt(mount.target()))
      return old->source() != mount.source() || is_stopped(stored->spec());
    return data.HasAnonymousVolume(NameOf(step), mount.target(), store);
  });
}

// Repeats the migrations whose data starts empty, or was restored after a rollback. A rollback
// alone repeats none, because most migrations must not run twice on the same data.
void RedoUndoneMigrations(const Recorder& recorder, const service_data::Catalog& data,
                          const Reader& store, api::ReleasePlan* plan,
                          std::vector<std::string>* warnings) {
  if (std::ranges::none_of(plan->steps(), IsMigrationStep)) return;
  const rollout::MigrationNeeds needs = rollout::DirectNeedsOf(*plan);
  const rollout::Releases releases = ReleasesOf(recorder, store);
  std::set<std::string> emptied;
  for (const api::ReleasePlan::Step& step : plan->steps()) {
    const auto stored = recorder.services().find(NameOf(step));
    if (StartsEmpty(step, stored == recorder.services().end() ? nullptr : stored->second.get(),
                    data, store))
      emptied.insert(NameOf(step));
  }
  const auto is_emptied = [&emptied](const std::string& name) { return emptied.contains(name); };
  for (api::ReleasePlan::Step& step : *plan->mutable_steps()) {
    const std::string& name = NameOf(step);
    const auto job = recorder.services().find(name);
    if (step.action() != api::ReleasePlan::NONE || !IsMigrationStep(step) ||
        job == recorder.services().end())
      continue;
    if (std::ranges::any_of(rollout::WithNeeds({name}, needs), is_emptied)) {
      step.set_action(api::ReleasePlan::REDO);
      continue;
    }
    const api::Release* rollback = RollbackThatUndid(releases, name);
    if (rollback == nullptr) continue;
    const WallTime ran_at = ToWallTime(job->second->job_status().last_execution());
    const auto is_restored = [&](const std::string& service) {
      return data.WasReplacedSince(service, ran_at, store);
    };
    if (std::ranges::any_of(rollout::WithNeeds({name}, needs), is_restored)) {
      step.set_action(api::ReleasePlan::REDO);
    } else if (ran_at <= ToWallTime(rollback->created_at())) {
      // The cluster cannot see the restore of a dump, or of a database outside the stack.
      warnings->push_back(absl::StrCat(
          "job ", name, " does not run again, because it ran before the rollback to release ",
          rollback->target(), "; if you have restored its data since, run `swarmctl service ",
          "restart ", name, " --wait`"));
    }
  }
}

// Returns whether the service has a live task, is never restarted, and is neither a job nor looks
// like a server. This is a heuristic: only the user knows whether the task will exit by itself.
bool MayBeRunningMigration(const pb::Service& service, const Reader& store) {
  const model::Service workload = model::Of(service);
  if (services::LooksLikeServer(service.spec()) || workload.IsJob() || !workload.restart().never())
    return false;
  bool runs = false;
  (void)store.FindTasks(By::Service(service.id()), [&runs](const TaskPtr& task) {
    runs = task_counts::IsLive(*task);
    return !runs;
  });
  return runs;
}

std::string UnawaitedWarning(const std::string& name, const std::string& stack,
                             const char* consequence) {
  const std::string key = name.substr(name.starts_with(stack + "_") ? stack.size() + 1 : 0);
  return absl::StrCat(
      "service ", name, " still runs, and ", consequence,
      ". If it is a migration, give a service `depends_on: {", key,
      ": {condition: service_completed_successfully}}`, so that releases wait for it");
}

// Returns whether the plan ends the service's tasks.
bool EndsTasksOf(const pb::Service& service, const api::ReleasePlan& plan) {
  const auto step =
      std::ranges::find(plan.steps(), NameOf(service), &NameOf<api::ReleasePlan::Step>);
  if (step == plan.steps().end())
    return plan.prune() &&
           std::ranges::count(plan.orphans(), service.id(), &api::ReleasePlan::Stored::id) > 0;
  // If the plan turns the service into a migration, it waits for the service's tasks instead of
  // ending them.
  if (IsMigrationStep(*step)) return false;
  return step->action() == api::ReleasePlan::REPLACE ||
         (step->action() == api::ReleasePlan::UPDATE &&
          base::CanonicalBytes(step->spec().task()) != base::CanonicalBytes(service.spec().task()));
}

}  // namespace

std::vector<std::string> ApplyMigrationRules(const Recorder& recorder,
                                             const service_data::Catalog& data, const Reader& store,
                                             api::ReleasePlan* plan) {
  std::vector<std::string> warnings;
  RedoUndoneMigrations(recorder, data, store, plan, &warnings);
  std::vector<const pb::Service*> stored;
  for (const auto& [name, service] : recorder.services()) {
    stored.push_back(service.get());
    if (MayBeRunningMigration(*service, store) && EndsTasksOf(*service, *plan))
      warnings.push_back(
          UnawaitedWarning(name, recorder.newest().stack(), "this release stops it"));
  }
  rollout::ProtectMigrations(stored, recorder.newest().migration_needs(), plan);
  return warnings;
}

std::vector<std::string> UnawaitedWarnings(const Recorder& recorder, const Reader& store,
                                           const api::ReleasePlan& plan) {
  std::vector<std::string> warnings;
  for (const api::ReleasePlan::Step& step : plan.steps()) {
    const auto service = recorder.services().find(NameOf(step));
    if (step.action() == api::ReleasePlan::NONE || service == recorder.services().end() ||
        !MayBeRunningMigration(*service->second, store))
      continue;
    warnings.push_back(UnawaitedWarning(NameOf(step), recorder.newest().stack(),
                                        "this release ends without its result"));
  }
  return warnings;
}

}  // namespace swarm::releases
