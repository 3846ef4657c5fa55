// The operations of swarm-volume, and their shared helpers.
#pragma once

#include <string>

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <span>
#include "swarm/status.h"

namespace swarm::volumes::program {

// `measure`, `probe` and `note` exit by SIGALRM after this time without progress, so that later
// work gets a new process. Exports and imports have the timeouts of their streams.
inline constexpr unsigned kIdleSeconds = 120;

inline constexpr int kDeepestFolder = 1000;

// Sends the outcome to swarmd and exits.
[[noreturn]] void Exit(Code code, const std::string& why = "");
[[noreturn]] void ExitWith(const std::string& outcome);
inline bool IsOk(const std::string& outcome) {
  return outcome.starts_with(static_cast<char>(Code::kOk));
}
// Returns the outcome packet for an action, such as "read /x", that failed with the errno `error`.
std::string ErrorPacket(int error, const std::string& action);
[[noreturn]] void Fail(int error, const std::string& action);

using Deadline = std::chrono::steady_clock::time_point;
// Returns the timeout for poll.
int MillisecondsUntil(Deadline deadline);
// Runs `work` in a child process, and returns the outcome with which it exits. The child is killed
// at the deadline and, if `may_abort` is true, when swarmd gives up.
std::string RunInChild(const std::function<void()>& work, Deadline deadline = Deadline::max(),
                       bool may_abort = true);
// Exits unless the disk has `bytes` of free space, in addition to a reserve for its tasks.
void RequireRoom(int folder, std::uint64_t bytes);
std::uint64_t DiskBytesOf(std::span<const std::string> folders);
bool HasMountBelow(const std::filesystem::path& path);
// Returns whether this is the data folder of PostgreSQL, MySQL, MariaDB or MongoDB.
bool IsDatabaseFolder(const std::filesystem::path& folder);
void DeleteTree(const std::string& path);

// Takes a snapshot of the folders `sources`, and keeps it until swarmd ends the operation. If
// `changed_since` has a number for each source, it builds a FileIndex instead of a full copy.
void HoldSnapshot(const std::string& parent, const std::string& id,
                  std::chrono::milliseconds max_pause, std::span<const std::string> sources,
                  std::span<const std::string> changed_since = {});
// Returns the snapshot's folder, which stays for as long as this process runs.
std::string OpenSnapshot(const std::string& parent, const std::string& id);
void PrintChecksum(const std::string& folder);
// Swaps each pair of folders. If `part` is not empty, only that path within them is swapped.
void Exchange(const std::string& parent, const std::string& part,
              std::span<const std::string> pairs, bool only_checks);
void MeasureFolders();
void ProbeFolders();
void Import(const std::string& parent, const std::string& target);
void Sweep(const std::string& parent);
// Unpacks standard input into `folder`, which becomes the root of this process. `replaced` is the
// folder whose place it will take.
void Unpack(const std::string& folder, const std::string& replaced);

}  // namespace swarm::volumes::program
