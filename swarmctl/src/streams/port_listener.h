// A local port on which `swarmctl port-forward` or `swarmctl web` listens.
#pragma once

#include <cstdint>
#include <string>

#include "base/fd.h"
#include "swarm/status.h"

namespace swarm::ctl {

struct PortListener {
  base::Fd socket;  // it does not block
  std::string address;
  std::uint16_t task_port = 0;
};

// Opens the local port. `mapping` is "PORT" or "LOCAL_PORT:PORT"; local port 0 means any free port.
Result<PortListener> ListenFor(const std::string& host, const std::string& mapping);

}  // namespace swarm::ctl
