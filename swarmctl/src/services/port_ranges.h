// Folds consecutive ports into ranges, so that a list of them stays readable.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "manager/client.h"

namespace swarm::ctl {

struct PortRange {
  std::string address;   // at which the ports are published, such as "*" or "0.0.0.0"
  pb::PortConfig first;  // its published port is 0 if the ports are only exposed
  std::uint32_t last_published = 0;
  std::uint32_t last_target = 0;

  // These return "80" or "80-89".
  std::string Published() const;
  std::string Targets() const;
};

// Extends the last range with that protocol and address if the port continues it, or begins a
// range.
void AddPort(const pb::PortConfig& port, const std::string& address,
             std::vector<PortRange>* ranges);
// Returns a text such as "*:8000-8009->80-89/tcp, 53/udp".
std::string PortRangesText(const std::vector<PortRange>& ranges);
// Returns "tcp", "udp" or "sctp".
std::string ProtocolName(const pb::PortConfig& port);

}  // namespace swarm::ctl
