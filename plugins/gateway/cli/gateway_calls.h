// Helpers that the `swarmctl gateway` commands share.
#pragma once

#include <string>

#include "cli/command.h"

namespace swarm::ctl {

template <class Response, class Request>
Result<Response> CallGateway(Invocation& run, const std::string& method, const Request& request) {
  return run.client.CallService<Response>("/swarmd.v1.Gateway/" + method, request);
}

Command GatewayLogsCommand();

}  // namespace swarm::ctl
