// Maintains the kernel's rules for published ports, changing only what differs from the last call.
// It also reserves the ports, so that no other program takes them.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "balancing.h"
#include "links/ruleset.h"
#include "port_keeper.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/status.h"
#include "switch.h"

namespace swarm::network_overlay {

// Threading: one user at a time, in the host's namespace.
class PublishedPorts {
 public:
  PublishedPorts(Runtime& runtime, Logger log) : runtime_(runtime), log_(std::move(log)) {}

  // Takes a port of this host for a task, or any free port if `port` is 0. `uplink` names the
  // host's interface that leads to the tasks. The port is released by the first Set that lacks it.
  Result<std::uint16_t> Take(const std::string& uplink, Protocol protocol, std::uint16_t port,
                             const std::string& address);
  // After an error, the next call rewrites all rules. Rules for IPv6 are added once a service or
  // the switch uses IPv6.
  Status Set(Switch& to, const Uplink& uplink, std::vector<PublishedService> services);
  // Whether Set must be called again, because it failed, another program had a port, or the host
  // has lost its rules.
  bool NeedsRepair(Switch& in);
  // Returns why ports do not answer on this node, and how to fix that.
  std::optional<std::string> Problem() const;
  // Returns the ports that this node cannot open.
  std::set<std::uint16_t> Refused(Protocol protocol) const;

 private:
  struct Known {
    Uplink uplink;
    std::vector<PublishedService> services;
    std::uint64_t table = 0;  // handle of the table on the host
  };
  // Removes from `services` the ports that another program uses, and renumbers repeated ports.
  void TakeAll(const std::string& uplink, std::vector<PublishedService>& services);
  Status Apply(Switch& to, std::optional<Known>& known, Known wanted);
  static Status SetAll(Switch& to, const Known& wanted);
  static Status Change(Switch& to, const Known& before, const Known& wanted);
  std::uint64_t TableOnHost(const Uplink& uplink);

  Runtime& runtime_;
  const Logger log_;
  std::unique_ptr<PortKeeper> keeper_;  // null until a port is published
  // The ports that this node has reserved through `keeper_`.
  std::set<std::pair<Protocol, std::uint16_t>> taken_;
  std::set<std::pair<Protocol, std::uint16_t>> refused_;
  Status first_refusal_;
  links::Ruleset ruleset_;
  std::optional<Known> known_;
  std::optional<Known> known_ipv6_;
};

}  // namespace swarm::network_overlay
