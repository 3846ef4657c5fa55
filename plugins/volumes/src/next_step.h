// What is to be done next for a volume, as the store has it. Pure.
#pragma once

#include <set>
#include <string>

#include "swarm/store.h"

namespace swarm::volumes {

enum class Action : unsigned char {
  kNone,
  kEvict,     // end the tasks of a drained volume
  kRecord,    // write what Advance changes
  kCreate,    // the storage
  kDelete,    // the storage, then the volume
  kAttach,    // to the node, so that it can be published there
  kDetach,    // from the node, which has unpublished it
  kIdentify,  // store the plugin's id of a node that another kind of leader has attached it to
};

struct Step {
  Action action = Action::kNone;
  std::string node_id = {};
  friend bool operator==(const Step&, const Step&) = default;
};

// `passed_over`: nodes and tasks for which a step has failed just now. `attaches`: the
// plugin does, or may do so.
Step NextStep(const Reader& reader, const pb::Volume& volume,
              const std::set<std::string>& passed_over, bool attaches);

// The plugin's id of the node: as the node reports it now, and as it is stored with the volume.
// Empty if there is none.
std::string ReportedNodeId(const Reader& reader, const pb::Volume& volume,
                           const std::string& node_id);
std::string StoredNodeId(const pb::Volume& volume, const std::string& node_id);

// Whether a task on the node has the volume, or will have it.
bool IsUsed(const Reader& reader, const std::string& volume_id, const std::string& node_id);
// Whether the enforcer ends the task: it would go on to run.
bool IsEvicted(const Task& task);
// Moves on the states that need no plugin: a volume leaves a node on which no task uses it any
// more, and a node that was removed will never unpublish anything. Whether it changed anything.
bool Advance(const Reader& reader, pb::Volume* volume);

}  // namespace swarm::volumes
