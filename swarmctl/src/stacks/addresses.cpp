#include "stacks/addresses.h"

#include <absl/strings/str_cat.h>

#include <vector>

#include "domains/label.h"
#include "model/service.h"
#include "output/listing.h"
#include "output/words.h"
#include "privileges/publish_addresses.h"
#include "stacks/cluster_state.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// Returns the IP address of the leader, or "" if the caller may not list nodes.
std::string HostOfLeader(Client& client) {
  pb::ListNodesRequest request;
  request.mutable_filters()->add_roles(pb::MANAGER);
  const auto found = client.Call(pb::Control::kListNodes, request);
  if (!found.ok()) return "";
  for (const pb::Node& node : found->nodes()) {
    const std::string& address = node.manager_status().addr();
    if (node.manager_status().leader()) return address.substr(0, address.rfind(':'));
  }
  return "";
}

// Returns texts such as "8080" and "53/udp". The endpoint also has the ports that the managers
// chose.
std::vector<std::string> PortsOf(const pb::Service& service, pb::PortConfig::PublishMode mode) {
  const auto& wanted = service.spec().endpoint().ports();
  const bool is_allocated = service.endpoint().spec().SerializeAsString() ==
                            service.spec().endpoint().SerializeAsString();
  std::vector<std::string> out;
  for (const pb::PortConfig& port : is_allocated ? service.endpoint().ports() : wanted) {
    if (port.publish_mode() != mode || port.published_port() == 0) continue;
    out.push_back(
        absl::StrCat(port.published_port(),
                     port.protocol() == pb::PortConfig::TCP
                         ? ""
                         : "/" + ToLower(pb::PortConfig::Protocol_Name(port.protocol()))));
  }
  return out;
}

std::string PortList(std::vector<std::string> ports) {
  constexpr std::size_t kMostPorts = 5;
  const std::size_t count = ports.size();
  if (count > kMostPorts) ports.resize(kMostPorts);
  return absl::StrCat(count == 1 ? "port " : "ports ", Join(ports, ", "),
                      count > kMostPorts ? absl::StrCat(" and ", count - kMostPorts, " more") : "");
}

// Returns the addresses to which a label restricts the service's ports in mode host, such as
// "127.0.0.1", or "127.0.0.1:8080, 10.0.0.1:53" if the ports differ. Returns "" without that label.
std::string PublishAddressesOf(const pb::ServiceSpec& spec) {
  const std::string* value = model::Of(spec).TextOf(option::kPublishAddress);
  if (value == nullptr) return "";
  const auto bracketed = [](const std::string& address) {
    return !address.contains(':') ? address : "[" + address + "]";
  };
  if (!value->contains('=')) return bracketed(*value);
  const auto ports = privileges::ResolveAddresses(*value, spec.endpoint().ports());
  if (!ports.ok()) return "";
  std::vector<std::string> out;
  for (auto [port, addresses] : *ports) {
    if (port.publish_mode() != pb::PortConfig::HOST || port.published_port() == 0) continue;
    if (addresses.empty()) addresses.emplace_back("0.0.0.0");
    for (const std::string& address : addresses)
      out.push_back(absl::StrCat(bracketed(address), ":", port.published_port()));
  }
  return Join(out, ", ");
}

}  // namespace

void PrintAddresses(Invocation& run, const std::string& stack) {
  auto found = ServicesOf(run.client, stack);
  if (!found.ok()) return;
  SortByName(found->mutable_services());
  std::string manager;
  for (const pb::Service& service : found->services()) {
    const pb::ServiceSpec& spec = service.spec();
    const auto say = [&](const std::string& text) {
      run.out += Escaped(absl::StrCat("service ", NameOf(service), " ", text)) + "\n";
    };
    for (const domains::Route& route : domains::RoutesOf(spec))
      say("has the address " + domains::UrlOf(route));
    if (spec.has_replicated() && spec.replicated().replicas() == 0) continue;
    for (const auto mode : {pb::PortConfig::INGRESS, pb::PortConfig::HOST}) {
      const std::vector<std::string> ports = PortsOf(service, mode);
      if (ports.empty()) continue;
      const bool everywhere = mode == pb::PortConfig::INGRESS;
      const std::string host = everywhere ? "" : PublishAddressesOf(spec);
      if (everywhere && manager.empty()) manager = HostOfLeader(run.client);
      const std::string example = !host.empty() ? absl::StrCat(", only at ", host)
                                  : everywhere && !manager.empty()
                                      ? absl::StrCat(", such as ", manager, ":", ports.front())
                                      : "";
      say(absl::StrCat("is published on ", PortList(ports),
                       everywhere ? " of every node" : " of the nodes that run it", example));
    }
  }
}

}  // namespace swarm::ctl
