// Fills in defaults from the project's folder and variables, after its files are merged.
#pragma once

#include "compose/context.h"

namespace swarm::ctl::compose {

// Adds the defaults of `build` and `depends_on`, and the values of variables that are listed by
// name only. Makes the relative `device` of a local volume absolute.
Status AddDefaults(Node* root, const Scope& scope, Context* context);

// A secret or config of an included project may take its value from a variable that the including
// project (`outer`) lacks. This function stores such a value as the object's `content`.
Status InlineIncludedVariables(Node* root, const Scope& scope, const Scope& outer,
                               Context* context);

}  // namespace swarm::ctl::compose
