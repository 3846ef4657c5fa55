// The transactions with which operations on volumes begin and end. The first transaction checks the
// request and locks the copies, so that no task gets them and no other operation begins. A "copy"
// is the volume of one name on one node. It is "current" if tasks may use it, and otherwise
// "retained" (state SET_ASIDE).
// Threading: [any]; pure functions.
#pragma once

#include <set>
#include <string>
#include <vector>

#include <map>
#include "copies.h"

namespace swarm::local_volumes {

// Part of the name of a retained copy that holds only the one path that a restore replaced.
inline constexpr const char* kReplacedPart = ".replaced-part-";

struct Plan {
  // The copies that are read, removed or superseded.
  Copies sources{};
  // The copies that are written. A new copy is SET_ASIDE until Switch. Each target supersedes the
  // source with the same index.
  Copies targets{};
  std::vector<std::string> warnings{};
  bool locked = true;
  bool keeps_sources = false;  // the targets do not supersede the sources
  // For a restore: each staging copy receives the archive for the target with the same index. The
  // two then exchange their files, so the staging copy ends up with the target's former files.
  Copies staged{};
  std::string part{};            // for a restore: the only path to replace, if not empty
  std::string in_use{};          // for an export without stop: which tasks use the source
  bool has_free_choice = false;  // for a move: another target node would do as well
};

Result<Plan> BeginCreate(Transaction& tx, const api::CreateLocalVolumeRequest& request);
Result<Plan> BeginRemove(Transaction& tx, const api::LocalVolumeRequest& request);
Result<Plan> BeginExport(Transaction& tx, const api::ExportLocalVolumeRequest& request,
                         WallTime now);
Result<Plan> BeginInspection(Transaction& tx, const api::InspectCopiedVolumeRequest& request);
Result<Plan> BeginImport(Transaction& tx, const api::ImportLocalVolumeRequest& request,
                         WallTime now);
// Checks a move, chooses the target node and locks the copies. It does not stop the volume's tasks
// yet. If the request names no target, the nodes in `full` are not chosen.
Result<Plan> BeginMove(Transaction& tx, const api::MoveLocalVolumeRequest& request,
                       const std::set<std::string>& full = {});
// The plan has no target if the request only makes a retained copy current again.
Result<Plan> BeginCopy(Transaction& tx, const api::CopyLocalVolumeRequest& request, WallTime now);
// Marks the copy as retained and drops its claims, so that its tasks no longer wait for it. No
// further step follows this transaction.
Result<Plan> Forget(Transaction& tx, const api::LocalVolumeRequest& request, WallTime now);

// Makes the targets current, gives them the sources' claims, and marks the sources as retained.
Status Switch(Transaction& tx, const Plan& plan, WallTime now);
Result<Plan> Lock(Transaction& tx, Plan plan, const std::string& operation);
Status Unlock(Transaction& tx, const Copy& locked);

using Services = std::map<std::string, ServicePtr>;
Status CheckName(const std::string& name);
// Looks at the tasks that wait for this copy. Returns another available node on which one of them
// has other data, or "".
std::string NodeOfOtherVolumes(const Reader& store, const Copy& copy);
// Returns a new target copy for `node`, modelled on `model`.
Result<Copy> TargetLike(const Reader& store, const Copy& model, const pb::Node& node,
                        const Services& services);

// Returns why the copy cannot be moved to any node, or "".
std::string WhyImmovable(const Reader& store, const Copy& copy);
std::string FolderToVolumeHint(const Copy& folder);
// Returns the only other copy of a lost volume, if no service has claimed it. Such a copy results
// from a move of which the store has no record.
std::optional<Copy> SpareCopy(const Reader& store, const Copy& lost);

}  // namespace swarm::local_volumes
