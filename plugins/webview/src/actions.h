// The actions that the page offers. They call the manager's own RPC methods, so they work on every
// manager, and are authorized and audited like the calls of other clients.
#pragma once

#include <string>

#include "actor.h"
#include "responses.h"

namespace swarm::webview {

// `path` lacks the prefix "/api", as in "/services/ID/scale". Returns an empty object, NotFound for
// an unknown action, or InvalidArgument for a malformed body.
Async<Result<Json>> RunAction(Actor actor, std::string path, std::string body);

}  // namespace swarm::webview
