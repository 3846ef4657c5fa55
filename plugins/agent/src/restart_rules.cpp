#include "restart_rules.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <string>
#include <system_error>
#include <vector>

#include "base/strings.h"
#include "model/service.h"
#include "volumes/task_mounts.h"

namespace swarm::agent {
namespace {

constexpr auto kLocalFileSystems = std::to_array<std::string_view>(
    {"bcachefs", "btrfs", "cgroup", "cgroup2",   "devpts", "devtmpfs", "exfat",   "ext2",
     "ext3",     "ext4",  "f2fs",   "hugetlbfs", "mqueue", "nsfs",     "overlay", "proc",
     "ramfs",    "sysfs", "tmpfs",  "vfat",      "xfs",    "zfs"});

// Linux follows at most this many symbolic links in one path.
constexpr int kMostLinks = 40;

// Whether the file system at each mount point is local. The keys have the form that MountKey
// returns.
using MountPoints = std::map<std::string, bool>;

MountPoints ParseMountPoints(std::string_view table) {
  MountPoints points;
  for (const std::string& line : base::Split(table, '\n')) {
    const std::vector<std::string> fields = base::Split(line, ' ');
    if (fields.size() < 3) continue;
    points[fields[1] == "/" ? "/" : fields[1] + "/"] =
        std::ranges::count(kLocalFileSystems, fields[2]) > 0;
  }
  return points;
}

// Returns the path as the mount table escapes it, with a slash at its end.
std::string MountKey(std::string path) {
  path = base::Join(base::Split(path, '\\'), "\\134");
  path = base::Join(base::Split(path, ' '), "\\040");
  path = base::Join(base::Split(path, '\t'), "\\011");
  path = base::Join(base::Split(path, '\n'), "\\012");
  return path.ends_with('/') ? path : path + "/";
}

// Resolves links one component at a time, because realpath would hang on an unreachable file
// server.
bool IsLocalFolder(const std::string& folder, const MountPoints& points) {
  if (!points.contains("/")) return false;
  const std::filesystem::path whole = model::CleanPath(folder);
  std::deque<std::filesystem::path> names(whole.begin(), whole.end());
  std::filesystem::path reached;
  for (int links = 0; !names.empty();) {
    const std::filesystem::path next = model::CleanPath((reached / names.front()).native());
    names.pop_front();
    const auto point = points.find(MountKey(next));
    if (point != points.end() && !point->second) return false;
    std::error_code no_link;
    const std::filesystem::path target = std::filesystem::read_symlink(next, no_link);
    if (no_link) {
      reached = next;
      continue;
    }
    if (++links > kMostLinks) return false;
    names.insert(names.begin(), target.begin(), target.end());
  }
  // A bind mount includes the mounts below its source.
  return std::ranges::all_of(points, [key = MountKey(reached)](const auto& point) {
    return point.second || !point.first.starts_with(key);
  });
}

bool IsLocalVolume(const NodeVolume& volume, const MountPoints& points) {
  if (!volume.driver().empty() && volume.driver() != "local") return false;
  if (volume.options().empty()) return true;
  const std::string folder = model::BoundFolder(volume.driver(), volume.options());
  if (!folder.empty()) return IsLocalFolder(folder, points);
  const auto type = volume.options().find("type");
  return type != volume.options().end() && type->second == "tmpfs";
}

bool IsLocalMount(const model::Mount& mount, const VolumeLists& lists, const MountPoints& points) {
  using enum model::Mount::Kind;
  if (mount.Is(kMemory)) return true;
  if (mount.Is(kFolder)) return IsLocalFolder(mount.folder(), points);
  if (!mount.Is(kVolume) && !mount.Is(kAnonymous)) return false;
  // Check the existing volume too: it keeps its driver options even if the mount names none.
  for (const auto& list : lists) {
    if (!list.ok()) continue;
    for (const NodeVolume& volume : *list) {
      if (volume.name() == mount.source() && !IsLocalVolume(volume, points)) return false;
    }
  }
  return IsLocalVolume(volumes::VolumeOf(mount.spec()), points);
}

}  // namespace

std::optional<Duration> RestartDelayOf(const pb::Task& task, pb::TaskState state,
                                       const RestartHistory& history, SteadyTime ended) {
  const model::Restart policy = model::Of(task).restart();
  // A task that has never started here is left to the managers, to be tried on another node.
  const bool has_run =
      state == pb::FAILED || state == pb::COMPLETE || (state == pb::REJECTED && history.count > 0);
  if (!has_run || !policy.Follows(state)) return std::nullopt;
  std::uint64_t attempts = history.count;
  if (policy.window > Duration::zero()) {
    attempts = static_cast<std::uint64_t>(std::ranges::count_if(
        history.times, [&](SteadyTime time) { return policy.Counts(ended - time); }));
  }
  return policy.AllowsAnother(attempts) ? std::optional(policy.delay) : std::nullopt;
}

void RecordRestart(const pb::Task& task, SteadyTime now, RestartHistory* history) {
  history->count += 1;
  history->times.push_back(now);
  if (history->times.size() > model::RestartOf(task.spec()).max_attempts)
    history->times.pop_front();
}

Status CheckStorageIsLocal(const pb::Task& task, const VolumeLists& lists,
                           std::string_view mount_table) {
  const MountPoints points = ParseMountPoints(mount_table);
  for (const model::Mount& mount : model::Of(task).Mounts()) {
    // The managers attach and detach a cluster volume, even a read-only one.
    const bool harmless = !mount.writable() && !mount.Is(model::Mount::Kind::kCluster);
    if (harmless || IsLocalMount(mount, lists, points)) continue;
    return {Code::kFailedPrecondition,
            "its replacement on another node may use the same storage at " + mount.spec().target()};
  }
  return Status::Ok();
}

}  // namespace swarm::agent
