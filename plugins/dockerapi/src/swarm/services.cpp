// The routes of /services.
#include <google/protobuf/util/message_differencer.h>

#include <array>
#include <chrono>
#include <map>

#include "access/left_out_aliases.h"
#include "admission/warnings.h"
#include "base/json.h"
#include "model/service.h"
#include "registry/login.h"
#include "registry/reference.h"
#include "service/image_renewal.h"
#include "service/label_warnings.h"
#include "swarm/registries.h"
#include "swarm/routes.h"
#include "swarm/service_spec.h"
#include "swarm/shapes.h"
#include "swarm/volume_copies.h"
#include "swarmd/v1/labels.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::dockerapi {
namespace {

// From this version of the API on, the client adds the digest to a tag if its user wants that.
constexpr int kClientsResolveImages = 30;

// Generates a name such as "calm_otter42" for a service that has none.
std::string MakeServiceName(WallTime now) {
  constexpr std::array<const char*, 16> kAdjectives = {
      "able",  "bold",  "calm", "eager", "fair",  "glad",  "keen",  "kind",
      "light", "merry", "neat", "proud", "quick", "sharp", "swift", "wise"};
  constexpr std::array<const char*, 16> kAnimals = {
      "bee",  "crab", "crane", "finch", "fox",  "gull", "heron", "koala",
      "lynx", "mole", "otter", "owl",   "seal", "swan", "tiger", "whale"};
  const std::size_t hash = std::hash<std::string>()(std::to_string(now.time_since_epoch().count()));
  return std::string(kAdjectives[hash % 16]) + "_" + kAnimals[hash / 16 % 16] +
         std::to_string(hash / 256 % 1000);
}

// swarmctl lets the node create the folder of a short bind mount, which Docker's client cannot ask
// for. Dropping that option would replace the tasks of an unchanged stack.
void KeepFolderCreation(const pb::Service& stored, pb::ContainerSpec* container) {
  for (pb::Mount& mount : *container->mutable_mounts()) {
    const auto before = model::Of(stored).MountAt(mount.target());
    if (!before || mount.has_bind_options()) continue;
    pb::Mount creating = mount;
    creating.mutable_bind_options()->set_createmountpoint(true);
    if (google::protobuf::util::MessageDifferencer::Equivalent(creating, before->spec()))
      mount = std::move(creating);
  }
}

// Reads the body of a request to create or update. `stored` is empty for a new service.
Async<Status> ReadWantedSpec(Api& api, const Request& request, const pb::Service& stored,
                             pb::ServiceSpec* spec) {
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
  SWARM_CO_ASSIGN_OR_RETURN(*spec, ReadServiceSpec(body));
  SWARM_CO_RETURN_IF_ERROR(co_await ResolveReferences(api.manager, spec->mutable_task()));
  if (!spec->task().has_container()) co_return Status::Ok();
  pb::ContainerSpec* container = spec->mutable_task()->mutable_container();
  KeepFolderCreation(stored, container);
  std::string login(request.Header("x-registry-auth"));
  if (login.empty()) {
    const bool previous = request.Query("registryAuthFrom") == "previous-spec";
    const pb::ServiceSpec& from = previous ? stored.previous_spec() : stored.spec();
    login = from.task().container().pull_options().registry_auth();
    if (!registry::LoginFollows(login, from.task().container().image(), container->image())) {
      login.clear();
    }
  }
  if (!login.empty()) container->mutable_pull_options()->set_registry_auth(login);
  if (ApiVersion(request) < kClientsResolveImages) {
    const std::string& before = stored.spec().task().container().image();
    const std::string pinned = co_await api.registries.Pin(container->image(), before, login);
    container->set_image(pinned);
  }
  co_return Status::Ok();
}

// Returns warnings about the volumes and labels of `spec`, the stored spec of the service `id`.
Async<std::vector<std::string>> ServiceWarnings(Api& api, const std::string& id,
                                                const pb::ServiceSpec& spec) {
  std::vector<std::string> warnings = co_await VolumeWarnings(api, id, spec);
  if (!services::HasOwnLabels(spec)) co_return warnings;
  Manager manager = api.manager.WithTimeout(std::chrono::seconds(5));
  swarmd::v1::ListLabelsRequest list;
  const auto known = co_await manager.Call(swarmd::v1::Labels::kListLabels, std::move(list));
  const std::string subject = "service " + spec.annotations().name() + ": ";
  for (const auto& text : services::LabelWarnings(spec, known.ok() ? known->get() : nullptr)) {
    warnings.push_back(subject + text);
  }
  co_return warnings;
}

AsyncResponse CreateService(Api& api, const Call& call) {
  pb::CreateServiceRequest create;
  pb::ServiceSpec* spec = create.mutable_spec();
  SWARM_CO_RETURN_IF_ERROR(
      co_await ReadWantedSpec(api, call.request, pb::Service::default_instance(), spec));
  if (spec->annotations().name().empty()) {
    spec->mutable_annotations()->set_name(MakeServiceName(api.clock.Now()));
  }
  const pb::ServiceSpec sent = *spec;
  SWARM_CO_ASSIGN_OR_RETURN(
      const auto created,
      co_await api.manager.Call(pb::Control::kCreateService, std::move(create)));
  const pb::Service& service = created->service();
  auto warnings = co_await ServiceWarnings(api, service.id(), service.spec());
  for (const auto& text : access::LeftOutAliases(sent, service.spec())) warnings.push_back(text);
  for (const auto& text : admission::WarningsIn(*created)) warnings.push_back(text);
  if (warnings.empty()) co_return CreatedResponse(service.id());
  Json answer;
  answer["ID"] = service.id();
  answer["Warnings"] = warnings;
  co_return JsonResponse(base::WriteJson(answer), 201);
}

// Redeploying a stack sends every service, and updating an unchanged job would run it again.
bool IsUnchangedJob(const pb::ServiceSpec& wanted, pb::ServiceSpec stored) {
  const model::Service job = model::Of(wanted);
  if (!job.IsJob()) return false;
  // swarmctl adds these labels to what the file says, so their absence is no change of the file.
  if (model::Of(stored).Has(option::kDefinedIn) && !job.Has(option::kDefinedIn)) {
    option::Labels* labels = stored.mutable_annotations()->mutable_labels();
    option::kDefinedIn.Erase(labels);
    option::kProjectName.Erase(labels);
    option::kVariables.Erase(labels);
    if (!job.Has(option::kMayStartUnhealthy)) option::kMayStartUnhealthy.Erase(labels);
  }
  return google::protobuf::util::MessageDifferencer::Equivalent(wanted, stored);
}

// Under Swarm, a forced update resolves a tag again, and Docker's client has no other way to ask
// for that. A service that writes data keeps its image.
void RenewImageIfForced(const pb::ServiceSpec& stored, WallTime now, pb::ServiceSpec* spec) {
  const std::string& image = spec->task().container().image();
  if (spec->task().force_update() > stored.task().force_update() &&
      image == stored.task().container().image() && registry::IsMovableTag(image) &&
      !model::Of(*spec).WritesData())
    services::AskForRenewal({services::ImageOrigin::kRegistry, now}, spec);
}

AsyncResponse UpdateService(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const std::uint64_t version, QueryObjectVersion(call.request));
  SWARM_CO_ASSIGN_OR_RETURN(const auto stored, co_await Find<Services>(api.manager, call.object));
  pb::UpdateServiceRequest update;
  update.set_service_id(stored->id());
  update.mutable_service_version()->set_index(version);
  const bool rollback = call.request.Query("rollback") == "previous";
  if (rollback) {
    // The body of a rollback is ignored.
    update.set_rollback(pb::UpdateServiceRequest::PREVIOUS);
    *update.mutable_spec() = stored->spec();
  } else {
    SWARM_CO_RETURN_IF_ERROR(
        co_await ReadWantedSpec(api, call.request, *stored, update.mutable_spec()));
    RenewImageIfForced(stored->spec(), api.clock.Now(), update.mutable_spec());
  }
  std::vector<std::string> update_warnings;
  if (rollback || !IsUnchangedJob(update.spec(), stored->spec())) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto updated,
                              co_await api.manager.Call(pb::Control::kUpdateService, update));
    if (!rollback)
      update_warnings = access::LeftOutAliases(update.spec(), updated->service().spec());
    for (const auto& text : admission::WarningsIn(*updated)) update_warnings.push_back(text);
  }
  const pb::ServiceSpec& spec = rollback ? stored->previous_spec() : update.spec();
  auto warnings = co_await ServiceWarnings(api, stored->id(), spec);
  warnings.insert(warnings.end(), update_warnings.begin(), update_warnings.end());
  Json answer;
  answer["Warnings"] = nullptr;
  if (!warnings.empty()) answer["Warnings"] = warnings;
  co_return JsonResponse(base::WriteJson(answer));
}

