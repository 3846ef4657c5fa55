// Starts and stops the helper programs swarm-switch and swarm-names, which go to the background and
// outlive swarmd.
#pragma once

#include <string>
#include <vector>

#include "swarm/status.h"
#include "switch_lock.h"

namespace swarm::network_overlay {

// Runs `command` with `input` as its standard input, and waits until it has exited or gone to the
// background. Returns what it has written to its standard error.
Result<std::string> RunHelper(std::vector<std::string> command, int input);

// Kills the processes that have locked this part of the lock file, and waits until they exit.
void EndHelpers(int lock, LockPart part);

// Returns the value of a field of /proc/PID/status, or "" if it is unknown.
std::string ProcessStatus(pid_t process, const std::string& field);
// Whether the process runs or waits for a CPU. On an overloaded machine it is then slow, not hung.
inline bool IsRunnable(pid_t process) { return ProcessStatus(process, "State").starts_with('R'); }

// Returns the beginning of a file, without trailing newlines.
std::string ReadShortText(int file);

}  // namespace swarm::network_overlay
