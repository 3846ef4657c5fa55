// Reads an archive, compressed or not.
#pragma once

#include <archive.h>
#include <archive_entry.h>
#include <unistd.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "decompressor.h"
#include "sha256.h"

namespace swarm::images::helper {

// The uncompressed bytes of a file.
class Input {
 public:
  // See Decompressor::Open.
  explicit Input(int file = STDIN_FILENO, bool grows = false)
      : decompressor_(Decompressor::Open(file, grows)) {}

  // Whole blocks of tar, except for the last bytes. Empty at the end. Valid until the next call.
  std::string_view Next();
  // Reads the rest, and returns the digest of everything.
  std::string Digest();

 private:
  const std::unique_ptr<Decompressor> decompressor_;
  std::vector<char> buffer_ = std::vector<char>(256 << 10);
  Sha256 hash_;
  bool ended_ = false;
};

// The entries of the tar archive in these bytes, as Go reads them, for which images are made.
class TarReader {
 public:
  explicit TarReader(Input& input) : input_(input) { OpenAt(0); }
  ~TarReader() { archive_read_free(archive_); }
  TarReader(const TarReader&) = delete;
  TarReader& operator=(const TarReader&) = delete;

  // Null at the end.
  archive_entry* NextEntry();
  // The next bytes of the entry and their offset, which leaps over holes. False at the end.
  bool NextBlock(std::string_view& bytes, std::int64_t& offset);

 private:
  // Lets a new reader of libarchive begin at a position within chunk_.
  void OpenAt(std::int64_t position);
  std::string_view Feed();
  std::int64_t Position() const { return start_ + archive_filter_bytes(archive_, 0); }
  void CheckComplete(std::int64_t end) const;

  Input& input_;
  archive* archive_ = nullptr;
  std::int64_t start_ = 0;  // where that reader began
  std::string_view chunk_;  // the last bytes of the input, with padding
  std::string_view again_;  // the part of them that a new reader gets first
  std::string padded_;
  std::int64_t chunk_start_ = 0;
  std::int64_t size_ = 0;    // of the input so far, without padding
  bool false_size_ = false;  // of the present entry
};

// "/a/b" of "./a//c/../b/", and "" of the root. Fails if the name leads out of the root.
std::string CleanPath(const char* name);
inline std::string ParentOf(const std::string& path) { return path.substr(0, path.rfind('/')); }
inline std::string BaseOf(const std::string& path) { return path.substr(path.rfind('/') + 1); }
// "a" and "b" of "/a/b".
std::vector<std::string> ComponentsOf(std::string_view path);

}  // namespace swarm::images::helper
