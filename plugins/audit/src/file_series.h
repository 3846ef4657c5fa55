// Stores lines in numbered files of bounded total size: NAME-00000001.jsonl, NAME-00000002.jsonl
// ... When the files are full, the callers with the most bytes lose their oldest lines.
// Threading: [blocking].
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "shares.h"
#include "swarm/files.h"
#include "swarm/function.h"

namespace swarm::audit {

// One user at a time. It touches no file before the first Append.
class FileSeries {
 public:
  FileSeries(FileSystem& files, std::string folder, std::string name, std::uint64_t max_bytes);

  // Writes `lines`, and removes the written lines from its front. After an error, `lines` holds the
  // rest, no part of which is in a file.
  Status Append(std::string_view* lines);
  Status Sync();

 private:
  Status OpenNewest();
  Status BeginFile(std::uint64_t number);
  Status MakeRoomBefore(std::uint64_t number);
  Status RemoveLines(std::uint64_t number, BytesByCaller removed);

  FileSystem& files_;
  const std::string folder_;
  const std::string name_;
  const std::uint64_t max_bytes_;
  const std::uint64_t file_bytes_;
  std::unique_ptr<File> file_;  // null if the file must be opened
  std::uint64_t number_ = 0;
  std::uint64_t size_ = 0;
  // How many bytes each caller's records take in each full file, by file number.
  std::map<std::uint64_t, BytesByCaller> counted_;
};

// Calls `visit` with each complete line of a series, the newest first, until it returns false. It
// may run concurrently with Append.
Status ReadBackwards(FileSystem& files, const std::string& folder, const std::string& name,
                     Function<bool(std::string_view line)> visit);

}  // namespace swarm::audit