AsyncResponse RemoveService(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto stored, co_await Find<Services>(api.manager, call.object));
  SWARM_CO_RETURN_IF_ERROR(co_await Remove<Services>(api.manager, stored->id()));
  co_return EmptyResponse();
}

AsyncResponse InspectService(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto service, co_await Find<Services>(api.manager, call.object));
  if (!QueryFlag(call.request, "insertDefaults")) co_return ObjectResponse(*service, kServiceShape);
  pb::GetServiceRequest get;
  get.set_service_id(service->id());
  get.set_insert_defaults(true);
  SWARM_CO_ASSIGN_OR_RETURN(const auto got,
                            co_await api.manager.Call(pb::Control::kGetService, std::move(get)));
  co_return ObjectResponse(got->service(), kServiceShape);
}

std::string_view ModeOf(const pb::ServiceSpec& spec) {
  if (spec.has_global()) return "global";
  if (spec.has_replicated_job()) return "replicated-job";
  return spec.has_global_job() ? "global-job" : "replicated";
}

Result<Filters> ServiceFilters(const Request& request) {
  return Filters::Read(request.Query("filters"), {"id", "name", "label", "mode", "runtime"});
}

// `statuses` is null if the client did not ask for them.
std::string ServicesAsJson(const pb::ListServicesResponse& listed, const Filters& filters,
                           const pb::ListServiceStatusesResponse* statuses) {
  using ServiceStatus = pb::ListServiceStatusesResponse::ServiceStatus;
  std::map<std::string_view, const ServiceStatus*> by_id;
  if (statuses != nullptr) {
    for (const ServiceStatus& status : statuses->statuses()) by_id[status.service_id()] = &status;
  }
  std::string json;
  {
    ArrayWriter out(json);
    for (const pb::Service& service : listed.services()) {
      if (!filters.Fits("mode", ModeOf(service.spec())) ||
          !filters.FitsLabels(service.spec().annotations().labels())) {
        continue;
      }
      ObjectWriter object(out.Next());
      object.Fields(service, kServiceShape);
      if (statuses == nullptr) continue;
      const ServiceStatus& status =
          *by_id.try_emplace(service.id(), &ServiceStatus::default_instance()).first->second;
      ObjectWriter counts(object.Key("ServiceStatus"));
      counts.Number("RunningTasks", status.running_tasks());
      counts.Number("DesiredTasks", status.desired_tasks());
      counts.Number("CompletedTasks", status.completed_tasks());
    }
  }
  return json;
}

