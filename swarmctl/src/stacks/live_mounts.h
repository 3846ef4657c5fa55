// A bind mount stays with the file or folder that its path named when the task started. `git pull`
// and a fresh checkout put another one at that path, which the task does not see.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "cli/command.h"
#include "convert/stack.h"
#include "rollout/plan.h"
#include "stacks/mount_facts.h"
#include "stacks/project_mounts.h"

namespace swarm::ctl {

// Returns whether a container has something else at `target` than the file at `source`, which must
// be a path without links. The first arguments are the files /proc/PID/mountinfo of the container
// and of this process. Unlike the container's files, every user may read them.
bool IsSourceReplaced(std::string_view container_mounts, std::string_view own_mounts,
                      const std::string& source, const std::string& target);

// The same for the container whose first process is `pid`. `proc` is the path of /proc. A Docker
// Engine with its own mount namespace may see another file at `source` than this process does. The
// container's parent is in that namespace, so it must see the replacement too.
bool HasReplacedSource(const std::string& proc, const std::string& pid, const std::string& source,
                       const std::string& target);

// Raises option::kRemounts of the services whose tasks on this machine have a replaced source, and
// keeps it for the others. Call it after PlaceMounts.
Status RemountReplacedSources(Invocation& run, const MountFacts& facts, convert::Stack* stack,
                              MountReport* report);

// Returns notes about the project's files that a rollback to these services does not restore.
std::vector<std::string> FilesThatStay(const std::vector<rollout::ServiceStep>& steps);

}  // namespace swarm::ctl
