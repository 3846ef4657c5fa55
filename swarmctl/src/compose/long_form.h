// The second step for each document: its shapes are checked, and each key gets its one long form.
#pragma once

#include <string>

#include "compose/context.h"
#include "compose/schema.h"

namespace swarm::ctl::compose {

// Does this for an expanded map with the keys of `schema`, such as a whole file or one service.
// Paths become absolute, and tags stay for merging. `what` names the map in messages.
Status ToLongForm(Node* map, const Schema& schema, const std::string& what, const Scope& scope,
                  Context* context);

// Returns the long form of a list of ports that stands in no file, such as those of flags.
Result<Node> LongPorts(const Node& list, const std::string& what);

}  // namespace swarm::ctl::compose
