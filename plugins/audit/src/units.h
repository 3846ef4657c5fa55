// The plugin's instances.
#pragma once

#include <memory>

#include "audit/recorder.h"
#include "swarm/plugin.h"

namespace swarm::audit {

// Keeps the log, filters calls, and serves searches. It provides Recorder.
Result<std::unique_ptr<Instance>> CreateNodeUnit(InstanceContext& context);
// Provides base::PluginChanges.
Result<std::unique_ptr<Instance>> CreatePluginChanges(InstanceContext& context);
// Gives the node's unit access to the store and the list of managers, through a ManagerLink.
Result<std::unique_ptr<Instance>> CreateManagerUnit(InstanceContext& context);

}  // namespace swarm::audit
