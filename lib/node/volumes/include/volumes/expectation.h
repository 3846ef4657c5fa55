// The rule "never empty": a task must not start on an empty folder in place of its data. The leader
// and the nodes apply it with the same functions.
//
// A *probe* (FolderProbe) is what a node has found at a path. An *expectation* identifies the
// folder in which a slot had its data. If that same folder is empty, a user has emptied it on
// purpose. If a different folder has files, a user has restored them. Data counts as lost only if
// the folder is missing, or is a different folder and empty.
// Threading: [any]; pure functions.
#pragma once

#include <optional>
#include <string>

#include "conditions/reboot.h"
#include "conditions/task_notes.h"
#include "volumes/store.h"

namespace swarm::volumes {

// The identity is empty if the volume was not probed; the volume then only has to exist. For a
// mount of a single file, any file at that path satisfies the expectation.
inline conditions::Expectation ExpectationOf(const NodeVolume& volume) {
  const FolderProbe& probe = volume.probe();
  if (probe.state() == FolderProbe::NO_FOLDER) return {"file"};
  const bool ends =
      volume.kind() == NodeVolume::FOLDER && probe.temporary() && !probe.identity().empty();
  return {probe.identity(), ends ? std::optional(probe.boot_id()) : std::nullopt};
}

inline bool IsLoss(const conditions::Expectation& expected, const FolderProbe& found) {
  if (expected.boot && conditions::HasRebooted(*expected.boot, found.boot_id())) return false;
  if (expected.identity.empty()) return false;
  if (found.state() != FolderProbe::FOLDER) return found.state() == FolderProbe::MISSING;
  // A network share's identity may differ between nodes, and between mounts.
  return !found.has_files() && !found.shared() && found.identity() != expected.identity;
}

// Whether two nodes see the same files at one path. `a` may be the older probe.
inline bool SeeSameFiles(const FolderProbe& a, const FolderProbe& b) {
  const auto number = [](const FolderProbe& of) {
    return of.inode().substr(of.inode().rfind(':') + 1);
  };
  // If only one node sees a network share, the other may be the share's server. NFS preserves inode
  // numbers, so compare those.
  if (a.shared() != b.shared()) return a.has_files() && b.has_files() && number(a) == number(b);
  if (a.shared()) return (b.has_files() || !a.has_files()) && (b.database() || !a.database());
  // An inode text with a birth time (before the slash) is unique without the boot id. That matters
  // for nodes that are containers on one machine, whose boot ids may differ.
  const bool is_unique = a.inode().contains('/');
  return !a.inode().empty() && a.inode() == b.inode() && (is_unique || a.boot_id() == b.boot_id());
}

}  // namespace swarm::volumes
