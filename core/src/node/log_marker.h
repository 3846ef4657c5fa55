// Records, beside a manager's certificate, that the manager has a Raft log. Without this marker, a
// manager that has lost its log folder would look like a new manager, and would begin with an empty
// store.
#pragma once

#include <string>
#include <string_view>

#include "swarm/files.h"
#include "swarm/status.h"

namespace swarm::node {

// The log's path, relative to the state folder.
inline constexpr std::string_view kLogFolder = "/raft";

// Threading: [blocking].
class LogMarker {
 public:
  LogMarker(FileSystem& files, const std::string& state_dir, std::string node_id);

  // Returns DataLoss, with advice on how to recover, if this node had a log and has lost it.
  Status CheckLog() const;
  // Returns whether the marker or a log exists, so that RetainLog has something to do.
  bool HasTraces() const;
  // Writes the marker. Does nothing if consensus keeps no log in the state folder.
  Status Set();
  // Moves the log below "replaced" in the state folder, and removes the marker. Returns the log's
  // new folder, or "" if there was no log.
  Result<std::string> RetainLog();

 private:
  bool IsSet() const;

  FileSystem& files_;
  const std::string state_dir_;
  const std::string node_id_;
  const std::string path_;
  const std::string log_folder_;
  // Earlier releases moved a log to this folder in order to delete it.
  const std::string removed_folder_;
};

}  // namespace swarm::node
