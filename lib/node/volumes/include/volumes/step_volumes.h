// What deployments and nodes agree on about the volumes of `pre_start` steps.
// Threading: [any]; pure functions.
#pragma once

#include <fmt/core.h>

#include <string>
#include <string_view>
#include <vector>

#include "model/paths.h"
#include "model/service.h"
#include "swarm/status.h"

namespace swarm::volumes {

// Follows the number in option::kPreStart if the job has the image of its service, whose only
// replica does not exist yet.
inline constexpr std::string_view kBeforeFirstReplica = ":new";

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

// Only a replica creates the volumes for its image's VOLUMEs, so an earlier step cannot write to
// them. A deployment refuses that if it knows the image, and otherwise the executor does.
// The task must not have the mounts of `image_volumes` yet.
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
