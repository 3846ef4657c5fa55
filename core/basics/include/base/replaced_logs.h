// Retains the Raft logs that a manager no longer uses, as "replaced/log-N" in its state folder.
// Each such folder has the log and its key file at the same paths as a state folder.
// Threading: [blocking].
#pragma once

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <vector>

#include "swarm/files.h"
#include "swarm/status.h"

namespace swarm::base {

inline constexpr std::size_t kReplacedLogsKept = 2;
// A worker's key file is never encrypted. So when a manager of an autolocked cluster gets a
// worker's certificate, it keeps its former, encrypted key file at this path in the state folder
// until RetainLog runs.
inline constexpr char kLockedLogKey[] = "/certificates/locked-log.key";
// This file marks each folder below "replaced" that belongs to a cluster that the node has left.
// Such a folder must not be locked with the unlock key of the node's next cluster.
inline constexpr char kFormerClusterMark[] = "/former-cluster";

// Moves the folder "raft" away, and returns the folder that holds it now. Deletes the oldest such
// folder if there are too many. After an error or a crash, the call can be repeated.
inline Result<std::string> RetainLog(FileSystem& files, const std::string& state_dir) {
  const std::string parent = state_dir + "/replaced";
  const auto path = [&parent](std::uint64_t n) { return parent + "/log-" + std::to_string(n); };
  SWARM_RETURN_IF_ERROR(files.CreateDirectory(parent, 0700));
  SWARM_ASSIGN_OR_RETURN(const auto names, files.List(parent));
  std::vector<std::uint64_t> numbers;
  for (const std::string& name : names) {
    std::uint32_t number = 0;
    if (name.starts_with("log-"))
      std::from_chars(name.data() + 4, name.data() + name.size(), number);
    if (name == "log-" + std::to_string(number) && files.Exists(path(number) + "/raft"))
      numbers.push_back(number);
  }
  std::ranges::sort(numbers);
  const std::string folder = path(numbers.empty() ? 1 : numbers.back() + 1);
  SWARM_RETURN_IF_ERROR(files.CreateDirectory(folder + "/certificates", 0700));

  // Read the ordinary key file first, and check for kLockedLogKey afterwards. A worker's
  // certificate may replace the key file at any moment, and the log's key is then at kLockedLogKey.
  const std::string key_name = "/certificates/swarm-node.key";
  Result<std::string> key = ReadFile(files, state_dir + key_name);
  if (files.Exists(state_dir + kLockedLogKey)) key = ReadFile(files, state_dir + kLockedLogKey);
  if (!key.ok() && key.status().code() != Code::kNotFound) return key.status();
  if (key.ok()) SWARM_RETURN_IF_ERROR(WriteFileAtomically(files, folder + key_name, *key, 0600));

  for (const std::string& made : {folder, parent, state_dir})
    SWARM_RETURN_IF_ERROR(files.SyncDirectory(made));
  SWARM_RETURN_IF_ERROR(files.Rename(state_dir + "/raft", folder + "/raft"));
  for (const std::string& changed : {folder, state_dir})
    SWARM_RETURN_IF_ERROR(files.SyncDirectory(changed));
  for (std::size_t i = 0; i + kReplacedLogsKept <= numbers.size(); ++i)
    static_cast<void>(files.RemoveAll(path(numbers[i])));
  return folder;
}

}  // namespace swarm::base
