#include "rollout/plan.h"

#include <absl/strings/str_cat.h>

#include <algorithm>

#include "domains/protection.h"
#include "model/service.h"
#include "rollout/equivalence.h"
#include "rollout/migrations.h"
#include "task_counts/verdict.h"

namespace swarm::rollout {
namespace {

std::string ModeName(const pb::ServiceSpec& spec) {
  if (spec.has_replicated_job()) return "replicated-job";
  if (spec.has_global_job()) return "global-job";
  return spec.has_global() ? "global" : "replicated";
}

// Whether the change replaces the service's tasks. A change of the registry login does not, because
// a node simply uses the new login at its next pull.
bool ConcernsTasks(const FieldChange& change) {
  return (change.field.starts_with("task.") || change.field.starts_with("endpoint.")) &&
         !change.field.starts_with("task.container.pull_options.");
}

void ChangeMode(ServiceStep* step, ServicePlan* plan) {
  const pb::ServiceSpec& stored = step->stored->spec();
  const std::string change =
      absl::StrCat(step->where, ": the mode of service ", step->name(), " changes from ",
                   ModeName(stored), " to ", ModeName(step->spec));
  // Refuse to recreate a service that is not a job, because users do not expect the outage.
  if (!model::Of(stored).IsJob() && !model::Of(step->spec).IsJob()) {
    return plan->errors.push_back(absl::StrCat(change,
                                               ", which an update cannot do; remove it first with ",
                                               "`swarmctl service remove ", step->name(), "`"));
  }
  step->action = Action::kReplace;
  plan->warnings.push_back(change + ", so the service is removed and created again");
}

void SetStored(const pb::Service& service, api::ReleasePlan::Stored* out) {
  out->set_id(service.id());
  out->set_name(NameOf(service));
  out->set_version(service.meta().version().index());
  out->set_spec_version(service.spec_version().index());
  out->set_force_update(service.spec().task().force_update());
}

// Takes back a change of option::kDefinedIn if nothing else changes, because a renamed file is no
// reason for a release. A service that lacks the label gets it, unless the update would run a job.
void KeepFileOfUnchanged(const pb::ServiceSpec& stored, pb::ServiceSpec* wanted) {
  const std::string* before = model::Of(stored).TextOf(option::kDefinedIn);
  if (model::Of(stored).Get(option::kDefinedIn) == model::Of(*wanted).Get(option::kDefinedIn) ||
      (before == nullptr && !model::Of(stored).IsJob()))
    return;
  pb::ServiceSpec kept = *wanted;
  option::Labels* labels = kept.mutable_annotations()->mutable_labels();
  option::kDefinedIn.Erase(labels);
  if (before != nullptr) option::kDefinedIn.Set(labels, *before);
  if (SameMeaning(stored, kept)) *wanted = std::move(kept);
}

// The label with a job's variables is no reason to run the job again.
void KeepVariablesOfUnchangedJob(const pb::ServiceSpec& stored, pb::ServiceSpec* wanted) {
  const model::Service before = model::Of(stored);
  if (!before.IsJob() ||
      before.Get(option::kVariables) == model::Of(*wanted).Get(option::kVariables))
    return;
  pb::ServiceSpec kept = *wanted;
  option::Labels* labels = kept.mutable_annotations()->mutable_labels();
  option::kVariables.Erase(labels);
  if (const auto sources = before.Get(option::kVariables)) option::kVariables.Set(labels, *sources);
  KeepFileOfUnchanged(stored, &kept);
  if (SameMeaning(stored, kept)) *wanted = std::move(kept);
}

}  // namespace

void ChooseAction(const std::string& stack, const std::map<std::string, std::string>& network_names,
                  ServiceStep* step, ServicePlan* plan) {
  step->action = Action::kCreate;
  if (step->stored == nullptr) return;
  const pb::ServiceSpec& stored = step->stored->spec();
  if (model::StackOf(*step->stored) != stack || NameOf(*step->stored) != step->name()) {
    return plan->errors.push_back(absl::StrCat(step->where, ": service ", NameOf(*step->stored),
                                               " exists and belongs to ", OwnerText(*step->stored),
                                               "; remove it, or choose another name"));
  }
  if (stored.mode_case() != step->spec.mode_case()) return ChangeMode(step, plan);
  AlignWithStored(stored, &step->spec);
  if (step->renews_image)
    step->spec.mutable_task()->set_force_update(stored.task().force_update() + 1);
  KeepFileOfUnchanged(stored, &step->spec);
  KeepVariablesOfUnchangedJob(stored, &step->spec);
  step->action = SameMeaning(stored, step->spec) ? Action::kNone : Action::kUpdate;
  if (step->action == Action::kNone) return;
  step->changes = DiffServices(stored, step->spec, network_names);
  pb::ServiceSpec described = step->spec;
  described.mutable_task()->set_force_update(stored.task().force_update());
  step->description = DescribeChanges(stored, described, network_names);
  if (const auto file = model::Of(step->spec).Get(option::kDefinedIn);
      file && !model::Of(stored).Has(option::kDefinedIn))
    step->description.push_back(absl::StrCat(
        "deleting it from ", std::string(file->substr(0, file->rfind('#'))), " will remove it"));
  if (step->renews_image)
    step->description.push_back(NewContentText(stored.task().container().image()));
  if (step->description.empty() &&
      model::Of(stored).Get(option::kVariables) != model::Of(step->spec).Get(option::kVariables))
    step->description.emplace_back("it notes which variables it uses");
  step->replaces_tasks = std::ranges::any_of(step->changes, ConcernsTasks) ||
                         domains::TargetsOf(stored) != domains::TargetsOf(step->spec) ||
                         !domains::ProtectionOf(stored).Covers(domains::ProtectionOf(step->spec));
}

std::vector<const ServiceStep*> InOrderOfNeeds(const std::vector<ServiceStep>& steps) {
  std::vector<const ServiceStep*> out;
  std::vector<bool> added(steps.size());
  const auto is_met = [&added](const ServiceStep::Need& need) -> bool { return added[need.step]; };
  for (bool more = true; std::exchange(more, false);) {
    for (std::size_t i = 0; i < steps.size(); ++i) {
      if (added[i] || !std::ranges::all_of(steps[i].needs, is_met)) continue;
      out.push_back(&steps[i]);
      added[i] = true;
      more = true;
    }
  }
  return out;
}

std::vector<std::string> SparedLines(const ServicePlan& plan) {
  std::vector<std::string> out;
  out.reserve(plan.spared.size());
  for (const auto& [name, why] : plan.spared)
    out.push_back(absl::StrCat("service ", name, " stays as it is, because ", why));
  return out;
}

api::ReleasePlan MessageOf(const ServicePlan& plan) {
  api::ReleasePlan out;
  out.set_prune(true);
  for (const auto& [name, why] : plan.spared) out.add_spared(name);
  for (const pb::Service* orphan : plan.orphans) SetStored(*orphan, out.add_orphans());
  for (const pb::Service* service : plan.bystanders) out.add_spared(NameOf(*service));
  std::vector<const pb::Service*> stored = plan.orphans;
  stored.append_range(plan.bystanders);
  for (const ServiceStep& step : plan.services) {
    api::ReleasePlan::Step& added = *out.add_steps();
    added.set_where(step.where);
    added.set_action(static_cast<api::ReleasePlan::Action>(step.action));
    *added.mutable_spec() = step.spec;
    if (step.stored != nullptr) {
      SetStored(*step.stored, added.mutable_stored());
      stored.push_back(step.stored);
    }
    added.set_takes_port(!step.taken_ports.empty());
    for (const pb::Service* orphan : step.displaces) SetStored(*orphan, added.add_displaces());
    for (const pb::Service* orphan : step.predecessors)
      SetStored(*orphan, added.add_predecessors());
    for (const ServiceStep::Need& need : step.needs) {
      api::ReleasePlan::Need& on = *added.add_needs();
      on.set_step(need.step);
      on.set_waits(need.waits);
      on.set_required(need.required);
    }
  }
  ProtectMigrations(stored, {}, &out);
  return out;
}

bool ChangesService(const api::ReleasePlan::Step& step) {
  return step.action() != api::ReleasePlan::NONE && step.action() != api::ReleasePlan::RERUN;
}

void ListPlannedWrites(const api::ReleasePlan& plan, api::BeginReleaseRequest* request) {
  request->clear_to_write();
  request->clear_to_remove();
  *request->mutable_ignored() = plan.spared();
  for (const api::ReleasePlan::Step& step : plan.steps()) {
    if (step.action() != api::ReleasePlan::NONE) request->add_to_write(NameOf(step));
  }
  for (const api::ReleasePlan::Stored& orphan : plan.orphans())
    (plan.prune() ? request->add_to_remove() : request->add_ignored())->assign(orphan.name());
}

}  // namespace swarm::rollout
