#include "task_plan.h"

#include <algorithm>
#include <charconv>
#include <sstream>
#include <utility>

#include "addresses.h"
#include "privileges/labels.h"
#include "swarm/task.h"

namespace swarm::network_overlay {
namespace {

constexpr const char* kTunnelIds = "com.docker.network.driver.overlay.vxlanid_list";
constexpr const char* kMtu = "com.docker.network.driver.mtu";
constexpr int kUsualMtu = 1500;
constexpr int kTunnelBytes = 50;
constexpr int kEncryptionBytes = 26;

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
  const int outer = ReadNumber<int>(Option(driver, kMtu)).value_or(kUsualMtu);
  const int inner = (outer > 0 ? outer : kUsualMtu) - kTunnelBytes;
  return encrypted ? (inner - kEncryptionBytes) / 4 * 4 : inner;
}

bool IsIngress(const pb::Network& network) {
  const pb::Annotations& annotations = network.spec().annotations();
  return network.spec().ingress() || (annotations.name() == "ingress" &&
                                      annotations.labels().contains("com.docker.swarm.internal"));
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
  out.aliases.assign(attachment.aliases().begin(), attachment.aliases().end());
  out.task_names = request.names;
  out.on_swarmd = true;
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
  return out;
}

// The line of the machine's file that begins with `key`, without it.
std::string LineOf(const std::string& resolv_conf, std::string_view key) {
  std::istringstream lines(resolv_conf);
  std::string found;
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with(key) && line.size() > key.size() && line[key.size()] == ' ') {
      found = line.substr(key.size() + 1);
    }
  }
  return found;
}

template <class Strings>
std::string Words(const Strings& strings) {
  std::string out;
  for (const std::string& word : strings) out += (out.empty() ? "" : " ") + word;
  return out;
}

std::string ResolvConf(const pb::ContainerSpec::DNSConfig& dns, const std::string& host) {
  const std::string search = dns.search().empty() ? LineOf(host, "search") : Words(dns.search());
  std::string options = Words(dns.options());
  if (options.find("ndots:") == std::string::npos) {
    options += (options.empty() ? "" : " ") + std::string("ndots:0");
  }
  std::string out = "nameserver 127.0.0.11\n";
  // A single dot means: none.
  if (!search.empty() && search != ".") out += "search " + search + "\n";
  return out + "options " + options + "\n";
}

}  // namespace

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
    // Those of IPv6 do not cross nodes.
    if (config.subnet().find(':') != std::string::npos) continue;
    if (out.subnets.size() == ids.size()) break;
    out.subnets.push_back(
        {config.subnet(), WithoutPrefix(config.gateway()), ids[out.subnets.size()]});
  }
  if (out.subnets.empty()) {
    return Status(Code::kInvalidArgument,
                  "network " + out.name + " has no addresses yet; a manager gives them to it");
  }
  return out;
}

Result<TaskPlan> PlanTask(const ConnectRequest& request, const std::string& host_resolv_conf) {
  const pb::Task& task = request.task;
  TaskPlan out;
  out.task_id = task.id();
  for (const pb::NetworkAttachment& attachment : task.networks()) {
    if (!IsOverlay(attachment.network())) continue;
    SWARM_ASSIGN_OR_RETURN(OverlayNetwork network, NetworkOf(attachment.network()));
    if (attachment.addresses().empty() || !ParseAddress(WithoutPrefix(attachment.addresses(0)))) {
      return Status(Code::kInvalidArgument,
                    "task " + task.id() + " has no address on network " + network.name);
    }
    PlannedNetwork planned{network, attachment.addresses(0), EndpointOf(request, attachment)};
    if (network.ingress) {
      planned.endpoint.ports = IngressPorts(task);
      out.ingress = std::move(planned);
    } else {
      out.networks.push_back(std::move(planned));
    }
  }
  for (const pb::PortConfig& port : task.endpoint().ports()) {
    if (port.publish_mode() == pb::PortConfig::HOST) out.host_ports.push_back(port);
  }
  SWARM_ASSIGN_OR_RETURN(const privileges::Labelled labels, privileges::ReadLabels(task));
  out.publish_address = labels.publish_address;
  const pb::ContainerSpec::DNSConfig& dns = task.spec().container().dns_config();
  out.name_servers.assign(dns.nameservers().begin(), dns.nameservers().end());
  out.resolv_conf = ResolvConf(dns, host_resolv_conf);
  out.outside = out.networks.empty() ||
                std::any_of(out.networks.begin(), out.networks.end(),
                            [](const PlannedNetwork& one) { return !one.network.internal; });
  return out;
}

}  // namespace swarm::network_overlay
