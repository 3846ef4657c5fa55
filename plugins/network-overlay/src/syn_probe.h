// Tries a TCP port with the first packet of a connection only. This machine's kernel knows no such
// connection and resets it, so the program that listens there never sees it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "port_checks.h"

namespace swarm::network_overlay {

// From the calling thread's network namespace; through `interface`, unless that is empty. Null: it
// cannot be sent.
std::unique_ptr<SynProbe> SendSyn(const std::string& address, std::uint16_t port,
                                  const std::string& interface = {});

}  // namespace swarm::network_overlay
