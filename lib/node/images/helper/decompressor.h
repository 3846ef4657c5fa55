// Reads the uncompressed bytes of a file, whatever its compression is.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

namespace swarm::images::helper {

// Returns whether the file is compressed with zstd.
bool HasZstd(int file);

class Decompressor {
 public:
  // If `grows` is true, the file is still being downloaded, so reads wait at its end until the
  // download is complete (AwaitDownload in progress.h).
  static std::unique_ptr<Decompressor> Open(int file, bool grows);

  virtual ~Decompressor() = default;
  // Returns the number of bytes read. Every call but the last fills `out` completely.
  virtual std::size_t Read(std::span<char> out) = 0;
};

}  // namespace swarm::images::helper
