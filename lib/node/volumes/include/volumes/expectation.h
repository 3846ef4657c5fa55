// The rule "never empty". The leader and the nodes apply it with the same functions.
//
// An expectation names the folder in which a slot had its data. If that folder is empty, somebody
// has emptied it on purpose. If another one has files, somebody has restored them. Only a folder
// that is missing, or is another one and empty, stands for a loss.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "volumes/store.h"

namespace swarm::volumes {

// "IDENTITY", or "IDENTITY@BOOT_ID" if it holds only until the next boot. It is empty if the volume
// was not probed, and then just has to exist. Any file will do in place of a single file.
inline std::string ExpectationOf(const NodeVolume& volume) {
  const FolderProbe& probe = volume.probe();
  if (probe.state() == FolderProbe::NO_FOLDER) return "file";
  const bool ends =
      volume.kind() == NodeVolume::FOLDER && probe.temporary() && !probe.identity().empty();
  return ends ? probe.identity() + "@" + probe.boot_id() : probe.identity();
}

inline bool IsLoss(const std::string& expectation, const FolderProbe& found) {
  const std::size_t at = expectation.find('@');
  if (at != std::string::npos && expectation.substr(at + 1) != found.boot_id()) return false;
  if (expectation.empty()) return false;
  if (found.state() != FolderProbe::FOLDER) return found.state() == FolderProbe::MISSING;
  // The identities of a share need not be the same on all nodes, or after each mount.
  return !found.has_files() && !found.shared() && found.identity() != expectation.substr(0, at);
}

// Whether two nodes see the same files at one path. `a` may be the older probe.
inline bool SeeSameFiles(const FolderProbe& a, const FolderProbe& b) {
  const auto number = [](const FolderProbe& of) {
    return of.inode().substr(of.inode().rfind(':') + 1);
  };
  // The server of a share has it on its own disk, and NFS passes the numbers of inodes on.
  if (a.shared() != b.shared()) return a.has_files() && b.has_files() && number(a) == number(b);
  if (a.shared()) return (b.has_files() || !a.has_files()) && (b.database() || !a.database());
  // The containers of one machine may have boot ids of their own.
  const bool is_unique = a.inode().find('/') != std::string::npos;
  return !a.inode().empty() && a.inode() == b.inode() && (is_unique || a.boot_id() == b.boot_id());
}

}  // namespace swarm::volumes
