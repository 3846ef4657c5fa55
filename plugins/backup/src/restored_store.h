// Reads and edits the store snapshot of a backup, before a restore installs it.
#pragma once

#include <string>
#include <string_view>

#include "backup/backup_file.h"
#include "recovery.h"
#include "swarm/runtime.h"
#include "swarm/store.h"
#include "swarmkit/v1/snapshot.pb.h"

namespace swarm::backup {

// Moves the nodes, clusters, secrets, resources and extensions out of a serialised StoreSnapshot.
// The other objects, which may be many, stay in it unparsed.
Result<pb::StoreSnapshot> TakeEditable(std::string* store);

bool IsManager(const pb::Node& node);
// Both return null if there is no such node.
pb::Node* FindNode(pb::StoreSnapshot* objects, std::string_view id);
pb::Node* FindManagerNamed(pb::StoreSnapshot* objects, std::string_view hostname);

// Adds a node for a machine that was not among the backup's managers. `namesake` is the manager
// with the same host name, or null.
void AddManager(const std::string& id, pb::Node* namesake, const swarmd::v1::BackupHeader& header,
                WallTime now, pb::StoreSnapshot* objects);
// Adds or replaces the object that LastRestore reads.
void RecordRestore(const swarmd::v1::BackupHeader& header, WallTime now,
                   pb::StoreSnapshot* objects);

// Marks all nodes but the node with the ID `own` as lost, suspends backups and scheduled jobs until
// `swarmctl backup resume`, and stores the repository's address and credentials from `fetched`.
void RecordRecovery(const FetchedState& fetched, const std::string& own,
                    const swarmd::v1::BackupHeader& header, WallTime now,
                    pb::StoreSnapshot* objects);

}  // namespace swarm::backup
