// The records of Docker's tables as bytes.
#pragma once

#include <string>
#include <string_view>

#include "endpoint.h"
#include "gossip/participant.h"
#include "swarm/status.h"
#include "switch.h"

namespace swarm::network_overlay {

std::string EncodePeer(const RemotePeer& peer);
// InvalidArgument if an address is none, or is no address of another host.
Result<RemotePeer> DecodePeer(std::string_view value);

std::string EncodeEndpoint(const Endpoint& endpoint);
// Id, network and member come from the record itself.
Result<Endpoint> DecodeEndpoint(const gossip::Record& record);

}  // namespace swarm::network_overlay
