// Changing a service, or going back to what it was before.
#include <memory>
#include <utility>

#include "access/checks.h"
#include "answer.h"
#include "kit/caller.h"
#include "messages.h"
#include "model/networking.h"
#include "model/service.h"
#include "peers/previous_release.h"
#include "planned_writes.h"
#include "privileges/grant.h"
#include "registry/login.h"
#include "replaced_versions.h"
#include "reviewed_write.h"
#include "service/removed_objects.h"
#include "service/version.h"
#include "service_checks.h"
#include "service_methods.h"
#include "service_networks.h"
#include "service_spec.h"

namespace swarm::controlapi {
namespace {

using Request = pb::UpdateServiceRequest;
using ServicePtr = std::shared_ptr<const pb::Service>;

// Checks that need no transaction.
Status CheckRequest(const Request& request, const Reader& view) {
  if (request.service_id().empty() || !request.has_service_version()) return InvalidRequest();
  if (!request.has_spec()) return InvalidRequest();
  const auto stored = view.Get<pb::Service>(request.service_id());
  SWARM_RETURN_IF_ERROR(CheckServiceSpec(request.spec(), stored ? &stored->spec() : nullptr));
  SWARM_RETURN_IF_ERROR(CheckNotOnIngress(request.spec(), view));
  if (!stored) return NotFound("service", request.service_id());
  // A rollback does not store the specification that it carries.
  if (request.rollback() != Request::PREVIOUS) {
    SWARM_RETURN_IF_ERROR(CheckTaskLimits(request.spec(), stored.get(), view));
  }
  const bool same_endpoint =
      stored->spec().has_endpoint() && Same(request.spec().endpoint(), stored->spec().endpoint());
  const bool starts = model::Of(*stored).IsStopped() && !model::Of(request.spec()).IsStopped();
  if (!request.spec().has_endpoint() || (same_endpoint && !starts)) return Status::Ok();
  return CheckPortConflicts(request.spec(), request.service_id(), view);
}

// SwarmKit's first field for networks, which clients must give up before they change them.
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
bool ChangesOldNetworks(const pb::ServiceSpec& from, const pb::ServiceSpec& to) {
  if (from.networks().empty() && to.networks().empty()) return false;
  return !SameList(from.networks(), to.networks()) &&
         SameList(from.task().networks(), to.task().networks());
}
#pragma GCC diagnostic pop

Status CheckChange(const pb::ServiceSpec& from, const pb::ServiceSpec& to, const Reader& reader) {
  if (ChangesOldNetworks(from, to)) {
    return Unimplemented("networks must be migrated to TaskSpec before being changed");
  }
  SWARM_RETURN_IF_ERROR(CheckReferencesExist(to, reader));
  if (from.mode_case() != to.mode_case()) {
    return Unimplemented("service mode change is not allowed");
  }
  if (from.annotations().name() != to.annotations().name()) {
    return Unimplemented("renaming services is not supported");
  }
  return Status::Ok();
}

// The previous specification was checked when it was stored, but it has neither kept its objects
// from being removed nor reserved its ports. SwarmKit does not check it again, and so replaces
// working tasks with tasks that can never start.
Status CheckPreviousSpec(const pb::Service& service, const Reader& reader) {
  if (!service.has_previous_spec()) {
    return Precondition("service " + service.id() + " does not have a previous spec");
  }
  const pb::ServiceSpec& previous = service.previous_spec();
  if (const std::string removed = services::FirstRemovedObject(previous, reader);
      !removed.empty()) {
    return Precondition("service " + previous.annotations().name() +
                        " cannot return to its previous version, because " + removed +
                        " has been removed since; deploy that version again");
  }
  if (Same(previous.endpoint(), service.spec().endpoint()) && !model::Of(service).IsStopped())
    return Status::Ok();
  return CheckPortConflicts(previous, service.id(), reader);
}

Status RollBack(const Backend& backend, const Reader& reader, pb::Service* service) {
  SWARM_RETURN_IF_ERROR(CheckPreviousSpec(*service, reader));
  const auto lineage_of = [&reader](const std::string& id) {
    const auto network = reader.Get<pb::Network>(id);
    return network ? model::LineageOf(network->spec()) : "";
  };
  model::KeepNetworkVersions(service->spec().task(), lineage_of,
                             service->mutable_previous_spec()->mutable_task());
  services::SwapVersions(service);
  auto* update = service->mutable_update_status();
  update->Clear();
  update->set_state(pb::UpdateStatus::ROLLBACK_STARTED);
  update->set_message("manually requested rollback");
  backend.SetNow(update->mutable_started_at());
  if (!model::Of(*service).IsJob()) return Status::Ok();
  // The new run has the previous version from its first task on.
  update->set_state(pb::UpdateStatus::ROLLBACK_COMPLETED);
  update->set_message("rollback completed");
  *update->mutable_completed_at() = update->started_at();
  return Status::Ok();
}

// Clients send the stored login back with a new image, and nodes of other makes would show it to
// that image's registry.
void DropLoginOfOtherRegistry(const pb::ServiceSpec& stored, pb::ServiceSpec* spec) {
  const pb::ContainerSpec& from = stored.task().container();
  const pb::ContainerSpec& to = spec->task().container();
  const std::string& login = to.pull_options().registry_auth();
  if (login.empty() || login != from.pull_options().registry_auth() || from.image() == to.image() ||
      registry::LoginFollows(login, from.image(), to.image())) {
    return;
  }
  spec->mutable_task()->mutable_container()->clear_pull_options();
}

// Docker's clients replace all labels at a deployment, which would turn a migrated process into a
// container. A request that keeps the migration's mark has removed the executor on purpose.
void KeepProcess(const pb::ServiceSpec& stored, const CallContext* caller, pb::ServiceSpec* spec) {
  if (!model::Of(stored).Has(option::kExecutorMigrated) ||
      model::Of(*spec).Has(option::kExecutorMigrated)) {
    return;
  }
  // A grant's rights were checked without the label, so it must not get a new program out of it.
  if (caller != nullptr && access::CallerOf(*caller).role != access::Role::kAdmin &&
      !privileges::IsSameProgram(stored, *spec)) {
    return;
  }
  peers::KeepMigratedExecutor(stored, spec);
}

Result<ServicePtr> ChangeService(const Backend& backend, const Request& request,
                                 const CallContext* caller, admission::Review& review,
                                 Transaction& tx) {
  const auto stored = tx.Get<pb::Service>(request.service_id());
  if (!stored) return NotFound("service", request.service_id());
  SWARM_RETURN_IF_ERROR(CheckChange(stored->spec(), request.spec(), tx));
  auto service = std::make_shared<pb::Service>(*stored);
  *service->mutable_meta()->mutable_version() = request.service_version();
  if (request.rollback() == Request::PREVIOUS) {
    SWARM_RETURN_IF_ERROR(RollBack(backend, tx, service.get()));
  } else {
    services::BeginVersion(request.spec(), service.get());
    DropLoginOfOtherRegistry(stored->spec(), service->mutable_spec());
    KeepProcess(stored->spec(), caller, service->mutable_spec());
  }
  SWARM_ASSIGN_OR_RETURN(const auto followed,
                         FollowReplacements(&stored->spec(), tx, service->mutable_spec()));
  const bool is_restart =
      service->spec().task().force_update() > stored->spec().task().force_update();
  if (model::Of(*service).IsJob() && (is_restart || !model::Of(*service).RunsOnlyOnSchedule()))
    BeginRun(backend, service->job_status().job_iteration().index() + 1, service.get());
  SWARM_RETURN_IF_ERROR(CheckIngressPresent(service->spec(), tx));
  SWARM_RETURN_IF_ERROR(backend.gatekeepers().Check({service->spec(), &stored->spec(), caller, &tx},
                                                    &stored->previous_spec()));
  const char* operation = request.rollback() == Request::PREVIOUS ? "rollback" : "update";
  SWARM_RETURN_IF_ERROR(review.Check(operation, service->spec(), &stored->spec(), tx));
  backend.gatekeepers().AddWarnings(stored->spec(), service->spec(), tx, review);
  for (const std::string& warning : followed) review.Warn(warning);
  SWARM_RETURN_IF_ERROR(AttachToNetworks(service->spec(), stored.get(), tx));
  return Update(tx, std::move(service));
}

void AttemptUpdate(Call call, std::shared_ptr<const Request> request, ReviewPtr review) {
  const Status bad = CheckRequest(*request, *call.backend->store().Read());
  if (!bad.ok()) return call.reply(bad);
  const auto backend = call.backend;
  const auto context = call.context;
  TransactObject<pb::Service>(
      std::move(call),
      [backend, context, review = std::move(review),
       request = std::move(request)](Transaction& tx) {
        return ChangeService(*backend, *request, context.get(), *review, tx);
      },
      [](ServicePtr service) {
        return AnswerWith<pb::UpdateServiceResponse, pb::Service>(
            std::move(service), &pb::UpdateServiceResponse::unsafe_arena_set_allocated_service,
            &pb::UpdateServiceResponse::unsafe_arena_release_service);
      });
}

}  // namespace

Status Try(const Trial& trial, const Request& request) {
  SWARM_RETURN_IF_ERROR(CheckRequest(request, trial.tx));
  return ChangeService(trial.backend, request, trial.caller, trial.review, trial.tx).status();
}

void UpdateService(Call call, std::shared_ptr<const Request> request) {
  const bool dry_run = request->service_version().index() == access::kCheckVersion;
  WriteReviewed(std::move(call), dry_run, [request](Call attempt, ReviewPtr review) {
    AttemptUpdate(std::move(attempt), request, std::move(review));
  });
}

}  // namespace swarm::controlapi
