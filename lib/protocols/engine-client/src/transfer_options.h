// Turns a call to an engine into the options of an HTTP transfer.
#pragma once

#include <string>

#include "engine_client/reactor.h"
#include "http/transfer.h"

namespace swarm::engine {

// `prefix` is "/v1.41" or empty. The result refers to the body of `request`.
http::TransferOptions TransferOptionsFor(const ClientOptions& client, const Request& request,
                                         const std::string& prefix);

}  // namespace swarm::engine
