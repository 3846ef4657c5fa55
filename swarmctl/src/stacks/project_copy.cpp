#include "stacks/project_copy.h"

#include <absl/strings/ascii.h>
#include <absl/strings/str_cat.h>
#include <fcntl.h>
#include <fmt/core.h>

#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <random>
#include <utility>

#include "base/fd.h"
#include "images/project_copy.h"
#include "images/sha256.h"
#include "output/words.h"
#include "registry/reference.h"
#include "tar/reader.h"
#include "tar/writer.h"
#include "volumes/encoding.h"

namespace swarm::ctl {
namespace {

std::string ErrnoText(int number) { return ToLower(std::generic_category().message(number)); }

std::string PathInSource(const CopyContent& content, const std::string& path) {
  return path.empty() ? content.source : content.source + "/" + path;
}

class CopyReader {
 public:
  explicit CopyReader(const std::string& shown) : shown_(shown) {}

  Result<CopyContent> Read(const std::string& source, const MountPoints& mount_points) && {
    std::error_code error;
    out_.source = std::filesystem::canonical(source, error).string();
    if (error) return Unreadable("", error.value());
    // List everything first, so that a folder that is too large is refused before it is read.
    SWARM_RETURN_IF_ERROR(List(""));
    for (auto& [path, entry] : out_.entries) {
      auto file = volumes::DescribeFile(AT_FDCWD, PathInSource(out_, path), path);
      if (!file) return Unreadable(path, errno);
      if (file->mode != entry.info.st_mode) return Obstacle(path, "changed while it was read");
      entry.file = *std::move(file);
    }
    for (const auto& [path, type] : mount_points) AddMountPoint(path, type);
    images::Sha256 digest;
    const struct stat& top = out_.entries.at("").info;
    for (const auto& [path, entry] : out_.entries) {
      // A file that was given to another user, such as a server's key, keeps that owner.
      const bool is_own = entry.info.st_uid == geteuid() || entry.is_mount_point;
      const bool has_own_group = entry.info.st_gid == top.st_gid;
      digest.Add(volumes::Encoded(entry.file));
      digest.Add(fmt::format("{}:{};", is_own ? "" : std::to_string(entry.info.st_uid),
                             has_own_group ? "" : std::to_string(entry.info.st_gid)));
    }
    out_.digest = digest.Finish();
    return std::move(out_);
  }

 private:
  Status Obstacle(const std::string& path, const std::string& text) const {
    return {Code::kInvalidArgument, (path.empty() ? "it" : shown_ + "/" + path) + " " + text};
  }
  Status Unreadable(const std::string& path, int number) const {
    return Obstacle(path, "cannot be read: " + ErrnoText(number));
  }

  Status List(const std::string& path) {
    struct stat& info = out_.entries[path].info;
    if (lstat(PathInSource(out_, path).c_str(), &info) != 0) return Unreadable(path, errno);
    if (S_ISREG(info.st_mode)) bytes_ += info.st_size;
    if (bytes_ > kMaxCopiedBytes)
      return Obstacle("", fmt::format("has more than {} GiB", kMaxCopiedBytes >> 30));
    if (out_.entries.size() > kMaxCopiedFiles)
      return Obstacle("", fmt::format("has more than {} files and folders", kMaxCopiedFiles));
    if (S_ISREG(info.st_mode) || S_ISLNK(info.st_mode)) return Status::Ok();
    if (!S_ISDIR(info.st_mode)) return Obstacle(path, "is a socket, a pipe or a device");
    std::error_code error;
    for (std::filesystem::directory_iterator it(PathInSource(out_, path), error), end;
         !error && it != end; it.increment(error)) {
      const std::string name = it->path().filename().string();
      const std::string below = path.empty() ? name : absl::StrCat(path, "/", name);
      // .git can hold credentials, and each fetch changes it, which would replace the tasks.
      out_.omits_git = out_.omits_git || name == ".git";
      if (name == ".git" || below == volumes::kDeliveryRecord) continue;
      if (name.starts_with(".wh.")) return Obstacle(below, "has a name that images reserve");
      SWARM_RETURN_IF_ERROR(List(below));
    }
    return error ? Unreadable(path, error.value()) : Status::Ok();
  }

