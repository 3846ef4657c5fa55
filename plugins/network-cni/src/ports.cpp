#include "ports.h"

#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>

#include "privileges/labels.h"

namespace swarm::network_cni {
namespace {

constexpr const char* kCapability = "portMappings";

const char* NameOf(pb::PortConfig::Protocol protocol) {
  if (protocol == pb::PortConfig::UDP) return "udp";
  return protocol == pb::PortConfig::SCTP ? "sctp" : "tcp";
}

// One that no program of the machine uses. 0: there is none.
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
  Json mappings = Json::array();
  for (const pb::PortConfig& port : task.endpoint().ports()) {
    if (port.publish_mode() != pb::PortConfig::HOST) continue;
    const std::uint32_t published =
        port.published_port() != 0 ? port.published_port() : FreePort(port.protocol());
    mappings.push_back({{"hostPort", published},
                        {"containerPort", port.target_port()},
                        {"protocol", NameOf(port.protocol())}});
    if (!labels.publish_address.empty()) mappings.back()["hostIP"] = labels.publish_address;
  }
  if (mappings.empty()) return Status::Ok();
  const auto can = std::find_if(
      attachments->begin(), attachments->end(),
      [](const Attachment& one) { return HasCapability(one.configuration, kCapability); });
  if (can == attachments->end()) {
    return {Code::kFailedPrecondition,
            "the task's networks publish no ports; add {\"type\": \"portmap\", \"capabilities\": "
            "{\"portMappings\": true}} to the plugins of one"};
  }
  can->capabilities[kCapability] = std::move(mappings);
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
      pb::PortConfig& told = *out.add_ports() = port;
      if (published != mapping->end() && published->is_number_unsigned()) {
        told.set_published_port(published->get<std::uint32_t>());
      }
      ++mapping;
    }
  }
  return out;
}

}  // namespace swarm::network_cni
