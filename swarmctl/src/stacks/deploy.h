// The steps of `stack deploy` and `compose up`: read the cluster, plan, check, build, and apply.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "cli/command.h"
#include "convert/stack.h"
#include "stacks/scope.h"
#include "swarm/status.h"

namespace swarm::ctl {

// The flags that DeployStack reads.
std::vector<FlagSpec> DeployFlags();

Status DeployStack(Invocation& run, convert::Stack stack);

struct UpOptions {
  DeployScope scope = {};
  bool removes_orphans = false;
  bool awaits_health = false;
  std::optional<Duration> timeout = {};  // of the wait, which begins after the builds
  // Replaces the grace period of the containers that get a successor.
  std::optional<std::uint32_t> stop_seconds = {};
};

// Deploys as `docker compose up -d` does: it builds and pulls only what is missing, runs exited
// services again, and returns once the containers have started. It prints only to standard error,
// and obeys the flags build, no-build, pull, quiet-build, quiet-pull, progress and dry-run.
Status BringUp(Invocation& run, convert::Stack stack, const UpOptions& options);

}  // namespace swarm::ctl
