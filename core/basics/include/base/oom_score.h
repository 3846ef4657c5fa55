// Controls the order in which the kernel kills processes when memory runs out: tasks first, then
// swarmd with its HAProxy and its helper programs. The kernel adds a process's share of the memory,
// in thousandths, to its oom_score_adj, and kills the process with the highest sum. Children
// inherit that adjustment.
// Threading: [any].
#pragma once

#include <sys/types.h>

#include <cstdint>

namespace swarm::base {

// Lowers this process's oom_score_adj. Does nothing if the value is already set, or if the process
// lacks the privilege.
void ProtectFromOomKiller();

// Returns the adjustment for a task that asks for `requested`. If this process could not lower its
// own adjustment, the task's adjustment is raised instead, so that the gap between the two is the
// same. Raising needs no privilege.
std::int64_t TaskOomScore(std::int64_t requested);

// Gives a child that has just started, and its children so far, the adjustment of a task.
void UnprotectFromOomKiller(pid_t child);

}  // namespace swarm::base
