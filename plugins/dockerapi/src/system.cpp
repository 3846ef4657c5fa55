// What clients ask of a manager before anything else, and what only engines have.
#include "answers.h"
#include "api.h"
#include "base/json.h"
#include "cluster.h"
#include "engines_info.h"
#include "everywhere.h"
#include "machine.h"
#include "objects.h"

namespace swarm::dockerapi {
namespace {

Result<Answer> Ping(Api&, const Request&, const std::string&) { return Pong("active/manager"); }

Result<Answer> Version(Api&, const Request&, const std::string&) { return VersionAnswer(); }

void WriteSwarm(const Api& api, const pb::Cluster& cluster, const pb::ListNodesResponse& nodes,
                ObjectWriter* out) {
  std::uint64_t managers = 0;
  std::string address;
  std::string remotes = "[";
  for (const pb::Node& node : nodes.nodes()) {
    if (!node.has_manager_status()) continue;
    ++managers;
    if (node.id() == api.node.node_id) address = node.status().addr();
    if (remotes.size() > 1) remotes += ',';
    ObjectWriter remote(remotes);
    remote.Text("NodeID", node.id());
    remote.Text("Addr", node.manager_status().addr());
  }
  ObjectWriter swarm(out->Key("Swarm"));
  swarm.Text("NodeID", api.node.node_id);
  swarm.Text("NodeAddr", address);
  swarm.Text("LocalNodeState", "active");
  swarm.Bool("ControlAvailable", true);
  swarm.Text("Error", "");
  swarm.Key("RemoteManagers") += remotes + "]";
  swarm.Number("Nodes", static_cast<std::uint64_t>(nodes.nodes_size()));
  swarm.Number("Managers", managers);
  ObjectWriter about(swarm.Key("Cluster"));
  WriteCluster(cluster, &about);
}

// Without a leader, clients still learn whom they talk to.
void WriteNoSwarm(const Api& api, const Status& why, ObjectWriter* out) {
  ObjectWriter swarm(out->Key("Swarm"));
  swarm.Text("NodeID", api.node.node_id);
  swarm.Text("LocalNodeState", "error");
  swarm.Bool("ControlAvailable", false);
  swarm.Text("Error", why.message());
}

Json InfoOfOwn(Api& api, const Request& request) {
  const EnginePtr own = api.engines->own();
  const auto answer = own ? own->Pass(request) : Result<Answer>(Answer());
  return answer.ok() ? base::ParseJson(answer->body) : Json();
}

Result<Answer> Info(Api& api, const Request& request, const std::string&) {
  const bool pooled = api.engines->pooled();
  const Json of_engines = pooled ? InfoOfAll(*api.engines) : InfoOfOwn(api, request);
  const auto nodes = List<Nodes>(api.manager, {});
  const auto cluster = TheCluster(api.manager);
  const pb::Node* self = nullptr;
  if (nodes.ok()) {
    for (const pb::Node& node : (*nodes)->nodes()) {
      if (node.id() == api.node.node_id) self = &node;
    }
  }
  std::string json;
  {
    ObjectWriter out(json);
    out.Text("ID", api.node.node_id);
    WriteMachine(of_engines, &out);
    if (pooled) {
      for (const char* field : {"DriverStatus", "NCPU", "MemTotal"}) {
        out.Key(field) += base::WriteJson(of_engines.value(field, Json(0)));
      }
    } else {
      const auto& resources =
          self != nullptr ? self->description().resources() : pb::Resources::default_instance();
      out.Number("NCPU", static_cast<std::uint64_t>(resources.nano_cpus() / 1'000'000'000));
      out.Number("MemTotal", static_cast<std::uint64_t>(resources.memory_bytes()));
    }
    out.Text("Name", api.node.hostname);
    if (nodes.ok() && cluster.ok()) {
      WriteSwarm(api, *cluster, **nodes, &out);
    } else {
      WriteNoSwarm(api, nodes.ok() ? cluster.status() : nodes.status(), &out);
    }
    out.Key("Warnings") += pooled ? base::WriteJson(of_engines["Warnings"]) : "null";
  }
  return Whole(std::move(json));
}

Result<Answer> NoneOfThem(Api&, const Request&, const std::string&) { return Whole("[]"); }

// Clients ask for it before they create a service.
Status Distribution(Api& api, const std::shared_ptr<Exchange>& exchange, const std::string& image) {
  const std::string login(exchange->request().Header("x-registry-auth"));
  api.registries->DigestOf(image, login, [exchange](const Result<std::string>& digest) {
    Respond(*exchange, [&digest]() -> Result<Answer> {
      if (!digest.ok()) return digest.status();
      std::string json;
      {
        ObjectWriter out(json);
        ObjectWriter(out.Key("Descriptor")).Text("digest", *digest);
        out.Key("Platforms") += "[]";
      }
      return Whole(std::move(json));
    });
  });
  return Status::Ok();
}

Status Login(Api& api, const std::shared_ptr<Exchange>& exchange, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(exchange->request()));
  const auto login = registry::ParseServiceLogin(registry::EncodeBase64(base::WriteJson(body)));
  if (!login.ok()) return {Code::kInvalidArgument, "the login cannot be read"};
  api.registries->CheckLogin(TextIn(body, "serveraddress"), *login,
                             [exchange](const Status& taken) {
                               Respond(*exchange, [&taken]() -> Result<Answer> {
                                 SWARM_RETURN_IF_ERROR(taken);
                                 return Whole(R"({"Status":"Login Succeeded","IdentityToken":""})");
                               });
                             });
  return Status::Ok();
}

// Without an engine there is nothing that takes up a disk.
Result<Answer> DiskUsage(Api& api, const Request& request, const std::string&) {
  Json whole = {{"LayersSize", 0},
                {"Images", Json::array()},
                {"Containers", Json::array()},
                {"Volumes", Json::array()},
                {"BuildCache", Json::array()}};
  SWARM_ASSIGN_OR_RETURN(const Json used, AskEverywhere(*api.engines, request));
  Join(used, &whole);
  return Whole(base::WriteJson(whole));
}

constexpr Route kOfSystem[] = {{"GET", "/_ping", "", Ping, nullptr, Waits::kForNothing},
                               {"GET", "/version", "", Version, nullptr, Waits::kForNothing},
                               {"GET", "/info", "", Info, nullptr, Waits::kForEngines},
                               {"GET", "/distribution/", "/json", nullptr, Distribution},
                               {"POST", "/auth", "", nullptr, Login},
                               {"GET", "/system/df", "", DiskUsage, nullptr, Waits::kLong},
                               {"GET", "/containers/json", "", NoneOfThem},
                               {"GET", "/images/json", "", NoneOfThem},
                               {"GET", "/plugins", "", NoneOfThem}};

}  // namespace

const Routes kSystemRoutes = kOfSystem;

}  // namespace swarm::dockerapi
