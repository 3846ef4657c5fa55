#include "rollout/migrations.h"

#include <cstdint>
#include <utility>

#include "model/service.h"
#include "task_counts/verdict.h"

namespace swarm::rollout {

MigrationNeeds DirectNeedsOf(const api::ReleasePlan& plan) {
  MigrationNeeds out;
  for (const api::ReleasePlan::Step& step : plan.steps()) {
    api::ServiceNames& needs = out[NameOf(step)];
    for (const api::ReleasePlan::Need& need : step.needs()) {
      const std::string& name = NameOf(plan.steps(static_cast<int>(need.step())));
      needs.add_names(name);
      if (!need.waits()) needs.add_not_awaited(name);
    }
  }
  return out;
}

namespace {

// Makes migrations wait for the updates of their dependencies. The condition `service_started` is
// met as soon as an update is stored, so a database's task could otherwise be replaced while the
// migration runs. The added needs leave `required` false, so a migration still runs if such an
// update fails: the user asked only for a started dependency, not for a healthy one.
void StartMigrationsAfterUpdates(api::ReleasePlan* plan) {
  std::set<std::string> migrations;
  for (const api::ReleasePlan::Step& step : plan->steps()) {
    if (step.action() != api::ReleasePlan::NONE && model::Of(step.spec()).RunsOnce())
      migrations.insert(NameOf(step));
  }
  const std::set<std::string> delayed = WithNeeds(std::move(migrations), DirectNeedsOf(*plan));
  for (api::ReleasePlan::Step& step : *plan->mutable_steps()) {
    if (!delayed.contains(NameOf(step))) continue;
    std::set<std::uint32_t> updates;
    for (const api::ReleasePlan::Need& need : step.needs()) {
      const api::ReleasePlan::Step& needed = plan->steps(static_cast<int>(need.step()));
      if (needed.action() == api::ReleasePlan::UPDATE && !model::Of(needed.spec()).IsJob())
        updates.insert(need.step());
    }
    for (const api::ReleasePlan::Need& need : step.needs()) {
      if (need.waits()) updates.erase(need.step());
    }
    for (const std::uint32_t index : updates) {
      api::ReleasePlan::Need& need = *step.add_needs();
      need.set_step(index);
      need.set_waits(true);
    }
  }
}

}  // namespace

std::set<std::string> WithNeeds(std::set<std::string> names, const MigrationNeeds& needs) {
  for (std::vector<std::string> open(names.begin(), names.end()); !open.empty();) {
    const auto direct = needs.find(open.back());
    open.pop_back();
    if (direct == needs.end()) continue;
    for (const std::string& name : direct->second.names()) {
      if (names.insert(name).second) open.push_back(name);
    }
  }
  return names;
}

void ProtectMigrations(const std::vector<const pb::Service*>& stored, const MigrationNeeds& earlier,
                       api::ReleasePlan* plan) {
  std::set<std::string> touched;
  std::set<std::string> planned_jobs;
  for (const api::ReleasePlan::Step& step : plan->steps()) {
    if (model::Of(step.spec()).RunsOnce()) planned_jobs.insert(NameOf(step));
    if (step.action() != api::ReleasePlan::NONE && !step.stored().id().empty())
      touched.insert(NameOf(step));
  }
  for (const api::ReleasePlan::Stored& orphan : plan->orphans()) {
    if (plan->prune()) touched.insert(orphan.name());
  }
  MigrationNeeds dependants;
  for (const MigrationNeeds& needs : {earlier, DirectNeedsOf(*plan)}) {
    for (const auto& [name, direct] : needs) {
      for (const std::string& needed : direct.names()) dependants[needed].add_names(name);
    }
  }
  // With the edges reversed, this finds the services that depend on a touched service.
  const std::set<std::string> disturbed = WithNeeds(std::move(touched), dependants);
  plan->clear_migrations();
  for (const pb::Service* service : stored) {
    // If the plan turns a never-restarting service into a job, that service is a migration too.
    const bool is_migration =
        model::Of(service->spec()).RunsOnce() ||
        (model::Of(*service).restart().never() && planned_jobs.contains(NameOf(*service)));
    if (!is_migration || !disturbed.contains(NameOf(*service))) continue;
    api::ReleasePlan::Stored& awaited = *plan->add_migrations();
    awaited.set_id(service->id());
    awaited.set_name(NameOf(*service));
  }
  StartMigrationsAfterUpdates(plan);
}

}  // namespace swarm::rollout
