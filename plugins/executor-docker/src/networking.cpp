#include "networking.h"

#include <utility>

#include "names.h"

namespace swarm::executor_docker {
namespace {

using nlohmann::json;

constexpr const char* kOverlay = "overlay";

// For networks of a single node the cluster stores an empty state: then the specification counts.
pb::Driver DriverOf(const pb::Network& network) {
  const pb::Driver& wanted = network.spec().driver_config();
  if (!network.has_driver_state()) return wanted;
  pb::Driver out = network.driver_state();
  if (out.options().empty()) *out.mutable_options() = wanted.options();
  return out;
}

pb::IPAMOptions IpamOf(const pb::Network& network) {
  const pb::IPAMOptions& wanted = network.spec().ipam();
  pb::IPAMOptions out = network.ipam();
  if (out.configs().empty()) *out.mutable_configs() = wanted.configs();
  // The managers choose an overlay's addresses, and its reserved ones include those of tasks.
  if (DriverOf(network).name() == kOverlay) {
    for (pb::IPAMConfig& config : *out.mutable_configs()) config.clear_reserved();
  }
  if (out.driver().name().empty()) out.mutable_driver()->set_name(wanted.driver().name());
  if (out.driver().options().empty()) {
    *out.mutable_driver()->mutable_options() = wanted.driver().options();
  }
  return out;
}

// Null when the engine is to choose everything.
json Ipam(const pb::IPAMOptions& ipam) {
  const pb::Driver& driver = ipam.driver();
  if (driver.name().empty() && driver.options().empty() && ipam.configs().empty()) return nullptr;
  json out = {{"Driver", driver.name().empty() ? "default" : driver.name()}};
  for (const auto& [key, value] : ipam.driver().options()) out["Options"][key] = value;
  for (const pb::IPAMConfig& config : ipam.configs()) {
    json entry = json::object();
    if (!config.subnet().empty()) entry["Subnet"] = config.subnet();
    if (!config.range().empty()) entry["IPRange"] = config.range();
    if (!config.gateway().empty()) entry["Gateway"] = config.gateway();
    for (const auto& [name, address] : config.reserved())
      entry["AuxiliaryAddresses"][name] = address;
    out["Config"].push_back(std::move(entry));
  }
  return out;
}

json CreateNetworkBody(const pb::Network& network, const std::string& node_id) {
  const pb::NetworkSpec& spec = network.spec();
  const pb::Driver driver = DriverOf(network);
  if (driver.name().empty()) return nullptr;
  json body = {{"Name", spec.annotations().name()},
               {"CheckDuplicate", true},
               {"Driver", driver.name()},
               {"Labels", json::object()}};
  for (const auto& [key, value] : driver.options()) body["Options"][key] = value;
  for (const auto& [key, value] : spec.annotations().labels()) body["Labels"][key] = value;
  if (spec.internal()) body["Internal"] = true;
  // To the engine our containers are none of its swarm's tasks, and only an attachable overlay
  // network takes such.
  if (spec.attachable() || driver.name() == kOverlay) body["Attachable"] = true;
  if (spec.ipv6_enabled()) body["EnableIPv6"] = true;
  if (json ipam = Ipam(IpamOf(network)); !ipam.is_null()) body["IPAM"] = std::move(ipam);
  if (!spec.network().empty()) {
    // The engine refuses a label of ours beside it.
    body["ConfigFrom"] = {{"Network", spec.network()}};
    return body;
  }
  body["Labels"][std::string(kLabelNetworkId)] = network.id();
  body["Labels"][std::string(kLabelNodeId)] = node_id;
  return body;
}

// The last address of each kind counts.
json Addresses(const pb::NetworkAttachment& attachment) {
  json out = json::object();
  for (const std::string& address : attachment.addresses()) {
    const std::string plain = address.substr(0, address.find('/'));
    const bool six = plain.find(':') != std::string::npos;
    if (!plain.empty()) out[six ? "IPv6Address" : "IPv4Address"] = plain;
  }
  return out;
}

// The engine resolves these within the network; a service's name leads to all its tasks here.
void AddAliases(const pb::Task& task, const pb::NetworkAttachment& attachment, json* endpoint) {
  json& aliases = (*endpoint)["Aliases"];
  aliases = json::array();
  for (const std::string& alias : attachment.aliases()) aliases.push_back(alias);
  const std::string& service = task.service_annotations().name();
  if (service.empty()) return;
  aliases.push_back(service);
  aliases.push_back("tasks." + service);
}

json Endpoint(const pb::Task& task, const pb::NetworkAttachment& attachment, bool predefined) {
  json out = json::object();
  json addresses = Addresses(attachment);
  if (!addresses.empty()) out["IPAMConfig"] = std::move(addresses);
  for (const auto& [key, value] : attachment.driver_attachment_opts()) {
    out["DriverOpts"][key] = value;
  }
  // The networks that come with an engine have no name service.
  if (!predefined) AddAliases(task, attachment, &out);
  return out;
}

}  // namespace

bool IsIngress(const pb::Network& network) {
  const pb::Annotations& annotations = network.spec().annotations();
  return network.spec().ingress() || (annotations.name() == "ingress" &&
                                      annotations.labels().contains("com.docker.swarm.internal"));
}

std::vector<TaskNetwork> NetworksOf(const pb::Task& task) {
  std::vector<TaskNetwork> out;
  for (const pb::NetworkAttachment& attachment : task.networks()) {
    const pb::Network& network = attachment.network();
    // Ports of the whole cluster are not served here.
    if (IsIngress(network)) continue;
    TaskNetwork one;
    one.name = network.spec().annotations().name();
    one.id = network.id();
    one.unmarked = !network.spec().network().empty();
    const auto& labels = network.spec().annotations().labels();
    const auto label = labels.find(std::string(kLabelPredefined));
    one.predefined = label != labels.end() && label->second == "true";
    if (!one.predefined) one.create = CreateNetworkBody(network, task.node_id());
    one.endpoint = Endpoint(task, attachment, one.predefined);
    out.push_back(std::move(one));
  }
  return out;
}

std::vector<TaskNetwork> NetworksBeside(const TaskNetworks& node, const pb::Task& task) {
  pb::Task rest = task;
  rest.clear_networks();
  for (const pb::NetworkAttachment& attachment : task.networks()) {
    pb::Task alone;
    *alone.add_networks() = attachment;
    if (!node.Carries(alone)) *rest.add_networks() = attachment;
  }
  return NetworksOf(rest);
}

void AddFirstNetwork(const std::vector<TaskNetwork>& networks, json* body) {
  if (networks.empty()) return;
  const TaskNetwork& first = networks.front();
  (*body)["HostConfig"]["NetworkMode"] = first.name;
  // Podman knows the predefined ones as a mode only.
  if (first.predefined && first.endpoint.empty()) return;
  (*body)["NetworkingConfig"]["EndpointsConfig"][first.name] = first.endpoint;
}

}  // namespace swarm::executor_docker
