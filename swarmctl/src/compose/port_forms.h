// The forms of an item of `ports`.
#pragma once

#include <vector>

#include "compose/context.h"

namespace swarm::ctl::compose {

// Appends one map for each target port. `item` is a text such as "127.0.0.1:8080-8081:80-81/udp",
// or a map whose keys are checked.
Status AppendPorts(const Node& item, Budget* budget, std::vector<Node>* out);

}  // namespace swarm::ctl::compose
