// The rules for published ports in the kernel: knows what is there, and changes only what differs.
// The ports themselves are kept from other programs.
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

  // Takes a port of this host for a task; any free one if `port` is 0. `uplink`: its name. The port
  // is given back by a Set without it.
  Result<std::uint16_t> Take(const std::string& uplink, Protocol protocol, std::uint16_t port,
                             const std::string& address);
  // After an error the next call sets all rules anew. Rules for IPv6 are there once a service or
  // the switch uses it.
  Status Set(Switch& to, const Uplink& uplink, std::vector<PublishedService> services);
  // Whether Set is needed again: it has failed, another program had a port, or the host has lost
  // its rules.
  bool NeedsRepair(Switch& in);
  // Why ports do not answer on this node, and the cure.
  std::optional<std::string> Problem() const;
  // The ports that this node cannot open.
  std::set<std::uint16_t> Refused(Protocol protocol) const;

 private:
  struct Known {
    Uplink uplink;
    std::vector<PublishedService> services;
    std::uint64_t table = 0;  // handle of the one on the host
  };
  // Leaves out what another program uses.
  void TakeAll(const std::string& uplink, std::vector<PublishedService>& services);
  Status Apply(Switch& to, std::optional<Known>& known, Known wanted);
  static Status SetAll(Switch& to, const Known& wanted);
  static Status Change(Switch& to, const Known& before, const Known& wanted);
  std::uint64_t TableOnHost(const Uplink& uplink);

  Runtime& runtime_;
  const Logger log_;
  std::unique_ptr<PortKeeper> keeper_;                  // null until a port is published
  std::set<std::pair<Protocol, std::uint16_t>> taken_;  // by this node
  std::set<std::pair<Protocol, std::uint16_t>> refused_;
  Status first_refusal_;
  links::Ruleset ruleset_;
  std::optional<Known> known_;
  std::optional<Known> known_ipv6_;
};

}  // namespace swarm::network_overlay
