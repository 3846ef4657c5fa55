// /services
#include "services.h"

#include <google/protobuf/util/message_differencer.h>

#include <array>

#include "answers.h"
#include "api.h"
#include "filters.h"
#include "objects.h"
#include "shapes.h"
#include "versions.h"

namespace swarm::dockerapi {
namespace {

using Differencer = google::protobuf::util::MessageDifferencer;

const Json& Part(const Json& json, std::initializer_list<const char*> path) {
  static const Json kNone;
  const Json* at = &json;
  for (const char* key : path) {
    at = FindField(*at, key);
    if (at == nullptr) return kNone;
  }
  return *at;
}

// What Docker's server takes for granted.
Status ReadMode(const Json& body, pb::ServiceSpec* spec) {
  const Json& mode = Part(body, {"Mode"});
  int given = 0;
  for (const char* one : {"Replicated", "Global", "ReplicatedJob", "GlobalJob"}) {
    given += Part(mode, {one}).is_null() ? 0 : 1;
  }
  if (given > 1) return {Code::kInvalidArgument, "must specify only one service mode"};
  if (given == 0) spec->mutable_replicated();
  if (spec->has_replicated() && Part(mode, {"Replicated", "Replicas"}).is_null()) {
    spec->mutable_replicated()->set_replicas(1);
  }
  if (spec->has_replicated_job()) {
    auto* job = spec->mutable_replicated_job();
    if (Part(mode, {"ReplicatedJob", "MaxConcurrent"}).is_null()) job->set_max_concurrent(1);
    if (Part(mode, {"ReplicatedJob", "TotalCompletions"}).is_null()) {
      job->set_total_completions(job->max_concurrent());
    }
  }
  return Status::Ok();
}

// Clients name networks as people do; managers know their IDs.
Status ResolveNetworks(Manager& manager, pb::TaskSpec* task) {
  for (auto& use : *task->mutable_networks()) {
    SWARM_ASSIGN_OR_RETURN(const pb::Network network, Find<Networks>(manager, use.target()));
    use.set_target(network.id());
  }
  return Status::Ok();
}

// The descriptions of images that hold no program have platforms that nobody has.
void DropUnknownPlatforms(pb::Placement* placement) {
  auto* all = placement->mutable_platforms();
  all->erase(std::remove_if(all->begin(), all->end(),
                            [](const pb::Platform& p) {
                              return p.architecture() == "unknown" && p.os() == "unknown";
                            }),
             all->end());
}

// Clients know secrets and configs by the names in their stack, see versions.h.
void NameFiles(Manager& manager, pb::ContainerSpec* container) {
  for (auto& use : *container->mutable_secrets()) {
    const auto secret = Find<Secrets>(manager, use.secret_id());
    if (secret.ok() && NameInStack(*secret) == use.secret_name()) {
      use.set_secret_name(secret->spec().annotations().name());
    }
  }
  for (auto& use : *container->mutable_configs()) {
    const auto config = Find<Configs>(manager, use.config_id());
    if (config.ok() && NameInStack(*config) == use.config_name()) {
      use.set_config_name(config->spec().annotations().name());
    }
  }
}

Status CheckRuntime(const Json& body) {
  const Json& runtime = Part(body, {"TaskTemplate", "Runtime"});
  if (!runtime.is_string() || runtime == "" || runtime == "container") return Status::Ok();
  return {Code::kUnimplemented, "services of runtime " + runtime.get<std::string>() +
                                    " are not possible here; only containers are"};
}

}  // namespace

Result<pb::ServiceSpec> ReadServiceSpec(Manager& manager, const Json& body) {
  pb::ServiceSpec spec;
  SWARM_RETURN_IF_ERROR(CheckRuntime(body));
  SWARM_RETURN_IF_ERROR(Read(body, kServiceSpecShape, &spec));
  SWARM_RETURN_IF_ERROR(ReadMode(body, &spec));
  pb::TaskSpec* task = spec.mutable_task();
  const Json& pids = Part(body, {"TaskTemplate", "Resources", "Limits", "Pids"});
  if (pids.is_number_integer()) task->mutable_container()->set_pidslimit(pids.get<std::int64_t>());
  // Old clients name networks beside the template.
  const Json& networks = Part(body, {"Networks"});
  if (task->networks().empty() && networks.is_array()) {
    for (const Json& network : networks) {
      const Json& target = Part(network, {"Target"});
      if (target.is_string()) task->add_networks()->set_target(target.get<std::string>());
    }
  }
  SWARM_RETURN_IF_ERROR(ResolveNetworks(manager, task));
  if (task->has_container()) NameFiles(manager, task->mutable_container());
  if (task->has_placement()) DropUnknownPlatforms(task->mutable_placement());
  return spec;
}

namespace {

// Two words that people can tell apart and say.
std::string AName(const std::string& random) {
  constexpr std::array<const char*, 16> kHow = {"able",  "bold",  "calm",  "eager", "fair", "glad",
                                                "keen",  "kind",  "light", "merry", "neat", "proud",
                                                "quick", "sharp", "swift", "wise"};
  constexpr std::array<const char*, 16> kWho = {"bee",   "crab",  "crane", "finch", "fox",   "gull",
                                                "heron", "koala", "lynx",  "mole",  "otter", "owl",
                                                "seal",  "swan",  "tiger", "whale"};
  const std::size_t hash = std::hash<std::string>()(random);
  return std::string(kHow[hash % 16]) + "_" + kWho[hash / 16 % 16] +
         std::to_string(hash / 256 % 1000);
}

void SetLogin(const std::string& login, pb::ServiceSpec* spec) {
  if (login.empty()) return;
  spec->mutable_task()->mutable_container()->mutable_pull_options()->set_registry_auth(login);
}

// Newer clients leave it to the server to find out what a tag means. No worker waits for the
// registry: afterwards one replies with `write(spec)`.
void PinAndWrite(Api& api, const std::shared_ptr<Exchange>& exchange, const std::string& before,
                 const std::string& login, pb::ServiceSpec spec,
                 Function<Result<Answer>(pb::ServiceSpec)> write) {
  SetLogin(login, &spec);
  const std::string image = spec.task().container().image();
  api.registries->Pin(
      image, before, login,
      [&api, exchange, spec = std::move(spec),
       write = std::move(write)](const std::string& pinned) mutable {
        if (!pinned.empty()) spec.mutable_task()->mutable_container()->set_image(pinned);
        api.workers.Post([exchange, spec = std::move(spec), write = std::move(write)]() mutable {
          Respond(*exchange, [&] { return write(std::move(spec)); });
        });
      });
}

Status CreateService(Api& api, const std::shared_ptr<Exchange>& exchange, const std::string&) {
  const Request& request = exchange->request();
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
  SWARM_ASSIGN_OR_RETURN(pb::ServiceSpec spec, ReadServiceSpec(api.manager, body));
  if (spec.annotations().name().empty()) {
    const auto now = api.clock.Now().time_since_epoch().count();
    spec.mutable_annotations()->set_name(AName(std::to_string(now)));
  }
  const auto write = [&api](pb::ServiceSpec pinned) -> Result<Answer> {
    pb::CreateServiceRequest create;
    *create.mutable_spec() = std::move(pinned);
    SWARM_ASSIGN_OR_RETURN(const auto created,
                           api.manager.Call<pb::CreateServiceResponse>("CreateService", create));
    return Created("ID", created->service().id());
  };
  PinAndWrite(api, exchange, "", std::string(request.Header("x-registry-auth")), std::move(spec),
              write);
  return Status::Ok();
}

Status UpdateService(Api& api, const std::shared_ptr<Exchange>& exchange, const std::string& name) {
  const Request& request = exchange->request();
  SWARM_ASSIGN_OR_RETURN(const std::uint64_t version, VersionOf(request));
  SWARM_ASSIGN_OR_RETURN(const pb::Service stored, Find<Services>(api.manager, name));
  const bool rollback = request.Query("rollback") == "previous";
  auto write = [&api, stored, version, rollback](pb::ServiceSpec spec) -> Result<Answer> {
    // A stack that is deployed again sends every service. Managers would run its jobs again.
    if (rollback || !Differencer::Equivalent(spec, stored.spec())) {
      pb::UpdateServiceRequest update;
      update.set_service_id(stored.id());
      update.mutable_service_version()->set_index(version);
      *update.mutable_spec() = std::move(spec);
      if (rollback) update.set_rollback(pb::UpdateServiceRequest::PREVIOUS);
      SWARM_RETURN_IF_ERROR(
          api.manager.Call<pb::UpdateServiceResponse>("UpdateService", update).status());
    }
    return Whole(R"({"Warnings":null})");
  };
  if (rollback) {
    // What is sent besides does not count.
    Respond(*exchange, [&] { return write(stored.spec()); });
    return Status::Ok();
  }
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
  SWARM_ASSIGN_OR_RETURN(pb::ServiceSpec spec, ReadServiceSpec(api.manager, body));
  const bool previous = request.Query("registryAuthFrom") == "previous-spec";
  const pb::ServiceSpec& from = previous ? stored.previous_spec() : stored.spec();
  std::string login(request.Header("x-registry-auth"));
  if (login.empty()) login = from.task().container().pull_options().registry_auth();
  PinAndWrite(api, exchange, stored.spec().task().container().image(), login, std::move(spec),
              std::move(write));
  return Status::Ok();
}

Result<Answer> RemoveService(Api& api, const Request&, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const pb::Service stored, Find<Services>(api.manager, name));
  pb::RemoveServiceRequest remove;
  remove.set_service_id(stored.id());
  SWARM_RETURN_IF_ERROR(
      api.manager.Call<pb::RemoveServiceResponse>("RemoveService", remove).status());
  return Empty();
}

Result<Answer> InspectService(Api& api, const Request& request, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(pb::Service service, Find<Services>(api.manager, name));
  if (request.Switch("insertDefaults")) {
    pb::GetServiceRequest get;
    get.set_service_id(service.id());
    get.set_insert_defaults(true);
    SWARM_ASSIGN_OR_RETURN(const auto got,
                           api.manager.Call<pb::GetServiceResponse>("GetService", get));
    service = got->service();
  }
  return One(service, kServiceShape);
}

std::string_view ModeOf(const pb::ServiceSpec& spec) {
  if (spec.has_global()) return "global";
  if (spec.has_replicated_job()) return "replicated-job";
  return spec.has_global_job() ? "global-job" : "replicated";
}

using Statuses = std::map<std::string, pb::ListServiceStatusesResponse::ServiceStatus>;

Result<Statuses> StatusesOf(Manager& manager, const pb::ListServicesResponse& services) {
  pb::ListServiceStatusesRequest request;
  for (const pb::Service& service : services.services()) request.add_services(service.id());
  SWARM_ASSIGN_OR_RETURN(const auto listed, manager.Call<pb::ListServiceStatusesResponse>(
                                                "ListServiceStatuses", request));
  Statuses out;
  for (const auto& status : listed->statuses()) out[status.service_id()] = status;
  return out;
}

Result<Answer> ListServices(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(
      const Filters filters,
      Filters::Read(request.Query("filters"), {"id", "name", "label", "mode", "runtime"}));
  pb::ListServicesRequest list;
  auto* wanted = list.mutable_filters();
  for (const auto& id : filters.Of("id")) wanted->add_id_prefixes(id);
  for (const auto& name : filters.Of("name")) wanted->add_name_prefixes(name);
  ReadLabels(filters.Of("label"), wanted->mutable_labels());
  for (const auto& runtime : filters.Of("runtime")) wanted->add_runtimes(runtime);
  if (!filters.Has("runtime")) wanted->add_runtimes("container");
  SWARM_ASSIGN_OR_RETURN(const auto listed, List<Services>(api.manager, list));
  Statuses statuses;
  const bool with_status = request.Switch("status");
  if (with_status) {
    SWARM_ASSIGN_OR_RETURN(statuses, StatusesOf(api.manager, *listed));
  }
  return All(
      listed->services(),
      [&](const pb::Service& service) {
        return filters.Fits("mode", ModeOf(service.spec())) &&
               filters.FitsLabels(service.spec().annotations().labels());
      },
      [&](const pb::Service& service, std::string& json) {
        ObjectWriter object(json);
        object.Fields(service, kServiceShape);
        if (!with_status) return;
        const auto& status = statuses[service.id()];
        ObjectWriter counts(object.Key("ServiceStatus"));
        counts.Number("RunningTasks", status.running_tasks());
        counts.Number("DesiredTasks", status.desired_tasks());
        counts.Number("CompletedTasks", status.completed_tasks());
      });
}

constexpr Route kOfServices[] = {{"GET", "/services", "", ListServices},
                                 {"POST", "/services/create", "", nullptr, CreateService},
                                 {"POST", "/services/", "/update", nullptr, UpdateService},
                                 {"GET", "/services/", "", InspectService},
                                 {"DELETE", "/services/", "", RemoveService}};

}  // namespace

const Routes kServiceRoutes = kOfServices;

}  // namespace swarm::dockerapi
