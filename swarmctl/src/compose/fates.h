// The last step: reports the keys that a swarm cannot honour. A key's "fate" (see schema.h) says
// whether it is applied, has no effect, or is refused.
#pragma once

#include "compose/context.h"

namespace swarm::ctl::compose {

// Warns of each key that has no effect, and fails at the first refused key. Also turns options
// without a value into empty texts. These options were null until this step, so that merging kept
// an earlier file's value.
Status ReportUnsupportedKeys(Node* root, Context* context);

}  // namespace swarm::ctl::compose
