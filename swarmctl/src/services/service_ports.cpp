// --publish and related flags, with ports in the syntax of Docker's client.
#include <algorithm>
#include <utility>

#include "cli/errors.h"
#include "compose/long_form.h"
#include "convert/ports.h"
#include "model/options.h"
#include "output/words.h"
#include "privileges/publish_addresses.h"
#include "services/service_flags.h"

namespace swarm::ctl {
namespace {

// Converts "8080:80" or "published=8080,target=80,mode=host" to a port of a Compose file.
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

// Removes the ports with this target port. `text` is "80", "80/udp" or "8080:80". In the last form,
// the published port 8080 is ignored.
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

// Adds ports, and updates the label with their addresses. The service's existing ports keep their
// addresses.
Status AddPublished(const std::vector<privileges::AddressedPort>& added, pb::ServiceSpec* spec) {
  option::Labels* labels = spec->mutable_annotations()->mutable_labels();
  const std::string_view value = option::kPublishAddress.In(spec->annotations()).value_or("");
  SWARM_ASSIGN_OR_RETURN(auto all, privileges::ResolveAddresses(value, spec->endpoint().ports()));
  all.insert(all.end(), added.begin(), added.end());
  for (const auto& one : added) *spec->mutable_endpoint()->add_ports() = one.port;
  // If the label is a single address, it also applies to new ports that name no address.
  if (!value.contains('=') && privileges::FormatAddresses(added).empty()) return Status::Ok();
  option::kPublishAddress.Erase(labels);
  if (const std::string text = privileges::FormatAddresses(all); !text.empty())
    option::kPublishAddress.Set(labels, text);
  return Status::Ok();
}

}  // namespace

Status ApplyPublished(const Flags& flags, pb::ServiceSpec* spec) {
  for (const std::string& text : flags.Strings("publish-rm")) {
    SWARM_RETURN_IF_ERROR(Unpublish(text, spec->mutable_endpoint()));
  }
  config::Node ports;
  ports.kind = config::Node::Kind::kList;
  ports.place.source = "--publish";
  for (const char* flag : {"publish", "publish-add"}) {
    for (const std::string& text : flags.Strings(flag)) {
      SWARM_ASSIGN_OR_RETURN(ports.items.emplace_back(), ComposePort(text));
    }
  }
  if (ports.items.empty()) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const config::Node checked, compose::LongPorts(ports, "--publish"));
  SWARM_ASSIGN_OR_RETURN(const auto added, convert::ToPorts(convert::Fields(checked), 0));
  return AddPublished(added, spec);
}

}  // namespace swarm::ctl
