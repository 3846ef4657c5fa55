// How a Docker Engine is reached.
#pragma once

#include <optional>

#include "engine_client/reactor.h"

namespace swarm::dockerapi {

struct Way {
  engine::Address address;
  std::optional<engine::TlsFiles> tls;  // none: without TLS
};

}  // namespace swarm::dockerapi
