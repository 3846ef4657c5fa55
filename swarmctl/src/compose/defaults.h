// What a project's folder and variables add once its files are merged.
#pragma once

#include "compose/context.h"

namespace swarm::ctl::compose {

// Adds the defaults of `build` and `depends_on`, the values of variables that are only named, and
// the folder to the relative `device` of a local volume.
Status AddDefaults(Node* root, const Scope& scope, Context* context);

// Gives `content` to the secrets and configs of an included project whose variable only that
// project has.
Status InlineOwnVariables(Node* root, const Scope& scope, const Scope& outer, Context* context);

}  // namespace swarm::ctl::compose