AsyncResponse ListServices(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Filters filters, ServiceFilters(call.request));
  pb::ListServicesRequest list;
  auto* wanted = list.mutable_filters();
  SetCommonFilters(filters, wanted);
  for (const std::string& runtime : filters.Of("runtime")) wanted->add_runtimes(runtime);
  if (!filters.Has("runtime")) wanted->add_runtimes("container");
  SWARM_CO_ASSIGN_OR_RETURN(const auto listed,
                            co_await List<Services>(api.manager, std::move(list)));
  std::shared_ptr<const pb::ListServiceStatusesResponse> statuses;
  if (QueryFlag(call.request, "status")) {
    pb::ListServiceStatusesRequest ask;
    for (const pb::Service& service : listed->services()) ask.add_services(service.id());
    SWARM_CO_ASSIGN_OR_RETURN(
        statuses, co_await api.manager.Call(pb::Control::kListServiceStatuses, std::move(ask)));
  }
  co_return JsonResponse(ServicesAsJson(*listed, filters, statuses.get()));
}

}  // namespace

Routes ServiceRoutes() {
  static constexpr Route kRoutes[] = {{"GET", "/services", ListServices},
                                      {"POST", "/services/create", CreateService},
                                      {"POST", "/services/{}/update", UpdateService},
                                      {"GET", "/services/{}", InspectService},
                                      {"DELETE", "/services/{}", RemoveService}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
