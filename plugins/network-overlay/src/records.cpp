#include "records.h"

#include <algorithm>
#include <utility>

#include "addresses.h"
#include "records.pb.h"
#include "rules_text.h"

namespace swarm::network_overlay {
namespace {

// The limit exceeds what any real task has. It keeps a corrupt record from using much memory.
constexpr int kMostNames = 1024;
constexpr int kMostPorts = 15'000;  // as many as managers let a service publish

bool IsMac(std::string_view text) {
  if (text.size() != 17) return false;
  for (std::size_t i = 0; i < text.size(); ++i) {
    const bool separator = i % 3 == 2;
    if (separator != (text[i] == ':')) return false;
    if (!separator && std::string_view("0123456789abcdefABCDEF").find(text[i]) == text.npos) {
      return false;
    }
  }
  return true;
}

Status InvalidField(const std::string& what, const std::string& value) {
  return {Code::kInvalidArgument, what + " is not valid: \"" + value + "\""};
}

}  // namespace

std::string EncodePeer(const RemotePeer& peer) {
  PeerRecord record;
  record.set_endpoint_ip(peer.address);
  record.set_endpoint_mac(peer.mac);
  record.set_tunnel_endpoint_ip(peer.node);
  record.set_version(peer.version);
  return record.SerializeAsString();
}

Result<RemotePeer> DecodePeer(std::string_view value) {
  PeerRecord record;
  if (!record.ParseFromArray(value.data(), static_cast<int>(value.size()))) {
    return Status(Code::kInvalidArgument, "the record is damaged");
  }
  const bool has_prefix = record.endpoint_ip().contains('/');
  if (!has_prefix || !ParseAddress(WithoutPrefix(record.endpoint_ip()))) {
    return InvalidField("the address", record.endpoint_ip());
  }
  if (!IsMac(record.endpoint_mac())) return InvalidField("the MAC address", record.endpoint_mac());
  const auto node = base::IpAddress::Parse(record.tunnel_endpoint_ip());
  if (!node || node->unspecified() || node->loopback() || node->multicast()) {
    return InvalidField("the node's address", record.tunnel_endpoint_ip());
  }
  return RemotePeer{record.endpoint_ip(), record.endpoint_mac(), record.tunnel_endpoint_ip(),
                    record.version()};
}

std::string EncodeEndpoint(const Endpoint& endpoint) {
  EndpointRecord record;
  record.set_name(endpoint.name);
  record.set_service_name(endpoint.service);
  record.set_service_id(endpoint.service_id);
  record.set_virtual_ip(endpoint.virtual_ip);
  record.set_endpoint_ip(endpoint.address);
  for (const PublishedPort& port : endpoint.ports) {
    PortRecord& out = port.internal ? *record.add_internal_ports() : *record.add_ingress_ports();
    out.set_name(port.name);
    out.set_protocol(static_cast<std::uint32_t>(port.protocol));
    out.set_target_port(port.target);
    out.set_published_port(port.published);
  }
  for (const std::string& alias : endpoint.aliases) record.add_aliases(alias);
  for (const std::string& name : endpoint.task_names) record.add_task_aliases(name);
  record.set_endpoint_ipv6(endpoint.address6);
  record.set_virtual_ipv6(endpoint.virtual_ip6);
  record.set_service_disabled(!endpoint.ready);
  record.set_starting(endpoint.starting);
  record.set_calls_as_service(endpoint.calls_as_service);
  return record.SerializeAsString();
}

Result<Endpoint> DecodeEndpoint(const gossip::Record& from) {
  EndpointRecord record;
  if (!record.ParseFromString(from.value)) {
    return Status(Code::kInvalidArgument, "the record is damaged");
  }
  if (!ParseAddress(record.endpoint_ip())) return InvalidField("the address", record.endpoint_ip());
  if (std::max(record.aliases_size(), record.task_aliases_size()) > kMostNames ||
      std::max(record.ingress_ports_size(), record.internal_ports_size()) > kMostPorts) {
    return Status(Code::kInvalidArgument, "it has more than " + std::to_string(kMostNames) +
                                              " names or " + std::to_string(kMostPorts) + " ports");
  }
  Endpoint out;
  out.id = from.key;
  out.network = from.network;
  out.member = from.owner;
  out.name = record.name();
  out.service = record.service_name();
  out.service_id = record.service_id();
  // Engines write "<nil>" for none.
  if (ParseAddress(record.virtual_ip())) out.virtual_ip = record.virtual_ip();
  out.address = record.endpoint_ip();
  out.address6 = ValidAddress(record.endpoint_ipv6(), true).value_or("");
  out.virtual_ip6 = ValidAddress(record.virtual_ipv6(), true).value_or("");
  const auto add = [&out](const PortRecord& port, bool internal) {
    if (port.protocol() > 2 || port.target_port() > 65535 || port.published_port() > 65535) return;
    out.ports.push_back({port.name(), static_cast<Protocol>(port.protocol()),
                         static_cast<std::uint16_t>(port.target_port()),
                         static_cast<std::uint16_t>(port.published_port()), internal});
  };
  for (const PortRecord& port : record.ingress_ports()) add(port, false);
  for (const PortRecord& port : record.internal_ports()) add(port, true);
  out.aliases.assign(record.aliases().begin(), record.aliases().end());
  out.task_names.assign(record.task_aliases().begin(), record.task_aliases().end());
  out.ready = !record.service_disabled();
  out.starting = record.starting();
  out.calls_as_service = record.calls_as_service();
  return out;
}

}  // namespace swarm::network_overlay
