#include "ports.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>

#include "privileges/labels.h"
#include "privileges/publish_addresses.h"

namespace swarm::network_cni {
namespace {

constexpr const char* kCapability = "portMappings";

const char* NameOf(pb::PortConfig::Protocol protocol) {
  if (protocol == pb::PortConfig::UDP) return "udp";
  return protocol == pb::PortConfig::SCTP ? "sctp" : "tcp";
}

// Returns a port that no program on the machine uses, or 0 if there is none.
std::uint32_t FreePort(pb::PortConfig::Protocol protocol) {
  const int type = protocol == pb::PortConfig::UDP ? SOCK_DGRAM : SOCK_STREAM;
  const int any = socket(AF_INET, type | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  socklen_t size = sizeof address;
  const bool found = bind(any, reinterpret_cast<const sockaddr*>(&address), size) == 0 &&
                     getsockname(any, reinterpret_cast<sockaddr*>(&address), &size) == 0;
  if (any >= 0) close(any);
  return found ? ntohs(address.sin_port) : 0;
}

}  // namespace

Status PlanPorts(const pb::Task& task, std::vector<Attachment>* attachments) {
  SWARM_ASSIGN_OR_RETURN(const privileges::Labelled labels, privileges::ReadLabels(task));
  SWARM_ASSIGN_OR_RETURN(const auto ports, privileges::ResolveAddresses(labels.publish_address,
                                                                        task.endpoint().ports()));
  Json mappings = Json::array();
  for (const auto& [port, addresses] : ports) {
    if (port.publish_mode() != pb::PortConfig::HOST) continue;
    const std::uint32_t published =
        port.published_port() != 0 ? port.published_port() : FreePort(port.protocol());
    Json mapping = {{"hostPort", published},
                    {"containerPort", port.target_port()},
                    {"protocol", NameOf(port.protocol())}};
    if (addresses.empty()) mappings.push_back(mapping);
    for (const std::string& address : addresses) {
      mapping["hostIP"] = address;
      mappings.push_back(mapping);
    }
  }
  if (mappings.empty()) return Status::Ok();
  const auto publisher = std::find_if(
      attachments->begin(), attachments->end(),
      [](const Attachment& one) { return HasCapability(one.configuration, kCapability); });
  if (publisher == attachments->end()) {
    return {Code::kFailedPrecondition,
            "the task's networks publish no ports; add {\"type\": \"portmap\", \"capabilities\": "
            "{\"portMappings\": true}} to the plugins of one"};
  }
  publisher->capabilities[kCapability] = std::move(mappings);
  return Status::Ok();
}

pb::PortStatus PortsOf(const pb::Task& task, const std::vector<Attachment>& attachments) {
  pb::PortStatus out;
  for (const Attachment& attachment : attachments) {
    const auto mappings = attachment.capabilities.find(kCapability);
    if (mappings == attachment.capabilities.end() || !mappings->is_array()) continue;
    auto mapping = mappings->begin();
    for (const pb::PortConfig& port : task.endpoint().ports()) {
      if (port.publish_mode() != pb::PortConfig::HOST || mapping == mappings->end()) continue;
      const auto published = mapping->find("hostPort");
      pb::PortConfig& port_status = *out.add_ports() = port;
      if (published != mapping->end() && published->is_number_unsigned()) {
        port_status.set_published_port(published->get<std::uint32_t>());
      }
      // A port has one mapping for each of its addresses.
      const auto same_port = [first = *mapping](const Json& other) {
        return first.is_object() && other.is_object() &&
               first.value("hostPort", Json()) == other.value("hostPort", Json()) &&
               first.value("protocol", Json()) == other.value("protocol", Json());
      };
      mapping = std::find_if_not(std::next(mapping), mappings->end(), same_port);
    }
  }
  return out;
}

}  // namespace swarm::network_cni
