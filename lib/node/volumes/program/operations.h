// The parts of swarm-volume.
#pragma once

#include <string>

#include "swarm/status.h"

namespace swarm::volumes::program {

// `measure`, `probe` and `note` end by SIGALRM after this time without progress, so that later work
// gets a new process. Exports and imports have the timeouts of their streams.
inline constexpr unsigned kIdleSeconds = 120;

// Sends the outcome to swarmd and exits.
[[noreturn]] void Exit(Code code, const std::string& why = "");
// The outcome of an action, such as "read /x", that has failed with the number `error`.
std::string ErrorPacket(int error, const std::string& action);
[[noreturn]] void Fail(int error, const std::string& action);

void MeasureFolders();
void ProbeFolders();
void Import(const std::string& parent, const std::string& target);
void Sweep(const std::string& parent);
// Unpacks standard input into `folder`, which becomes the root of this process. `replaced` is the
// folder whose place it will take.
void Unpack(const std::string& folder, const std::string& replaced);

}  // namespace swarm::volumes::program
