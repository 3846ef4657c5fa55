#include "rollback_plan.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/status_text.h"
#include "domains/protection.h"
#include "rollout/plan_text.h"
#include "rollout/rollback.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::webview {
namespace {

namespace api = ::swarmd::v1;
template <class Response>
using Answer = Result<std::shared_ptr<const Response>>;

// `services` gets the stack's services, to which the plan points.
Result<rollout::ServicePlan> PlanFromStore(const api::Release& target, const api::Release& newest,
                                           rollout::TagDigests tags, const View& view,
                                           rollout::Services* services) {
  (void)view.FindMessages(Table::kService, By::All(), [&](const MessagePtr& message) {
    const auto& service = static_cast<const pb::Service&>(*message);
    if (rollout::IsServiceOf(target.stack(), service)) *services->Add() = service;
    return true;
  });
  rollout::RollbackFacts facts{.services = *services, .tags = std::move(tags), .newest = &newest};
  for (const auto& [name, service] : newest.services()) {
    if (service.completed() && rollout::RanOnce(service)) facts.completed.insert(service.id());
  }
  (void)view.FindMessages(Table::kNetwork, By::All(), [&](const MessagePtr& message) {
    const auto& network = static_cast<const pb::Network&>(*message);
    facts.names[network.id()] = rollout::NameOf(network);
    return true;
  });
  (void)view.FindMessages(Table::kNode, By::All(), [&](const MessagePtr& message) {
    const auto& node = static_cast<const pb::Node&>(*message);
    facts.names[node.id()] = node.description().hostname();
    return true;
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

void AddDataNotices(const Answer<api::DataPlan>& data, Json* out) {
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

Status AnswerWithPlan(const Actor& actor, const StoreHandle& store,
                      const rollout::Releases& releases, rollout::TagDigests tags,
                      const ExchangePtr& exchange) {
  const auto target = std::ranges::find_if(releases, [&](const api::Release& release) {
    return std::to_string(release.number()) == exchange->request().Query("release");
  });
  if (target == releases.end()) return {Code::kNotFound, "the stack has no such release"};
  const ViewPtr view = store.Read();
  if (!view) return {Code::kUnavailable, "this manager is stopping"};
  const api::Release& newest = *releases.rbegin();
  rollout::Services services;
  SWARM_ASSIGN_OR_RETURN(rollout::ServicePlan plan,
                         PlanFromStore(*target, newest, std::move(tags), *view, &services));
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
  Call<api::DataPlan>(
      actor, "GetDataPlan", DataPlanRequestOf(target->stack(), plan),
      [exchange, out = std::move(out)](const Answer<api::DataPlan>& data) mutable {
        AddDataNotices(data, &out);
        exchange->Reply(JsonResponse(200, out));
      },
      "/swarmd.v1.LocalVolumes/");
  return Status::Ok();
}

}  // namespace

void ReportRollbackPlan(const Actor& actor, std::shared_ptr<const StoreHandle> store,
                        const ExchangePtr& exchange) {
  // Refuse viewers, because the plan is computed from the store, including values hidden from them.
  if (actor.caller.role == access::Role::kViewer)
    return exchange->Reply(ErrorResponse(403, "a viewer cannot roll a stack back"));
  api::ListReleasesRequest request;
  request.set_stack(base::StatusText(exchange->request().Query("stack")));
  // ListReleases returns no releases for a stack that the caller may not see.
  const auto on_releases = [actor, store = std::move(store),
                            exchange](const Answer<api::ListReleasesResponse>& listed) {
    if (!listed.ok()) return exchange->Reply(ErrorResponse(listed.status()));
    const auto on_images = [=](const Answer<api::ListImagesResponse>& images) {
      const Status status = AnswerWithPlan(
          actor, *store, (*listed)->releases(),
          images.ok() ? rollout::DigestsOfTags(**images) : rollout::TagDigests(), exchange);
      if (!status.ok()) exchange->Reply(ErrorResponse(status));
    };
    Call<api::ListImagesResponse>(actor, "ListImages", api::ListImagesRequest(), on_images,
                                  "/swarmd.v1.Images/");
  };
  Call<api::ListReleasesResponse>(actor, "ListReleases", std::move(request), on_releases,
                                  "/swarmd.v1.Releases/");
}

}  // namespace swarm::webview
