// Retains the logs of tasks that were removed from this node, in one folder per task, limited by
// age and size.
// Threading: [blocking]; one user at a time.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "swarm/files.h"
#include "swarm/runtime.h"
#include "swarmd/v1/task_output.pb.h"

namespace swarm::agent {

using ::swarmd::v1::KeptOutput;

class RetainedLogs {
 public:
  RetainedLogs(FileSystem& files, std::string folder) : files_(files), folder_(std::move(folder)) {}

  void Load();
  // Moves the task's log folder here. Fails if `from` is on another disk.
  Status Move(KeptOutput task, const std::string& from);
  Status Write(const KeptOutput& task, std::string_view records);
  // Removes the logs of tasks that ended before `oldest`, and then trims to `max_bytes`.
  // Short-lived tasks get a quarter of that budget, and other tasks the rest. Within each of these
  // two groups, the service with the most logs is trimmed first.
  void Trim(WallTime oldest, std::uint64_t max_bytes);

  // Returns the retained logs by task ID.
  const std::map<std::string, KeptOutput>& all() const { return all_; }
  std::uint64_t bytes() const;
  const std::string& folder() const { return folder_; }
  std::string PathOf(const std::string& task_id) const { return folder_ + "/" + task_id; }

 private:
  void TrimPart(bool short_lived, std::uint64_t max_bytes);

  FileSystem& files_;
  const std::string folder_;
  std::map<std::string, KeptOutput> all_;
  std::vector<std::string> unsynced_;
};

}  // namespace swarm::agent