  // Returns whether there is a folder at the path afterwards.
  bool AddMountPoint(const std::string& path, mode_t type) {
    if (!out_.entries.contains(path) && AddMountPoint(volumes::FolderOf(path), S_IFDIR)) {
      CopyContent::Entry entry{{.path = path}, out_.entries.at("").info, true};
      entry.info.st_size = 0;
      entry.file.mode = entry.info.st_mode = type | (type == S_IFDIR ? 0755 : 0644);
      if (type == S_IFREG) entry.file.content = images::HexOf(images::Sha256().Finish());
      out_.entries[path] = std::move(entry);
    }
    const auto found = out_.entries.find(path);
    return found != out_.entries.end() && found->second.file.is_folder();
  }

  const std::string& shown_;
  CopyContent out_;
  std::uint64_t bytes_ = 0;
};

std::string RandomHex() {
  std::random_device random;
  return fmt::format("{:08x}{:08x}{:08x}{:08x}", random(), random(), random(), random());
}

// A deployer may load images whose names begin with the stack's.
std::string RepositoryOfCopies(const std::string& stack) {
  std::string name = ToLower(stack);
  if (!registry::ParseReference(name + "_files").ok())
    std::erase_if(name, [](unsigned char c) { return !absl::ascii_isalnum(c); });
  return name + "_files";
}

bool AddTextToTar(tar::Writer& out, std::string path, const std::string& text) {
  return out.Begin({.path = std::move(path), .size = std::ssize(text)}) && out.Write(text);
}

std::string OciDescriptor(std::string_view type, const std::string& digest, std::uint64_t size) {
  return fmt::format(R"({{"mediaType":"application/vnd.oci.image.{}","digest":"{}","size":{}}})",
                     type, digest, size);
}

// Writes an archive in the OCI layout. The files' layer is its first entry.
class CopyPacker {
 public:
  explicit CopyPacker(const CopyContent& content) : content_(content) {}

  Result<PackedCopy> Pack(const std::string& stack) && {
    const char* chosen = std::getenv("TMPDIR");
    folder_ = chosen != nullptr && *chosen != '\0' ? chosen : "/var/tmp";
    std::string path = folder_ + "/swarmctl-XXXXXX";
    file_.Reset(mkostemp(path.data(), O_CLOEXEC));
    if (!file_) return CannotWrite();
    unlink(path.c_str());
    // The layer's header follows when its size is known.
    if (!Append(std::string(tar::kRecordBytes, '\0'))) return CannotWrite();
    SWARM_RETURN_IF_ERROR(WriteLayer());
    const std::string layer = layer_digest_.Finish();
    std::string header;
    tar::Writer outer([&header](std::string_view bytes) { return !header.append(bytes).empty(); });
    if (!outer.Begin({.path = BlobPath(layer), .size = layer_bytes_}) ||
        pwrite(file_.get(), header.data(), header.size(), 0) != tar::kRecordBytes)
      return CannotWrite();

    SWARM_ASSIGN_OR_RETURN(const std::string digest, WriteDocuments(layer, stack));
    std::FILE* archive = lseek(file_.get(), 0, SEEK_SET) == 0 ? fdopen(file_.get(), "rb") : nullptr;
    if (archive == nullptr) return CannotWrite();
    file_.Release();
    const std::string name = RepositoryOfCopies(stack) + ":" + RandomHex().substr(0, 12);
    return PackedCopy{name, name + "@" + digest, {archive, [](std::FILE* f) { (void)fclose(f); }}};
  }

 private:
  static std::string BlobPath(const std::string& digest) {
    return "blobs/sha256/" + images::HexOf(digest);
  }
  bool Append(std::string_view bytes) const { return base::WriteAll(file_.get(), bytes); }
  Status CannotWrite() const {
    return {Code::kFailedPrecondition,
            fmt::format("it cannot be packed in {}: {}; set TMPDIR", folder_, ErrnoText(errno))};
  }

