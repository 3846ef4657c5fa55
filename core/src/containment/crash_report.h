// Makes a crash of the process write a backtrace and name the plugin in which it happened.
#pragma once

#include <string>
#include <vector>

#include "host/host.h"
#include "swarm/export.h"

namespace swarm::containment {

// Call it once, before the node starts. The crash of a user's plugin is also noted in `state_dir`:
// see plugin_notes.h. Signals that have a handler already, as under a sanitizer, keep it.
SWARM_EXPORT void ReportCrashes(const std::vector<host::ConfiguredPlugin>& plugins,
                                const std::string& state_dir, bool as_json);

// Gives this thread a second stack, on which the overflow of its own stack can be reported.
void PrepareThreadForCrashes();

}  // namespace swarm::containment
