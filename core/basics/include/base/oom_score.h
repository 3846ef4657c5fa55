// The order in which the kernel kills processes when memory runs out: tasks first, then swarmd with
// its proxy and helpers. The kernel kills the process with the highest sum of its share of the
// memory, in thousandths, and its oom_score_adj. Children inherit that adjustment.
// Threading: [any].
#pragma once

#include <sys/types.h>

#include <cstdint>

namespace swarm::base {

// Lowers this process's adjustment if it has the right to, unless an operator has chosen one.
void ProtectFromOomKiller();

// The adjustment for a task that asks for `requested`. If this process could not lower its own, the
// tasks are raised by the same distance, which needs no right.
std::int64_t TaskOomScore(std::int64_t requested);

// Gives a child that has just started, and its children so far, the adjustment of a task.
void UnprotectFromOomKiller(pid_t child);

}  // namespace swarm::base
