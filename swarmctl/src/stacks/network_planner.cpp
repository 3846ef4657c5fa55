#include "stacks/network_planner.h"

#include <fmt/core.h>

#include <algorithm>
#include <set>
#include <utility>

#include "base/ip_address.h"
#include "base/strings.h"
#include "constraint/needs.h"
#include "constraint/nodes.h"
#include "model/networking.h"
#include "output/words.h"
#include "peers/peers.h"
#include "service/payload_version.h"
#include "service/validation.h"

namespace swarm::ctl {
namespace {

constexpr std::string_view kOverlayDriver = "overlay";

std::string DriverOfNetworkSpec(const pb::NetworkSpec& spec) {
  return std::string(spec.driver_config().name().empty() ? kOverlayDriver
                                                         : spec.driver_config().name());
}

bool IsEngineNode(const pb::Node& node) { return peers::IsDockerEngine(node.description()); }

bool IsOnNetwork(const pb::ServiceSpec& spec, const std::string& id) {
  return std::ranges::contains(spec.task().networks(), id, &pb::NetworkAttachmentConfig::target);
}

// Removes what deployments add to the settings from the files.
pb::NetworkSpec AsInFiles(pb::NetworkSpec spec) {
  option::kNetworkOf.Erase(spec.mutable_annotations()->mutable_labels());
  for (pb::IPAMConfig& config : *spec.mutable_ipam()->mutable_configs()) {
    auto& reserved = *config.mutable_reserved();
    for (auto one = reserved.begin(); one != reserved.end();)
      one = one->first.starts_with(model::kFixedAddressKey) ? reserved.erase(one) : std::next(one);
  }
  return spec;
}

// Without this, a service that is created earlier could get a later service's fixed address.
void ReserveInNetwork(const std::string& address, pb::NetworkSpec* spec) {
  if (!spec->has_ipam()) return;
  const auto parsed = base::IpAddress::Parse(address);
  for (pb::IPAMConfig& config : *spec->mutable_ipam()->mutable_configs()) {
    const auto subnet = base::IpPrefix::Parse(config.subnet());
    if (parsed && subnet && subnet->Contains(*parsed))
      (*config.mutable_reserved())[std::string(model::kFixedAddressKey) + address] = address;
  }
}

// The executor `docker` joins the engine's network of the same name.
pb::NetworkSpec OnEngine(pb::NetworkSpec spec, std::string_view node_id,
                         const std::string& driver) {
  spec.mutable_driver_config()->set_name(driver);
  option::kEngineNetwork.Set(spec.mutable_annotations()->mutable_labels(), node_id);
  return spec;
}

constexpr std::string_view kBridgeOption = "com.docker.network.bridge.";

// Whether containers and the machine see an overlay as they would see a bridge with this option.
bool IsTrueOfOverlay(const std::string& option, const std::string& value) {
  // Engines accept these spellings of a boolean.
  const std::string word = base::ToLower(value);
  if (option == "enable_icc" || option == "enable_ip_masquerade")
    return word == "true" || word == "t" || word == "1";
  if (option == "default_bridge" || option == "inhibit_ipv4")
    return word == "false" || word == "f" || word == "0";
  if (option.starts_with("gateway_mode_")) return value == "nat";
  return option == "host_binding_ipv4" && value == "0.0.0.0";
}

// Returns what to do instead of a driver option that only a bridge obeys, or "".
std::string_view CureForOption(const std::string& name, const std::string& value) {
  const std::string option = name.substr(name.rfind('.') + 1);
  if (name.starts_with(kBridgeOption) && option == "name")
    return "the machine gets no such interface, so remove it, and change the firewall rules that "
           "name it";
  if (name.starts_with(kBridgeOption) && !IsTrueOfOverlay(option, value))
    return "use `internal`, separate networks, or addresses under `ports`";
  const bool has_effect = name.starts_with("com.docker.network.host_ipv") ||
                          (name == "com.docker.network.container_iface_prefix" && value != "eth");
  return has_effect ? "remove it" : "";
}

}  // namespace

void NetworkPlanner::Refuse(const std::string& where, const std::string& text) {
  plan_.errors.push_back(fmt::format("{}: {}", where, text));
}

void NetworkPlanner::Warn(const std::string& where, const std::string& text) {
  plan_.warnings.push_back(fmt::format("{}: {}", where, text));
}

void NetworkPlanner::PlanNetworks() {
  // Managers compare names without regard to case.
  std::map<std::string, const pb::Network*> by_name;
  for (const pb::Network& network : state_.networks.networks()) {
    by_name[ToLower(NameOf(network))] = &network;
    names_[network.id()] = NameOf(network);
    facts_.network_drivers[network.id()] = constraint::DriverOf(network);
  }
  // The stack's own networks come first, because an external key may name one of them.
  for (const bool external : {false, true}) {
    for (const auto& [key, network] : stack_.networks) {
      const std::string& name = network.spec.annotations().name();
      if (network.external != external || choices_.contains(name)) continue;
      const std::string where = fmt::format("{}: networks.{}", network.place, key);
      const pb::Network* stored = by_name[ToLower(name)];
      if (external) {
        PlanExternal(where, stored, name);
      } else {
        PlanOwn(where, stored, network.spec);
      }
    }
  }
}

void NetworkPlanner::PlanExternal(const std::string& where, const pb::Network* stored,
                                  const std::string& name) {
  if (stored != nullptr) return Use(name, *stored);
  if (const EngineNetwork* found = FindOnEngine(where, name, false)) {
    pb::NetworkSpec spec;
    spec.mutable_annotations()->set_name(name);
    spec.set_internal(found->network.internal());
    return Create(where, OnEngine(std::move(spec), found->node_id, found->network.driver()));
  }
  Refuse(where, fmt::format("network {0} is external and does not exist; create it first. If it "
                            "exists, a deployer needs the permission network:{0}",
                            name));
}

void NetworkPlanner::PlanOwn(const std::string& where, const pb::Network* stored,
                             const pb::NetworkSpec& in_files) {
  const std::string& name = in_files.annotations().name();
  if (stored == nullptr) {
    const EngineNetwork* found = FindOnEngine(where, name, true);
    if (found == nullptr) return Create(where, ForCluster(where, in_files));
    if (found->network.internal() != in_files.internal()) {
      Refuse(where,
             fmt::format("network {} has to be created again, because `internal` changes, but "
                         "the container {} uses it; change it under Compose first",
                         name, found->network.strangers(0)));
    }
    return Create(where, OnEngine(in_files, found->node_id, found->network.driver()));
  }
  Use(name, *stored);
  if (model::StackOf(*stored) != stack_.name) {
    if (in_files.internal() && !stored->spec().internal()) {
      return Refuse(
          where, fmt::format("network {} is not internal, and belongs to {}; choose another `name`",
                             name, OwnerText(*stored)));
    }
    return Warn(where, fmt::format("network {} belongs to {}, and is used as it is; mark it with "
                                   "`external: true`",
                                   NameOf(*stored), OwnerText(*stored)));
  }
  const auto engine_node = option::kEngineNetwork.In(stored->spec().annotations());
  const std::string driver = DriverOfNetworkSpec(stored->spec());
  // A bridge that was created while no node had overlay networks stays a bridge.
  pb::NetworkSpec wanted = engine_node          ? OnEngine(in_files, *engine_node, driver)
                           : driver == "bridge" ? in_files
                                                : ForCluster(where, in_files);
  if (const std::string why = WhyUnfit(*stored, wanted); !why.empty())
    Replace(where, *stored, std::move(wanted), why);
}

std::map<std::string, std::string> NetworkPlanner::FixedAddressesOn(const std::string& name) const {
  std::map<std::string, std::string> out;
  for (const auto& [key, service] : stack_.services) {
    for (const pb::NetworkAttachmentConfig& use : service.spec.task().networks()) {
      if (use.target() == name && !use.addresses().empty())
        out[use.addresses(0)] = service.spec.annotations().name();
    }
  }
  return out;
}

std::string NetworkPlanner::WhyUnfit(const pb::Network& stored,
                                     const pb::NetworkSpec& wanted) const {
  const auto changes = rollout::DiffNetworks(AsInFiles(stored.spec()), AsInFiles(wanted));
  if (!changes.empty()) return ChangesText(changes);
  if (DriverOfNetworkSpec(wanted) != kOverlayDriver) return "";
  for (const auto& [address, service] : FixedAddressesOn(wanted.annotations().name())) {
    const auto [first, last] = state_.network_facts.holders.equal_range({stored.id(), address});
    if (std::any_of(first, last, [&service](const auto& one) { return one.second != service; }))
      return fmt::format("service {} needs the address {}, which is in use", service, address);
  }
  return "";
}

void NetworkPlanner::Replace(const std::string& where, const pb::Network& old,
                             pb::NetworkSpec wanted, const std::string& why) {
  const std::string name = wanted.annotations().name();
  const auto engine_leads = [](const pb::Node& node) {
    return node.manager_status().leader() && IsEngineNode(node);
  };
  // A Docker Engine cannot have two local networks of one name while the services move.
  const bool is_local = DriverOfNetworkSpec(old.spec()) != kOverlayDriver &&
                        DriverOfNetworkSpec(wanted) != kOverlayDriver;
  if (is_local || std::ranges::any_of(facts_.nodes, engine_leads)) {
    return Refuse(where,
                  fmt::format("network {} has to be created again ({}), but {}; give it another "
                              "`name`, or remove the stack and deploy it again",
                              name, why,
                              is_local ? "it is a network of a Docker Engine"
                                       : "a Docker Engine leads the cluster"));
  }
  replacements_.push_back({where, &old, why});
  plan_.notes.push_back(
      fmt::format("network {} is created again, and its services move to it ({})", name, why));
  // An interrupted deployment or a rollback may have left a version that fits.
  std::set<std::string> ids;
  const pb::Network* fitting = nullptr;
  for (const pb::Network& other : state_.networks.networks()) {
    if (model::LineageOf(other.spec()) != model::LineageOf(old.spec())) continue;
    ids.insert(other.id());
    if (WhyUnfit(other, wanted).empty()) fitting = &other;
  }
  if (fitting != nullptr) {
    Use(name, *fitting);
  } else {
    option::kNetworkOf.Set(wanted.mutable_annotations()->mutable_labels(), name);
    wanted.mutable_annotations()->set_name(
        services::NameOfVersion(name, Join(std::vector(ids.begin(), ids.end()), " ")));
    Create(where, std::move(wanted));
  }
  names_[choices_[name].id] = name + " (new)";
}

void NetworkPlanner::Use(const std::string& name, const pb::Network& network) {
  choices_[name] = {
      network.id(), DriverOfNetworkSpec(network.spec()),
      std::string(option::kEngineNetwork.In(network.spec().annotations()).value_or(""))};
}

void NetworkPlanner::Create(const std::string& where, pb::NetworkSpec spec) {
  const std::string name = model::NameInStack(spec);
  if (DriverOfNetworkSpec(spec) == kOverlayDriver) {
    for (const auto& [address, service] : FixedAddressesOn(name)) ReserveInNetwork(address, &spec);
  }
  pb::Network network;
  network.set_id(PlaceholderId("network", spec.annotations().name()));
  *network.mutable_spec() = spec;
  Use(name, network);
  const std::string driver = constraint::DriverOf(network);
  names_[network.id()] = name;
  facts_.network_drivers[network.id()] = driver;
  // A manager that is a Docker Engine accepts the drivers that engines have as plugins.
  const auto has_driver = [&driver](const pb::Node& node) {
    return constraint::HasPlugin(node, "Network", driver);
  };
  if (std::ranges::any_of(facts_.nodes, has_driver)) network.mutable_spec()->clear_driver_config();
  if (spec.has_ipam()) network.mutable_spec()->mutable_ipam()->clear_driver();
  if (const Status bad = services::CheckNetworkSpec(network.spec()); !bad.ok())
    Refuse(where, fmt::format("network {}: {}", name, bad.message()));
  if (const std::string& node = choices_[name].engine_node; !node.empty()) {
    plan_.notes.push_back(fmt::format(
        "network {} is the one in the Docker Engine of node {}, so its services run on that node",
        name, names_.contains(node) ? names_[node] : node));
  }
  plan_.networks.push_back({where, std::move(spec)});
}

// With `only_shared`, finds only a network on which other containers expect the project's services.
const EngineNetwork* NetworkPlanner::FindOnEngine(const std::string& where, const std::string& name,
                                                  bool only_shared) {
  const auto all = state_.network_facts.on_engines.find(name);
  if (all == state_.network_facts.on_engines.end()) return nullptr;
  std::vector<const EngineNetwork*> found;
  for (const EngineNetwork& one : all->second) {
    if (!only_shared || !one.network.strangers().empty()) found.push_back(&one);
  }
  if (std::ranges::any_of(found, &EngineNetwork::ran_project))
    std::erase_if(found, [](const EngineNetwork* one) { return !one->ran_project; });
  if (found.size() > 1) {
    Refuse(where,
           fmt::format("the Docker Engines of several nodes have a network {0}. Run `swarmctl "
                       "network create --name {0} --driver {1}`, mark the network with "
                       "`external: true`, and choose the node with the label swarm.machine",
                       name, found.front()->network.driver()));
  }
  return found.empty() ? nullptr : found.front();
}

// Turns a bridge network into an overlay network. Under Compose, a bridge network connects all its
// services, and across nodes only an overlay does that. If no node supports overlays, this function
// keeps the driver and warns.
pb::NetworkSpec NetworkPlanner::ForCluster(const std::string& where, pb::NetworkSpec spec) {
  if (DriverOfNetworkSpec(spec) == kOverlayDriver) CheckOverlayOptions(where, spec);
  if (spec.driver_config().name() != "bridge") return spec;
  const auto lacks_overlay = [](const pb::Node& node) {
    return node.has_description() && !constraint::HasPlugin(node, "Network", "overlay");
  };
  if (!facts_.nodes.empty() && std::ranges::all_of(facts_.nodes, lacks_overlay)) {
    Warn(where,
         "the driver bridge connects containers only within one Docker Engine, and does not work "
         "with the executor oci; use overlay");
    return spec;
  }
  spec.mutable_driver_config()->set_name("overlay");
  CheckOverlayOptions(where, spec);
  auto& options = *spec.mutable_driver_config()->mutable_options();
  for (auto one = options.begin(); one != options.end();)
    one = one->first.starts_with(kBridgeOption) ? options.erase(one) : std::next(one);
  return spec;
}

// Under Compose, a network without a driver is a bridge too.
void NetworkPlanner::CheckOverlayOptions(const std::string& where, const pb::NetworkSpec& spec) {
  const auto& given = spec.driver_config().options();
  for (const auto& [name, value] : std::map<std::string, std::string>(given.begin(), given.end())) {
    if (const std::string_view cure = CureForOption(name, value); !cure.empty()) {
      Refuse(where,
             fmt::format("{} cannot work, because the network is an overlay in a cluster; {}", name,
                         cure));
    }
  }
}

void NetworkPlanner::Link(ServiceStep* step) {
  pb::TaskSpec& task = *step->spec.mutable_task();
  const bool only_swarmd =
      !facts_.nodes.empty() && std::ranges::none_of(facts_.nodes, IsEngineNode);
  std::vector<std::string> engine_networks;
  for (pb::NetworkAttachmentConfig& use : *task.mutable_networks()) {
    const auto found = choices_.find(use.target());
    if (found == choices_.end()) continue;
    const auto& [name, choice] = *found;
    use.set_target(choice.id);
    if (choice.driver != kOverlayDriver) {
      engine_networks.push_back(name);
    } else if (only_swarmd && !use.driver_attachment_opts().empty()) {
      Refuse(step->where, fmt::format("the overlay network {} takes no driver_opts from a service; "
                                      "remove them, and use sysctls for an interface's settings",
                                      name));
    }
    const std::string constraint = "node.id==" + choice.engine_node;
    if (!choice.engine_node.empty() &&
        !std::ranges::contains(task.placement().constraints(), constraint))
      task.mutable_placement()->add_constraints(constraint);
  }
  CheckGateway(engine_networks, step);
}

// A Docker Engine sets the default route of a container that is on any of its own networks.
void NetworkPlanner::CheckGateway(const std::vector<std::string>& engine_networks,
                                  ServiceStep* step) {
  const auto gateway = model::Of(step->spec).Get(option::kGatewayNetwork);
  if (!gateway || engine_networks.empty() ||
      (engine_networks.size() == 1 && engine_networks.front() == *gateway))
    return;
  Refuse(step->where,
         fmt::format("gw_priority cannot choose the network {}, because the Docker Engine sets the "
                     "default route of a service on {}; remove gw_priority",
                     *gateway, Join(engine_networks, " and ")));
}

void NetworkPlanner::Finish() {
  std::set<const pb::Service*> moved(plan_.orphans.begin(), plan_.orphans.end());
  for (const ServiceStep& step : plan_.services) moved.insert(step.stored);
  for (const Replacement& one : replacements_) {
    for (const pb::Service& service : state_.services.services()) {
      if (moved.contains(&service) || model::Of(service).IsOneOff() ||
          !IsOnNetwork(service.spec(), one.old->id()))
        continue;
      const bool is_own = model::StackOf(service) == stack_.name;
      Refuse(one.where,
             fmt::format("network {} has to be created again ({}), but service {} uses it {}",
                         NameOf(*one.old), one.why, NameOf(service),
                         is_own ? "and is not part of this deployment; deploy all of the stack's "
                                  "files and profiles together"
                                : "from outside the stack; detach that first, or give the network "
                                  "another `name`"));
      break;
    }
  }
  for (const pb::Network& network : state_.networks.networks()) {
    const auto uses = [&id = network.id()](const pb::Service& service) {
      return IsOnNetwork(service.spec(), id) || IsOnNetwork(service.previous_spec(), id);
    };
    const auto is_chosen = [&network](const auto& one) { return one.second.id == network.id(); };
    if (model::IsSpare(network.spec()) && model::StackOf(network) == stack_.name &&
        std::ranges::none_of(choices_, is_chosen) &&
        std::ranges::none_of(state_.services.services(), uses))
      plan_.obsolete_networks.push_back(&network);
  }
}

}  // namespace swarm::ctl
