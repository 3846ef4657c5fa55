// Lists the files of a volume in several passes, and stages (copies) those that have changed since
// the last backup. The other files are read from the volume itself, for as long as their ctime
// stays the same. A failure ends the process.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>

#include "base/fd.h"
#include "volumes/helper_protocol.h"

namespace swarm::volumes::program {

class FileIndex {
 public:
  // `work` is a new folder for the list. `since` is the last backup's next_since(), or 0 if every
  // file counts as changed. If `stages` is false, no file is copied.
  FileIndex(std::string source, std::string work, std::int64_t since, bool stages);

  // Runs one pass, possibly in a child process. Tasks may write during every pass but the last.
  void RunPass(bool is_last) const;
  // Call it after each pass but the last.
  void LoadPass();

  // Call it after any pass.
  helper::Summary Summary() const;
  // Returns the `since` for the next backup, in seconds. Files with a later ctime may differ from
  // this backup.
  std::int64_t next_since() const { return settled_until_; }

 private:
  friend class IndexPass;

  const std::string source_;
  const std::string work_;
  const std::int64_t since_;
  // The file that holds the copies. It is unlinked, so no task sees it and no crash leaves it
  // behind. If the descriptor is empty, nothing is copied.
  base::Fd staging_;
  // A time just before the previous pass began. Files with this ctime or a later one count as
  // changed.
  std::int64_t settled_until_ = 0;
  std::string list_;  // the previous pass's list
  std::unordered_map<std::int64_t, std::size_t>
      positions_;  // each file's position in list_, by inode
};

// Answers the requests for blocks on standard input. If there are none, prints the list.
void ReadIndexed(const std::string& source, const std::string& work);

}  // namespace swarm::volumes::program
