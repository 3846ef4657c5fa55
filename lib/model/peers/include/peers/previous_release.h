// The label that the migration of the store (plugins/ca/src/migration.h) leaves behind.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "model/service.h"

namespace swarm::peers {

// Keeps a migrated process a process for as long as its files have a command and name no executor.
inline void KeepMigratedExecutor(const pb::ServiceSpec& stored, pb::ServiceSpec* wanted) {
  const std::string* migrated = model::Of(stored).TextOf(option::kExecutorMigrated);
  const std::string* executor = option::kExecutor.TextIn(stored.annotations().labels());
  const pb::ContainerSpec& container = wanted->task().container();
  if (migrated == nullptr || executor == nullptr || model::Of(*wanted).Has(option::kExecutor) ||
      (container.command().empty() && container.args().empty()))
    return;
  option::kExecutor.Set(wanted->mutable_annotations()->mutable_labels(), *executor);
  option::kExecutorMigrated.Set(wanted->mutable_annotations()->mutable_labels(), *migrated);
}

}  // namespace swarm::peers
