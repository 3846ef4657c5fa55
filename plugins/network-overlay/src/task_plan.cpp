#include "task_plan.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <sstream>
#include <utility>

#include "addresses.h"
#include "base/strings.h"
#include "conditions/namespace_note.h"
#include "conditions/task_notes.h"
#include "engine_resolver.h"
#include "mesh/ports.h"
#include "model/compose_view.h"
#include "model/namespaces.h"
#include "model/networking.h"
#include "model/service.h"
#include "packet_sizes.h"
#include "privileges/labels.h"
#include "privileges/publish_addresses.h"
#include "swarm/task.h"
#include "switch_names.h"

namespace swarm::network_overlay {
namespace {

constexpr const char* kTunnelIds = "com.docker.network.driver.overlay.vxlanid_list";
constexpr const char* kMtu = "com.docker.network.driver.mtu";
// The command is truncated, because it is searched once for each alias.
constexpr std::size_t kLongestHealthCommand = 4096;

std::string Option(const pb::Driver& driver, const char* key) {
  const auto found = driver.options().find(key);
  return found == driver.options().end() ? "" : found->second;
}

template <class Number>
std::optional<Number> ReadNumber(std::string_view text) {
  Number out = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  if (error != std::errc() || end != text.data() + text.size()) return std::nullopt;
  return out;
}

std::vector<std::uint32_t> TunnelIds(const std::string& list) {
  std::vector<std::uint32_t> out;
  std::istringstream words(list);
  for (std::string word; std::getline(words, word, ',');) {
    if (const auto id = ReadNumber<std::uint32_t>(word)) out.push_back(*id);
  }
  return out;
}

int InnerMtu(const pb::Driver& driver, bool encrypted) {
  const int outer = ReadNumber<int>(Option(driver, kMtu)).value_or(0);
  return MtuInTunnel(outer > 0 ? outer : kEthernetMtu, encrypted, false);
}

bool IsIngress(const pb::Network& network) {
  const pb::Annotations& annotations = network.spec().annotations();
  return network.spec().ingress() || (annotations.name() == "ingress" &&
                                      annotations.labels().contains("com.docker.swarm.internal"));
}

// Returns the network's own IPv6 subnet, or a unique local subnet (RFC 4193) derived from its ID.
Result<base::IpPrefix> Ipv6Subnet(const pb::Network& network) {
  for (const pb::IPAMConfig& config : network.ipam().configs()) {
    const auto subnet = base::IpPrefix::Parse(config.subnet());
    if (!subnet || !subnet->address.ipv6()) continue;
    if (subnet->bits <= kTwinPrefix) return *subnet;
    return Status(Code::kInvalidArgument,
                  "network " + network.spec().annotations().name() + ": the subnet " +
                      config.subnet() +
                      " is too small; create the network with /96 or a larger one, such as /64");
  }
  std::array<std::uint8_t, 16> bytes{0xfd};
  const std::uint64_t hash = HashOf(network.id());
  for (std::size_t i = 1; i < 8; ++i) bytes[i] = static_cast<std::uint8_t>(hash >> (8 * i));
  return base::IpPrefix(base::IpAddress::FromBytes(bytes.data(), true), 64);
}

void AddTwins(PlannedNetwork& planned) {
  Endpoint& endpoint = planned.endpoint;
  endpoint.address6 = Twin(*planned.network.ipv6_subnet, endpoint.address);
  endpoint.virtual_ip6 = Twin(*planned.network.ipv6_subnet, endpoint.virtual_ip);
}

Status CheckPublishAddress(const base::IpAddress& address, bool has_ipv6) {
  if (!address.ipv6() || (has_ipv6 && !address.loopback())) return Status::Ok();
  return {Code::kInvalidArgument,
          "cannot publish ports at " + address.ToString() +
              (address.loopback()
                   ? ", from where the kernel forwards nothing; publish them at 127.0.0.1"
                   : ", because the task has no IPv6; add a network that was created with --ipv6")};
}

Status PlanHostPorts(const pb::Task& task, TaskPlan* out) {
  SWARM_ASSIGN_OR_RETURN(const privileges::Labelled labels, privileges::ReadLabels(task));
  SWARM_ASSIGN_OR_RETURN(
      auto ports, privileges::ResolveAddresses(labels.publish_address, task.endpoint().ports()));
  for (auto& [port, addresses] : ports) {
    if (port.publish_mode() != pb::PortConfig::HOST) continue;
    std::erase_if(addresses,
                  [](const auto& text) { return base::IpAddress::Parse(text)->unspecified(); });
    for (const std::string& text : addresses) {
      SWARM_RETURN_IF_ERROR(CheckPublishAddress(*base::IpAddress::Parse(text), out->ipv6));
    }
    out->host_ports.push_back(port);
    out->host_addresses.push_back(base::Join(addresses, ","));
  }
  return Status::Ok();
}

Endpoint EndpointOf(const ConnectRequest& request, const pb::NetworkAttachment& attachment) {
  const pb::Task& task = request.task;
  Endpoint out;
  out.network = attachment.network().id();
  out.name = TaskName(TaskFromProto(task));
  out.service = task.service_annotations().name();
  out.service_id = task.service_id();
  out.address = WithoutPrefix(attachment.addresses(0));
  for (const auto& virtual_ip : task.endpoint().virtual_ips()) {
    if (virtual_ip.network_id() == out.network) out.virtual_ip = WithoutPrefix(virtual_ip.addr());
  }
  out.task_names = request.names;
  const bool in_project = model::Of(task).Has(option::kProjectNode);
  if (std::string name = model::NameInCompose(task); in_project && !name.empty())
    out.task_names.push_back(std::move(name));
  // Docker Engines read `aliases` only for the tasks of services.
  auto& aliases = task.spec().has_attachment() ? out.task_names : out.aliases;
  aliases.insert(aliases.end(), attachment.aliases().begin(), attachment.aliases().end());
  out.on_swarmd = true;
  // Peers know a task with a fixed address by that address.
  out.calls_as_service = in_project && !model::HasFixedAddress(model::Of(task));
  return out;
}

std::vector<PublishedPort> IngressPorts(const pb::Task& task) {
  std::vector<PublishedPort> out;
  for (const pb::PortConfig& port : task.endpoint().ports()) {
    if (port.publish_mode() != pb::PortConfig::INGRESS) continue;
    out.push_back({port.name(), static_cast<Protocol>(port.protocol()),
                   static_cast<std::uint16_t>(port.target_port()),
                   static_cast<std::uint16_t>(port.published_port())});
  }
  for (const auto& [target, port] : mesh::MeshPortsOf(task.endpoint())) {
    out.push_back({"", Protocol::kTcp, target, port, true});
  }
  return out;
}

bool OfSameStack(const pb::Task& task, const pb::Network& network) {
  const std::string& stack = model::StackOf(task);
  return !stack.empty() && stack == model::StackOf(network);
}

// Whether the task shares the network with containers whose names only their engine knows.
bool HasEngineNames(const pb::NetworkSpec& network) {
  return option::kEngineNetwork.In(network.annotations()) ||
         (network.driver_config().name() == "bridge" && network.annotations().name() != "bridge");
}

// Fills in the machine's DNS settings where the service has none.
pb::ContainerSpec::DNSConfig WithDefaults(pb::ContainerSpec::DNSConfig dns,
                                          const std::string& resolv_conf) {
  pb::ContainerSpec::DNSConfig host;
  std::istringstream lines(resolv_conf);
  for (std::string line; std::getline(lines, line);) {
    std::istringstream words(line);
    std::string key;
    words >> key;
    const bool search = key == "search" || key == "domain";
    if (search) host.clear_search();
    for (std::string word; words >> word && word[0] != '#' && word[0] != ';';) {
      if (search) host.add_search(word);
      if (key == "options") host.add_options(word);
      if (key != "nameserver") continue;
      // A task reaches neither the machine's loopback interface nor, by default, IPv6.
      const auto server = base::IpAddress::Parse(word);
      if (server && !server->ipv6() && !server->loopback() && !server->unspecified()) {
        host.add_nameservers(word);
      }
    }
  }
  if (dns.nameservers().empty()) *dns.mutable_nameservers() = host.nameservers();
  if (dns.search().empty()) *dns.mutable_search() = host.search();
  if (dns.options().empty()) *dns.mutable_options() = host.options();
  return dns;
}

template <class Strings>
std::string Words(const Strings& strings) {
  std::string out;
  for (const std::string& word : strings) out += (out.empty() ? "" : " ") + word;
  return out;
}

// Returns the content of a task's resolv.conf. A task without overlay networks queries the upstream
// servers directly.
std::string ResolvConf(const pb::ContainerSpec::DNSConfig& dns, bool on_overlay) {
  std::string out;
  std::string options = Words(dns.options());
  if (on_overlay) {
    out = "nameserver 127.0.0.11\n";
    if (!options.contains("ndots:")) {
      options += options.empty() ? "ndots:0" : " ndots:0";
    }
  } else {
    for (const std::string& server : dns.nameservers()) out += "nameserver " + server + "\n";
  }
  // A single dot means no search domains.
  const std::string search = Words(dns.search());
  if (!search.empty() && search != ".") out += "search " + search + "\n";
  return options.empty() ? out : out + "options " + options + "\n";
}

// Fails if the task has any network but the predefined `bridge`, which this plugin replaces by its
// own gateway bridge (see switch.h).
Status CheckOnlyBridge(const pb::Task& task) {
  for (const pb::NetworkAttachment& attachment : task.networks()) {
    const pb::NetworkSpec& spec = attachment.network().spec();
    if (spec.annotations().name() == "bridge") continue;
    return {Code::kFailedPrecondition,
            "network " + spec.annotations().name() + " has the driver \"" +
                spec.driver_config().name() +
                "\"; this node connects only overlay networks and the network bridge"};
  }
  return Status::Ok();
}

}  // namespace

// The networks of the task's own stack come first, because another stack may have a service of the
// same name on a shared network.
std::vector<std::string> TaskPlan::SearchOrder() const {
  std::vector<std::string> out;
  for (const bool own : {true, false}) {
    for (const PlannedNetwork& planned : networks) {
      if (planned.of_own_stack == own) out.push_back(planned.network.id);
    }
  }
  return out;
}

// Networks with IPv6 or jumbo frames cannot carry outbound traffic: the switch (see switch.h) has
// no IPv6 address on a network, and its uplink to the host takes no jumbo frames. Tasks on one
// network can disturb each other's traffic, so a network of the task's own stack is preferred.
std::optional<std::size_t> TaskPlan::EgressNetwork() const {
  if (stack.empty() || ipv6 || other_networks) return std::nullopt;
  std::optional<std::size_t> best;
  const auto rank = [this](std::size_t i) {
    return std::pair(networks[i].network.name == gateway_network, networks[i].of_own_stack);
  };
  for (std::size_t i = 0; i < networks.size(); ++i) {
    const OverlayNetwork& network = networks[i].network;
    if (!network.internal && network.subnets.size() == 1 && network.mtu <= kEthernetMtu &&
        (!best || rank(i) > rank(*best)))
      best = i;
  }
  return best;
}

bool HasOverlay(const pb::Task& task) {
  return std::any_of(task.networks().begin(), task.networks().end(),
                     [](const auto& attachment) { return IsOverlay(attachment.network()); });
}

bool IsOverlay(const pb::Network& network) {
  const std::string& made = network.driver_state().name();
  return (made.empty() ? network.spec().driver_config().name() : made) == "overlay";
}

Result<OverlayNetwork> NetworkOf(const pb::Network& network) {
  OverlayNetwork out;
  out.id = network.id();
  out.name = network.spec().annotations().name();
  const pb::Driver& driver = network.driver_state();
  out.encrypted = driver.options().contains("encrypted");
  out.mtu = InnerMtu(driver, out.encrypted);
  out.internal = network.spec().internal();
  out.ingress = IsIngress(network);
  const std::vector<std::uint32_t> ids = TunnelIds(Option(driver, kTunnelIds));
  for (int i = 0; i < network.ipam().configs_size(); ++i) {
    const pb::IPAMConfig& config = network.ipam().configs(i);
    if (IsIpv6(config.subnet())) continue;
    if (out.subnets.size() == ids.size()) break;
    out.subnets.push_back(
        {config.subnet(), WithoutPrefix(config.gateway()), ids[out.subnets.size()]});
  }
  if (out.subnets.empty()) {
    return Status(Code::kInvalidArgument,
                  "network " + out.name + " has no addresses yet; a manager gives them to it");
  }
  if (out.ingress) {
    out.ipv6_subnet = OwnIpv6Subnet();
  } else if (network.spec().ipv6_enabled()) {
    SWARM_ASSIGN_OR_RETURN(out.ipv6_subnet, Ipv6Subnet(network));
  }
  return out;
}

Result<TaskPlan> PlanTask(const ConnectRequest& request, const std::string& host_resolv_conf) {
  const pb::Task& task = request.task;
  TaskPlan out;
  out.task_id = task.id();
  out.service = task.service_annotations().name();
  for (const pb::NetworkAttachment& attachment : task.networks()) {
    if (!IsOverlay(attachment.network())) continue;
    SWARM_ASSIGN_OR_RETURN(OverlayNetwork network, NetworkOf(attachment.network()));
    if (attachment.addresses().empty() || !ParseAddress(WithoutPrefix(attachment.addresses(0)))) {
      return Status(Code::kInvalidArgument,
                    "task " + task.id() + " has no address on network " + network.name);
    }
    PlannedNetwork planned{network, attachment.addresses(0), EndpointOf(request, attachment),
                           OfSameStack(task, attachment.network())};
    if (network.ingress) {
      planned.endpoint.ports = IngressPorts(task);
      out.ingress = std::move(planned);
    } else {
      if (network.ipv6_subnet) {
        AddTwins(planned);
        out.ipv6 = true;
      }
      out.networks.push_back(std::move(planned));
    }
  }
  if (!out.OnOverlay()) SWARM_RETURN_IF_ERROR(CheckOnlyBridge(task));
  if (task.spec().has_attachment()) {
    out.standalone = true;
    out.outside = false;
    out.name_servers = {kEngineResolver};
    return out;
  }
  if (out.ipv6 && out.ingress) AddTwins(*out.ingress);
  for (const pb::PortConfig& port : task.endpoint().ports()) {
    out.sctp |= port.protocol() == pb::PortConfig::SCTP;
  }
  SWARM_RETURN_IF_ERROR(PlanHostPorts(task, &out));
  const pb::ContainerSpec::DNSConfig& dns = task.spec().container().dns_config();
  out.name_servers.assign(dns.nameservers().begin(), dns.nameservers().end());
  // Remove the name server's own address, or it would forward queries to itself.
  std::erase(out.name_servers, "127.0.0.11");
  out.health_command = base::ToLower(
      Words(task.spec().container().healthcheck().test()).substr(0, kLongestHealthCommand));
  out.reachable_while_starting =
      (model::HasHealthCheck(task.spec()) && model::Of(task).Value(option::kMayStartUnhealthy)) ||
      !conditions::NoteOf(task.annotations(), conditions::SlotNote::kAwaitsPorts).empty();
  out.reachable_while_stopping = !model::StackOf(task).empty();
  out.stack = model::StackOf(task);
  out.gateway_network = model::Of(task).Value(option::kGatewayNetwork);
  if (const auto sources = conditions::NamespaceSourcesOf(task);
      sources && sources->at(std::to_underlying(model::Namespace::kNetwork))) {
    // Otherwise the devices belong to a joiner.
    out.leftovers = model::MayChangeNetwork(model::Of(task)) ? TaskPlug::Leftovers::kAll
                                                             : TaskPlug::Leftovers::kInterfaces;
  }
  out.serves_by_joiners = model::MayChangeNetwork(model::Of(task)) &&
                          model::Shares(model::Of(task), model::Namespace::kNetwork);
  // A joiner may be a VPN too.
  out.own_routes =
      model::MayChangeNetwork(model::Of(task)) || model::HasSharedNetwork(model::Of(task));
  const pb::ContainerSpec::DNSConfig complete = WithDefaults(dns, host_resolv_conf);
  out.resolv_conf = ResolvConf(complete, out.OnOverlay());
  out.needs_name_server = !out.OnOverlay() && complete.nameservers().empty();
  // The ingress network is never internal: clients of published ports need their answers.
  out.outside = out.networks.empty() || out.ingress ||
                std::any_of(out.networks.begin(), out.networks.end(),
                            [](const PlannedNetwork& one) { return !one.network.internal; });
  for (const pb::NetworkAttachment& attachment : task.networks()) {
    if (IsOverlay(attachment.network()) || !out.OnOverlay()) continue;
    out.other_networks = true;
    out.outside |= !attachment.network().spec().internal();
    if (!HasEngineNames(attachment.network().spec())) continue;
    // The other servers follow, because an engine forwards no query from an internal network.
    out.name_servers = {kEngineResolver};
    for (const std::string& server : complete.nameservers()) {
      if (server != kEngineResolver) out.name_servers.push_back(server);
    }
  }
  // Move the network for outbound traffic to the front. As in Compose, that traffic then uses eth0,
  // whose address is the one that the task's hostname and its service's name resolve to.
  if (const auto way_out = out.EgressNetwork();
      way_out && model::Of(task).Has(option::kProjectNode)) {
    const auto network = out.networks.begin() + static_cast<std::ptrdiff_t>(*way_out);
    std::rotate(out.networks.begin(), network, network + 1);
  }
  return out;
}

}  // namespace swarm::network_overlay
