// The labels that the migration of the store (plugins/ca/src/migration.h) leaves behind.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "swarm/placement.h"
#include "swarm/store.h"

namespace swarm::peers {

// Nodes and managers of release 0.5.0 choose their behaviour by these labels. Without them, such a
// node ignores images, and lets tasks leave their volumes.
inline constexpr char kVersionLabel[] = "swarm.version";
inline constexpr char kDefaultsLabel[] = "swarm.defaults";

// The labels also record that the cluster's stored objects need no migration.
inline void MarkCluster(pb::Cluster* cluster) {
  auto& labels = *cluster->mutable_spec()->mutable_annotations()->mutable_labels();
  labels[kVersionLabel] = "2";
  labels[kDefaultsLabel] = "3";
}

inline bool IsMarked(const pb::Cluster& cluster) {
  const auto& labels = cluster.spec().annotations().labels();
  const auto version = labels.find(kVersionLabel);
  const auto defaults = labels.find(kDefaultsLabel);
  return version != labels.end() && version->second == "2" && defaults != labels.end() &&
         defaults->second == "3";
}

// For the copy of a node that its agent gets. That copy is never stored.
inline void MarkNodeCopy(pb::Node* node) {
  (*node->mutable_description()->mutable_engine()->mutable_labels())[kDefaultsLabel] = "3";
}

// Says that the service's label swarm.executor comes from the migration, and not from its files.
inline constexpr char kMigratedExecutorLabel[] = "swarm.executor.migrated";

// Keeps a migrated process a process for as long as its files have a command and name no executor.
inline void KeepMigratedExecutor(const pb::ServiceSpec& stored, pb::ServiceSpec* wanted) {
  const std::string key(kExecutorLabel);
  const auto& before = stored.annotations().labels();
  const pb::ContainerSpec& container = wanted->task().container();
  if (!before.contains(kMigratedExecutorLabel) || !before.contains(key) ||
      wanted->annotations().labels().contains(key) || container.labels().contains(key) ||
      (container.command().empty() && container.args().empty()))
    return;
  auto& labels = *wanted->mutable_annotations()->mutable_labels();
  labels[key] = before.at(key);
  labels[kMigratedExecutorLabel] = before.at(kMigratedExecutorLabel);
}

}  // namespace swarm::peers
