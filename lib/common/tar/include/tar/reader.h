// Reads the entries of an archive, and touches no file. Threading: [blocking].
#pragma once

#include <archive_entry.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace swarm::tar {

inline constexpr std::int64_t kRecordBytes = 512;

// What a reader accepts in addition to plain tar. Each is more code that hostile input can reach.
inline constexpr unsigned kGzip = 1;
inline constexpr unsigned kBzip2 = 2;
inline constexpr unsigned kXz = 4;
inline constexpr unsigned kZstd = 8;
inline constexpr unsigned kEmpty = 16;  // no bytes at all
inline constexpr unsigned kAr = 32;     // the format of Debian's packages
inline constexpr unsigned kRaw = 64;    // in place of tar: any bytes, as the content of one entry

// After an error, the reader behaves as if the archive had ended, so check failed() at each end.
class Reader {
 public:
  // Returns the next bytes, which must stay valid until the next call. They are empty at the end.
  // Returns nothing after an error.
  using Source = std::function<std::optional<std::string_view>()>;
  struct Block {
    std::string_view bytes;
    std::int64_t offset = 0;  // skips the holes of a sparse file
  };

  // Both constructors already read the first bytes.
  explicit Reader(Source source, unsigned accepted = 0);
  Reader(int fd, std::size_t bytes_per_read, unsigned accepted);
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  // Returns the next entry, which is valid until the next call, or null at the end.
  archive_entry* Next();
  // Returns the entry's next bytes without copying them, or nothing at the entry's end.
  std::optional<Block> NextBlock();
  // Copies the entry's next bytes, with zeros for holes. Returns their number, or 0 at its end.
  std::size_t Read(std::span<char> out);
  // Returns the rest of the entry.
  std::string ReadAll();

  bool failed() const { return failed_; }
  // Returns the text of the error, or `otherwise` if it has none.
  std::string Why(std::string_view otherwise) const;
  // Whether libarchive has dropped the entry's pax header, and with it perhaps the entry's name.
  bool HasMalformedPaxHeader() const;
  bool IsPax() const;
  // The number of uncompressed bytes consumed so far.
  std::int64_t Position() const;
  // After the last entry, returns the size of the empty records that mark the end: 0 if the archive
  // was cut off between two entries.
  std::int64_t EndMarkBytes() const;

 private:
  explicit Reader(unsigned accepted);

  Source source_;
  const std::unique_ptr<archive, int (*)(archive*)> archive_;
  bool failed_ = false;
  bool warned_ = false;
};

// Loads iconv, which libarchive calls. Call this before entering a root that is not trusted, or
// iconv would load its modules from there. On failure, returns false and sets errno.
bool LoadCharacterSets();

}  // namespace swarm::tar
