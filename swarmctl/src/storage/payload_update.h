// Gives a secret or config a new value, and rolls it out to the services that use it.
#pragma once

#include <string>

#include "cli/command.h"

namespace swarm::ctl {

// `Kind` is Secrets or Configs, and `text` is a name or an ID. Each step can be repeated, so a
// second call with the same data finishes an interrupted first one.
template <class Kind>
Status UpdatePayload(Invocation& run, const std::string& text, const std::string& data);

}  // namespace swarm::ctl
