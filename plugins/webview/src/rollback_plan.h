// Previews the rollback of a stack, in the words of `swarmctl stack rollback --dry-run`.
#pragma once

#include <string>

#include "actor.h"
#include "responses.h"
#include "swarm/store.h"

namespace swarm::webview {

// Nothing is changed. `release` is the number of the release to return to.
Async<Result<Json>> PreviewRollback(Actor actor, const Store& store, std::string stack,
                                    std::string release);

}  // namespace swarm::webview
