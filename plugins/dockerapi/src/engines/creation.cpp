#include "engines/creation.h"

#include <algorithm>
#include <utility>

#include "base/foreign_texts.h"
#include "base/json.h"
#include "engines/create_request.h"
#include "engines/engine_inventory.h"
#include "engines/fan_out.h"
#include "engines/finder.h"
#include "registry/reference.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kPullTimeout = std::chrono::minutes(30);
// How long a created container stays in PendingCreates. No request takes this long between taking
// its inventory and choosing an engine.
constexpr Duration kPendingCreateLifetime = std::chrono::minutes(10);

Result<std::size_t> ChooseFrom(const PoolInventory& pool, const Requirements& requirements) {
  if (!pool.engines.empty()) return ChooseEngine(requirements, pool.engines);
  return Status(Code::kUnavailable, "there is no engine that can run the container" + pool.note);
}

void KeepOnlyEngine(const std::string& name, PoolInventory* pool) {
  if (name.empty()) return;
  std::erase_if(pool->engines, [&name](const auto& one) { return !one.engine->IsCalled(name); });
}

Async<Status> PullImage(Loop& loop, Engine& engine, const std::string& image,
                        std::string_view platform) {
  SWARM_CO_ASSIGN_OR_RETURN(const auto reference, registry::ParseReference(image));
  Request pull = MakeRequest("POST", "/images/create");
  pull.query.emplace("fromImage", reference.registry + "/" + reference.repository);
  pull.query.emplace("tag", reference.digest_or_tag());
  if (!platform.empty()) pull.query.emplace("platform", platform);
  const Future<Status> ended;
  const auto end = ended.Callback();
  engine::JsonStream stream;
  stream.object = [end](const Json& line) {
    if (FindField(line, "error") != nullptr) end(Status(Code::kUnavailable, TextIn(line, "error")));
  };
  stream.done = [end](const engine::Reply& reply) { end(reply.status); };
  const engine::CallHandle call = engine.Stream(pull, std::move(stream));
  const auto timer = loop.After(
      kPullTimeout, [end] { end(Status(Code::kDeadlineExceeded, "the pull takes too long")); });
  co_return co_await ended;
}

// Creates the container. Since API 1.44, clients name all networks in the create request. An older
// engine refuses more than one network, so the others are connected afterwards.
AsyncResponse CreateOnEngine(Engine& engine, const Request& request) {
  SWARM_CO_ASSIGN_OR_RETURN(Response response, co_await engine.Forward(request));
  if (response.status != 400 || ApiVersion(request) < 44 ||
      !foreign::Says(response.body, foreign::Phrase::kEngineAllowsOneNetwork)) {
    co_return response;
  }
  Json body = base::ParseJson(request.body);
  Json* endpoints = FindEndpointsConfig(body);
  if (endpoints == nullptr || endpoints->empty()) co_return response;
  Json others = std::exchange(*endpoints, Json::object());
  const Json* host = FindField(body, "HostConfig");
  std::string first = host != nullptr ? TextIn(*host, "NetworkMode") : "";
  if (!others.contains(first)) first = others.begin().key();
  (*endpoints)[first] = others[first];
  others.erase(first);
  Request with_one = request;
  with_one.body = base::WriteJson(body);
  SWARM_CO_ASSIGN_OR_RETURN(response, co_await engine.Forward(with_one));
  if (response.status != 201) co_return response;
  const std::string id = TextIn(base::ParseJson(response.body), "Id");
  for (auto other = others.begin(); other != others.end(); ++other) {
    const Json endpoint = {{"Container", id}, {"EndpointConfig", *other}};
    const Request connect =
        MakeRequest("POST", "/networks/" + other.key() + "/connect", base::WriteJson(endpoint));
    auto connected = co_await engine.Forward(connect);
    if (connected.ok() && connected->status < 400) continue;
    // Remove the container, because the client gets no ID with which to do so.
    Request remove = MakeRequest("DELETE", "/containers/" + id);
    remove.query.emplace("v", "1");
    co_await engine.Send(remove, kLongTimeout);
    co_return connected;
  }
  co_return response;
}

class PoolContainerCreation {
 public:
  PoolContainerCreation(Api& api, Request request)
      : api_(api), request_(std::move(request)), name_(request_.Query("name")) {}

  AsyncResponse Run() {
    SWARM_CO_ASSIGN_OR_RETURN(Json body, BodyOf(request_));
    SWARM_CO_ASSIGN_OR_RETURN(create_, ReadCreateRequest(api_.engines.Ready(), &body));
    request_.body = base::WriteJson(body);
    pool_ = co_await TakeInventory(api_, create_.requirements);
    KeepOnlyEngine(create_.engine, &pool_);
    SWARM_CO_ASSIGN_OR_RETURN(Response response, co_await ChooseAndCreate());
    if (response.status == 404 &&
        foreign::Says(response.body, foreign::Phrase::kEngineLacksImage)) {
      SWARM_CO_ASSIGN_OR_RETURN(response, co_await RetryWithImage(response));
    }
    if (response.status == 201) AddWarnings(&response);
    co_return response;
  }

