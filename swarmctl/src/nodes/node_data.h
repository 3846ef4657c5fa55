// The local volumes of a node that is drained, is removed or leaves. A "copy" is a volume's data on
// one node.
#pragma once

#include <vector>

#include "cli/command.h"
#include "storage/local_volumes.h"

namespace swarm::ctl {

// Moves the volumes of services to other nodes. After an error, the node must not be drained.
Status MoveVolumesAway(Invocation& run, const pb::Node& node);

// Returns the hostname if it is unique, and otherwise the node's ID.
std::string NodeForHint(Client& client, const pb::Node& node);

// What the removal of a node means for its data.
struct DataToRetire {
  std::vector<LocalVolume> movable;
  // These copies cannot be moved, and no other machine has their files.
  std::vector<LocalVolume> only_copies;
  // These copies cannot be moved because their node is down, but they have a backup.
  std::vector<LocalVolume> backed_up;
  // Reasons why the lists may be incomplete.
  std::vector<std::string> doubts;
};
Result<DataToRetire> FindDataToRetire(Client& client, const pb::Node& node);

// Both functions list a node's volumes, and only warn if they get no answer. DataOnThisNode asks
// the node that swarmctl is connected to, which may be a worker.
std::vector<LocalVolume> DataOnNode(Invocation& run, const pb::Node& node, bool refresh);
std::vector<LocalVolume> DataOnThisNode(Invocation& run);

// These functions list the data on standard error, and say what to do about it.
void WarnOfDrainedData(Invocation& run, const pb::Node& node);
void WarnOfRemovedData(Invocation& run, const std::vector<LocalVolume>& copies);
void WarnOfDataAfterLeave(Invocation& run, const std::vector<LocalVolume>& copies);

}  // namespace swarm::ctl
