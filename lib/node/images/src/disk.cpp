#include "disk.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "base/encoding.h"

namespace swarm::images {
namespace {

constexpr std::uint64_t kLargestReserve = 256 << 20;

}  // namespace

Status Disk::Open() {
  if (!folder_.starts_with('/')) {
    return {Code::kInvalidArgument,
            "the folder for images, \"" + folder_ + "\", is not an absolute path"};
  }
  SWARM_RETURN_IF_ERROR(files_.CreateDirectory(folder_, 0700));
  auto lock = files_.Open(Path("lock"), {OpenMode::kCreate, 0600, true});
  if (lock.status().code() == Code::kFailedPrecondition) {
    return {Code::kFailedPrecondition,
            "another swarmd uses " + folder_ +
                "\nhint: stop the other swarmd first, or use a separate state folder"};
  }
  SWARM_ASSIGN_OR_RETURN(lock_, std::move(lock));
  // The folders are private, because layers hold setuid programs that no user of the machine may
  // reach.
  for (const char* part : {"blobs", "images", "l", "layers", "leases", "names", "partial", "tmp"}) {
    SWARM_RETURN_IF_ERROR(files_.CreateDirectory(Path(part), 0700));
  }
  // Empty tmp but keep the folder itself, because a full disk may have no space to create it again.
  SWARM_ASSIGN_OR_RETURN(const auto left, files_.List(Path("tmp")));
  for (const std::string& name : left) SWARM_RETURN_IF_ERROR(files_.RemoveAll(Path("tmp", name)));
  return files_.SyncDirectory(folder_);
}

std::string Disk::Path(std::string_view part, std::string_view name) const {
  std::string out = folder_;
  out.append("/").append(part);
  if (!name.empty()) out.append("/").append(name);
  return out;
}

std::string Disk::NewName() {
  const std::lock_guard lock(mutex_);
  return base::FormatHex(random_->Next() >> 16, 12);
}

Disk::Space Disk::MeasureSpace() const {
  struct statvfs disk{};
  if (statvfs(folder_.c_str(), &disk) != 0) return {};
  const std::uint64_t block = disk.f_frsize;
  return {(disk.f_blocks - disk.f_bfree) * block, disk.f_bavail * block,
          std::min<std::uint64_t>(kLargestReserve, disk.f_blocks * block / 20)};
}

Status Disk::CheckRoom(std::uint64_t bytes) const {
  const Space space = MeasureSpace();
  return space.reserve == 0 || space.available >= space.reserve + bytes ? Status::Ok() : Full();
}

Status Disk::Full() const {
  return {Code::kResourceExhausted,
          "no space left on the disk of " + folder_ +
              "; free some, for example with `swarmctl image prune --all`, which also removes the "
              "loaded images that no release needs, or enlarge the disk",
          Cause::kDiskFull};
}

Status Disk::Explain(const Status& status) const {
  return status.code() == Code::kResourceExhausted ? Full() : status;
}

bool IsDiskFull(const Status& status) { return status.cause() == Cause::kDiskFull; }

Status SystemError(std::string_view action, const std::string& path) {
  const int error = errno;
  const Code code = error == ENOSPC || error == EDQUOT ? Code::kResourceExhausted
                    : error == ENOENT                  ? Code::kNotFound
                                                       : Code::kInternal;
  return {code, "cannot " + std::string(action) + " " + path + ": " +
                    std::generic_category().message(error)};
}

std::optional<std::uint64_t> SizeOfFile(const std::string& path) {
  struct stat status{};
  if (stat(path.c_str(), &status) != 0) return std::nullopt;
  return status.st_size;
}

std::string Megabytes(std::uint64_t bytes) {
  const std::uint64_t tenths = (bytes + 50'000) / 100'000;
  return std::to_string(tenths / 10) + "." + std::to_string(tenths % 10) + " MB";
}

}  // namespace swarm::images
