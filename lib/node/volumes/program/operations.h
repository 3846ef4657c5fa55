// The operations of swarm-volume, and their shared helpers.
#pragma once

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <span>
#include <string>

#include "swarm/status.h"
#include "volumes/helper_protocol.h"

namespace swarm::volumes::program {

using helper::kControlSocket;
using helper::Outcome;

// Measure, Probe and Note exit by SIGALRM after this time without progress, so that later
// work gets a new process. Exports and imports have the timeouts of their streams.
inline constexpr unsigned kIdleSeconds = 120;

inline constexpr int kDeepestFolder = 1000;

// Sends the outcome to swarmd and exits.
[[noreturn]] void Exit(Code code, const std::string& why = "");
[[noreturn]] void ExitWith(const Outcome& outcome);
// Returns the outcome for an action, such as "read /x", that failed with the errno `error`.
Outcome Failure(int error, const std::string& action);
[[noreturn]] void Fail(int error, const std::string& action);
// Waits until swarmd has ended the input, and returns false if it was merely cut off.
bool IsInputComplete();

using Deadline = std::chrono::steady_clock::time_point;
// Returns the timeout for poll.
int MillisecondsUntil(Deadline deadline);
// Runs `work` in a child process, and returns the outcome with which it exits. The child is killed
// at the deadline and, if `may_abort` is true, when swarmd gives up.
Outcome RunInChild(const std::function<void()>& work, Deadline deadline = Deadline::max(),
                   bool may_abort = true);
// Exits unless the disk has `bytes` of free space, in addition to a reserve for its tasks.
void RequireRoom(int folder, std::uint64_t bytes);
std::uint64_t DiskBytesOf(std::span<const std::string> folders);
bool HasMountBelow(const std::filesystem::path& path);
// Returns whether this is the data folder of PostgreSQL, MySQL, MariaDB or MongoDB.
bool IsDatabaseFolder(const std::filesystem::path& folder);
void DeleteTree(const std::string& path);

void HoldSnapshot(const std::string& parent, const helper::Snapshot& request);
// Returns the snapshot's folder, which stays for as long as this process runs.
std::string OpenSnapshot(const std::string& parent, const std::string& id);
helper::Summary ChecksumOf(const std::string& folder);
void Exchange(const std::string& parent, const helper::Exchange& request);
void MeasureFolders(std::span<const std::string> paths);
void ProbeFolders(std::span<const std::string> paths,
                  std::string (*text_of)(const helper::Finding&));
void Import(const std::string& parent, const std::string& target);
void Deliver(const std::string& parent, const helper::Deliver& request);
void Unlink(const std::string& parent, const helper::Unlink& request);
void PrintCopied(const std::string& folder);
void Sweep(const std::string& parent);
// Unpacks standard input into `folder`, which becomes the root of this process. `replaced` is the
// folder whose place it will take.
void Unpack(const std::string& folder, const std::string& replaced);

}  // namespace swarm::volumes::program
