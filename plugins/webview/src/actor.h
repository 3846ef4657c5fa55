// Calls the manager's rpc methods on behalf of the page's user.
#pragma once

#include <chrono>
#include <type_traits>
#include <utility>

#include "coroutines/calls.h"
#include "kit/caller.h"

namespace swarm::webview {

struct Actor {
  template <class Request, class Response>
  PendingReply<Response> Call(UnaryMethod<Request, Response> method,
                              std::type_identity_t<Request> request) const {
    CallOptions options;
    access::NameCaller(caller, &options.metadata);
    // An admission server may take 30 seconds.
    options.timeout = std::chrono::seconds(40);
    return swarm::Call(channel, method, std::move(request), std::move(options));
  }

  Channel& channel;
  access::Caller caller;
};

}  // namespace swarm::webview
