// The actions that the page offers. They call the manager's own RPC methods, so they work on every
// manager, and are authorized and audited like the calls of other clients.
#pragma once

#include <memory>
#include <string>

#include "kit/caller.h"
#include "swarm/function.h"
#include "swarm/rpc.h"

namespace swarm::webview {

// `path` lacks the prefix "/api", as in "/services/ID/scale". `done` runs once, on any thread. It
// gets NotFound for an unknown action, and InvalidArgument for a malformed body.
void RunAction(const std::shared_ptr<Channel>& channel, const access::Caller& caller,
               const std::string& path, const std::string& body, Function<void(Status)> done);

}  // namespace swarm::webview
