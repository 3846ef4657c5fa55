// The stored copies of volumes: one resource for each name and node.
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
#include "swarm/store.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "volumes/ties.h"

namespace swarm::local_volumes {

namespace api = ::swarmd::v1;
using api::FolderProbe;
using api::NodeVolume;
using Copy = api::LocalVolume;
using Copies = std::vector<Copy>;
using NodePtr = std::shared_ptr<const pb::Node>;
using ServicePtr = std::shared_ptr<const pb::Service>;

inline constexpr Duration kSetAsideTtl = std::chrono::days(7);

// Selectors for FindCopies.
By AllCopies();
By Named(const std::string& name);
By OnNode(const std::string& node_id);
By MissingOn(const std::string& node_id);
// Only folders that their nodes do not list by themselves.
By PreexistingOn(const std::string& hostname);
By OfService(const std::string& service_name);
By OfStack(const std::string& stack);
By OfSlot(const std::string& service_name, std::uint64_t slot);
// Those with an operation; for an empty name, of all volumes.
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
// Deletes the record of a copy that is set aside, because its node is gone. If the machine joins
// again, TakeRetirement returns true for that copy, once.
Status RetireCopy(Transaction& tx, const Copy& copy);
Result<bool> TakeRetirement(Transaction& tx, const Copy& found);
using kit::DerivedId;
CheckFn UnreadableCopies();

// Takes over what the node has reported, without what changes from moment to moment.
void SetReported(const NodeVolume& reported, Copy* copy);

inline const std::string& NameOf(const Copy& copy) { return copy.volume().name(); }
inline bool Counts(const Copy& copy) { return copy.state() != Copy::SET_ASIDE; }
inline bool HoldsTasks(const Copy& copy) {
  return !copy.operation().empty() || (copy.partly_restored() && Counts(copy));
}
inline bool HasExisted(const Copy& copy) {
  return copy.state() == Copy::PRESENT || copy.state() == Copy::MISSING;
}
// Its node may make it anew.
inline void AssumeNew(Copy* copy) {
  copy->set_state(Copy::ASSUMED);
  copy->mutable_volume()->clear_probe();
}
inline bool IsFolder(const Copy& copy) { return copy.volume().kind() == NodeVolume::FOLDER; }
inline const FolderProbe& ProbeOf(const Copy& copy) { return copy.volume().probe(); }
inline bool IsEmptyFolder(const FolderProbe& probe) {
  return probe.state() == FolderProbe::FOLDER && !probe.has_files();
}
// The source of a bind mount may be a single file.
inline bool IsFile(const Copy& copy) { return ProbeOf(copy).state() == FolderProbe::NO_FOLDER; }
inline bool HasContent(const FolderProbe& probe) {
  return probe.has_files() || probe.state() == FolderProbe::NO_FOLDER;
}
inline bool IsScratch(const NodeVolume& volume) {
  return volumes::IsScratchTarget(volume.slot().target());
}
// The volume of a slot in which no task has left a file.
inline bool IsUnwritten(const NodeVolume& volume) {
  return volume.has_slot() && IsEmptyFolder(volume.probe());
}
// A copy that was not probed may have files.
inline bool HasFiles(const Copy& copy) {
  return copy.state() != Copy::MISSING && !IsEmptyFolder(ProbeOf(copy)) &&
         !IsScratch(copy.volume());
}
// Whether the node has ever told of it.
inline bool WasReported(const Copy& copy) {
  return copy.volume().has_created_at() || !copy.volume().path().empty();
}
// "volume data on node n1".
std::string Describe(const Copy& copy);
// "`swarmctl volume rm data --node n1`".
std::string CommandFor(const std::string& verb, const Copy& copy);

// Stands in a hint for the volume that the copy's Compose file would call NEW.
inline std::string NewNameBeside(const Copy& copy) {
  return copy.stack().empty() ? "NEW" : copy.stack() + "_NEW";
}

// Whether the cluster has the defaults with which the rules for data hold.
bool KeepsData(const Reader& store);
std::string HostnameOf(const pb::Node& node);
// For a node that was removed, one that has only its id and hostname.
NodePtr NodeOf(const Reader& store, const Copy& copy);
// A node that has yet to find a new leader counts as up.
Copy::NodeState StateOfNode(const Reader& store, const std::string& node_id);
// "is down", and so on.
std::string StateText(Copy::NodeState state);
// Whether the node answers requests about its volumes.
bool ServesVolumes(const pb::Node& node);
inline bool CanBeAsked(const pb::Node* node) {
  return node != nullptr && node->status().state() == pb::NodeStatus::READY && ServesVolumes(*node);
}
// Whether a task on the copy's node would not find the data: it is gone, or its executor is.
bool IsLost(const Reader& store, const Copy& copy);

}  // namespace swarm::local_volumes
