// Helpers that the `swarmctl gateway` commands share.
#pragma once

#include <string>

#include "cli/command.h"

namespace swarm::ctl {

inline Status NoGateway() {
  return {Code::kFailedPrecondition,
          "this manager or the leader serves no domains\n"
          "hint: both must be swarmd 0.3 or later, and 0.4 for `logs` and `trust`, with version 2 "
          "or 3 of the defaults, or with {use: gateway} in plugins.components"};
}

template <class Response, class Request>
Result<Response> CallGateway(Invocation& run, const std::string& method, const Request& request) {
  auto answer = run.client.CallService<Response>("/swarmd.v1.Gateway/" + method, request);
  if (answer.status().code() == Code::kUnimplemented) return NoGateway();
  return answer;
}

Command GatewayLogsCommand();

}  // namespace swarm::ctl
