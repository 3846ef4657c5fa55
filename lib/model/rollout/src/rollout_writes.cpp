// The calls of the control API that a rollout makes.
#include <chrono>
#include <utility>

#include "access/left_out_aliases.h"
#include "admission/warnings.h"
#include "model/service.h"
#include "rollout/equivalence.h"
#include "rollout/rollout.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::rollout {
namespace {

constexpr int kMostConflicts = 10;
constexpr int kMostBusyAttempts = 150;
constexpr Duration kBusyPause = std::chrono::milliseconds(200);

template <class Request, class Response>
Rollout::Call ControlCall(UnaryMethod<Request, Response> method, Request request) {
  return {method.path, Payload::Of(std::move(request))};
}

// Whether the stored service shows that the step's write has already happened.
bool IsAlreadyWritten(const api::ReleasePlan::Step& step, const pb::Service& service) {
  if (service.id() != step.stored().id()) return true;
  if (service.spec_version().index() == step.stored().spec_version()) return false;
  // A new version does not prove the write, because the autoscaler also changes the version. So
  // compare the specifications. A job with a new version always counts as written, because it must
  // never run twice.
  return model::Of(service).IsJob() || SameMeaning(service.spec(), step.spec());
}

}  // namespace

void Rollout::Adopt(const pb::Service& service, bool rolled_back) {
  for (int i = 0; i < plan_.steps_size(); ++i) {
    const Step& step = plan_.steps(i);
    if (step.action() == api::ReleasePlan::NONE || NameOf(step) != NameOf(service) ||
        !(rolled_back || IsAlreadyWritten(step, service)))
      continue;
    nodes_[i].adopted_id = service.id();
    touched_.insert(NameOf(step));
    earlier_runs_.clear();
  }
}

std::optional<Rollout::Call> Rollout::NextCall(SteadyTime now) {
  Advance();
  if (writes_.empty() || now < retry_at_) return std::nullopt;
  retry_at_.reset();
  return CallFor(writes_.front());
}

Rollout::Call Rollout::CallFor(const Write& write) const {
  if (write.must_read) {
    pb::GetServiceRequest request;
    request.set_service_id(write.stored.id());
    return ControlCall(pb::Control::kGetService, std::move(request));
  }
  if (write.kind == Write::Kind::kRemove) {
    pb::RemoveServiceRequest request;
    request.set_service_id(write.stored.id());
    return ControlCall(pb::Control::kRemoveService, std::move(request));
  }
  if (write.stored.id().empty()) {
    pb::CreateServiceRequest request;
    *request.mutable_spec() = write.spec;
    return ControlCall(pb::Control::kCreateService, std::move(request));
  }
  pb::UpdateServiceRequest request;
  request.set_service_id(write.stored.id());
  request.mutable_service_version()->set_index(write.stored.version());
  *request.mutable_spec() = write.spec;
  return ControlCall(pb::Control::kUpdateService, std::move(request));
}

Status Rollout::OnRead(const Payload& answer) {
  SWARM_ASSIGN_OR_RETURN(const auto got, answer.As<pb::GetServiceResponse>());
  const pb::ServiceSpec& present = got->service().spec();
  Write& write = writes_.front();
  write.must_read = false;
  write.stored.set_version(got->service().meta().version().index());
  const bool is_new = got->service().spec_version().index() != write.stored.spec_version();
  if (write.kind == Write::Kind::kStep && is_new && SameMeaning(present, write.spec)) {
    // An earlier leader's call has arrived late, and has already made this write.
    OnStored(write.step, write.stored.id());
    writes_.pop_front();
  } else if (write.kind == Write::Kind::kStep) {
    // Another client may have forced an update meanwhile. Lowering `force_update` again would force
    // yet another update.
    const std::uint64_t raised =
        plan_.steps(write.step).spec().task().force_update() - write.stored.force_update();
    write.spec.mutable_task()->set_force_update(present.task().force_update() + raised);
  } else if (present.has_replicated()) {
    write.spec = present;
    write.spec.mutable_replicated()->set_replicas(0);
  } else {
    write.kind = Write::Kind::kRemove;
    removed_.insert(write.stored.id());
  }
  return Status::Ok();
}

template <class Response>
Status Rollout::OnWritten(const Payload& answer) {
  SWARM_ASSIGN_OR_RETURN(const auto response, answer.As<Response>());
  const Write write = std::move(writes_.front());
  writes_.pop_front();
  for (const std::string& text : admission::WarningsIn(*response))
    Emit(api::RolloutEvent::WARNING, text);
  if (write.kind == Write::Kind::kStop) {
    Emit(api::RolloutEvent::CHANGE, "service " + write.stored.name() + " stopped");
    return Status::Ok();
  }
  for (const std::string& text : access::LeftOutAliases(write.spec, response->service().spec()))
    Emit(api::RolloutEvent::WARNING, text);
  OnStored(write.step, response->service().id());
  return Status::Ok();
}

Status Rollout::OnRefused(const Status& error, SteadyTime now) {
  Write& write = writes_.front();
  // Retry a version conflict: the manager itself changes the version, as when an update progresses.
  write.must_read = IsVersionConflict(error) && ++write.attempts < kMostConflicts;
  if (write.must_read) return Status::Ok();
  // A connection error is not about the step, so its message does not name the step.
  if (write.kind != Write::Kind::kStep || IsUnanswered(error)) return error;
  const Step& step = plan_.steps(write.step);
  // Retry: a port is free only after the allocator has seen that its former service gave it up.
  if (!step.takes_port() || error.cause() != Cause::kInUse || ++write.attempts >= kMostBusyAttempts)
    return error.WithContext(step.where());
  retry_at_ = now + kBusyPause;
  return Status::Ok();
}

void Rollout::OnAnswer(const Result<Payload>& answer, SteadyTime now) {
  if (done_) return;
  const Write& write = writes_.front();
  const bool is_gone =
      answer.ok() ? write.kind == Write::Kind::kRemove && !write.must_read
                  : write.kind != Write::Kind::kStep && answer.status().code() == Code::kNotFound;
  Status status;
  if (is_gone) {
    Emit(api::RolloutEvent::CHANGE, "service " + write.stored.name() + " removed");
    writes_.pop_front();
  } else if (!answer.ok()) {
    status = OnRefused(answer.status(), now);
  } else if (write.must_read) {
    status = OnRead(*answer);
  } else {
    status = write.stored.id().empty() ? OnWritten<pb::CreateServiceResponse>(*answer)
                                       : OnWritten<pb::UpdateServiceResponse>(*answer);
  }
  if (!status.ok()) Abort(status);
}

}  // namespace swarm::rollout
