// The last step: what a swarm cannot do is reported.
#pragma once

#include "compose/context.h"

namespace swarm::ctl::compose {

// Warns of each key without effect, and fails for the first that is refused. Options without a
// value, which kept that of an earlier file until now, become empty texts.
Status ApplyFates(Node* root, Context* context);

}  // namespace swarm::ctl::compose
