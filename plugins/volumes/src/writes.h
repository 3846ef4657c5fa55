// What has happened to a volume, written into the store. Each is part of one transaction, reads the
// volume anew, and does nothing if it is gone.
#pragma once

#include <string>

#include "storage_calls.h"
#include "swarm/store.h"

namespace swarm::volumes {

Status WriteAdvance(Transaction& tx, const std::string& volume_id);
Status WriteEviction(Transaction& tx, const std::string& volume_id, const std::string& task_id);
Status WriteCreated(Transaction& tx, const std::string& volume_id, const pb::VolumeInfo& info);
// Unless somebody has changed his mind about it, which only `force` can.
Status WriteDeleted(Transaction& tx, const std::string& volume_id);
// `known_as`: the plugin's id of the node.
Status WriteNodeId(Transaction& tx, const std::string& volume_id, const std::string& node_id,
                   const std::string& known_as);
Status WriteAttached(Transaction& tx, const std::string& volume_id, const std::string& node_id,
                     const Context& context);
// A task that came to the node meanwhile gets the volume anew.
Status WriteDetached(Transaction& tx, const std::string& volume_id, const std::string& node_id);
// For people: why the volume is not where it should be. Writes nothing that is there already.
Status WriteMessage(Transaction& tx, const std::string& volume_id, const std::string& node_id,
                    const std::string& message);

}  // namespace swarm::volumes
