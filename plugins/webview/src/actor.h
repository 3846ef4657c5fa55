// Calls the manager's rpc methods on behalf of the page's user.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "access/authenticator.h"
#include "swarm/rpc_typed.h"

namespace swarm::webview {

// The channel is held weakly, so that the calls end when the manager stops.
struct Actor {
  std::weak_ptr<Channel> channel;
  access::Caller caller;
};

template <class Response, class Request, class Fn>
void Call(const Actor& actor, const char* method, Request request, Fn done,
          const char* service = "/docker.swarmkit.v1.Control/") {
  const auto channel = actor.channel.lock();
  if (!channel)
    return done(Result<std::shared_ptr<const Response>>(
        Status(Code::kUnavailable, "this manager is stopping")));
  CallOptions options;
  access::NameCaller(actor.caller, &options.metadata);
  // An admission server may take 30 seconds.
  options.timeout = std::chrono::seconds(40);
  CallUnary<Response>(*channel, service + std::string(method), std::move(options),
                      std::move(request), std::move(done));
}

}  // namespace swarm::webview
