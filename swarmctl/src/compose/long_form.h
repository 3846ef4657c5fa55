// The second step for each document: checks the shape of each value, and converts it to its
// canonical long form.
#pragma once

#include <string>

#include "compose/context.h"
#include "compose/schema.h"

namespace swarm::ctl::compose {

// Converts an expanded map with the keys of `schema`, such as a whole file or one service. Paths
// become absolute, and tags are kept for merging. `what` names the map in messages.
Status ToLongForm(Node* map, const Schema& schema, const std::string& what, const Scope& scope,
                  Context* context);

// Returns the long form of a list of ports that comes from flags rather than from a file.
Result<Node> LongPorts(const Node& list, const std::string& what);

// Fails if a map lacks a required key. A later file may add such a key, so call it after merging.
// ToLongForm has already checked the items of lists, which are never merged.
Status CheckRequiredKeys(const Node& map, const Schema& schema, const std::string& what);

}  // namespace swarm::ctl::compose
