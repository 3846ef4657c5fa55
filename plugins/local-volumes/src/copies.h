// The store's records of local volumes. A "copy" is the volume or folder of one name on one node,
// and has one record. A copy is "current" unless it is "retained" (state SET_ASIDE): a retained
// copy keeps its files, but no task is placed on its node because of it.
// Threading: [any]; pure functions.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kit/records.h"
#include "model/paths.h"
#include "swarm/store.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::local_volumes {

namespace api = ::swarmd::v1;
using api::FolderProbe;
using api::NodeVolume;
using Copy = api::LocalVolume;
using Copies = std::vector<Copy>;
using NodePtr = std::shared_ptr<const pb::Node>;
using ServicePtr = std::shared_ptr<const pb::Service>;

inline constexpr Duration kRetainedCopyTtl = std::chrono::days(7);

// Selectors for FindCopies.
By AllCopies();
By Named(const std::string& name);
By OnNode(const std::string& node_id);
By MissingOn(const std::string& node_id);
// Selects a machine's preexisting folders: sources of bind mounts that its node has not created,
// and lists only on request.
By PreexistingOn(const std::string& hostname);
By OfService(const std::string& service_name);
By OfStack(const std::string& stack);
By OfSlot(const std::string& service_name, std::uint64_t slot);
// Selects the copies that an operation has locked or that are partly restored. An empty name means
// all volumes.
By Locked(const std::string& name);

std::optional<Copy> CopyIn(const pb::Resource& resource);
Copies FindCopies(const Reader& store, const By& by,
                  std::size_t limit = std::numeric_limits<std::size_t>::max());
std::optional<Copy> GetCopy(const Reader& store, const std::string& name,
                            const std::string& node_id);
Copy NewCopy(const std::string& name, const pb::Node& node, Copy::State state);
// Writes nothing if the stored copy is equal.
Status PutCopy(Transaction& tx, const Copy& copy);
Status DeleteCopy(Transaction& tx, const Copy& copy);
// Deletes the record of a retained copy whose node is gone. A marker remains, so that the copy is
// retained again if the machine rejoins.
Status RetireCopy(Transaction& tx, const Copy& copy);
// Removes the marker that RetireCopy left for this copy. Returns whether there was such a marker.
Result<bool> TakeRetirement(Transaction& tx, const Copy& found);
using kit::DerivedId;
CheckFn UnreadableCopies();

// Copies the node's report into the record, except for the fields that change all the time.
void SetReported(const NodeVolume& reported, Copy* copy);

inline const std::string& NameOf(const Copy& copy) { return copy.volume().name(); }
inline bool IsCurrent(const Copy& copy) { return copy.state() != Copy::SET_ASIDE; }
// Returns whether tasks must wait, because an operation has locked the copy or a restore is
// incomplete.
inline bool BlocksTasks(const Copy& copy) {
  return !copy.operation().empty() || (copy.partly_restored() && IsCurrent(copy));
}
inline bool HasExisted(const Copy& copy) {
  return copy.state() == Copy::PRESENT || copy.state() == Copy::MISSING;
}
// Marks the copy as not yet reported, so that its node may create it anew.
inline void AssumeNew(Copy* copy) {
  copy->set_state(Copy::ASSUMED);
  copy->mutable_volume()->clear_probe();
}
inline bool IsFolder(const Copy& copy) { return copy.volume().kind() == NodeVolume::FOLDER; }
// Returns the stored probe: what the node last found at the copy's path.
inline const FolderProbe& ProbeOf(const Copy& copy) { return copy.volume().probe(); }
inline bool IsEmptyFolder(const FolderProbe& probe) {
  return probe.state() == FolderProbe::FOLDER && !probe.has_files();
}
// The source of a bind mount may be a single file.
inline bool IsFile(const Copy& copy) { return ProbeOf(copy).state() == FolderProbe::NO_FOLDER; }
inline bool HasContent(const FolderProbe& probe) {
  return probe.has_files() || probe.state() == FolderProbe::NO_FOLDER;
}
// Returns whether this is a slot's anonymous volume at a path for temporary files, such as /tmp.
inline bool IsScratch(const NodeVolume& volume) {
  return model::IsScratchTarget(volume.slot().target());
}
// Returns whether this is a slot's anonymous volume in which no task has left a file.
inline bool IsUnwritten(const NodeVolume& volume) {
  return volume.has_slot() && IsEmptyFolder(volume.probe());
}
// Returns whether the copy may hold data. A copy that was not probed counts as having files.
inline bool HasFiles(const Copy& copy) {
  return copy.state() != Copy::MISSING && !IsEmptyFolder(ProbeOf(copy)) &&
         !IsScratch(copy.volume());
}
// Returns whether the node has ever reported the copy.
inline bool WasReported(const Copy& copy) {
  return copy.volume().has_created_at() || !copy.volume().path().empty();
}
// Returns a text such as "volume data on node n1".
std::string Describe(const Copy& copy);
// Returns a text such as "`swarmctl volume rm data --node n1`".
std::string CommandFor(const std::string& verb, const Copy& copy);

// Returns a placeholder for hints: the name of a volume called NEW in the copy's Compose file.
inline std::string NewNameBeside(const Copy& copy) {
  return copy.stack().empty() ? "NEW" : copy.stack() + "_NEW";
}

std::string HostnameOf(const pb::Node& node);
// Returns the copy's node. For a removed node, returns a stub with only the ID and the hostname.
NodePtr NodeOf(const Reader& store, const Copy& copy);
// Returns the node's state. A node that has not reconnected to a new leader yet does not count as
// DOWN.
Copy::NodeState StateOfNode(const Reader& store, const std::string& node_id);
// Returns a text such as "is down".
std::string StateText(Copy::NodeState state);
// Returns whether the node answers requests about its volumes.
bool ServesVolumes(const pb::Node& node);
inline bool CanBeAsked(const pb::Node* node) {
  return node != nullptr && node->status().state() == pb::NodeStatus::READY && ServesVolumes(*node);
}
// Returns whether a task on the copy's node would not find the data, because the data or its
// executor is gone.
bool IsLost(const Reader& store, const Copy& copy);

}  // namespace swarm::local_volumes
