// Reads the archive on standard input, compressed or not.
#pragma once

#include <archive.h>
#include <archive_entry.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "sha256.h"

namespace swarm::images::helper {

// The uncompressed bytes.
class Input {
 public:
  Input();
  ~Input() { archive_read_free(archive_); }
  Input(const Input&) = delete;
  Input& operator=(const Input&) = delete;

  // Empty at the end. Valid until the next call.
  std::string_view Next();
  // Reads the rest, and returns the digest of everything.
  std::string Digest();

 private:
  archive* const archive_ = archive_read_new();
  std::vector<char> buffer_ = std::vector<char>(256 << 10);
  Sha256 hash_;
  bool ended_ = false;
};

// The entries of the tar archive in these bytes.
class TarReader {
 public:
  explicit TarReader(Input& input);
  ~TarReader() { archive_read_free(archive_); }
  TarReader(const TarReader&) = delete;
  TarReader& operator=(const TarReader&) = delete;

  // Null at the end.
  archive_entry* NextEntry();
  // The next bytes of the entry and their offset, which leaps over holes. False at the end.
  bool NextBlock(std::string_view& bytes, std::int64_t& offset);

 private:
  archive* const archive_ = archive_read_new();
};

// "/a/b" of "./a//c/../b/", and "" of the root. Fails if the name leads out of the root.
std::string CleanPath(const char* name);
inline std::string ParentOf(const std::string& path) { return path.substr(0, path.rfind('/')); }
inline std::string BaseOf(const std::string& path) { return path.substr(path.rfind('/') + 1); }
// "a" and "b" of "/a/b".
std::vector<std::string> ComponentsOf(std::string_view path);

}  // namespace swarm::images::helper
