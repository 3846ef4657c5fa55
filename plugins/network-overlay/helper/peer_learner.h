// While swarmd is stopped, this node learns of no new remote task through gossip, so local tasks
// could not reply to it. PeerLearner learns where such tasks are from their packets, if those come
// from a known node. The kernel's own learning would trust any sender.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "base/fd.h"
#include "links/links.h"

namespace swarm::network_overlay {

class PeerLearner {
 public:
  // Call this in the switch, the network namespace that carries the tasks' traffic (switch.h).
  // Returns nothing if its tunnels have no forwarding entry for another node.
  static std::optional<PeerLearner> Open(const links::NetworkNamespace& host);
  // Reads some of the packets that have come since the last call.
  void Learn();

 private:
  explicit PeerLearner(links::Links links) : links_(std::move(links)) {}
  void OnDatagram(const base::IpAddress& node, std::string_view datagram);

  links::Links links_;
  base::Fd socket_;
  std::map<std::uint32_t, links::Link> tunnels_;  // by their ids
  std::set<base::IpAddress> nodes_;
  // Maps a tunnel ID and a task's address to the address of the task's node.
  std::map<std::pair<std::uint32_t, base::IpAddress>, base::IpAddress> learnt_;
};

}  // namespace swarm::network_overlay
