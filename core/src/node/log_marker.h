// Remembers beside a manager's certificate that it has a log. Without that, a manager whose log
// folder is lost could not be told from a new one, and would begin with an empty store.
#pragma once

#include <string>
#include <string_view>

#include "swarm/files.h"
#include "swarm/status.h"

namespace swarm::node {

// Appended to the state folder.
inline constexpr std::string_view kLogFolder = "/raft";

// Threading: [blocking].
class LogMarker {
 public:
  LogMarker(FileSystem& files, const std::string& state_dir, std::string node_id);

  // DataLoss, with the cures, if this node had a log and has none.
  Status CheckLog() const;
  // Whether SetLogAside has something to do.
  bool HasTraces() const;
  // Does nothing if consensus keeps no log in the state folder.
  Status Set();
  // Removes the marker. Returns the folder that the log was moved to, or "" if there was no log.
  Result<std::string> SetLogAside();

 private:
  bool IsSet() const;

  FileSystem& files_;
  const std::string state_dir_;
  const std::string node_id_;
  const std::string path_;
  const std::string log_folder_;
  const std::string removed_folder_;  // a log that an earlier release was deleting
};

}  // namespace swarm::node
