#include "compose/ports.h"

#include <algorithm>
#include <set>

#include "base/strings.h"
#include "cli/flags.h"
#include "cli/ip_ranges.h"
#include "compose/map_reader.h"
#include "output/words.h"

namespace swarm::ctl::compose {
namespace {

using config::Node;

constexpr const char* kForm = " is no port; write it as 80, 8080:80 or 127.0.0.1:8080:80/udp";

// "80", or "80-82".
struct Range {
  std::uint32_t first = 0;
  std::uint32_t last = 0;
  std::uint32_t size() const { return last - first + 1; }
};

bool ReadRange(const std::string& text, Range* out) {
  const std::size_t dash = text.find('-');
  const auto first = ParseUint(text.substr(0, dash), 10, 16);
  const auto last = dash == text.npos ? first : ParseUint(text.substr(dash + 1), 10, 16);
  if (!first.ok() || !last.ok() || *first == 0 || *last < *first) return false;
  *out = {static_cast<std::uint32_t>(*first), static_cast<std::uint32_t>(*last)};
  return true;
}

// The first port of "80" or "80-82" that is too large, as it is written; or nothing.
std::string PortAboveRange(const std::string& text) {
  for (const std::string& port : Split(text, '-')) {
    const bool number = !port.empty() && port.find_first_not_of("0123456789") == port.npos;
    if (number && !ParseUint(port, 10, 16).ok()) return port;
  }
  return "";
}

bool ReadProtocol(const std::string& text, pb::PortConfig* port) {
  const std::string upper = text.empty() ? "TCP" : base::ToUpper(text);
  pb::PortConfig::Protocol protocol{};
  if (!pb::PortConfig::Protocol_Parse(upper, &protocol)) return false;
  port->set_protocol(protocol);
  return true;
}

struct One {
  std::vector<pb::PortConfig> ports;
  std::string address;
};

Result<One> Spread(const Node& node, const pb::PortConfig& like, const std::string& target,
                   const std::string& published, std::string address) {
  for (const std::string& port : {PortAboveRange(published), PortAboveRange(target)}) {
    if (!port.empty()) return Wrong(node, "port " + port + " is above 65535, the highest port");
  }
  Range inside;
  Range outside;
  const bool good = ReadRange(target, &inside) &&
                    (published.empty() || ReadRange(published, &outside)) &&
                    (published.empty() || outside.size() == inside.size());
  if (!good) {
    const bool map = node.kind == Node::Kind::kMap;
    const std::string both = published.empty() ? target : published + ":" + target;
    return Wrong(node, (map ? "\"" + both + "\"" : Describe(node)) + kForm);
  }
  if (!address.empty() && !IsIp(address)) return Wrong(node, address + " is no IP address");
  One out;
  out.address = std::move(address);
  // Every address, and so as if there were none.
  if (out.address == "0.0.0.0" || out.address == "::") out.address.clear();
  for (std::uint32_t i = 0; i < inside.size(); ++i) {
    pb::PortConfig port = like;
    port.set_target_port(inside.first + i);
    if (!published.empty()) port.set_published_port(outside.first + i);
    out.ports.push_back(std::move(port));
  }
  return out;
}

Result<One> ReadText(const Node& node) {
  const std::size_t slash = node.scalar.find('/');
  std::string text = node.scalar.substr(0, slash);
  pb::PortConfig like;
  like.set_publish_mode(pb::PortConfig::INGRESS);
  const std::string protocol = slash == text.npos ? "" : node.scalar.substr(slash + 1);
  if (!ReadProtocol(slash == std::string::npos ? "" : protocol, &like)) {
    return Wrong(node, protocol + " is none of tcp, udp and sctp");
  }
  const std::size_t last = text.rfind(':');
  if (last == text.npos) return Spread(node, like, text, "", "");
  const std::string target = text.substr(last + 1);
  text.resize(last);
  const std::size_t before = text.rfind(':');
  if (before == text.npos) return Spread(node, like, target, text, "");
  std::string address = text.substr(0, before);
  if (address.starts_with('[') && address.ends_with(']')) {
    address = address.substr(1, address.size() - 2);
  }
  return Spread(node, like, target, text.substr(before + 1), std::move(address));
}

Result<One> ReadMap(const Node& node, const std::string& what, std::vector<std::string>* warnings) {
  MapReader map(&node, what);
  std::string target;
  std::string published;
  std::string protocol;
  std::string mode;
  std::string address;
  pb::PortConfig like;
  SWARM_RETURN_IF_ERROR(map.Text("target", &target));
  SWARM_RETURN_IF_ERROR(map.Text("published", &published));
  SWARM_RETURN_IF_ERROR(map.Text("protocol", &protocol));
  SWARM_RETURN_IF_ERROR(map.Text("mode", &mode));
  SWARM_RETURN_IF_ERROR(map.Text("host_ip", &address));
  SWARM_RETURN_IF_ERROR(map.Text("name", like.mutable_name()));
  SWARM_RETURN_IF_ERROR(map.Finish({"app_protocol"}, warnings));
  if (!ReadProtocol(protocol, &like)) {
    return Wrong(node, protocol + " is none of tcp, udp and sctp");
  }
  if (!mode.empty() && mode != "host" && mode != "ingress") {
    return Wrong(node, what + ".mode is host or ingress, not " + mode);
  }
  like.set_publish_mode(mode == "host" ? pb::PortConfig::HOST : pb::PortConfig::INGRESS);
  return Spread(node, like, target, published, std::move(address));
}

}  // namespace

Status CheckPortCount(const Node& node, std::size_t count) {
  constexpr std::size_t kMaxPorts = 100'000;
  if (count <= kMaxPorts) return Status::Ok();
  return Wrong(node, "this makes " + std::to_string(count) +
                         " ports, and one command takes at most " + std::to_string(kMaxPorts) +
                         "; publish smaller ranges");
}

Result<Ports> ReadPorts(const Node& ports, const std::string& what,
                        std::vector<std::string>* warnings) {
  Ports out;
  std::set<std::string> addresses;
  for (const Node& item : ports.items) {
    const bool map = item.kind == Node::Kind::kMap;
    SWARM_ASSIGN_OR_RETURN(One one, map ? ReadMap(item, what, warnings) : ReadText(item));
    SWARM_RETURN_IF_ERROR(CheckPortCount(item, out.all.size() + one.ports.size()));
    addresses.insert(one.address);
    if (addresses.size() > 1) {
      return Wrong(item, "a service publishes all its ports on one address, or all on every one");
    }
    for (pb::PortConfig& port : one.ports) {
      // Only the node that runs the task can choose among its addresses.
      if (!one.address.empty()) port.set_publish_mode(pb::PortConfig::HOST);
      out.all.push_back(std::move(port));
    }
  }
  if (!addresses.empty()) out.address = *addresses.begin();
  std::stable_sort(out.all.begin(), out.all.end(), [](const auto& a, const auto& b) {
    return a.published_port() < b.published_port();
  });
  return out;
}

}  // namespace swarm::ctl::compose
