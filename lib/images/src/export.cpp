#include "export.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <set>

#include "base/fd.h"
#include "registry/reference.h"

namespace swarm::images {
namespace {

constexpr std::uint64_t kTarBlock = 512;

// The ustar header of a regular file whose name has fewer than 100 bytes.
std::string TarHeader(const std::string& name, std::uint64_t size) {
  std::string out(kTarBlock, '\0');
  const auto put = [&out](std::size_t offset, std::string_view text) {
    out.replace(offset, text.size(), text);
  };
  const auto put_octal = [&out](std::size_t offset, std::size_t digits, std::uint64_t value) {
    for (; digits > 0; value >>= 3) out[offset + --digits] = static_cast<char>('0' + (value & 7));
  };
  put(0, name);
  put_octal(100, 7, 0644);
  put_octal(108, 7, 0);
  put_octal(116, 7, 0);
  if (size >> 33 == 0) {
    put_octal(124, 11, size);
  } else {
    // From 8 GiB on, the size is binary.
    out[124] = '\x80';
    for (std::size_t i = 0; i < 8; ++i) out[135 - i] = static_cast<char>(size >> (8 * i));
  }
  put_octal(136, 11, 0);
  put(148, "        0");  // blanks for the checksum, then the type
  put(257, "ustar");
  put(263, "00");
  std::uint64_t sum = 0;
  for (const char c : out) sum += static_cast<unsigned char>(c);
  put_octal(148, 6, sum);
  out[154] = '\0';
  return out;
}

class Exporter {
 public:
  Exporter(Parts& parts, const std::string& path, File& file, std::stop_token stop)
      : parts_(parts), path_(path), file_(file), stop_(std::move(stop)) {}

  Status Write(const Image& image, std::vector<std::string> names) {
    SWARM_RETURN_IF_ERROR(file_.Truncate(0));
    SavedImage saved{HexOf(image.config.digest) + ".json", std::move(names), {}};
    SWARM_RETURN_IF_ERROR(AddBlob(saved.config, image.config.digest));
    std::set<std::string> written;
    for (const Descriptor& layer : image.layers) {
      saved.layers.push_back(HexOf(layer.digest) + ".tar");
      if (written.insert(layer.digest).second)
        SWARM_RETURN_IF_ERROR(AddBlob(saved.layers.back(), layer.digest));
    }
    const std::string list = WriteSavedImage(saved);
    SWARM_RETURN_IF_ERROR(file_.Write(entry_ + kTarBlock, list));
    SWARM_RETURN_IF_ERROR(EndEntry("manifest.json", list.size()));
    return file_.Write(entry_, std::string(2 * kTarBlock, '\0'));
  }

 private:
  Status AddBlob(const std::string& name, const std::string& digest) {
    SWARM_ASSIGN_OR_RETURN(const std::string magic, parts_.blobs.Read(digest, 0, 4));
    // Engine 20.10 cannot read zstd. Such a stream may also begin with a frame that is skipped.
    const bool zstd = magic == "\x28\xb5\x2f\xfd" || magic.ends_with("\x2a\x4d\x18");
    SWARM_ASSIGN_OR_RETURN(const std::uint64_t size, zstd ? Decompress(digest) : Copy(digest));
    return EndEntry(name, size);
  }

  Result<std::uint64_t> Copy(const std::string& digest) {
    for (std::uint64_t size = 0; !stop_.stop_requested();) {
      SWARM_ASSIGN_OR_RETURN(const std::string piece, parts_.blobs.Read(digest, size, 1 << 20));
      if (piece.empty()) return size;
      SWARM_RETURN_IF_ERROR(parts_.disk.CheckRoom(piece.size()));
      SWARM_RETURN_IF_ERROR(file_.Write(entry_ + kTarBlock + size, piece));
      size += piece.size();
    }
    return Stopped();
  }

  Result<std::uint64_t> Decompress(const std::string& digest) {
    const base::Fd out(open(path_.c_str(), O_WRONLY | O_CLOEXEC));
    const auto start = static_cast<off_t>(entry_ + kTarBlock);
    if (!out || lseek(out.get(), start, SEEK_SET) < 0) return SystemError("write", path_);
    SWARM_RETURN_IF_ERROR(
        parts_.helper.Run("decompress", {}, parts_.blobs.Path(digest), stop_, out.get()).status());
    return static_cast<std::uint64_t>(lseek(out.get(), 0, SEEK_CUR) - start);
  }

  // The header is written last, when the size is known.
  Status EndEntry(const std::string& name, std::uint64_t size) {
    SWARM_RETURN_IF_ERROR(file_.Write(entry_, TarHeader(name, size)));
    entry_ += kTarBlock + (size + kTarBlock - 1) / kTarBlock * kTarBlock;
    return Status::Ok();
  }

  Parts& parts_;
  const std::string& path_;
  File& file_;
  const std::stop_token stop_;
  std::uint64_t entry_ = 0;  // where the present one begins
};

}  // namespace

Status ExportArchive(Parts& parts, const std::string& task_id, const std::string& tag,
                     const std::string& path, const std::stop_token& stop) {
  const ImagePtr image = parts.catalog.LeasedBy(task_id);
  if (!image) return {Code::kNotFound, "task " + Printable(task_id) + " holds no image"};
  std::vector<std::string> names;
  if (!tag.empty()) {
    SWARM_ASSIGN_OR_RETURN(const std::string full_name, FullName(registry::WithoutDigest(tag)));
    names.push_back(ShortName(full_name));
  }
  const auto pin = parts.collector.Pin(image->Digests());
  const auto write = [&]() -> Status {
    SWARM_ASSIGN_OR_RETURN(const auto file, parts.disk.files().Open(path, {OpenMode::kCreate}));
    return Exporter(parts, path, *file, stop).Write(*image, names);
  };
  Status result = parts.disk.Explain(write());
  if (IsDiskFull(result) && parts.collector.CollectAll()) result = parts.disk.Explain(write());
  if (!result.ok()) (void)parts.disk.files().Remove(path);
  return result.WithContext("cannot write the image as an archive");
}

}  // namespace swarm::images
