// Tells what a folder holds, by looking at a bounded part of it.
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <map>
#include <string_view>
#include <utility>
#include <vector>

#include "base/fd.h"
#include "base/strings.h"
#include "database_users.h"
#include "operations.h"
#include "volumes/helper_protocol.h"
#include "volumes/image_files.h"
#include "volumes/placeholders.h"

namespace swarm::volumes::program {
namespace {

namespace fs = std::filesystem;
using helper::Finding;

constexpr std::size_t kProbedFolders = 32;
constexpr int kProbedEntries = 128;
// PostgreSQL's images have "18/docker/PG_VERSION" in their volume.
constexpr int kDeepestDatabase = 2;
constexpr const char* kDatabaseFiles[] = {"PG_VERSION", "ibdata1", "WiredTiger"};
// Prefixes of the types of network file systems.
constexpr std::string_view kShareTypes[] = {
    "nfs",       "cifs",       "smb",       "ceph",        "lustre",       "9p",
    "virtiofs",  "gfs2",       "ocfs2",     "gpfs",        "beegfs",       "fuse.glusterfs",
    "fuse.ceph", "fuse.sshfs", "fuse.s3fs", "fuse.rclone", "fuse.juicefs", "fuse.seaweedfs",
    "fuse.mfs"};

std::string DeviceOf(const struct statx& info) {
  return std::to_string(info.stx_dev_major) + ":" + std::to_string(info.stx_dev_minor);
}

std::time_t BootTime() {
  timespec up{};
  clock_gettime(CLOCK_BOOTTIME, &up);
  return std::time(nullptr) - up.tv_sec;
}

// A line of mountinfo has the device as its third word, and the type after a lone hyphen.
std::string FileSystemOf(const std::string& device) {
  std::ifstream mounts("/proc/self/mountinfo");
  for (std::string line; std::getline(mounts, line);) {
    const std::vector<std::string> words = base::Split(line, ' ');
    const auto hyphen = std::ranges::find(words, "-");
    if (words.size() > 2 && words[2] == device && words.end() - hyphen > 1) return hyphen[1];
  }
  return "";
}

// Returns true after one second, because swarmd waits only two seconds for all probes.
bool IsLate() {
  static const auto kDeadline = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  return std::chrono::steady_clock::now() > kDeadline;
}

bool MatchesImageRecord(const fs::path& root) {
  std::string record;
  std::getline(
      std::ifstream(root.parent_path() / ("." + root.filename().native() + kImageFilesEnding)),
      record);
  return HasOnlyImageFiles(root, record, &IsLate);
}

bool Has(const fs::path& folder, const char* name) {
  return ::access((folder / name).c_str(), F_OK) == 0;
}

Finding::DatabaseUse UseOf(const fs::path& root, const std::vector<fs::path>& databases,
                           bool is_served) {
  using enum Finding::DatabaseUse;
  const auto is_backup = [](const fs::path& folder) {
    return Has(folder, "backup_label") || Has(folder, "xtrabackup_checkpoints");
  };
  if (is_served) return kServed;
  // A backup at the top level does not count as kBackup, because it may have been restored for a
  // server that is about to start.
  if (databases[0] == root) return is_backup(root) ? kNested : kTopLevel;
  return std::ranges::all_of(databases, is_backup) ? kBackup : kNested;
}

// Appends the folders of the databases in `root` to `databases`. A folder that cannot be read
// completely is assumed to have files.
bool HasFiles(const fs::path& root, std::vector<fs::path>* databases) {
  if (MatchesImageRecord(root)) return false;
  bool has_files = false;
  std::vector<std::pair<fs::path, int>> folders = {{root, 0}};
  for (std::size_t next = 0; next < folders.size(); ++next) {
    const auto [folder, depth] = folders[next];
    if (has_files && depth > kDeepestDatabase) break;
    if (IsDatabaseFolder(folder)) {
      databases->push_back(folder);
      has_files = true;
      continue;
    }
    std::error_code error;
    fs::directory_iterator entry(folder, error);
    for (int seen = 0; entry != fs::end(entry) && seen < kProbedEntries; ++seen) {
      const bool descends = !entry->is_symlink(error) && entry->is_directory(error) &&
                            folders.size() < kProbedFolders;
      if (!IsPlaceholder(entry->path().filename().native())) {
        if (descends) folders.emplace_back(entry->path(), depth + 1);
        has_files = has_files || !descends;
      }
      entry.increment(error);
    }
    has_files = has_files || static_cast<bool>(error);
  }
  return has_files;
}

// `types` caches the type of file system for each device.
Finding Examine(const fs::path& path, const std::string& boot_id,
                std::map<std::string, std::string>* types) {
  struct statx info{};
  fs::path existing = path;
  while (statx(AT_FDCWD, existing.c_str(), 0, STATX_TYPE | STATX_INO | STATX_BTIME, &info) != 0) {
    if (errno != ENOENT || !existing.has_relative_path()) return {};
    existing = existing.parent_path();
  }
  if (!S_ISDIR(info.stx_mode)) return {.state = Finding::State::kNoFolder};
  const bool exists = existing == path;
  Finding out{.state = exists ? Finding::State::kFolder : Finding::State::kMissing,
              .boot_id = boot_id};
  std::vector<fs::path> databases;
  out.has_files = exists && HasFiles(path, &databases);
  if (!databases.empty()) {
    DatabaseUsers users = FindDatabaseUsers(path, databases);
    out.database = true;
    out.database_use = UseOf(path, databases, users.is_served);
    out.foreign_writers = std::move(users.foreign);
  }
  const auto [known, is_new] = types->try_emplace(DeviceOf(info));
  if (is_new) known->second = FileSystemOf(known->first);
  const std::string& type = known->second;
  out.shared =
      std::ranges::any_of(kShareTypes, [&type](auto share) { return type.starts_with(share); });
  out.temporary = type == "tmpfs" || path.native().starts_with("/tmp/");
  // A new folder often reuses the inode of a deleted folder, so the birth time is added.
  std::string identity = std::to_string(info.stx_ino);
  out.inode = known->first + ":" + identity;
  if ((info.stx_mask & STATX_BTIME) != 0) {
    const std::string birth =
        std::to_string(info.stx_btime.tv_sec) + "." + std::to_string(info.stx_btime.tv_nsec);
    identity += "." + birth;
    // Add the birth time only if the folder was made since the boot. An older folder may come from
    // a disk image, and then has the same birth time on all machines that were cloned from that
    // image.
    if (info.stx_btime.tv_sec > BootTime()) out.inode = birth + "/" + out.inode;
  }
  if (exists) out.identity = identity;
  return out;
}

}  // namespace

bool IsDatabaseFolder(const fs::path& folder) {
  return std::ranges::any_of(kDatabaseFiles, [&folder](auto name) { return Has(folder, name); });
}

void ProbeFolders(std::span<const std::string> paths, std::string (*text_of)(const Finding&)) {
  std::string boot_id;
  std::ifstream("/proc/sys/kernel/random/boot_id") >> boot_id;
  std::map<std::string, std::string> types;
  for (const std::string& path : paths) {
    alarm(kIdleSeconds);
    if (!base::WriteAll(1, text_of(Examine(path, boot_id, &types)))) return;
  }
}

}  // namespace swarm::volumes::program
