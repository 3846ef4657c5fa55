// Creates the entries of an archive below the working directory, with their modes and times.
//
// It follows symbolic links in the folders of a path, also those that the archive has created. So
// the process must first be confined, for example by chroot. Threading: [blocking].
#pragma once

#include <memory>
#include <string>

#include "tar/error.h"
#include "tar/reader.h"

namespace swarm::tar {

struct ExtractOptions {
  // Turns the target of a hard link into a relative path. It must not return if it refuses one.
  std::string (*locate)(const char* name) = nullptr;
  // Only numeric IDs are used, because a lookup by name would load libraries from the files.
  bool sets_owners = false;
  bool sets_acls = false;
  // Starts the writeback of a large file while its rest arrives, so that a final sync is short.
  bool writes_back = false;
};

class Extractor {
 public:
  explicit Extractor(const ExtractOptions& options);

  // Creates the reader's current entry at `path`. Errors call it `shown`.
  Outcome Add(Reader& input, archive_entry* entry, const std::string& path,
              const std::string& shown);
  // Sets the modes and times of the folders.
  Outcome Close(const std::string& shown);

 private:
  Outcome AddContent(Reader& input, const std::string& path, const std::string& shown);
  std::unexpected<Error> Unwritable(const std::string& shown) const;

  const ExtractOptions options_;
  const std::unique_ptr<archive, int (*)(archive*)> disk_;
};

// Returns the error for input that is damaged or cut off.
Error NotWhole(const std::string& why);
inline constexpr const char* kEndsTooEarly = "it ends too early";

// Reads the padding after an archive's end, so that its sender neither blocks nor fails.
void Drain(int fd);

}  // namespace swarm::tar
