// swarmctl engine: add, inspect, ls, remove.
#include <algorithm>
#include <map>

#include "cli/command.h"
#include "cli/registration.h"
#include "manager/resolve.h"
#include "nodes/engine_reasons.h"
#include "output/listing.h"
#include "output/table.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// The engine-pool plugin stores one resource of this kind per engine, named by the engine's
// address.
constexpr const char* kKind = "engine";

std::string LabelOf(const pb::Resource& engine, const char* name) {
  const auto& labels = engine.annotations().labels();
  const auto found = labels.find(name);
  return found == labels.end() ? "" : found->second;
}

std::string StateOf(const pb::Resource& engine) {
  const std::string state = LabelOf(engine, "state");
  return state.empty() ? "pending" : state;
}

std::string EngineAddressWithScheme(const std::string& address) {
  return address.find("://") == address.npos ? "tcp://" + address : address;
}

Result<pb::ListResourcesResponse> Engines(Client& client) {
  pb::ListResourcesRequest request;
  request.mutable_filters()->set_kind(kKind);
  auto listed = client.Call(pb::Control::kListResources, request);
  if (!listed.ok()) return listed;
  auto& engines = *listed->mutable_resources();
  std::sort(engines.begin(), engines.end(), [](const pb::Resource& a, const pb::Resource& b) {
    return a.annotations().name() < b.annotations().name();
  });
  return listed;
}

Result<pb::Resource> FindEngine(Invocation& run, const std::string& address) {
  SWARM_ASSIGN_OR_RETURN(const auto all, Engines(run.client));
  for (const pb::Resource& engine : all.resources()) {
    if (engine.annotations().name() == EngineAddressWithScheme(address)) return engine;
  }
  return Status(Code::kNotFound,
                "engine " + address + " not found; `swarmctl engine ls` lists the engines");
}

// Returns the nodes that --host names, in the plugin's format, or "" if the flag was not given.
Result<std::string> WantedHosts(Invocation& run) {
  std::string out;
  for (const std::string& name : run.flags.Strings("host")) {
    SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run.client, name));
    out += (out.empty() ? "" : ",") + node.id();
  }
  return out;
}

Status Add(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("engine address missing");
  SWARM_ASSIGN_OR_RETURN(const std::string hosts, WantedHosts(run));
  pb::CreateExtensionRequest kind;
  kind.mutable_annotations()->set_name(kKind);
  kind.set_description("Docker Engines that are known by their addresses");
  const Status known = run.client.Call(pb::Control::kCreateExtension, kind).status();
  if (!known.ok() && known.code() != Code::kAlreadyExists) return known;
  for (const std::string& address : run.arguments) {
    pb::CreateResourceRequest request;
    request.set_kind(kKind);
    request.mutable_annotations()->set_name(EngineAddressWithScheme(address));
    if (!hosts.empty()) (*request.mutable_annotations()->mutable_labels())["hosts"] = hosts;
    const auto made = run.client.Call(pb::Control::kCreateResource, request);
    if (made.status().code() == Code::kAlreadyExists) {
      return {Code::kAlreadyExists, "engine " + address + " exists already"};
    }
    SWARM_RETURN_IF_ERROR(made.status());
    run.out += EngineAddressWithScheme(address) + "\n";
  }
  return Status::Ok();
}

Status List(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(const auto found, Engines(run.client));
  ShowObjects(run, form, found.resources(), ListTable(), {"Address", "State", "Node", "Reason"},
              [&run](const pb::Resource& engine) {
                const std::string node = LabelOf(engine, "node");
                const std::string reason = LabelOf(engine, "reason");
                return std::vector<std::string>{engine.annotations().name(), StateOf(engine),
                                                node.empty() ? "" : run.client.NodeName(node),
                                                reason.substr(0, reason.find('\n'))};
              });
  return Status::Ok();
}

