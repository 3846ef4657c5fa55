// --publish and its kin: ports as Docker's client writes them.
#include <algorithm>
#include <utility>

#include "cli/errors.h"
#include "compose/ports.h"
#include "output/words.h"
#include "privileges/labels.h"
#include "services/service_flags.h"

namespace swarm::ctl {
namespace {

// "8080:80", or "published=8080,target=80,mode=host", as a Compose file has it.
Result<config::Node> ComposePort(const std::string& text) {
  config::Node out;
  out.place.source = "--publish";
  out.kind = config::Node::Kind::kScalar;
  out.scalar = text;
  if (text.find('=') == std::string::npos) return out;
  out.kind = config::Node::Kind::kMap;
  SWARM_ASSIGN_OR_RETURN(const auto fields, ParseCsv(text));
  for (const std::string& field : fields) {
    const auto equal = field.find('=');
    config::Node value;
    value.place = out.place;
    value.kind = config::Node::Kind::kScalar;
    value.scalar = equal == std::string::npos ? "" : field.substr(equal + 1);
    out.entries.push_back({field.substr(0, equal), out.place, std::move(value)});
  }
  return out;
}

// "80", "80/udp" or "8080:80": what was published may be named with it.
Status Unpublish(const std::string& text, pb::EndpointSpec* endpoint) {
  const auto colon = text.rfind(':');
  const auto parts = Split(colon == std::string::npos ? text : text.substr(colon + 1), '/');
  const auto port = ParseUint(parts[0], 10, 16);
  if (!port.ok()) return Bad("--publish-rm takes the port inside of the tasks: " + text);
  auto* ports = endpoint->mutable_ports();
  const auto end = std::remove_if(ports->begin(), ports->end(), [&](const pb::PortConfig& p) {
    return p.target_port() == *port &&
           (parts.size() == 1 || ToLower(pb::PortConfig::Protocol_Name(p.protocol())) == parts[1]);
  });
  if (end == ports->end()) return Bad("the service does not publish port " + text);
  ports->erase(end, ports->end());
  return Status::Ok();
}

}  // namespace

Status ApplyPublished(const Flags& flags, pb::ServiceSpec* spec) {
  for (const std::string& text : flags.Strings("publish-rm")) {
    SWARM_RETURN_IF_ERROR(Unpublish(text, spec->mutable_endpoint()));
  }
  config::Node ports;
  for (const char* flag : {"publish", "publish-add"}) {
    for (const std::string& text : flags.Strings(flag)) {
      SWARM_ASSIGN_OR_RETURN(ports.items.emplace_back(), ComposePort(text));
    }
  }
  if (ports.items.empty()) return Status::Ok();
  std::vector<std::string> warnings;
  SWARM_ASSIGN_OR_RETURN(const compose::Ports read,
                         compose::ReadPorts(ports, "--publish", &warnings));
  for (const pb::PortConfig& port : read.all) *spec->mutable_endpoint()->add_ports() = port;
  if (!read.address.empty()) {
    const std::string label(privileges::kPublishAddressLabel);
    (*spec->mutable_annotations()->mutable_labels())[label] = read.address;
  }
  return Status::Ok();
}

}  // namespace swarm::ctl
