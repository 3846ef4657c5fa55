// The image store's folder, and the space on its disk.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "images/errors.h"
#include "swarm/files.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::images {

// Threading: [blocking].
class Disk {
 public:
  struct Space {
    std::uint64_t used = 0;
    std::uint64_t available = 0;
    // The space that the store leaves free, because the Raft log and containers may share the disk.
    std::uint64_t reserve = 0;
  };

  Disk(Runtime& runtime, std::string folder)
      : files_(runtime.files()), folder_(std::move(folder)), random_(runtime.NewRandom()) {}

  // Makes the folders, takes the lock, and removes temporary files.
  Status Open();

  FileSystem& files() const { return files_; }
  std::string Path(std::string_view part, std::string_view name = {}) const;
  // [any] Returns twelve random hexadecimal digits.
  std::string NewName();
  std::string TemporaryPath() { return Path("tmp", NewName()); }

  // Measures the disk. All fields are zero if the file system gives no numbers.
  Space MeasureSpace() const;
  // Returns Full() unless `bytes` more fit without touching the reserve.
  Status CheckRoom(std::uint64_t bytes) const;
  Status Full() const;
  // Replaces the file system's error for a full disk by Full(). Returns other errors unchanged.
  Status Explain(const Status& status) const;

 private:
  FileSystem& files_;
  const std::string folder_;
  std::unique_ptr<File> lock_;
  std::mutex mutex_;
  const std::unique_ptr<Random> random_;  // guarded by mutex_
};

// Returns the Status for errno, after a system call has failed.
Status SystemError(std::string_view action, const std::string& path);
std::optional<std::uint64_t> SizeOfFile(const std::string& path);
// Formats a size, as in "12.3 MB".
std::string Megabytes(std::uint64_t bytes);

}  // namespace swarm::images
