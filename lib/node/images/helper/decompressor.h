// The uncompressed bytes of a file, whatever its compression is.
#pragma once

#include <cstddef>
#include <memory>
#include <span>

namespace swarm::images::helper {

bool HasZstd(int file);

class Decompressor {
 public:
  // `grows`: the file is still being downloaded, so AwaitDownload decides where it ends.
  static std::unique_ptr<Decompressor> Open(int file, bool grows);

  virtual ~Decompressor() = default;
  // Returns the number of bytes. Only the last call leaves a part of `out` unfilled.
  virtual std::size_t Read(std::span<char> out) = 0;
};

}  // namespace swarm::images::helper
