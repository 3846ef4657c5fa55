#include "admission.h"

#include "admission/advisor.h"
#include "admission/client.h"
#include "admission/review.h"
#include "conditions/node_report.h"
#include "errors.h"
#include "model/service.h"
#include "privileges/grant.h"
#include "service/release_records.h"
#include "swarm/known_labels.h"
#include "swarm/plugin.h"

namespace swarm::controlapi {
namespace {

// Returns the executor that the service names, or else the default executor of some node.
std::string ExecutorOfTasks(const ServiceRequest& request) {
  std::string out(model::Of(request.spec).Value(option::kExecutor));
  if (out.empty() && request.objects != nullptr) {
    (void)request.objects->ForEach<pb::Node>(By::All(), [&out](const pb::Node& node) {
      out = conditions::DefaultExecutorOf(node.description());
      return out != "oci" && out != "docker";
    });
  }
  return out == "docker" ? out : "oci";
}

Status RefusePrivileges(const ServiceRequest& request) {
  auto asked = privileges::NewlyAskedBy(request.spec, request.stored, request.objects);
  if (!asked.ok()) return asked.status();
  std::erase_if(*asked, [](const auto& one) { return !privileges::IsBeyondSwarm(one.kind); });
  if (asked->empty()) return Status::Ok();
  return privileges::RefusalWithSettings(request.spec.annotations().name(), *asked,
                                         ExecutorOfTasks(request));
}

// Earlier releases stored misspelt labels, which must not prevent a rollback to such a service, its
// restore from a backup, or a one-off job that copies it.
Status RefuseNewLabelMistakes(const ServiceRequest& request, const pb::ServiceSpec* previous,
                              const services::LabelList& known) {
  if (model::Of(request.spec).IsOneOff()) return Status::Ok();
  Status status = services::CheckOwnLabels(request.spec, &known, {request.stored, previous});
  if (status.ok() || request.objects == nullptr) return status;
  const auto excuse_by = [&](const pb::ServiceSpec& kept) {
    if (!status.ok() && kept.annotations().name() == request.spec.annotations().name() &&
        services::CheckOwnLabels(request.spec, &known, {request.stored, &kept}).ok())
      status = Status::Ok();
  };
  // A restore is a release without a history. A deployment was checked before its release began.
  const std::string stack = model::StackOf(request.spec.annotations());
  if (const auto running = services::kRollouts.Get(*request.objects, kit::DerivedId(stack))) {
    for (const auto& step : running->request().plan().steps()) excuse_by(step.spec());
  }
  if (!status.ok()) services::ForEachKeptSpec(*request.objects, excuse_by);
  return status;
}

}  // namespace

AdmissionProviders::AdmissionProviders(InstanceContext& context)
    : client_(context.Find<admission::Client>()) {
  for (void* found : context.FindAll(Admission::kRole)) {
    providers_.push_back(static_cast<Admission*>(found));
    privileges_decided_ = privileges_decided_ || providers_.back()->DecidesPrivileges();
  }
  for (void* found : context.FindAll(admission::Advisor::kRole))
    advisors_.push_back(static_cast<const admission::Advisor*>(found));
  for (void* found : context.FindAll(KnownLabels::kRole)) {
    for (const KnownLabel& known : static_cast<KnownLabels*>(found)->List()) {
      using Label = services::LabelList::Label;
      Label* label = labels_.add_labels();
      label->set_key(known.key);
      if (known.place == LabelPlace::kContainer) label->set_place(Label::CONTAINER);
      if (known.place == LabelPlace::kNode) label->set_place(Label::NODE);
    }
  }
}

Status AdmissionProviders::Check(const ServiceRequest& request,
                                 const pb::ServiceSpec* previous) const {
  for (Admission* provider : providers_) SWARM_RETURN_IF_ERROR(provider->Check(request));
  SWARM_RETURN_IF_ERROR(RefuseNewLabelMistakes(request, previous, labels_));
  return privileges_decided_ ? Status::Ok() : RefusePrivileges(request);
}

void AdmissionProviders::AddWarnings(const pb::ServiceSpec& from, const pb::ServiceSpec& to,
                                     const Reader& store, admission::Review& review) const {
  for (const admission::Advisor* advisor : advisors_) {
    for (std::string& text : advisor->Warnings(from, to, store)) review.Warn(std::move(text));
  }
}

}  // namespace swarm::controlapi
