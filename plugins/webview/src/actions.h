// What the page can do, through the manager's own methods. So it works on every manager, and is
// checked and recorded as for other clients.
#pragma once

#include <memory>
#include <string>

#include "kit/caller.h"
#include "swarm/function.h"
#include "swarm/rpc.h"

namespace swarm::webview {

// `path`: without "/api": "/services/ID/scale". `done` runs once, on any thread. NotFound if there
// is no such action, InvalidArgument if the request's body is wrong.
void Act(const std::shared_ptr<Channel>& channel, const access::Caller& caller,
         const std::string& path, const std::string& body, Function<void(Status)> done);

}  // namespace swarm::webview
