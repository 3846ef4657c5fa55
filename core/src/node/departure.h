// Remembers in the state folder that this node has left its cluster. Without that, the next start
// would found a new one, or join the old one again because its address is still in the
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

  // The join address that the configuration had when the node left; nothing if it has not.
  Result<std::optional<std::string>> Read() const;
  // Whether the state folder has anything of a cluster.
  bool HasCluster() const;
  // The folder with the logs that were set aside, or "" if there are none.
  std::string KeptLogs() const;
  // Sets a manager's log aside, and removes all else that the node has of its cluster. Begun, it is
  // carried on by the next call, also after a crash. On a full disk, it uses the room that it
  // frees.
  Status Leave(const std::string& join_address);
  // The node enters a cluster.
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
