// swarmctl compose port.
#include <fmt/core.h>

#include <algorithm>

#include "compose_commands/container_facts.h"
#include "compose_commands/group.h"
#include "compose_commands/selection.h"
#include "output/words.h"
#include "services/port_ranges.h"

namespace swarm::ctl {
namespace {

Status ComposePort(Invocation& run) {
  if (run.arguments.size() != 2) return run.Misused("port takes a service and one of its ports");
  const std::string& key = run.arguments[0];
  const auto target = ParseUint(run.arguments[1], 10, 16);
  if (!target.ok())
    return run.Misused("the port must be a number up to 65535: " + Escaped(run.arguments[1]));
  SWARM_ASSIGN_OR_RETURN(const Selection selection, SelectServices(run, {key}));
  SWARM_ASSIGN_OR_RETURN(auto containers, ListContainers(run.client, selection.services));
  const std::uint64_t index = run.flags.Uint("index");
  std::erase_if(containers, [index](const ComposeContainer& one) {
    return one.state() != model::ContainerState::kRunning || (index != 0 && one.number() != index);
  });
  if (containers.empty()) {
    return {Code::kNotFound, fmt::format("service \"{}\" is not running{}", key,
                                         index == 0 ? "" : fmt::format(" container #{}", index))};
  }
  const auto& container = *std::ranges::min_element(containers, {}, &ComposeContainer::number);
  const std::string protocol = ToLower(run.flags.String("protocol"));
  std::vector<PortRange> others;
  for (const ContainerPort& one : PortsOfContainer(container)) {
    if (one.port.published_port() == 0) continue;
    if (one.port.target_port() == *target && ProtocolName(one.port) == protocol) {
      run.out += fmt::format("{}:{}\n", HostOfPort(one), one.port.published_port());
      return Status::Ok();
    }
    AddPort(one.port, HostOfPort(one), &others);
  }
  return {Code::kNotFound,
          fmt::format("no port {}/{} for container {}: it publishes {}", *target, protocol,
                      container.name, others.empty() ? "no port" : PortRangesText(others))};
}

Command ComposePortCommand() {
  std::vector<FlagSpec> flags = {
      {"index", 0, FlagKind::kUint, "", "Number of the replica, if the service has several"},
      {.name = "protocol",
       .default_text = "tcp",
       .help = "Protocol of the port: tcp, udp or sctp",
       .choices = {"tcp", "udp", "sctp"}}};
  return {"port",
          {},
          "SERVICE PRIVATE_PORT",
          "Print where a container's port is published",
          flags,
          {},
          ComposePort};
}

const RegisteredCommand kComposePort(ComposePortCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
