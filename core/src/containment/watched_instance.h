// Tells the watchdog which of the user's essential plugins the node's loop is waiting for.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <memory>

#include "swarm/export.h"
#include "swarm/plugin.h"

namespace swarm::containment {

// [node's loop] Returns the instance that `create` makes, whose start, stop and end are watched
// too.
Result<std::unique_ptr<Instance>> CreateWatched(
    const char* plugin, absl::FunctionRef<Result<std::unique_ptr<Instance>>()> create);

struct PluginStep {
  const char* plugin = nullptr;  // null: the node's loop is in no such step
  std::uint64_t number = 0;      // tells one step from the next
};
// [any]
SWARM_EXPORT PluginStep PresentStep();

}  // namespace swarm::containment
