// The routes /_ping, /version and /info, which every node answers, even outside a cluster.
#include <sys/sysinfo.h>
#include <sys/utsname.h>

#include "base/json.h"
#include "base/time_text.h"
#include "engines/engine_api.h"
#include "images/stored_image.h"
#include "swarm/cluster.h"
#include "swarm/routes.h"
#include "swarm/times.h"
#include "tasks/task_container.h"

namespace swarm::dockerapi {
namespace {

// Tools compare the server's version with Docker's, so the version begins with the Docker Engine
// release whose API version is kApiVersion.
constexpr const char* kServerVersion = "28.2.0+swarmd." SWARM_VERSION;

utsname KernelNames() {
  utsname names{};
  uname(&names);
  return names;
}

// Returns LocalNodeState for a node whose manager does not run.
const char* NodeStateWord(Standing standing) {
  switch (standing) {
    case Standing::kOutside:
      return "inactive";
    case Standing::kLocked:
      return "locked";
    case Standing::kWorker:
      return "active";
    default:
      return "pending";
  }
}

AsyncResponse Ping(Api& api, const Call&) {
  std::string state = "active/manager";
  if (!api.manager.active()) state = NodeStateWord(api.membership.Look().standing);
  if (state == "active") state += "/worker";
  Response response;
  response.body = "OK";
  response.headers.emplace_back("Swarm", std::move(state));
  response.headers.emplace_back("Cache-Control", "no-cache, no-store, must-revalidate");
  response.headers.emplace_back("Pragma", "no-cache");
  co_return response;
}

std::string VersionJson() {
  const utsname kernel = KernelNames();
  std::string architecture = kernel.machine;
  if (architecture == "x86_64") architecture = "amd64";
  if (architecture == "aarch64") architecture = "arm64";
  std::string json;
  {
    ObjectWriter out(json);
    ObjectWriter(out.Key("Platform")).Text("Name", "swarmd");
    out.Key("Components") += R"([{"Name":"swarmd","Version":")" SWARM_VERSION R"("}])";
    out.Text("Version", kServerVersion);
    out.Text("ApiVersion", "1." + std::to_string(kApiVersion));
    out.Text("MinAPIVersion", "1.24");
    out.Text("Os", "linux");
    out.Text("Arch", architecture);
    out.Text("KernelVersion", kernel.release);
  }
  return json;
}

AsyncResponse GetVersion(Api&, const Call&) { co_return JsonResponse(VersionJson()); }

// Returns the fields of /info as they are on a node without an engine.
Json MachineInfo(WallTime now) {
  Json info = base::ParseJson(R"({"ID":"","Containers":0,"ContainersRunning":0,"ContainersPaused":0,
      "ContainersStopped":0,"Images":0,"Driver":"","DockerRootDir":"","LoggingDriver":"",
      "Plugins":{"Volume":null,"Network":null,"Authorization":null,"Log":null},"Labels":[],
      "SecurityOptions":[],"OperatingSystem":"Linux","OSType":"linux","Warnings":null})");
  const utsname kernel = KernelNames();
  info["Name"] = std::string(kernel.nodename);
  info["KernelVersion"] = std::string(kernel.release);
  info["Architecture"] = std::string(kernel.machine);
  struct sysinfo memory{};
  sysinfo(&memory);
  info["MemTotal"] = std::uint64_t{memory.totalram} * memory.mem_unit;
  info["NCPU"] = get_nprocs();
  const TaskTime time = ToTaskTime(now);
  info["SystemTime"] = base::TimeText(time.seconds, time.nanos, base::Fraction::kThousands);
  return info;
}

void WriteSwarmInfo(const Membership::Now& node, const char* state, bool control,
                    ObjectWriter* out) {
  out->Text("NodeID", node.node_id);
  out->Text("NodeAddr", node.address);
  out->Text("LocalNodeState", state);
  out->Bool("ControlAvailable", control);
  out->Text("Error", node.why);
  std::string& json = out->Key("RemoteManagers");
  if (node.managers.empty()) {
    json += "null";
    return;
  }
  ArrayWriter managers(json);
  for (const auto& [id, address] : node.managers) {
    ObjectWriter manager(managers.Next());
    manager.Text("NodeID", id);
    manager.Text("Addr", address);
  }
}

// Writes the field Swarm of /info.
Async<Status> WriteSwarm(Api& api, ObjectWriter* out) {
  Membership::Now self = api.membership.Look();
  if (!api.manager.active()) {
    WriteSwarmInfo(self, NodeStateWord(self.standing), false, out);
    co_return Status::Ok();
  }
  self.node_id = api.manager.self().node_id;
  const auto listing = ListAll<Nodes>(api.manager);
  const auto cluster = co_await GetCluster(api.manager);
  const auto nodes = co_await listing;
  self.why = (nodes.ok() ? cluster.status() : nodes.status()).message();
  if (!nodes.ok() || !cluster.ok()) {
    // Without a leader, clients still learn which node they talk to.
    WriteSwarmInfo(self, "error", false, out);
    co_return Status::Ok();
  }
  self.managers.clear();
  for (const pb::Node& node : (*nodes)->nodes()) {
    if (!node.has_manager_status()) continue;
    self.managers.emplace_back(node.id(), node.manager_status().addr());
    if (node.id() == self.node_id && !node.status().addr().empty()) {
      self.address = node.status().addr();
    }
  }
  WriteSwarmInfo(self, "active", true, out);
  out->Number("Nodes", static_cast<std::uint64_t>((*nodes)->nodes_size()));
  out->Number("Managers", self.managers.size());
  ObjectWriter about(out->Key("Cluster"));
  WriteCluster(*cluster, &about);
  co_return Status::Ok();
}

void CountOwnContainers(const Api& api, Json& info) {
  const ShownTasks shown(api);
  for (const TaskContainer& one : api.own.Containers()) {
    if (!shown.Contains(*one.task)) continue;
    const bool runs = one.state() == TaskContainer::State::kRunning;
    for (const char* key : {"Containers", runs ? "ContainersRunning" : "ContainersStopped"}) {
      info[key] = static_cast<std::uint64_t>(NumberIn(info, key)) + 1;
    }
  }
}

Json NodeInfoJson(const Api& api, const Json& engine_info) {
  Json info = MachineInfo(api.clock.Now());
  if (engine_info.is_object()) info.update(engine_info);
  if (ServesStoredImages(api)) info["Images"] = StoredImages(api).size();
  info.erase("Swarm");
  info["ServerVersion"] = kServerVersion;
  const std::string node_id = api.membership.Look().node_id;
  if (!node_id.empty()) info["ID"] = node_id;
  CountOwnContainers(api, info);
  if (const auto node = api.own.node(); node && !api.engines.any())
    info["Name"] = Nodes::NameOf(*node);
  if (api.manager.active()) info["Name"] = api.manager.self().hostname;
  return info;
}

AsyncResponse GetInfo(Api& api, const Call& call) {
  const Json engine_info = co_await EngineInfo(api.engines, call.request);
  const Json info = NodeInfoJson(api, engine_info);
  std::string json;
  {
    ObjectWriter out(json);
    for (auto field = info.begin(); field != info.end(); ++field) {
      out.Key(field.key()) += base::WriteJson(*field);
    }
    ObjectWriter swarm(out.Key("Swarm"));
    SWARM_CO_RETURN_IF_ERROR(co_await WriteSwarm(api, &swarm));
  }
  co_return JsonResponse(std::move(json));
}

// Empty responses for a node without an engine. Tools send these requests to every server, and
// `docker system prune` stops at the first error.
AsyncResponse ListNothing(Api&, const Call&) { co_return JsonResponse("[]"); }
AsyncResponse PruneNothing(Api&, const Call&) { co_return JsonResponse(R"({"SpaceReclaimed":0})"); }

bool HasNoEngine(const Api& api) { return !api.engines.any(); }
bool HasPoolOrNoEngine(const Api& api) { return !api.engines.only_own(); }

}  // namespace

Routes SystemRoutes() {
  static constexpr Route kRoutes[] = {
      {"GET", "/_ping", Ping, Needs::kAnyNode},
      {"GET", "/version", GetVersion, Needs::kAnyNode},
      {"GET", "/info", GetInfo, Needs::kAnyNode},
      {"GET", "/plugins", ListNothing, Needs::kAnyNode, HasPoolOrNoEngine},
      {"GET", "/containers/json", ListNothing, Needs::kAnyNode, HasNoEngine},
      {"GET", "/images/json", ListNothing, Needs::kAnyNode, HasNoEngine},
      {"POST", "/containers/prune", PruneNothing, Needs::kAnyNode, HasNoEngine},
      {"POST", "/images/prune", PruneNothing, Needs::kAnyNode, HasNoEngine},
      {"POST", "/build/prune", PruneNothing, Needs::kAnyNode, HasNoEngine}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
