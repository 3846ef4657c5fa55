// `env_file` and `label_file`.
#pragma once

#include "compose/context.h"
#include "compose/files.h"

namespace swarm::ctl::compose {

// Replaces the two keys of a service by entries in `environment` and `labels`. What the service has
// there counts more.
Status ReadValueFiles(Node* service, const Scope& scope, Files* files, Context* context);

}  // namespace swarm::ctl::compose
