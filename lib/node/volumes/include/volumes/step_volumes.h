// What deployments and nodes agree on about the volumes of `pre_start` steps.
// Threading: [any]; pure functions.
#pragma once

#include <fmt/core.h>

#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <vector>

#include "model/paths.h"
#include "model/service.h"
#include "swarm/status.h"

namespace swarm::volumes {

// Follows the number in option::kPreStart if the job has the image of its service, whose only
// replica does not exist yet, and may start on another node.
inline constexpr std::string_view kBeforeFirstReplica = ":new";

// Follows that number instead if the replica will start on the job's node (staged_volumes.h).
struct Staging {
  static constexpr std::string_view kMark = ":for:";

  std::string service;
  std::vector<std::string> paths = {};  // of the service's anonymous mounts

  std::string ToString() const {
    std::string out = std::string(kMark) + service;
    for (const std::string& path : paths) out += ":" + path;
    return out;
  }
};

inline std::optional<Staging> StagingOf(const model::Workload& job) {
  const std::string_view value = job.Value(option::kPreStart);
  const std::size_t mark = value.find(Staging::kMark);
  if (mark == std::string_view::npos) return std::nullopt;
  auto words = value.substr(mark + Staging::kMark.size()) | std::views::split(':') |
               std::ranges::to<std::vector<std::string>>();
  if (words.empty()) return std::nullopt;
  return Staging{words.front(), {words.begin() + 1, words.end()}};
}

// Returns whether the first `pre_start` job fills this volume of its service, instead of the tasks.
inline bool IsFilledBeforeSteps(const model::Mount& mount) {
  const auto type = mount.driver_options().find("type");
  // A volume in memory loses its files whenever no task mounts it.
  const bool is_tmpfs = type != mount.driver_options().end() && type->second == "tmpfs";
  return mount.Is(model::Mount::Kind::kVolume) && !is_tmpfs &&
         !mount.spec().volume_options().nocopy();
}

inline bool PrecedesFirstReplica(const pb::Task& task) {
  return model::Of(task).Value(option::kPreStart).ends_with(kBeforeFirstReplica);
}

// Without a Staging, only a replica creates the volumes for its image's VOLUMEs, so an earlier step
// cannot write to them. A deployment refuses that if it knows the image, and otherwise the executor
// does. The task must not have the mounts of `image_volumes` yet.
inline Status CheckStepKeepsItsWrites(const pb::Task& task,
                                      const std::vector<std::string>& image_volumes) {
  if (!PrecedesFirstReplica(task)) return {};
  for (const std::string& written : image_volumes) {
    const std::string path = model::CleanPath(written);
    if (model::Of(task).MountAt(path)) continue;
    return {
        Code::kFailedPrecondition,
        fmt::format("what pre_start writes to the image's VOLUME {0} would be lost; mount a named "
                    "volume there, or give each step its own with `volumes: [{0}]`",
                    path)};
  }
  return {};
}

}  // namespace swarm::volumes
