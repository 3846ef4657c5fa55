// Writes a tar archive. Threading: [blocking].
#pragma once

#include <sys/stat.h>

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

struct archive;

namespace swarm::tar {

struct Header {
  std::string path{};
  mode_t mode = S_IFREG | 0644;  // the type and the permissions
  std::int64_t size = 0;
  std::int64_t user = 0;
  std::int64_t group = 0;
  timespec modified{};
  dev_t device = 0;
  std::string link_target{};  // of a symbolic link
  std::string original{};     // makes the entry a hard link to this earlier path
  // Only the pax formats keep these: the offsets and lengths of a sparse file's data, and the names
  // and values of extended attributes.
  std::vector<std::pair<std::int64_t, std::int64_t>> extents{};
  std::vector<std::pair<std::string, std::string>> attributes{};
};

enum class Format {
  kGnu,  // takes names as bytes, and allows any length of name, any size and any owner
  // These differ in their extended attributes. GNU tar reads only the first kind, but libarchive
  // does not decode the names in it.
  kPaxForGnuTar,
  kPaxForLibarchive,
};

// Each method returns false after an error. Only Close writes the mark of the end, so an abandoned
// archive does not look complete.
class Writer {
 public:
  // Returns false if it takes no more bytes. It is then not called again.
  using Sink = std::function<bool(std::string_view)>;

  // Collects `block_bytes` for each call of `sink`. With 0, bytes are passed on at once.
  explicit Writer(Sink sink, std::size_t block_bytes = 0, Format format = Format::kGnu);
  Writer(const Writer&) = delete;
  Writer& operator=(const Writer&) = delete;
  ~Writer() { sink_ = nullptr; }

  [[nodiscard]] bool Begin(const Header& header);
  // Adds to the content of the entry that was begun last.
  [[nodiscard]] bool Write(std::string_view bytes);
  [[nodiscard]] bool Close();

  bool SinkHasRefused() const { return !sink_; }
  // Returns the text of the error.
  std::string Why() const;

 private:
  Sink sink_;
  const std::unique_ptr<archive, int (*)(archive*)> archive_;
};

}  // namespace swarm::tar
