// Whether a service's containers have started, which is what `docker compose up -d` waits for. A
// container counts even if it is not healthy yet, or has exited since.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "rollout/convergence.h"

namespace swarm::rollout {

// The pointers lead into the observation.
struct Start {
  // Each replica has started, and the tasks that they replace have stopped.
  bool is_done = false;
  // The newest started task of each slot that has one.
  std::vector<const Task*> started;
  // Why a container cannot start, or why the update was undone. Empty if neither is the case.
  std::string failure;
  // Why a started container will not become healthy or complete by itself, or "".
  std::string illness;
  Progress progress;
};

// Tasks that had ended by the store's version `since` are ignored. If that is 0, the service was
// not written, so the outcome of its last update is ignored instead.
Start StartOf(const Observation& seen, std::uint64_t since, WallTime date);

}  // namespace swarm::rollout