  Status WriteLayer() {
    tar::Writer out(
        [this](std::string_view bytes) {
          layer_digest_.Add(bytes);
          layer_bytes_ += std::ssize(bytes);
          return Append(bytes);
        },
        std::size_t{64} * 1024);
    if (!AddTextToTar(out, "salt", RandomHex())) return CannotWrite();
    for (const auto& [path, entry] : content_.entries) {
      const struct stat& info = entry.info;
      const bool has_bytes = S_ISREG(info.st_mode) && !entry.is_mount_point;
      // Times are kept, because web servers derive their ETags from them.
      bool written = out.Begin({.path = images::kCopyRoot + (path.empty() ? "" : "/" + path),
                                .mode = info.st_mode,
                                .size = has_bytes ? info.st_size : 0,
                                .user = info.st_uid,
                                .group = info.st_gid,
                                .modified = info.st_mtim,
                                .link_target = S_ISLNK(info.st_mode) ? entry.file.content : ""});
      if (has_bytes) {
        off_t size = 0;
        const auto write = [&](std::string_view block) {
          size += std::ssize(block);
          written = written && size <= info.st_size && out.Write(block);
        };
        const std::string source = PathInSource(content_, path);
        if (volumes::DescribeFile(AT_FDCWD, source, path, write) != entry.file ||
            size != info.st_size)
          return {Code::kAborted, source + " changed while it was read"};
      }
      if (!written) return CannotWrite();
    }
    return out.Close() ? Status::Ok() : CannotWrite();
  }

  // Returns the digest of the manifest.
  Result<std::string> WriteDocuments(const std::string& layer, const std::string& stack) const {
    std::string cover;
    tar::Writer hiding([&cover](std::string_view bytes) { return !cover.append(bytes).empty(); });
    // An opaque root would not do: overlayfs ignores it, so a Docker Engine would show the files.
    if (!AddTextToTar(hiding, absl::StrCat(".wh.", images::kCopyRoot), "") ||
        !AddTextToTar(hiding, ".wh.salt", "") || !hiding.Close())
      return CannotWrite();
    // Without an architecture, the image suits every node. A stack's name needs no escaping.
    const std::string config =
        fmt::format(R"({{"os":"linux","config":{{"Labels":{{"{}":"{}","{}":"{}"}}}},)"
                    R"("rootfs":{{"type":"layers","diff_ids":["{}","{}"]}}}})",
                    images::kCopyStackLabel, stack, images::kCopyDigestLabel, content_.digest,
                    layer, registry::DigestOf(cover));
    const auto describe = [](std::string_view type, const std::string& blob) {
      return OciDescriptor(type, registry::DigestOf(blob), blob.size());
    };
    const std::string manifest = fmt::format(
        R"({{"schemaVersion":2,"mediaType":"application/vnd.oci.image.manifest.v1+json",)"
        R"("config":{},"layers":[{},{}]}})",
        describe("config.v1+json", config), OciDescriptor("layer.v1.tar", layer, layer_bytes_),
        describe("layer.v1.tar", cover));
    tar::Writer out([this](std::string_view bytes) { return Append(bytes); });
    for (const std::string& blob : {cover, config, manifest}) {
      if (!AddTextToTar(out, BlobPath(registry::DigestOf(blob)), blob)) return CannotWrite();
    }
    const std::string index = fmt::format(R"({{"schemaVersion":2,"manifests":[{}]}})",
                                          describe("manifest.v1+json", manifest));
    if (!AddTextToTar(out, "index.json", index) || !out.Close()) return CannotWrite();
    return registry::DigestOf(manifest);
  }

  const CopyContent& content_;
  std::string folder_;
  base::Fd file_;
  images::Sha256 layer_digest_;
  std::int64_t layer_bytes_ = 0;
};

}  // namespace

Result<CopyContent> ReadCopy(const std::string& source, const std::string& shown,
                             const MountPoints& mount_points) {
  return CopyReader(shown).Read(source, mount_points);
}

Result<PackedCopy> PackCopy(const CopyContent& content, const std::string& stack) {
  return CopyPacker(content).Pack(stack);
}

}  // namespace swarm::ctl
