// The last step: refuses the keys that a swarm cannot honour. See Fate in schema.h.
#pragma once

#include "compose/nodes.h"

namespace swarm::ctl::compose {

// Fails at the first refused key. Also turns options without a value into empty texts. These
// options were null until this step, so that merging kept an earlier file's value.
Status RefuseUnsupportedKeys(Node* root);

}  // namespace swarm::ctl::compose
