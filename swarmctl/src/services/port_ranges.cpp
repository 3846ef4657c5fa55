#include "services/port_ranges.h"

#include <fmt/core.h>

#include <algorithm>

#include "output/words.h"

namespace swarm::ctl {
namespace {

std::string SpanOfPorts(std::uint32_t first, std::uint32_t last) {
  return first == last ? std::to_string(first) : fmt::format("{}-{}", first, last);
}

bool ContinuesRange(const PortRange& range, const pb::PortConfig& port) {
  const pb::PortConfig& first = range.first;
  if (port.protocol() != first.protocol() || port.publish_mode() != first.publish_mode() ||
      port.name() != first.name())
    return false;
  const bool has_next_target = port.target_port() == range.last_target + 1;
  if (first.published_port() == 0) return port.published_port() == 0 && has_next_target;
  if (port.published_port() != range.last_published + 1) return false;
  // Either each port of a range has its own target, or all ports share one.
  const bool has_one_target = first.target_port() == range.last_target;
  if (has_one_target && port.target_port() == range.last_target) return true;
  return has_next_target && (!has_one_target || first.published_port() == range.last_published);
}

}  // namespace

std::string PortRange::Published() const {
  return SpanOfPorts(first.published_port(), last_published);
}

std::string PortRange::Targets() const { return SpanOfPorts(first.target_port(), last_target); }

void AddPort(const pb::PortConfig& port, const std::string& address,
             std::vector<PortRange>* ranges) {
  // A range for TCP and one for UDP alternate in a list that is sorted by number.
  auto range = std::find_if(ranges->rbegin(), ranges->rend(), [&](const PortRange& one) {
    return one.first.protocol() == port.protocol() && one.address == address;
  });
  if (range == ranges->rend() || !ContinuesRange(*range, port)) {
    ranges->push_back({address, port});
    range = ranges->rbegin();
  }
  range->last_published = port.published_port();
  range->last_target = port.target_port();
}

std::string PortRangesText(const std::vector<PortRange>& ranges) {
  std::vector<std::string> out;
  out.reserve(ranges.size());
  for (const PortRange& range : ranges) {
    const std::string published = range.first.published_port() == 0
                                      ? ""
                                      : fmt::format("{}:{}->", range.address, range.Published());
    out.push_back(fmt::format("{}{}/{}", published, range.Targets(), ProtocolName(range.first)));
  }
  return Join(out, ", ");
}

std::string ProtocolName(const pb::PortConfig& port) {
  return ToLower(pb::PortConfig::Protocol_Name(port.protocol()));
}

}  // namespace swarm::ctl
