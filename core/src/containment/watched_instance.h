// Tells the watchdog which plugin the node's loop is waiting for. This covers a user's plugins that
// the node cannot run without. A step is one creation, start, stop or destruction of an instance.
#pragma once

#include <absl/functional/function_ref.h>

#include <cstdint>
#include <memory>

#include "swarm/export.h"
#include "swarm/plugin.h"

namespace swarm::containment {

// [node's loop] Calls `create` and returns its instance. The creation, start, stop and destruction
// are all watched.
Result<std::unique_ptr<Instance>> CreateWatched(
    const char* plugin, absl::FunctionRef<Result<std::unique_ptr<Instance>>()> create);

struct PluginStep {
  const char* plugin = nullptr;  // null if the node's loop is not waiting for a plugin
  std::uint64_t number = 0;      // distinguishes consecutive steps
};
// [any]
SWARM_EXPORT PluginStep PresentStep();

}  // namespace swarm::containment
