// Creating, reading and removing services.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "access/checks.h"
#include "answer.h"
#include "filters.h"
#include "model/service.h"
#include "planned_writes.h"
#include "registrar.h"
#include "replaced_versions.h"
#include "reviewed_write.h"
#include "service/defaults.h"
#include "service_checks.h"
#include "service_methods.h"
#include "service_networks.h"
#include "service_spec.h"
#include "swarm/store_errors.h"
#include "swarmd/v1/labels.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::controlapi {
namespace {

using ServicePtr = std::shared_ptr<const pb::Service>;

Status CheckNew(const Backend& backend, const pb::CreateServiceRequest& request,
                const CallContext* caller, const Reader& view) {
  if (!request.has_spec()) return InvalidRequest();
  SWARM_RETURN_IF_ERROR(CheckServiceSpec(request.spec()));
  SWARM_RETURN_IF_ERROR(CheckTaskLimits(request.spec(), nullptr, view));
  SWARM_RETURN_IF_ERROR(CheckNotOnIngress(request.spec(), view));
  SWARM_RETURN_IF_ERROR(CheckPortConflicts(request.spec(), "", view));
  SWARM_RETURN_IF_ERROR(CheckIngressPresent(request.spec(), view));
  return backend.gatekeepers().Check({request.spec(), nullptr, caller, &view});
}

std::shared_ptr<pb::Service> NewService(const Backend& backend, const std::string& id,
                                        const pb::ServiceSpec& spec) {
  auto service = std::make_shared<pb::Service>();
  service->set_id(id);
  *service->mutable_spec() = spec;
  service->mutable_spec_version();
  if (model::Of(spec).IsJob()) BeginRun(backend, 0, service.get());
  if (model::Of(spec).RunsOnlyOnSchedule()) service->mutable_job_status()->clear_last_execution();
  return service;
}

Result<ServicePtr> CreateNew(const Backend& backend, const pb::ServiceSpec& spec,
                             std::shared_ptr<pb::Service> service, admission::Review& review,
                             Transaction& tx) {
  SWARM_RETURN_IF_ERROR(review.Check("create", spec, nullptr, tx));
  backend.gatekeepers().AddWarnings({}, spec, tx, review);
  SWARM_RETURN_IF_ERROR(CheckReferencesExist(spec, tx));
  SWARM_ASSIGN_OR_RETURN(const auto followed,
                         FollowReplacements(nullptr, tx, service->mutable_spec()));
  for (const std::string& warning : followed) review.Warn(warning);
  SWARM_RETURN_IF_ERROR(AttachToNetworks(spec, nullptr, tx));
  if (std::string former = backend.data().FormerId(spec, tx); !former.empty()) {
    service->set_id(std::move(former));
    // Its former tasks may still exist, and must not count as being of this version.
    service->mutable_spec_version()->set_index(backend.store().Read()->index().value());
  }
  auto created = Create(tx, std::move(service));
  if (!store_errors::Is(created.status(), store_errors::kNameConflict)) return created;
  return Status(Code::kAlreadyExists, created.status().message() + ": service " +
                                          spec.annotations().name() + " already exists");
}

void AttemptCreation(Call call, std::shared_ptr<const pb::CreateServiceRequest> request,
                     ReviewPtr review) {
  const Status bad =
      CheckNew(*call.backend, *request, call.context.get(), *call.backend->store().Read());
  if (!bad.ok()) return call.reply(bad);
  std::string id = call.backend->NewObjectId();
  // Copied here because all writes share the store's loop. A transaction that runs again, which is
  // rare, needs another copy: the store keeps the first.
  const auto backend = call.backend;
  auto prepared = NewService(*backend, id, request->spec());
  TransactObject<pb::Service>(
      std::move(call),
      [backend, request, review, id = std::move(id),
       prepared = std::move(prepared)](Transaction& tx) mutable {
        auto service = prepared ? std::move(prepared) : NewService(*backend, id, request->spec());
        return CreateNew(*backend, request->spec(), std::move(service), *review, tx);
      },
      [](ServicePtr service) {
        return AnswerWith<pb::CreateServiceResponse, pb::Service>(
            std::move(service), &pb::CreateServiceResponse::unsafe_arena_set_allocated_service,
            &pb::CreateServiceResponse::unsafe_arena_release_service);
      });
}

void CreateService(Call call, std::shared_ptr<const pb::CreateServiceRequest> request) {
  const bool dry_run =
      access::IsCheck(pb::Control::kCreateService.path, Payload::FromMessage(request));
  WriteReviewed(std::move(call), dry_run, [request](Call attempt, ReviewPtr review) {
    AttemptCreation(std::move(attempt), request, std::move(review));
  });
}

Result<Payload> GetService(const Backend& backend, const pb::GetServiceRequest& request) {
  if (request.service_id().empty()) return InvalidRequest();
  auto service = backend.store().Read()->Get<pb::Service>(request.service_id());
  if (!service) return NotFound("service", request.service_id());
  if (request.insert_defaults()) {
    auto copy = std::make_shared<pb::Service>(*service);
    services::InsertServiceDefaults(copy->mutable_spec());
    service = std::move(copy);
  }
  return AnswerWith<pb::GetServiceResponse, pb::Service>(
      std::move(service), &pb::GetServiceResponse::unsafe_arena_set_allocated_service,
      &pb::GetServiceResponse::unsafe_arena_release_service);
}

std::string RuntimeOf(const pb::Service& service) { return RuntimeName(service.spec().task()); }

Result<Payload> ListServices(const Backend& backend, const pb::ListServicesRequest& request) {
  const auto& f = request.filters();
  const By by = Query()
                    .Or(f.names(), By::Name)
                    .Or(f.name_prefixes(), By::NamePrefix)
                    .Or(f.id_prefixes(), By::IdPrefix)
                    .Or(f.runtimes(), By::Runtime)
                    .Done();
  const auto fits = [&f](const pb::Service& service) {
    return FitsNameIdAndLabels(f, service) &&
           (f.runtimes().empty() || FitsAny(f.runtimes(), RuntimeOf(service)));
  };
  SWARM_ASSIGN_OR_RETURN(auto found, Select<pb::Service>(*backend.store().Read(), by, fits));
  return AnswerWithAll<pb::ListServicesResponse, pb::Service>(
      std::move(found), &pb::ListServicesResponse::mutable_services);
}

Status RemoveStoredService(const std::string& id, Transaction& tx) {
  const Status status = tx.Remove<pb::Service>(id);
  return store_errors::Is(status, store_errors::kNotExist) ? NotFound("service", id) : status;
}

void RemoveService(Call call, std::shared_ptr<const pb::RemoveServiceRequest> request) {
  if (request->service_id().empty()) return call.reply(InvalidRequest());
  Transact(
      std::move(call),
      [request](Transaction& tx) { return RemoveStoredService(request->service_id(), tx); },
      [] { return Payload::Of(pb::RemoveServiceResponse()); });
}

Result<Payload> ListLabels(const Backend& backend, const swarmd::v1::ListLabelsRequest&) {
  return Payload::Of(services::LabelList(backend.gatekeepers().labels()));
}

}  // namespace

Status Try(const Trial& trial, const pb::CreateServiceRequest& request) {
  SWARM_RETURN_IF_ERROR(CheckNew(trial.backend, request, trial.caller, trial.tx));
  const pb::ServiceSpec& spec = request.spec();
  return CreateNew(trial.backend, spec, NewService(trial.backend, trial.id, spec), trial.review,
                   trial.tx)
      .status();
}

Status Try(const Trial& trial, const pb::RemoveServiceRequest& request) {
  if (request.service_id().empty()) return InvalidRequest();
  return RemoveStoredService(request.service_id(), trial.tx);
}

void RegisterServices(Registrar& registrar) {
  registrar.Write(pb::Control::kCreateService, CreateService);
  registrar.Read(pb::Control::kGetService, GetService);
  registrar.Write(pb::Control::kUpdateService, UpdateService);
  registrar.Write(pb::Control::kRemoveService, RemoveService);
  registrar.Read(pb::Control::kListServices, ListServices);
  registrar.Read(pb::Control::kListServiceStatuses, ListServiceStatuses);
  registrar.Read(swarmd::v1::Labels::kListLabels, ListLabels);
}

}  // namespace swarm::controlapi
