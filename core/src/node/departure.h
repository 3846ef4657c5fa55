// Records in the state folder that this node has left its cluster. Without the record, the next
// start would create a new cluster, or rejoin the old cluster whose address is still in the
// configuration.
#pragma once

#include <optional>
#include <string>

#include "swarm/export.h"
#include "swarm/files.h"
#include "swarm/status.h"

namespace swarm::node {

// Threading: [blocking].
class SWARM_EXPORT Departure {
 public:
  Departure(FileSystem& files, std::string state_dir);

  // Returns the join address that was configured when the node left, or nothing if it has not left.
  Result<std::optional<std::string>> Read() const;
  // Returns whether the state folder has any data of a cluster.
  bool HasCluster() const;
  // Returns the folder with the retained Raft logs, or "" if there are none.
  std::string KeptLogs() const;
  // Moves a manager's log below "replaced" in the state folder, and removes all other data of the
  // cluster. If it is interrupted, even by a crash, the next call completes it. On a full disk, it
  // uses the space that it frees.
  Status Leave(const std::string& join_address);
  // Removes the record, for when the node enters a cluster.
  Status Forget();

  const std::string& path() const { return path_; }

 private:
  Status Record(const std::string& join_address);
  Status RemoveTasks();
  Status KeepLog();

  FileSystem& files_;
  const std::string state_dir_;
  const std::string path_;
};

}  // namespace swarm::node
