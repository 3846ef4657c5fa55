#include "rollback_plan.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/status_text.h"
#include "domains/protection.h"
#include "rollout/plan_text.h"
#include "rollout/rollback.h"
#include "swarmd/v1/images.calls.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "swarmd/v1/releases.calls.h"

namespace swarm::webview {
namespace {

namespace api = ::swarmd::v1;

// `services` gets the stack's services, to which the plan points.
Result<rollout::ServicePlan> PlanFromStore(const api::Release& target,
                                           const rollout::Releases& history,
                                           rollout::TagDigests tags, const View& view,
                                           rollout::Services* services) {
  (void)view.ForEach<pb::Service>(By::All(), [&](const pb::Service& service) {
    if (rollout::IsServiceOf(target.stack(), service)) *services->Add() = service;
  });
  rollout::RollbackFacts facts{.services = *services, .tags = std::move(tags), .history = &history};
  for (const auto& [name, service] : history.rbegin()->services()) {
    if (service.completed() && rollout::RanOnce(service)) facts.completed.insert(service.id());
  }
  (void)view.ForEach<pb::Network>(By::All(), [&](const pb::Network& network) {
    facts.names[network.id()] = rollout::NameOf(network);
  });
  (void)view.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    facts.names[node.id()] = node.description().hostname();
  });
  SWARM_ASSIGN_OR_RETURN(rollout::ServicePlan plan, rollout::PlanRollback(target, facts));
  if (!plan.errors.empty()) return Status(Code::kFailedPrecondition, plan.errors.front());
  return plan;
}

api::DataPlanRequest DataPlanRequestOf(const std::string& stack, const rollout::ServicePlan& plan) {
  api::DataPlanRequest request;
  request.set_stack(stack);
  request.set_dry_run(true);
  for (const rollout::ServiceStep& step : plan.services) {
    *request.add_services()->mutable_spec() =
        step.action == rollout::Action::kNone ? step.stored->spec() : step.spec;
  }
  for (const pb::Service* orphan : plan.orphans) request.add_removed(rollout::NameOf(*orphan));
  return request;
}

void AddDataNotices(const Result<std::shared_ptr<const api::DataPlan>>& data, Json* out) {
  if (!data.ok()) {
    if (data.status().code() == Code::kUnimplemented) return;
    return (*out)["warnings"].push_back("the effect on volumes is unknown: " +
                                        data.status().message());
  }
  for (const api::VolumeNotice& notice : (*data)->notices()) {
    const bool is_note =
        notice.kind() == api::VolumeNotice::HOME || notice.kind() == api::VolumeNotice::NOTE;
    const std::string subject =
        notice.service().empty() ? "stack " + notice.stack() : "service " + notice.service();
    (*out)[is_note ? "notes" : "warnings"].push_back(subject + ": " + notice.text());
  }
}

}  // namespace

Async<Result<Json>> PreviewRollback(Actor actor, const Store& store, std::string stack,
                                    std::string release) {
  // Refuse viewers, because the plan is computed from the store, including values hidden from them.
  if (actor.caller.role == access::Role::kViewer)
    co_return Status(Code::kPermissionDenied, "a viewer cannot roll a stack back");
  api::ListReleasesRequest request;
  request.set_stack(base::StatusText(stack));
  // ListReleases returns no releases for a stack that the caller may not see.
  SWARM_CO_ASSIGN_OR_RETURN(const auto listed,
                            co_await actor.Call(api::Releases::kListReleases, std::move(request)));
  const rollout::Releases& releases = listed->releases();
  const auto target = std::ranges::find(
      releases, release, [](const api::Release& one) { return std::to_string(one.number()); });
  if (target == releases.end()) co_return Status(Code::kNotFound, "the stack has no such release");
  const auto images = co_await actor.Call(api::Images::kListImages, api::ListImagesRequest());
  rollout::TagDigests tags = images.ok() ? rollout::DigestsOfTags(**images) : rollout::TagDigests();
  const api::Release& newest = *releases.rbegin();
  rollout::Services services;
  SWARM_CO_ASSIGN_OR_RETURN(
      rollout::ServicePlan plan,
      PlanFromStore(*target, releases, std::move(tags), *store.Read(), &services));
  const std::vector<std::string> notes = rollout::DescribeEffects(&plan);
  std::vector<std::string> lines = rollout::SparedLines(plan);
  for (std::string& line : rollout::ServiceLines(plan, {})) lines.push_back(std::move(line));
  Json out = {{"newest", newest.number()},
              {"lines", lines},
              {"notes", notes},
              {"warnings", plan.warnings},
              {"removed", Json::array()}};
  for (const pb::Service* orphan : plan.orphans) out["removed"].push_back(rollout::NameOf(*orphan));
  for (const rollout::ServiceStep& step : plan.services) {
    if (step.action != rollout::Action::kUpdate) continue;
    for (const std::string& text : domains::ProtectionWarnings(step.stored->spec(), step.spec))
      out["warnings"].push_back(text);
  }
  const auto data = co_await actor.Call(api::LocalVolumes::kGetDataPlan,
                                        DataPlanRequestOf(target->stack(), plan));
  AddDataNotices(data, &out);
  co_return out;
}

}  // namespace swarm::webview
