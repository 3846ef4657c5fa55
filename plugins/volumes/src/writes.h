// Records in the store what has happened to a volume. Each function runs in a transaction, reads
// the volume again, and does nothing if the volume is gone.
#pragma once

#include <string>

#include "storage_calls.h"
#include "swarm/store.h"

namespace swarm::volumes {

Status WriteAdvance(Transaction& tx, const std::string& volume_id);
Status WriteEviction(Transaction& tx, const std::string& volume_id, const std::string& task_id);
Status WriteCreated(Transaction& tx, const std::string& volume_id, const pb::VolumeInfo& info);
// Removes the volume, unless it is no longer pending deletion.
Status WriteDeleted(Transaction& tx, const std::string& volume_id);
// `csi_node_id` is the plugin's ID for the node.
Status WriteNodeId(Transaction& tx, const std::string& volume_id, const std::string& node_id,
                   const std::string& csi_node_id);
Status WriteAttached(Transaction& tx, const std::string& volume_id, const std::string& node_id,
                     const Context& context);
// If a task that uses the volume has come to the node meanwhile, the volume is published there
// again.
Status WriteDetached(Transaction& tx, const std::string& volume_id, const std::string& node_id);
// Stores a message for users that says why the volume is stuck on this node, unless it is stored
// already.
Status WriteMessage(Transaction& tx, const std::string& volume_id, const std::string& node_id,
                    const std::string& message);

}  // namespace swarm::volumes
