// How the core tells the audit log what an optional plugin (a user's plugin that the node can run
// without) has changed.
#pragma once

#include <string_view>
#include <vector>

#include "swarm/store.h"

namespace swarm::base {

// plugins/audit provides this role in the scope kNode. Threading: [any]; it does not block.
class PluginChanges {
 public:
  static constexpr const char* kRole = "swarmd.plugin-changes/1";

  virtual ~PluginChanges() = default;
  // Records the writes of one transaction or batch. Writes of tasks are not included.
  virtual void Record(std::string_view plugin, const std::vector<Event>& events) noexcept = 0;
};

// The metadata that names the plugin in a call that it makes to its own node.
inline constexpr std::string_view kCallingPluginKey = "swarm-caller-plugin";

}  // namespace swarm::base
