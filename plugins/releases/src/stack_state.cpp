#include "stack_state.h"

#include <algorithm>
#include <set>
#include <utility>

#include "model/service.h"
#include "records.h"
#include "rollout/rollout.h"
#include "service/removed_objects.h"

namespace swarm::releases {
namespace {

bool HasService(const Recorder& recorder, const std::string& name, const std::string& id,
                std::uint64_t spec_version) {
  const auto found = recorder.services().find(name);
  return found != recorder.services().end() && found->second->id() == id &&
         found->second->spec_version().index() == spec_version;
}

validation::Request WritesOf(const rollout::ServicePlan& plan) {
  validation::Request out;
  const auto remove = [&out](const pb::Service* service) {
    out.add_writes()->mutable_remove_service()->set_service_id(service->id());
  };
  std::ranges::for_each(plan.orphans, remove);
  for (const rollout::ServiceStep* step : rollout::InOrderOfNeeds(plan.services)) {
    if (step->action == rollout::Action::kNone) continue;
    if (step->action == rollout::Action::kReplace) remove(step->stored);
    validation::Write& write = *out.add_writes();
    if (step->action != rollout::Action::kUpdate) {
      write.set_id(std::string(validation::kPlannedIdPrefix) + step->name());
      *write.mutable_create_service()->mutable_spec() = step->spec;
      continue;
    }
    pb::UpdateServiceRequest& update = *write.mutable_update_service();
    update.set_service_id(step->stored->id());
    *update.mutable_service_version() = step->stored->meta().version();
    *update.mutable_spec() = step->spec;
  }
  return out;
}

}  // namespace

std::optional<rollout::Observation> ObserveService(const Reader& store, const std::string& stack,
                                                   const std::string& id) {
  const auto service = store.Get<pb::Service>(id);
  if (!service || model::Of(*service).deployed_stack() != stack) return std::nullopt;
  rollout::Observation seen;
  seen.service = *service;
  (void)store.FindTasks(By::Service(id), [&](const TaskPtr& task) {
    seen.tasks.push_back(task);
    if (auto node = store.Get<pb::Node>(task->node_id)) seen.nodes[task->node_id] = std::move(node);
    return true;
  });
  return seen;
}

bool HasSeenAllWrites(const Recorder& recorder, const Reader& store) {
  std::size_t count = 0;
  bool same = true;
  (void)store.ForEach<pb::Service>(By::All(), [&](const pb::Service& service) {
    if (model::Of(service).deployed_stack() != recorder.newest().stack()) return true;
    ++count;
    same = HasService(recorder, rollout::NameOf(service), service.id(),
                      service.spec_version().index());
    return same;
  });
  return same && count == recorder.services().size();
}

bool IsCurrent(const api::ReleasePlan& plan, const Recorder& recorder) {
  std::set<std::string> known(plan.spared().begin(), plan.spared().end());
  const auto is_current = [&](const api::ReleasePlan::Stored& stored) {
    known.insert(stored.name());
    return stored.id().empty() ||
           HasService(recorder, stored.name(), stored.id(), stored.spec_version());
  };
  return std::ranges::all_of(plan.steps(), is_current, &api::ReleasePlan::Step::stored) &&
         std::ranges::all_of(plan.orphans(), is_current) &&
         std::ranges::all_of(recorder.services(), [&known](const auto& service) {
           return known.contains(service.first);
         });
}

rollout::Releases ReleasesOf(const Recorder& recorder, const Reader& store) {
  rollout::Releases out;
  for (api::Release& release : ReadReleases(store, recorder.newest().stack())) {
    if (release.number() < recorder.newest().number()) out.Add(std::move(release));
  }
  *out.Add() = recorder.newest();
  return out;
}

Result<PlannedRollback> PlanStackRollback(const api::Release& target, const Recorder& recorder,
                                          const rollout::TagDigests& tags, const Reader& store) {
  // Plan with this stack's services only, because the caller may not see other stacks. The control
  // API finds conflicts with them.
  rollout::Services own;
  for (const auto& [name, service] : recorder.services()) *own.Add() = *service;
  const rollout::Releases history = ReleasesOf(recorder, store);
  rollout::RollbackFacts facts{.services = own, .tags = tags, .history = &history};
  for (const auto& [name, service] : recorder.newest().services()) {
    if (service.completed() && rollout::RanOnce(service)) facts.completed.insert(service.id());
  }
  SWARM_ASSIGN_OR_RETURN(const rollout::ServicePlan plan, rollout::PlanRollback(target, facts));
  if (!plan.errors.empty()) return Status(Code::kFailedPrecondition, plan.errors.front());
  for (const rollout::ServiceStep& step : plan.services) {
    if (const std::string removed = services::FirstRemovedObject(step.spec, store);
        !removed.empty())
      return Status(Code::kFailedPrecondition,
                    removed + " has been removed since; deploy that version again from its files")
          .WithContext(step.where);
  }
  PlannedRollback out{rollout::MessageOf(plan), {}, WritesOf(plan)};
  for (const std::string& text : plan.warnings)
    *out.remarks.add_events() = rollout::EventOf(api::RolloutEvent::WARNING, text);
  for (const std::string& text : rollout::SparedLines(plan))
    *out.remarks.add_events() = rollout::EventOf(api::RolloutEvent::CHANGE, text);
  if (out.plan.ByteSizeLong() <= rollout::kMaxPlanBytes) return out;
  return Status(Code::kResourceExhausted,
                "the release is too large for the leader; run `swarmctl stack rollback`");
}

}  // namespace swarm::releases
