// Decides the next step for a volume from its state in the store. All functions are pure.
#pragma once

#include <set>
#include <string>

#include "swarm/store.h"

namespace swarm::volumes {

enum class Action : unsigned char {
  kNone,
  kEvict,     // stop the tasks of a drained volume
  kRecord,    // store the state changes that Advance makes
  kCreate,    // create the storage
  kDelete,    // delete the storage, then the volume
  kAttach,    // attach the storage to the node, so that it can be published there
  kDetach,    // detach the storage from the node, which has unpublished it
  kIdentify,  // store the plugin's ID for the node, which a Docker Engine as leader omits
};

struct Step {
  Action action = Action::kNone;
  std::string node_id = {};
  friend bool operator==(const Step&, const Step&) = default;
};

// `skipped` lists the nodes and tasks to skip, because a step has just failed for them.
// `attaches` says whether the plugin may attach volumes to nodes.
Step NextStep(const Reader& reader, const pb::Volume& volume, const std::set<std::string>& skipped,
              bool attaches);

// Both return the CSI plugin's ID for the node, or "" if there is none. ReportedNodeId uses the
// node's current report, and StoredNodeId uses the ID stored with the volume.
std::string ReportedNodeId(const Reader& reader, const pb::Volume& volume,
                           const std::string& node_id);
std::string StoredNodeId(const pb::Volume& volume, const std::string& node_id);

// Returns whether a task on the node has the volume, or will have it.
bool IsUsed(const Reader& reader, const std::string& volume_id, const std::string& node_id);
// Returns whether draining a volume must stop this task, because it would otherwise keep running.
bool NeedsEviction(const Task& task);
// Makes the state changes that need no plugin: the volume leaves a node where no task uses it any
// more, and stops waiting for a removed node to unpublish it. Returns whether anything changed.
bool Advance(const Reader& reader, pb::Volume* volume);

}  // namespace swarm::volumes
