#include "backup/backup_file.h"

#include <sodium.h>

#include <cstdint>
#include <utility>

#include "base/encoding.h"
#include "base/text_file.h"
#include "swarm/check.h"

namespace swarm::backup {
namespace {

constexpr std::string_view kFormatName = "swarmd backup ";
constexpr std::string_view kMagic = "swarmd backup 1\n";
constexpr std::string_view kKeyPrefix = "SWMBAK-1-";
constexpr std::size_t kMaxKeyFileBytes = 65'536;
constexpr std::size_t kKeyIdBytes = 16;
constexpr std::size_t kStreamHeaderBytes = crypto_secretstream_xchacha20poly1305_HEADERBYTES;
constexpr std::size_t kTagBytes = crypto_secretstream_xchacha20poly1305_ABYTES;
constexpr std::size_t kSizeBytes = 4;
// The size limit of one BackupPiece. The pieces that a manager sends are far smaller.
constexpr std::size_t kMaxPieceBytes = std::size_t{16} << 20U;

using StreamState = crypto_secretstream_xchacha20poly1305_state;

unsigned char* Raw(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }
const unsigned char* Raw(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

void InitSodium() { SWARM_CHECK(sodium_init() >= 0, "libsodium has a source of random numbers"); }

// Returns an ID that distinguishes a wrong key from a damaged file, and reveals nothing about the
// key.
std::string KeyId(const Key& key) {
  std::string id(kKeyIdBytes, '\0');
  crypto_generichash(Raw(id), id.size(), Raw(kMagic), kMagic.size(), key.data(), key.size());
  return id;
}

Status Damaged(std::string_view how) {
  return {Code::kDataLoss, "the backup " + std::string(how) + "; use another copy of it"};
}

Result<std::string> ReadExactly(const ReadBytes& read, std::size_t size) {
  SWARM_ASSIGN_OR_RETURN(std::string bytes, read(size));
  if (bytes.size() < size) return Damaged("is incomplete");
  return bytes;
}

Status CheckMagic(const ReadBytes& read) {
  SWARM_ASSIGN_OR_RETURN(const std::string magic, read(kMagic.size()));
  if (magic == kMagic) return {};
  if (kMagic.starts_with(magic)) return Damaged("is incomplete");
  return {Code::kInvalidArgument,
          magic.starts_with(kFormatName)
              ? "the backup has the format of a later release; restore it with that release"
              : "this file is not a backup from `swarmctl cluster backup`"};
}

Result<swarmd::v1::BackupPiece> ReadPiece(const ReadBytes& read, StreamState* state) {
  SWARM_ASSIGN_OR_RETURN(const std::string size_bytes, ReadExactly(read, kSizeBytes));
  std::size_t size = 0;
  for (std::size_t i = kSizeBytes; i-- > 0;)
    size = size << 8U | static_cast<unsigned char>(size_bytes[i]);
  if (size < kTagBytes || size > kMaxPieceBytes) return Damaged("is damaged");
  SWARM_ASSIGN_OR_RETURN(const std::string sealed, ReadExactly(read, size));
  std::string plain(size - kTagBytes, '\0');
  swarmd::v1::BackupPiece piece;
  if (crypto_secretstream_xchacha20poly1305_pull(state, Raw(plain), nullptr, nullptr, Raw(sealed),
                                                 size, nullptr, 0) != 0 ||
      !piece.ParseFromString(plain))
    return Damaged("is damaged");
  return piece;
}

}  // namespace

Key NewKey() {
  InitSodium();
  Key key;
  crypto_secretstream_xchacha20poly1305_keygen(key.data());
  return key;
}

std::string FormatKey(const Key& key) {
  return std::string(kKeyPrefix) + base::EncodeHex(std::string(key.begin(), key.end()));
}

Result<Key> ParseKey(std::string_view content, const std::string& file) {
  const std::string text = base::TextOfFile(content);
  Key key;
  std::size_t length = 0;
  if (const std::size_t at = text.find(kKeyPrefix); at != std::string::npos) {
    const std::string digits = text.substr(at + kKeyPrefix.size(), 2 * key.size());
    if (sodium_hex2bin(key.data(), key.size(), digits.data(), digits.size(), nullptr, &length,
                       nullptr) == 0 &&
        length == key.size())
      return key;
  }
  return Status(Code::kInvalidArgument, file + " does not contain a backup key, which is " +
                                            std::string(kKeyPrefix) + " and 64 hexadecimal digits");
}

Result<Key> ReadKey(FileSystem& files, const std::string& path) {
  SWARM_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files.Open(path, {}));
  SWARM_ASSIGN_OR_RETURN(const std::string content, file->Read(0, kMaxKeyFileBytes));
  return ParseKey(content, path);
}

struct Encoder::Stream {
  StreamState state;
};

Encoder::Encoder(const Key& key) : stream_(std::make_unique<Stream>()) {
  InitSodium();
  std::string header(kStreamHeaderBytes, '\0');
  crypto_secretstream_xchacha20poly1305_init_push(&stream_->state, Raw(header), key.data());
  pending_ = std::string(kMagic) + KeyId(key) + header;
}

Encoder::~Encoder() = default;

std::string Encoder::Encode(const swarmd::v1::BackupPiece& piece) {
  const std::string plain = piece.SerializeAsString();
  const std::size_t size = plain.size() + kTagBytes;
  std::string out = std::exchange(pending_, {});
  for (std::size_t i = 0; i < kSizeBytes; ++i) out += static_cast<char>(size >> (8 * i));
  const std::size_t at = out.size();
  out.resize(at + size);
  crypto_secretstream_xchacha20poly1305_push(&stream_->state, Raw(out) + at, nullptr, Raw(plain),
                                             plain.size(), nullptr, 0, 0);
  return out;
}

Result<Contents> Decode(const ReadBytes& read, const std::function<Result<Key>()>& key) {
  InitSodium();
  SWARM_RETURN_IF_ERROR(CheckMagic(read));
  SWARM_ASSIGN_OR_RETURN(const Key secret, key());
  SWARM_ASSIGN_OR_RETURN(const std::string key_id, ReadExactly(read, kKeyIdBytes));
  if (key_id != KeyId(secret)) {
    return Status(Code::kUnauthenticated,
                  "the backup was made with another key, or its beginning is damaged");
  }
  SWARM_ASSIGN_OR_RETURN(const std::string header, ReadExactly(read, kStreamHeaderBytes));
  StreamState state;
  if (crypto_secretstream_xchacha20poly1305_init_pull(&state, Raw(header), secret.data()) != 0)
    return Damaged("is damaged");
  Contents contents;
  for (bool last = false; !last;) {
    SWARM_ASSIGN_OR_RETURN(const swarmd::v1::BackupPiece piece, ReadPiece(read, &state));
    if (piece.has_header()) contents.header = piece.header();
    contents.store += piece.data();
    last = piece.last();
  }
  SWARM_ASSIGN_OR_RETURN(const std::string rest, read(1));
  if (!rest.empty()) return Damaged("has other data after its end");
  return contents;
}

Result<Contents> ReadBackup(FileSystem& files, const std::string& path, const std::string& key_path,
                            std::string_view key_flag) {
  SWARM_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files.Open(path, {}));
  std::uint64_t offset = 0;
  const auto read = [&file, &offset](std::size_t size) {
    return file->Read(std::exchange(offset, offset + size), size);
  };
  Result<Contents> contents = Decode(read, [&]() -> Result<Key> {
    Result<Key> key = ReadKey(files, key_path.empty() ? DefaultKeyPath(path) : key_path);
    if (key.ok()) return key;
    return Status(Code::kUnauthenticated, "its key cannot be read: " + key.status().message());
  });
  if (contents.status().code() != Code::kUnauthenticated) return contents;
  return Status(
      Code::kInvalidArgument,
      contents.status().message() + "\nhint: specify the key file with " + std::string(key_flag));
}

Result<bool> NeedsAnotherKey(FileSystem& files, const std::string& path, const Key& key) {
  if (!files.Exists(path)) return false;
  InitSodium();
  const std::string expected = std::string(kMagic) + KeyId(key);
  SWARM_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files.Open(path, {}));
  SWARM_ASSIGN_OR_RETURN(const std::string beginning, file->Read(0, expected.size()));
  return beginning.starts_with(kFormatName) && !expected.starts_with(beginning);
}

}  // namespace swarm::backup
