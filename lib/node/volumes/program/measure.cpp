#include <dirent.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <memory>
#include <string_view>

#include <sys/statvfs.h>
#include "base/fd.h"
#include "operations.h"

namespace swarm::volumes::program {
namespace {

constexpr std::uint64_t kEntriesPerAlarm = 64;

// Returns an errno, or 0. A task may remove files meanwhile, or replace them by links.
int AddFolder(int parent, const char* name, int depth, helper::Measurement* totals) {
  if (depth > kDeepestFolder) return ENAMETOOLONG;
  const int fd = openat(parent, name, O_RDONLY | O_DIRECTORY | (depth > 0 ? O_NOFOLLOW : 0));
  if (fd < 0) return depth > 0 && (errno == ENOENT || errno == ENOTDIR) ? 0 : errno;
  const std::unique_ptr<DIR, int (*)(DIR*)> folder(fdopendir(fd), &closedir);
  if (!folder) return errno;
  for (;;) {
    errno = 0;
    const dirent* entry = readdir(folder.get());
    if (entry == nullptr) return errno;
    const std::string_view child = entry->d_name;
    if (child == "." || child == "..") continue;
    struct stat info{};
    if (fstatat(fd, entry->d_name, &info, AT_SYMLINK_NOFOLLOW) != 0) {
      if (errno == ENOENT) continue;
      return errno;
    }
    if (S_ISSOCK(info.st_mode)) continue;
    if (++totals->entries % kEntriesPerAlarm == 0) alarm(kIdleSeconds);
    // Each hard link counts for its share of the size, which avoids a table of the files seen.
    const std::uint64_t links = S_ISDIR(info.st_mode) ? 1 : std::max<nlink_t>(info.st_nlink, 1);
    totals->disk_bytes += static_cast<std::uint64_t>(info.st_blocks) * S_BLKSIZE / links;
    if (S_ISREG(info.st_mode)) totals->file_bytes += static_cast<std::uint64_t>(info.st_size);
    if (!S_ISDIR(info.st_mode)) continue;
    if (const int error = AddFolder(fd, entry->d_name, depth + 1, totals)) return error;
  }
}

}  // namespace

void MeasureFolders(std::span<const std::string> paths) {
  for (const std::string& path : paths) {
    alarm(kIdleSeconds);
    helper::Measurement totals;
    if (const int error = AddFolder(AT_FDCWD, path.c_str(), 0, &totals)) totals = {.error = error};
    if (!base::WriteAll(1, Encoded(totals))) return;
  }
}

std::uint64_t DiskBytesOf(std::span<const std::string> folders) {
  helper::Measurement totals;
  for (const std::string& path : folders) {
    if (const int error = AddFolder(AT_FDCWD, path.c_str(), 0, &totals))
      Fail(error, "read " + path);
  }
  alarm(0);
  return totals.disk_bytes;
}

void RequireRoom(int folder, std::uint64_t bytes) {
  struct statvfs disk{};
  if (fstatvfs(folder, &disk) != 0) return;
  // The reserve matches the agent's default threshold for low disk space.
  const std::uint64_t reserve =
      std::min(disk.f_blocks * disk.f_frsize / 20, std::uint64_t{2} << 30);
  const std::uint64_t free = disk.f_bavail * disk.f_frsize;
  if (disk.f_favail < disk.f_files / 100)
    Exit(Code::kResourceExhausted, "the node's disk has too few inodes for a copy");
  if (free >= reserve + bytes) return;
  const auto text = [](std::uint64_t size) { return std::to_string(size >> 20) + " MiB"; };
  Exit(Code::kResourceExhausted, "the node's disk has too little free space for a copy" +
                                     (bytes >> 20 > 0 ? " of " + text(bytes) : "") + ": " +
                                     text(free) + " are free, and " + text(reserve) +
                                     " must stay free");
}

}  // namespace swarm::volumes::program