 private:
  AsyncResponse ChooseAndCreate() {
    PendingCreates& pending = api_.engines.pending_creates();
    AddPendingCreates(&pending);
    for (const EngineInventory& one : pool_.engines) {
      const auto same = std::ranges::find(one.containers, name_, &ContainerInfo::name);
      if (!name_.empty() && same != one.containers.end()) {
        co_return ContainerNameIsTaken(name_, same->id);
      }
    }
    const Requirements& requirements = create_.requirements;
    SWARM_CO_ASSIGN_OR_RETURN(const std::size_t chosen, ChooseFrom(pool_, requirements));
    engine_ = pool_.engines[chosen].engine;
    // The iterator stays valid: until `created` is set, only this coroutine removes the entry.
    const auto entry = pending.emplace(pending.end());
    entry->engine = engine_->address();
    entry->container.name = name_;
    entry->container.ports = requirements.ports;
    entry->container.nano_cpus = requirements.nano_cpus;
    entry->container.memory = requirements.memory;
    auto response = co_await CreateOnEngine(*engine_, request_);
    if (response.ok() && response->status == 201) {
      entry->container.id = TextIn(base::ParseJson(response->body), "Id");
      entry->created = api_.clock.SteadyNow();
    } else {
      pending.erase(entry);
    }
    co_return response;
  }

  // Adds the containers that other requests have placed, and that the inventory may lack.
  void AddPendingCreates(PendingCreates* pending) {
    const SteadyTime expired = api_.clock.SteadyNow() - kPendingCreateLifetime;
    pending->remove_if(
        [expired](const auto& one) { return one.created && *one.created < expired; });
    for (const PendingCreate& entry : *pending) {
      if (entry.created && *entry.created < pool_.taken) continue;
      const std::string& id = entry.container.id;
      for (EngineInventory& one : pool_.engines) {
        if (one.engine->address() != entry.engine) continue;
        if (id.empty() || std::ranges::count(one.containers, id, &ContainerInfo::id) == 0) {
          one.containers.push_back(entry.container);
        }
      }
    }
  }

  // Handles a chosen engine that lacks the image. `refusal` is its response. Pulls the image there,
  // or else chooses among the engines that have it. If neither works, returns `refusal`, and the
  // client then pulls the image to all engines with the user's credentials.
  AsyncResponse RetryWithImage(const Response& refusal) {
    const auto owners = co_await LocateAll(api_.engines, EngineObject::kImage, create_.image);
    // Do not pull an image that was only built or loaded: a registry may have a different image
    // under that name, or none.
    const auto is_from_registry = [](const Located& image) {
      return !StringListIn(base::ParseJson(image.json), "RepoDigests").empty();
    };
    if (!owners.ok() || std::ranges::any_of(*owners, is_from_registry)) {
      const std::string_view platform = request_.Query("platform");
      const Status pulled =
          co_await PullImage(*api_.scope.loop(), *engine_, create_.image, platform);
      if (pulled.ok()) co_return co_await CreateOnEngine(*engine_, request_);
    }
    if (!owners.ok()) co_return refusal;
    std::erase_if(pool_.engines, [&owners](const EngineInventory& one) {
      return std::ranges::find(*owners, one.engine, &Located::engine) == owners->end();
    });
    auto response = co_await ChooseAndCreate();
    if (!response.ok()) co_return refusal;
    co_return response;
  }

  void AddWarnings(Response* response) const {
    Json body = base::ParseJson(response->body);
    if (create_.warnings.empty() || !body.is_object()) return;
    if (!body["Warnings"].is_array()) body["Warnings"] = Json::array();
    for (const std::string& warning : create_.warnings) body["Warnings"].push_back(warning);
    response->body = base::WriteJson(body);
  }

  Api& api_;
  Request request_;
  const std::string name_;
  CreateRequest create_;
  PoolInventory pool_;
  EnginePtr engine_;  // the engine chosen most recently
};

}  // namespace

AsyncResponse CreateContainer(Api& api, const Request& request) {
  if (api.engines.only_own()) co_return co_await CreateOnEngine(*api.engines.own(), request);
  PoolContainerCreation creation(api, request);
  co_return co_await creation.Run();
}

AsyncResponse CreateInPool(Api& api, const Request& request) {
  SWARM_CO_ASSIGN_OR_RETURN(Json body, BodyOf(request));
  const QualifiedName wanted = SplitName(TextIn(body, "Name"));
  // If an engine already has an object of this name, choose that engine, so that it detects the
  // duplicate.
  Requirements requirements;
  (request.path == "/networks/create" ? requirements.networks : requirements.volumes)
      .push_back(wanted.name);
  requirements.project = ComposeProjectOf(body);
  PoolInventory pool = co_await TakeInventory(api, requirements);
  KeepOnlyEngine(wanted.engine, &pool);
  if (pool.engines.empty() && !wanted.engine.empty()) {
    co_return Status(Code::kNotFound, "no engine is called " + wanted.engine + pool.note);
  }
  SWARM_CO_ASSIGN_OR_RETURN(const std::size_t chosen, ChooseFrom(pool, requirements));
  if (!wanted.name.empty()) body["Name"] = wanted.name;
  Request unqualified = request;
  unqualified.body = base::WriteJson(body);
  co_return co_await pool.engines[chosen].engine->Forward(unqualified);
}

Status ContainerNameIsTaken(const std::string& name, const std::string& id) {
  return {Code::kAlreadyExists,
          "Conflict. The container name \"/" + name + "\" is already in use" +
              (id.empty() ? "" : " by container \"" + id + "\"") +
              ". You have to remove (or rename) that container to be able to reuse that name."};
}

}  // namespace swarm::dockerapi
