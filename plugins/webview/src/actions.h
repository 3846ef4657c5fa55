// What the page can do, through the manager's own methods. So it works on every manager, and the
// same checks apply as for other clients.
#pragma once

#include <memory>
#include <string>

#include "http/message.h"
#include "swarm/function.h"
#include "swarm/rpc.h"

namespace swarm::webview {

// `path`: without "/api": "/services/ID/scale". `done` runs once, on any thread. NotFound if there
// is no such action, InvalidArgument if the request's body is wrong.
void Act(const std::shared_ptr<Channel>& channel, const std::string& path, const std::string& body,
         Function<void(Status)> done);

}  // namespace swarm::webview
