// Starts and ends the helper programs of a switch, which go to the background and outlive swarmd.
#pragma once

#include <string>
#include <vector>

#include "swarm/status.h"
#include "switch_lock.h"

namespace swarm::network_overlay {

// Runs `command` with `input` as its standard input, and waits until it has ended or gone to the
// background. Returns what it has written to its standard error.
Result<std::string> RunHelper(std::vector<std::string> command, int input);

// Kills the processes that have this part of the lock file, and waits until they have ended.
void EndHelpers(int lock, LockPart part);

// The value of a field of /proc/PID/status. Empty: unknown.
std::string ProcessStatus(pid_t process, const std::string& field);
// Whether it runs or waits for a processor. On an overloaded machine it is then slow, not hung.
inline bool IsRunnable(pid_t process) { return ProcessStatus(process, "State").starts_with('R'); }

// The beginning of a file, without the newlines at its end.
std::string ReadShortText(int file);

}  // namespace swarm::network_overlay
