#include "salvage.h"

#include <algorithm>
#include <utility>

#include "consensus/membership.h"
#include "wal/storage.h"

namespace swarm::consensus {
namespace {

constexpr std::string_view kSalvageRequest = "accept-data-loss";

std::string RestoreHint(const Options& options) {
  return "start from a backup with --restore FILE, or put back a copy of " + StateFolder(options) +
         " and start once with --force-new-cluster";
}

Status NothingLeft(const std::string& what, const Options& options) {
  return {Code::kDataLoss, what + "\nhint: " + RestoreHint(options) +
                               ". To begin an empty cluster "
                               "instead, remove certificates, raft and state.json from it"};
}

// A log's metadata names the member. If the metadata is lost, it is rebuilt from the snapshot's
// list of members.
Result<std::string> MetadataFromSnapshot(const wal::Snapshot& snapshot, const Options& options) {
  SWARM_ASSIGN_OR_RETURN(const SnapshotParts parts, SplitSnapshot(snapshot.data, snapshot.voters));
  for (const auto& [id, member] : parts.membership.members) {
    if (member.node_id() == options.node_id) return member.SerializeAsString();
  }
  return std::string();
}

}  // namespace

// Names that begin with "wal" or "snap" belong to lib/log/wal, including the leftovers of a repair
// or a crash. Any other file, except for the operator's kSalvageRequest, comes from another
// consensus plugin.
bool HasOtherLog(FileSystem& files, const Options& options) {
  const auto names = files.List(options.storage.directory);
  return names.ok() && std::ranges::any_of(*names, [](const std::string& name) {
           return !name.starts_with("wal") && !name.starts_with("snap") && name != kSalvageRequest;
         });
}

std::string SalvageRequestPath(const Options& options) {
  return options.storage.directory + "/" + std::string(kSalvageRequest);
}

Status Salvage(Runtime& runtime, const Options& options, const Logger& log) {
  SWARM_ASSIGN_OR_RETURN(wal::IntactPart part, wal::ReadIntactPart(runtime, options.storage));
  if (part.contents.metadata.empty() && part.snapshot) {
    SWARM_ASSIGN_OR_RETURN(part.contents.metadata, MetadataFromSnapshot(*part.snapshot, options));
  }
  if (part.contents.metadata.empty() || (!part.snapshot && part.contents.entries.empty())) {
    return NothingLeft("nothing of the log in " + options.storage.directory +
                           " can be used, because its beginning is lost",
                       options);
  }
  SWARM_ASSIGN_OR_RETURN(std::string copy, wal::ReplaceLog(runtime, options.storage, part));
  log.Warn("The log is damaged. As requested, the changes that follow the damage are dropped",
           {{"last_entry_kept", std::to_string(part.contents.hard_state.commit.value())},
            {"copy", std::move(copy)}});
  return Status::Ok();
}

// A node has been a member of a cluster if it has state.json, the file that lists the managers.
Status CheckMayCreateGroup(FileSystem& files, const Options& options) {
  if (HasOtherLog(files, options)) {
    return {Code::kFailedPrecondition,
            "the log in " + options.storage.directory +
                " was written by another consensus plugin\n"
                "hint: set plugins.consensus back. To move the cluster, then run `swarmctl cluster "
                "backup FILE`, and start with the new setting and --restore FILE"};
  }
  if (options.founder || !files.Exists(StateFolder(options) + "/state.json")) return Status::Ok();
  return NothingLeft("the log of this manager is missing in " + options.storage.directory, options);
}

Status WithRecoveryHints(const Status& why, const Options& options) {
  const bool damaged = why.code() == Code::kDataLoss;
  if (!damaged && why.code() != Code::kUnauthenticated) return why;
  const std::string state = StateFolder(options);
  std::string text = why.message();
  if (!damaged) {
    text += "\nthe key in " + state +
            "/certificates/swarm-node.key is not the key of this log, or a snapshot is missing";
  }
  text += "\nhint: if other managers work, run `swarmctl node demote " + options.node_id +
          "` and `swarmctl node remove --force " + options.node_id +
          "` on one of them. Then remove certificates, raft and state.json from " + state +
          ", and let this node join again\nhint: if no other manager is left, " +
          RestoreHint(options);
  if (damaged) {
    text += "\nhint: without a backup, create the empty file " + SalvageRequestPath(options) +
            " and start once with --force-new-cluster. All changes that follow the damage are "
            "then lost";
  }
  return {why.code(), std::move(text)};
}

}  // namespace swarm::consensus
