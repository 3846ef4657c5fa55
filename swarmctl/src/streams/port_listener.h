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

// `mapping`: "80", "8080:80" or "0:80".
Result<PortListener> ListenFor(const std::string& host, const std::string& mapping);

}  // namespace swarm::ctl
