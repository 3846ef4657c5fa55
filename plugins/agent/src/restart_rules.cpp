#include "restart_rules.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <string>
#include <vector>

#include "base/strings.h"
#include "swarm/times.h"
#include "volumes/task_mounts.h"

namespace swarm::agent {
namespace {

constexpr auto kLocalFileSystems = std::to_array<std::string_view>(
    {"bcachefs", "btrfs", "cgroup", "cgroup2", "devtmpfs", "exfat", "ext2", "ext3", "ext4", "f2fs",
     "overlay", "proc", "sysfs", "tmpfs", "vfat", "xfs", "zfs"});

bool IsLocalFileSystem(std::string_view type) {
  return std::ranges::count(kLocalFileSystems, type) > 0;
}

bool IsLocalFolder(const std::string& folder, std::string_view mount_table) {
  // The table has a blank in a path as an octal number.
  const std::string path = base::Join(base::Split(volumes::CleanPath(folder), ' '), "\\040") + "/";
  std::size_t longest = 0;
  bool local = false;
  for (const std::string& line : base::Split(mount_table, '\n')) {
    const std::vector<std::string> fields = base::Split(line, ' ');
    if (fields.size() < 3) continue;
    const std::string point = fields[1] == "/" ? "/" : fields[1] + "/";
    if (!path.starts_with(point) || point.size() < longest) continue;
    longest = point.size();
    local = IsLocalFileSystem(fields[2]);
  }
  return local;
}

bool IsLocalVolume(const NodeVolume& volume, std::string_view mount_table) {
  if (!volume.driver().empty() && volume.driver() != "local") return false;
  if (volume.options().empty()) return true;
  const std::string folder = volumes::BoundFolder(volume);
  if (!folder.empty()) return IsLocalFolder(folder, mount_table);
  const auto type = volume.options().find("type");
  return type != volume.options().end() && type->second == "tmpfs";
}

bool IsLocalMount(const pb::Mount& mount, const VolumeLists& lists, std::string_view mount_table) {
  if (mount.type() == pb::Mount::TMPFS) return true;
  if (mount.type() == pb::Mount::BIND) return IsLocalFolder(mount.source(), mount_table);
  if (mount.type() != pb::Mount::VOLUME) return false;
  // A volume remembers its options, so a mount need not name them.
  for (const auto& list : lists) {
    if (!list.ok()) continue;
    for (const NodeVolume& volume : *list) {
      if (volume.name() == mount.source() && !IsLocalVolume(volume, mount_table)) return false;
    }
  }
  return IsLocalVolume(volumes::VolumeOf(mount), mount_table);
}

}  // namespace

std::optional<Duration> RestartDelayOf(const pb::Task& task, pb::TaskState state,
                                       const RestartHistory& history, SteadyTime ended) {
  const pb::RestartPolicy& policy = task.spec().restart();
  const auto condition = task.spec().has_restart() ? policy.condition() : pb::RestartPolicy::ANY;
  // A task that has never started here is better tried on another node.
  const bool failed = state == pb::FAILED || (state == pb::REJECTED && history.count > 0);
  const bool wanted = condition == pb::RestartPolicy::ANY
                          ? failed || state == pb::COMPLETE
                          : failed && condition == pb::RestartPolicy::ON_FAILURE;
  if (!wanted) return std::nullopt;
  const Duration window = ToDuration(policy.window());
  std::uint64_t attempts = history.count;
  if (window > Duration::zero()) {
    attempts = static_cast<std::uint64_t>(std::ranges::count_if(
        history.times, [ended, window](SteadyTime time) { return ended - time < window; }));
  }
  if (policy.max_attempts() > 0 && attempts >= policy.max_attempts()) return std::nullopt;
  return policy.has_delay() ? ToDuration(policy.delay()) : std::chrono::seconds(5);
}

void RecordRestart(const pb::Task& task, SteadyTime now, RestartHistory* history) {
  history->count += 1;
  history->times.push_back(now);
  if (history->times.size() > task.spec().restart().max_attempts()) history->times.pop_front();
}

Status CheckStorageIsLocal(const pb::Task& task, const VolumeLists& lists,
                           std::string_view mount_table) {
  for (const pb::Mount& mount : task.spec().container().mounts()) {
    // The managers attach and detach a cluster volume, also one that is only read.
    const bool harmless = mount.readonly() && mount.type() != pb::Mount::CLUSTER;
    if (harmless || IsLocalMount(mount, lists, mount_table)) continue;
    return {Code::kFailedPrecondition,
            "its replacement on another node may use the same storage at " + mount.target()};
  }
  return Status::Ok();
}

}  // namespace swarm::agent
