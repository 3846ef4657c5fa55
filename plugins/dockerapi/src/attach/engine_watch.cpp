// Follows the engine's containers. Creates their stand-ins (bridge networks that represent overlay
// networks) and gates (pipes at which they wait until they are connected). A sweep removes the
// stand-ins and gates that no container uses.
#include <sys/stat.h>

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <utility>

#include "attach/attachments.h"
#include "base/json.h"
#include "companion/program.h"
#include "conditions/volume_notes.h"
#include "engines/engines.h"
#include "swarm/bind.h"
#include "swarm/ids.h"

namespace swarm::dockerapi {
namespace {

// The key under which LockContainer locks the stand-ins. No container has this id.
constexpr const char* kStandInsLock = "";

Async<Result<Json>> ListFromEngine(Engine& engine, const Request& request) {
  const engine::Reply reply = co_await engine.Send(request, kLongTimeout);
  if (!reply.ok()) co_return reply.status;
  Json list = base::ParseJson(reply.body);
  if (!list.is_array()) co_return engine.Unreadable(reply);
  co_return list;
}

}  // namespace

Async<Attachments::Lock> Attachments::LockStandIns() {
  const std::string key = kStandInsLock;
  Lock lock = co_await LockContainer(key);
  // Create the folder now: after a restart, Start watches the engine only if this folder exists.
  std::error_code ignored;
  std::filesystem::create_directories(gates_folder_, ignored);
  BeginWatch();
  ScheduleSweep(false);
  co_return lock;
}

Async<Status> Attachments::CreateStandIn(const pb::Network& network) {
  const std::string& name = network.spec().annotations().name();
  const Request inspect = MakeRequest("GET", "/networks/" + name);
  const engine::Reply found = co_await parts_.engines.own()->Send(inspect, kLongTimeout);
  const Json known = base::ParseJson(found.body);
  if (TextIn(known, "Name") == name) {
    if (IsStandIn(known) && FieldAt(known, "Internal") == network.spec().internal())
      co_return Status();
    co_return Status(Code::kAlreadyExists,
                     "this node's engine has another network named " + name +
                         "; remove that network, and the containers that use it");
  }
  Json body = {{"Name", name}, {"Driver", "bridge"}, {"Internal", network.spec().internal()}};
  body["Labels"][conditions::KeyOf(conditions::EngineNote::kOverlay)] = network.id();
  const Request create = MakeRequest("POST", "/networks/create", base::WriteJson(body));
  const engine::Reply created = co_await parts_.engines.own()->Send(create, kLongTimeout);
  co_return created.status;
}

Status Attachments::AddGate(const Json& image, Json* body) {
  SWARM_ASSIGN_OR_RETURN(const std::string program,
                         companion::FindProgram(parts_.runtime.files(), "swarm-gate", ""));
  const std::string folder = gates_folder_ + "/" + NewId(*random_);
  const std::string pipe = folder + "/pipe";
  // Let every user read the pipe, because the container's program may run as any user.
  if (mkdir(folder.c_str(), 0711) != 0 || mkfifo(pipe.c_str(), 0) != 0 ||
      chmod(pipe.c_str(), 0444) != 0) {
    return {Code::kFailedPrecondition, "cannot make " + pipe + ": " + std::strerror(errno)};
  }
  AddStartGate(image, program, pipe, body);
  return {};
}

void Attachments::BeginWatch() {
  if (!std::exchange(in_use_, true)) parts_.scope.Spawn(Watch());
}

Async<Status> Attachments::Watch() {
  Request request = MakeRequest("GET", "/events");
  request.query.emplace("filters",
                        R"({"type":["container","network"],)"
                        R"("event":["start","die","destroy","rename","connect","disconnect"]})");
  const std::weak_ptr<Loop> loop = parts_.scope.loop();
  while (true) {
    const Future<engine::Reply> ended;
    engine::JsonStream stream;
    // Sweep all containers to catch up on events from before the stream began.
    stream.started = Bind(loop, std::weak_ptr(alive_), [this] { ScheduleSweep(true); });
    stream.object =
        Bind(loop, std::weak_ptr(alive_), [this](const Json& event) { OnEngineEvent(event); });
    stream.done = ended.Callback();
    const engine::CallHandle call = parts_.engines.own()->Stream(request, std::move(stream));
    (void)co_await ended;
    const Duration pause = std::chrono::seconds(1);
    (void)co_await Pause(parts_.scope, pause);
  }
}

void Attachments::OnEngineEvent(const Json& event) {
  const Json& attributes = FieldAt(event, "Actor", "Attributes");
  if (TextIn(event, "Type") == "network") {
    const std::string container = TextIn(attributes, "container");
    if (!container.empty() && TextIn(attributes, "type") == "bridge") ScheduleSync(container);
  } else if (const std::string id = TextIn(FieldAt(event, "Actor"), "ID");
             !id.empty() && TextIn(attributes, kTaskIdLabel).empty()) {
    ScheduleSync(id);
    if (TextIn(event, "Action") == "destroy") ScheduleSweep(false);
  }
}

void Attachments::ScheduleSweep(bool sync_all) {
  sync_all_ |= sync_all;
  if (!std::exchange(sweep_scheduled_, true)) parts_.scope.Spawn(Sweep());
}

Async<Status> Attachments::Sweep() {
  const std::string key = kStandInsLock;
  const Lock lock = co_await LockContainer(key);
  sweep_scheduled_ = false;
  const bool sync_all = std::exchange(sync_all_, false);
  Engine& own = *parts_.engines.own();
  const Request list_networks = MakeRequest("GET", "/networks");
  Request list_containers = MakeRequest("GET", "/containers/json");
  list_containers.query.emplace("all", "1");
  const Result<Json> networks = co_await ListFromEngine(own, list_networks);
  const Result<Json> containers = co_await ListFromEngine(own, list_containers);
  if (!networks.ok() || !containers.ok()) {
    // The error is already logged. When the engine is back, its new event stream triggers a sweep.
    sync_all_ |= sync_all;
    co_return Status();
  }
  std::map<std::string, std::string> stand_ins;  // ids, by name
  for (const Json& network : *networks) {
    if (IsStandIn(network)) stand_ins[TextIn(network, "Name")] = TextIn(network, "Id");
  }
  std::set<std::string> used_networks;
  std::set<std::string> used_gates;
  std::vector<std::string> containers_to_sync = parts_.tasks.AttachedContainers();
  for (const Json& container : *containers) {
    if (!FieldAt(container, "Labels", kTaskIdLabel).is_null()) continue;
    const std::string gate = MountedGate(container);
    used_gates.insert(gate);
    bool ours = !gate.empty();
    for (const auto& endpoint : FieldAt(container, "NetworkSettings", "Networks").items()) {
      used_networks.insert(endpoint.key());
      ours |= stand_ins.contains(endpoint.key());
    }
    if (ours) containers_to_sync.push_back(TextIn(container, "Id"));
  }
  for (const std::string& id : containers_to_sync) {
    if (sync_all && !id.empty()) ScheduleSync(id);
  }
  std::error_code ignored;
  for (const auto& gate : std::filesystem::directory_iterator(gates_folder_, ignored)) {
    if (!used_gates.contains(gate.path().filename())) std::filesystem::remove_all(gate, ignored);
  }
  for (const auto& [name, id] : stand_ins) {
    if (used_networks.contains(name)) continue;
    const Request remove = MakeRequest("DELETE", "/networks/" + id);
    (void)co_await own.Send(remove, kLongTimeout);
  }
  co_return Status();
}

}  // namespace swarm::dockerapi
