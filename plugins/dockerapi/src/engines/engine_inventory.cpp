#include "engines/engine_inventory.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

#include "base/json.h"
#include "engines/fan_out.h"
#include "swarm/objects.h"

namespace swarm::dockerapi {
namespace {

// Larger numbers would overflow when they are converted. The quota is in microseconds.
constexpr std::int64_t kMostCpus = 1'000'000;
constexpr std::int64_t kLargestCpuQuota = 9'000'000'000;

// Returns the objects that engine `index` has listed, or none if it has not answered.
std::vector<Json> ListedOrNone(const EngineReplies& replies, std::size_t index,
                               const char* key = "Id", const char* list = "") {
  if (replies.empty()) return {};
  auto entries = ListIn(replies[index], key, list);
  return entries.ok() ? *std::move(entries) : std::vector<Json>();
}

ContainerInfo ReadListedContainer(const Json& listed) {
  ContainerInfo out;
  out.id = TextIn(listed, "Id");
  out.name = ListedName(listed);
  if (const Json* labels = FindField(listed, "Labels"); labels != nullptr) {
    for (const auto& [key, value] : labels->items()) {
      if (value.is_string()) out.labels[key] = value.get<std::string>();
    }
  }
  const std::string state = TextIn(listed, "State");
  out.started = state != "created";
  out.ended = state == "exited" || state == "dead" || state == "removing";
  if (const Json* ports = FindField(listed, "Ports"); ports != nullptr) {
    for (const Json& port : *ports) {
      const auto number = static_cast<int>(NumberIn(port, "PublicPort"));
      if (number != 0) out.ports.push_back({TextIn(port, "IP"), number, TextIn(port, "Type")});
    }
  }
  return out;
}

// Returns the engine's node object from `nodes`, with the description from the engine's /info.
pb::Node NodeOfEngine(const Engine& engine, const pb::ListNodesResponse& nodes) {
  pb::Node out;
  for (const pb::Node& node : nodes.nodes()) {
    if (node.id() == engine.node_id()) out = node;
  }
  out.set_id(engine.node_id());
  const Json& info = engine.info();
  auto* about = out.mutable_description();
  about->set_hostname(engine.name());
  about->mutable_platform()->set_os(TextIn(info, "OSType"));
  about->mutable_resources()->set_nano_cpus(AmountIn(info, "NCPU", kMostCpus) * 1'000'000'000);
  about->mutable_resources()->set_memory_bytes(AmountIn(info, "MemTotal"));
  auto& labels = *about->mutable_engine()->mutable_labels();
  labels["storagedriver"] = TextIn(info, "Driver");
  labels["kernelversion"] = TextIn(info, "KernelVersion");
  labels["operatingsystem"] = TextIn(info, "OperatingSystem");
  for (const std::string& label : StringListIn(info, "Labels")) {
    const std::size_t equal = label.find('=');
    if (equal != label.npos) labels[label.substr(0, equal)] = label.substr(equal + 1);
  }
  return out;
}

// Inspects containers for what the list omits: limits, and the ports of unstarted containers.
Async<Status> InspectContainers(Engines& engines, EngineInventory& inventory, bool for_limits) {
  for (ContainerInfo& container : inventory.containers) {
    if (container.started && (!for_limits || container.ended)) continue;
    const Request inspect = MakeRequest("GET", "/containers/" + container.id + "/json");
    const engine::Reply reply = co_await inventory.engine->Send(inspect, QuickTimeout(engines));
    if (inventory.engine->unresponsive()) break;
    const Json details = base::ParseJson(reply.body);
    if (const Json* host = FindField(details, "HostConfig")) ReadHostConfig(*host, &container);
  }
  co_return Status::Ok();
}

// The lists that an inventory is made of. A list that is not needed is empty. The others have one
// reply per engine.
struct InventoryLists {
  EngineReplies containers;
  EngineReplies images;
  EngineReplies networks;
  EngineReplies volumes;
};

Result<EngineInventory> ReadInventory(const InventoryLists& lists, std::size_t index) {
  EngineInventory out;
  out.engine = lists.containers[index].engine;
  SWARM_ASSIGN_OR_RETURN(const auto containers, ListIn(lists.containers[index]));
  for (const Json& container : containers) {
    out.containers.push_back(ReadListedContainer(container));
    out.projects.insert(ComposeProjectOf(container));
  }
  for (const Json& image : ListedOrNone(lists.images, index)) {
    out.images.push_back(TextIn(image, "Id"));
    for (const char* field : {"RepoTags", "RepoDigests"}) {
      for (std::string& name : StringListIn(image, field)) out.images.push_back(std::move(name));
    }
  }
  for (const Json& network : ListedOrNone(lists.networks, index)) {
    if (TextIn(network, "Scope") != "local") continue;
    out.networks.insert({TextIn(network, "Name"), TextIn(network, "Id")});
    out.projects.insert(ComposeProjectOf(network));
  }
  for (const Json& volume : ListedOrNone(lists.volumes, index, "Name", "Volumes")) {
    out.volumes.insert(TextIn(volume, "Name"));
    out.projects.insert(ComposeProjectOf(volume));
  }
  return out;
}

Async<InventoryLists> AskForLists(Engines& engines, const Requirements& requirements) {
  const std::vector<EnginePtr> ready = engines.Ready();
  const auto ask = [&](bool needed, const char* path) {
    Request list = MakeRequest("GET", path);
    list.query.emplace("all", "1");
    return FanOut(engines.scope(), needed ? ready : std::vector<EnginePtr>(), list,
                  QuickTimeout(engines));
  };
  const bool by_image = std::ranges::any_of(requirements.wishes.affinities,
                                            [](const auto& one) { return one.key == "image"; });
  const bool by_object = !requirements.networks.empty() || !requirements.volumes.empty() ||
                         !requirements.project.empty();
  const auto containers = ask(true, "/containers/json");
  const auto images = ask(by_image, "/images/json");
  const auto networks = ask(by_object, "/networks");
  const auto volumes = ask(by_object, "/volumes");
  InventoryLists out;
  out.containers = co_await containers;
  out.images = co_await images;
  out.networks = co_await networks;
  out.volumes = co_await volumes;
  co_return out;
}

}  // namespace

Async<PoolInventory> TakeInventory(Api& api, const Requirements& requirements) {
  PoolInventory out;
  out.taken = api.clock.SteadyNow();
  // Without a leader, placement uses only the engines' own information.
  const auto listed = co_await ListAll<Nodes>(api.manager);
  const auto& nodes = listed.ok() ? **listed : pb::ListNodesResponse::default_instance();
  const InventoryLists lists = co_await AskForLists(api.engines, requirements);
  out.note = UnresponsiveNote(api.engines, lists.containers);
  for (std::size_t i = 0; i < lists.containers.size(); ++i) {
    auto inventory = ReadInventory(lists, i);
    if (inventory.ok()) {
      inventory->node = NodeOfEngine(*inventory->engine, nodes);
      out.engines.push_back(*std::move(inventory));
    } else if (lists.containers[i].reply.http_status != 0) {
      out.note += " (" + inventory.status().message() + ")";
    }
  }
  const bool for_limits = requirements.nano_cpus > 0 || requirements.memory > 0;
  if (!for_limits && requirements.ports.empty()) co_return out;
  std::vector<Async<Status>> inspections;
  for (EngineInventory& inventory : out.engines) {
    inspections.push_back(InspectContainers(api.engines, inventory, for_limits));
    inspections.back().Start(api.scope);
  }
  for (const Async<Status>& inspection : inspections) (void)co_await inspection;
  co_return out;
}

void ReadHostConfig(const Json& host, ContainerInfo* out) {
  out->nano_cpus = AmountIn(host, "NanoCpus");
  const auto period = NumberIn(host, "CpuPeriod");
  if (out->nano_cpus == 0 && period > 0) {
    out->nano_cpus = std::min(AmountIn(host, "CpuQuota", kLargestCpuQuota) * 1'000'000'000 / period,
                              kLargestAmount);
  }
  out->memory = AmountIn(host, "Memory");
  const Json* bindings = FindField(host, "PortBindings");
  if (bindings == nullptr || !bindings->is_object() || !out->ports.empty()) return;
  for (const auto& [port, targets] : bindings->items()) {
    if (!targets.is_array()) continue;
    const std::size_t slash = port.find('/');
    for (const Json& target : targets) {
      // A range like "8000-8010" leaves the choice to the engine.
      const std::string text = TextIn(target, "HostPort");
      int number = 0;
      const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
      if (error != std::errc() || end != text.data() + text.size()) continue;
      out->ports.push_back(
          {TextIn(target, "HostIp"), number, slash == port.npos ? "tcp" : port.substr(slash + 1)});
    }
  }
}

std::string ListedName(const Json& container) {
  for (const std::string& name : StringListIn(container, "Names")) {
    if (name.rfind('/') == 0) return name.substr(1);
  }
  return "";
}

std::string ComposeProjectOf(const Json& object) {
  const Json* labels = FindField(object, "Labels");
  return labels != nullptr ? TextIn(*labels, "com.docker.compose.project") : "";
}

}  // namespace swarm::dockerapi
