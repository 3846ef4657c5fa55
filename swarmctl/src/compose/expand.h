// The first step for each document: what YAML and variables mean, whatever the key.
#pragma once

#include "compose/context.h"

namespace swarm::ctl::compose {

// Works in merge keys (<<) and variables, and refuses duplicate keys and unknown tags. Afterwards
// the only tags are !override and !reset, and a node with !reset is null.
Status Expand(Node* node, const Scope& scope, Context* context);

}  // namespace swarm::ctl::compose