Status Inspect(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string address,
      run.OneArgument("engine address missing", "inspect command takes exactly 1 argument"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(const pb::Resource engine, FindEngine(run, address));
  if (form == Form::kJson) {
    run.out += ToJson(engine) + "\n";
    return Status::Ok();
  }
  Table table = SummaryTable();
  table.Line("Address\t: " + engine.annotations().name());
  table.Line("State\t: " + StateOf(engine));
  for (const auto& [title, label] : std::map<std::string, const char*>{
           {"Host", "host"}, {"Only for", "hosts"}, {"Node", "node"}, {"Reason", "reason"}}) {
    const std::string value = LabelOf(engine, label);
    if (value.empty()) continue;
    std::string line = title;
    line += "\t: ";
    line += OneLine(value);
    table.Line(line);
  }
  run.out += table.Text();
  return Status::Ok();
}

// Changes the set of nodes that may host an engine. If the current host is not in the new set, its
// labels are cleared, so that another node takes over the engine.
Status Update(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("engine address missing");
  if (!run.flags.Given("host")) return run.Misused("nothing to change: name hosts with --host");
  SWARM_ASSIGN_OR_RETURN(const std::string hosts, WantedHosts(run));
  for (const std::string& address : run.arguments) {
    SWARM_ASSIGN_OR_RETURN(const pb::Resource engine, FindEngine(run, address));
    pb::UpdateResourceRequest request;
    request.set_resource_id(engine.id());
    *request.mutable_resource_version() = engine.meta().version();
    *request.mutable_annotations() = engine.annotations();
    auto& labels = *request.mutable_annotations()->mutable_labels();
    labels.erase("hosts");
    if (!hosts.empty()) labels["hosts"] = hosts;
    const std::string host = LabelOf(engine, "host");
    if (!hosts.empty() && hosts.find(host) == hosts.npos) {
      for (const char* label : {"host", "host-role", "claim"}) labels.erase(label);
    }
    SWARM_RETURN_IF_ERROR(run.client.Call(pb::Control::kUpdateResource, request).status());
    run.out += engine.annotations().name() + "\n";
  }
  return Status::Ok();
}

Status Remove(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("engine address missing");
  for (const std::string& address : run.arguments) {
    SWARM_ASSIGN_OR_RETURN(const pb::Resource engine, FindEngine(run, address));
    pb::RemoveResourceRequest request;
    request.set_resource_id(engine.id());
    SWARM_RETURN_IF_ERROR(run.client.Call(pb::Control::kRemoveResource, request).status());
    run.out += engine.annotations().name() + "\n";
  }
  return Status::Ok();
}

}  // namespace

std::map<std::string, std::string> EngineReasons(Client& client) {
  std::map<std::string, std::string> out;
  const auto engines = Engines(client);
  if (!engines.ok()) return out;
  for (const pb::Resource& engine : engines->resources()) {
    out[LabelOf(engine, "node")] = LabelOf(engine, "reason");
  }
  return out;
}

namespace {

Command EngineCommands() {
  const FlagSpec host{"host",
                      0,
                      FlagKind::kStrings,
                      "",
                      "Node that may host the engine; may be repeated (default: all)",
                      {},
                      {},
                      Completes::kNodes};
  FlagSpec new_host = host;
  new_host.may_be_empty = true;
  return {
      "engine",
      {},
      "",
      "Use standalone Docker Engines as nodes",
      {},
      {{"add", {}, "<address>", "Add a Docker Engine as a node, by its address", {host}, {}, Add},
       {"inspect", {}, "<address>", "Inspect an engine", {FormatFlag()}, {}, Inspect},
       {"ls",
        {},
        "",
        "List engines, and the reason if an engine is not a node",
        ListFlags(""),
        {},
        List},
       {"remove", {"rm"}, "<address>", "Remove an engine, its tasks and its node", {}, {}, Remove},
       {"update",
        {},
        "<address>",
        "Change which nodes may host an engine",
        {new_host},
        {},
        Update}},
      nullptr,
      Completes::kNothing,
      "An address is tcp://host:port, or unix:///path on the node that hosts the engine.\n"
      "Engines can be hosted by managers, and by workers with the label swarm.engine-host=true."};
}

const RegisteredCommand kEngineCommands(EngineCommands);

}  // namespace
}  // namespace swarm::ctl
