// What managers note on the cluster. It is encoded in labels, which Docker Engines carry along.
// Threading: [any]; pure functions.
#pragma once

#include "swarm/status.h"
#include "swarm/task.h"

namespace swarm::conditions {

// Whether the managers have agreed on the fast timing of elections, instead of SwarmKit's.
bool HasFastElections(const pb::Cluster& cluster);
void SetFastElections(bool fast, pb::Cluster* cluster);

// Whether the cluster's stored objects need no migration (plugins/ca/src/migration.h). Nodes and
// managers of release 0.5.0 also choose their behaviour by this mark. Without it, such a node
// ignores images, and lets tasks leave their volumes.
bool IsMigrated(const pb::Cluster& cluster);
void MarkMigrated(pb::Cluster* cluster);
// For the copy of a node that its agent gets. That copy is never stored.
void MarkMigrated(pb::Node* node);

// How a cluster behaved before its migration.
// It ran a command without its image wherever the node's default executor did so.
bool RanUnlabelledProcesses(const pb::Cluster& cluster);
bool IgnoredImageUpdates(const pb::Cluster& cluster);

// Gives a client's update the notes of the `stored` cluster. A client that added the mark would
// prevent the migration, and one that removed it would repeat it. Returns InvalidArgument if the
// update changes the timing of elections.
Status KeepNotes(const pb::Cluster& stored, pb::Cluster* cluster);

}  // namespace swarm::conditions
