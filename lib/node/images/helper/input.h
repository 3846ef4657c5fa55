// Reads an archive, compressed or not.
#pragma once

#include <archive_entry.h>
#include <unistd.h>

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "decompressor.h"
#include "images/sha256.h"
#include "tar/reader.h"

namespace swarm::images::helper {

// The uncompressed bytes of a file.
class Input {
 public:
  // `grows` is true if the file is still being downloaded. Reads then wait for more data.
  explicit Input(int file = STDIN_FILENO, bool grows = false)
      : decompressor_(Decompressor::Open(file, grows)) {}

  // Returns the next bytes, which are valid until the next call. They are whole tar blocks, except
  // at the end of the input. After the end, the result is empty.
  std::string_view Next();
  // Reads the remaining bytes, and returns the digest of the whole uncompressed input.
  std::string Digest();

 private:
  const std::unique_ptr<Decompressor> decompressor_;
  std::vector<char> buffer_ = std::vector<char>(256 << 10);
  Sha256 hash_;
  bool ended_ = false;
};

// Reads the entries of a tar archive as Go's reader does, because images are made for that reader.
class TarReader {
 public:
  explicit TarReader(Input& input) : input_(input) { OpenAt(0); }
  TarReader(const TarReader&) = delete;
  TarReader& operator=(const TarReader&) = delete;

  // Returns null at the end of the archive.
  archive_entry* NextEntry();
  // Reads the entry's next bytes and their offset, which skips the holes of a sparse file. Returns
  // false at the end of the entry.
  bool NextBlock(std::string_view& bytes, std::int64_t& offset);

 private:
  // Starts a new libarchive reader at `position`, which lies within chunk_.
  void OpenAt(std::int64_t position);
  std::string_view Feed();
  std::int64_t Position() const { return start_ + reader_->Position(); }
  void CheckComplete(std::int64_t end) const;

  Input& input_;
  std::optional<tar::Reader> reader_;
  std::int64_t start_ = 0;   // the position at which the current libarchive reader began
  std::string_view chunk_;   // the bytes last read from the input, with padding
  std::string_view replay_;  // the part of chunk_ that a new reader gets first
  std::string padded_;
  std::int64_t chunk_start_ = 0;
  std::int64_t size_ = 0;        // bytes of input so far, without padding
  bool has_bogus_size_ = false;  // the current entry's header gives a size, but no data follows
};

// Normalizes a name: "./a//c/../b/" becomes "/a/b", and the root becomes "". Fails if the name
// leads out of the root.
std::string CleanPath(const char* name);
inline std::string ParentOf(const std::string& path) { return path.substr(0, path.rfind('/')); }
inline std::string BaseOf(const std::string& path) { return path.substr(path.rfind('/') + 1); }
// Splits "/a/b" into "a" and "b".
std::vector<std::string> ComponentsOf(std::string_view path);

}  // namespace swarm::images::helper
