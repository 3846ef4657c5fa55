// Tells an executor whose namespaces a task is to enter (model/namespaces.h). The agent notes this
// on each owner and joiner before its start, and no manager sees it.
// Threading: [any]; pure functions.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>

#include "swarm/task.h"

namespace swarm::conditions {

// A running task of the same executor.
struct NamespaceSource {
  std::string task_id;
  std::string container_id;
  std::int32_t pid = 0;
  friend bool operator==(const NamespaceSource&, const NamespaceSource&) = default;
};

// Indexed by model::Namespace. Without a source, the task gets a new namespace of that kind.
using NamespaceSources = std::array<std::optional<NamespaceSource>, 3>;

// Returns nothing if the agent has not decided yet. The task must not be started then.
std::optional<NamespaceSources> NamespaceSourcesOf(const pb::Task& task);
// Returns a text that is equal for equal notes, and "" if there is no note.
const std::string& NamespaceNoteOf(const pb::Task& task);
void Set(const std::optional<NamespaceSources>& sources, pb::Task* task);

}  // namespace swarm::conditions
