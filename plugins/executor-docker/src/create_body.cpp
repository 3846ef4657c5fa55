#include "create_body.h"

#include <algorithm>
#include <map>
#include <utility>

#include "attachment/start_gate.h"
#include "base/strings.h"
#include "conditions/task_notes.h"
#include "container_keys.h"
#include "model/service.h"
#include "names.h"
#include "networking.h"
#include "swarm/times.h"

namespace swarm::executor_docker {
namespace {

using nlohmann::json;

template <class Strings>
json List(const Strings& strings) {
  json out = json::array();
  for (const auto& text : strings) out.push_back(text);
  return out;
}

// What the scheduler has given the task, told to the program in its environment.
void AddGenericResources(const pb::Task& task, json* env) {
  std::map<std::string, std::string> kinds;
  const auto add = [&kinds](const std::string& kind, const std::string& value) {
    std::string& values = kinds[kind];
    values += (values.empty() ? "" : ",") + value;
  };
  for (const pb::GenericResource& resource : task.assigned_generic_resources()) {
    if (resource.has_named_resource_spec()) {
      add(resource.named_resource_spec().kind(), resource.named_resource_spec().value());
    } else if (resource.has_discrete_resource_spec()) {
      add(resource.discrete_resource_spec().kind(),
          std::to_string(resource.discrete_resource_spec().value()));
    }
  }
  for (auto& [kind, values] : kinds) {
    env->push_back("DOCKER_RESOURCE_" + base::ToUpper(kind) + "=" + values);
  }
}

bool DropsImagesEntrypoint(const pb::Task& task) {
  return model::Of(task).MembersOf(option::kContainerKey).contains("entrypoint");
}

// With an empty list as the entrypoint, the engine still takes the image's command.
void AddCommand(const pb::Task& task, json* body) {
  const pb::ContainerSpec& spec = task.spec().container();
  if (spec.command_size() > 0 || DropsImagesEntrypoint(task))
    (*body)["Entrypoint"] = List(spec.command());
  if (spec.args_size() > 0) (*body)["Cmd"] = List(spec.args());
}

// What the container runs: the service's words, and where it has none the image's. Arguments of an
// image belong to its own entrypoint.
json CommandOf(const pb::Task& task, const StartGate& gate) {
  const pb::ContainerSpec& spec = task.spec().container();
  const bool own_entrypoint = spec.command_size() > 0;
  json out =
      own_entrypoint || DropsImagesEntrypoint(task) ? List(spec.command()) : List(gate.entrypoint);
  // This is how one asks for no entrypoint.
  if (out == json::array({""})) out = json::array();
  const json arguments =
      spec.args_size() > 0 || own_entrypoint ? List(spec.args()) : List(gate.command);
  out.insert(out.end(), arguments.begin(), arguments.end());
  return out;
}

// The container gets a network namespace of its own, and a program that waits until the node has
// connected it.
void AddGate(const pb::Task& task, const StartGate& gate, json* body) {
  json& host = (*body)["HostConfig"];
  host["NetworkMode"] = "none";
  host.erase("PortBindings");
  if (!gate.image_ports.empty())
    (*body)["Labels"][attachment::kImagePortsLabel] = base::Join(gate.image_ports, ",");
  host["Mounts"].push_back({{"Type", "bind"},
                            {"Source", gate.program},
                            {"Target", attachment::kGateProgram},
                            {"ReadOnly", true}});
  json command = CommandOf(task, gate);
  // The engine refuses a container without a command, and says so best itself.
  if (command.empty()) return;
  (*body)["Entrypoint"] = json::array({attachment::kGateProgram, attachment::kGatePipe});
  (*body)["Cmd"] = std::move(command);
}

std::int64_t Nanoseconds(const google::protobuf::Duration& duration) {
  return ToDuration(duration).count();
}

json HealthCheck(const pb::HealthConfig& health) {
  json out = {{"Test", List(health.test())}};
  if (health.has_interval()) out["Interval"] = Nanoseconds(health.interval());
  if (health.has_timeout()) out["Timeout"] = Nanoseconds(health.timeout());
  if (health.retries() != 0) out["Retries"] = health.retries();
  if (health.has_start_period()) out["StartPeriod"] = Nanoseconds(health.start_period());
  if (health.has_start_interval()) out["StartInterval"] = Nanoseconds(health.start_interval());
  return out;
}

// On the machine's network, a container has the machine's hostname. A container with the engine's
// own socket keeps its ID as its hostname, because the engine finds it by no other hostname.
void AddInheritedHostname(const pb::Task& task, const CreateContext& context, json* body) {
  const std::string hostname =
      conditions::NoteOf(task.annotations(), conditions::SlotNote::kHostname);
  const auto is_socket = [](const pb::Mount& mount) {
    return model::IsDockerSocket(mount.source());
  };
  const bool asks_engine = context.docker_socket.empty() &&
                           std::ranges::any_of(task.spec().container().mounts(), is_socket);
  if (hostname.empty() || asks_engine || (*body)["HostConfig"].value("NetworkMode", "") == "host")
    return;
  body->emplace("Hostname", hostname);
}

// From API 1.46 on, the engine wants sysctls of an interface with the network that it belongs to.
void MoveInterfaceSysctls(const CreateContext& context, json* body) {
  constexpr engine::ApiVersion kSince{1, 46};
  constexpr std::string_view kFirstInterface = ".eth0.";
  json& host = (*body)["HostConfig"];
  if (context.api < kSince || !host.contains("Sysctls")) return;
  const std::string network = host.value("NetworkMode", "bridge");
  if (network == "host") return;
  json kept = json::object();
  std::string moved;
  for (const auto& [name, value] : host["Sysctls"].items()) {
    const auto at = name.find(kFirstInterface);
    if (at == name.npos) {
      kept[name] = value;
      continue;
    }
    std::string general = name;
    general.replace(at, kFirstInterface.size(), ".IFNAME.");
    moved += (moved.empty() ? "" : ",") + general + "=" + value.get<std::string>();
  }
  if (moved.empty()) return;
  host["Sysctls"] = std::move(kept);
  host["NetworkMode"] = network;
  json& options = (*body)["NetworkingConfig"]["EndpointsConfig"][network]["DriverOpts"];
  options["com.docker.network.endpoint.sysctls"] = std::move(moved);
}

}  // namespace

std::chrono::seconds GraceOf(const pb::Task& task) {
  return std::chrono::ceil<std::chrono::seconds>(model::Of(task).grace());
}

Result<json> CreateBody(const pb::Task& task, const CreateContext& context) {
  const pb::ContainerSpec& spec = task.spec().container();
  json body = {{"Image", spec.image()},
               {"Labels", ContainerLabels(task)},
               {"HostConfig", HostConfig(task, context)}};
  for (const auto& [cluster_id, id] : context.unmarked_networks) {
    body["Labels"][std::string(kLabelUnmarkedNetwork) + cluster_id] = id;
  }
  json env = List(spec.env());
  AddGenericResources(task, &env);
  if (!env.empty()) body["Env"] = std::move(env);
  AddCommand(task, &body);
  if (!spec.hostname().empty()) body["Hostname"] = spec.hostname();
  if (!spec.dir().empty()) body["WorkingDir"] = spec.dir();
  if (!spec.user().empty()) body["User"] = spec.user();
  if (!spec.stop_signal().empty()) body["StopSignal"] = spec.stop_signal();
  // For stops that the engine makes by itself, as when it shuts down.
  if (spec.has_stop_grace_period()) body["StopTimeout"] = GraceOf(task).count();
  if (spec.tty()) body["Tty"] = true;
  if (spec.open_stdin()) body["OpenStdin"] = true;
  // The end of the client's input is that of the command's.
  if (spec.open_stdin() && model::Of(task).NeedsClient()) body["StdinOnce"] = true;
  if (spec.has_healthcheck()) body["Healthcheck"] = HealthCheck(spec.healthcheck());
  AddPorts(task, &body);
  if (context.gate) AddGate(task, *context.gate, &body);
  const auto networks = context.gate ? context.gate->engine_networks : NetworksOf(task);
  AddFirstNetwork(networks, &body);
  if (model::Of(task).HasNoNetwork()) {
    body["HostConfig"]["NetworkMode"] = "none";
  } else if (!context.gate || !networks.empty()) {
    MoveInterfaceSysctls(context, &body);
  }
  AddInheritedHostname(task, context, &body);
  SWARM_RETURN_IF_ERROR(AddMounts(spec, context, &body["HostConfig"]));
  SWARM_RETURN_IF_ERROR(AddContainerKeys(task, context.api, &body));
  return body;
}

}  // namespace swarm::executor_docker
