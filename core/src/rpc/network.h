// The production binding of swarm::Network: gRPC over TLS.
#pragma once

#include <functional>
#include <memory>
#include <string_view>

#include "rpc/server.h"
#include "swarm/export.h"
#include "swarm/log.h"
#include "swarm/network.h"

namespace swarm::rpc {

// What a socket that accepts plaintext answers to a peer that ends its half without a word.
inline constexpr std::string_view kPlaintextOffer = "h2c\n";

struct NetworkOptions {
  std::shared_ptr<tls::IoThread> io;  // null: one of its own
  Logger logger;
  // This node's present credentials, for channels that name a server but no credentials; asked for
  // each connection, on any thread. So such channels follow a rotation. Null: there are none.
  std::function<std::shared_ptr<const Credentials>()> credentials;
};

SWARM_EXPORT std::unique_ptr<Network> MakeNetwork(NetworkOptions options);

}  // namespace swarm::rpc
