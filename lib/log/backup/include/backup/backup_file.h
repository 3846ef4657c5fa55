// The file that holds a backup of a cluster:
//
//   "swarmd backup 1\n", 16 bytes that identify the key, the header of libsodium's secretstream,
//   then for each BackupPiece its encrypted size (4 bytes, little-endian) and its encrypted bytes.
//
// Decryption reveals any change and a changed order. The last piece says that it is the last.
#pragma once

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "swarm/files.h"
#include "swarm/status.h"
#include "swarmd/v1/backup.pb.h"

namespace swarm::backup {

using Key = std::array<unsigned char, 32>;

Key NewKey();
// Returns "SWMBAK-1-" and 64 hexadecimal digits.
std::string FormatKey(const Key& key);
// Finds the key in the content of `file`, which may have text around it, also in UTF-16.
Result<Key> ParseKey(std::string_view content, const std::string& file);
// [blocking] The same for the first 64 KiB of a file or a pipe.
Result<Key> ReadKey(FileSystem& files, const std::string& path);
// Where the key lies unless the user names a place.
inline std::string DefaultKeyPath(const std::string& backup) { return backup + ".key"; }

class Encoder {
 public:
  explicit Encoder(const Key& key);
  ~Encoder();

  // Returns the bytes to append to the file. Pass the pieces as the manager sent them.
  std::string Encode(const swarmd::v1::BackupPiece& piece);

 private:
  struct Stream;
  std::unique_ptr<Stream> stream_;
  std::string pending_;  // the file's beginning, until the first piece
};

struct Contents {
  swarmd::v1::BackupHeader header;
  std::string store;  // a serialised StoreSnapshot
};

// Returns the next `size` bytes of the file, fewer only at its end.
using ReadBytes = std::function<Result<std::string>(std::size_t size)>;

// InvalidArgument if the file is no backup, Unauthenticated if it has another key, DataLoss if it
// is damaged or incomplete. `key` is asked only for a file that begins like a backup.
Result<Contents> Decode(const ReadBytes& read, const std::function<Result<Key>()>& key);
// [blocking] The same for a file or a pipe. An empty `key_path` means the default. Errors about the
// key advise the flag `key_flag`.
Result<Contents> ReadBackup(FileSystem& files, const std::string& path, const std::string& key_path,
                            std::string_view key_flag);
// [blocking] Whether the file begins like a backup that `key` does not open.
Result<bool> NeedsAnotherKey(FileSystem& files, const std::string& path, const Key& key);

}  // namespace swarm::backup
