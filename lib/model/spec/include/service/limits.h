// How many tasks a service may have, and how large they may be. The control API refuses services
// beyond these limits. Components also apply them to what is stored, because another manager may
// have accepted anything. docs/reference/limits.md lists all limits.
// Threading: [any].
#pragma once

#include <cstddef>
#include <cstdint>

#include "swarm/consensus.h"
#include "swarm/store.h"

namespace swarm::services {

inline constexpr std::uint64_t kMaxTasks = 100'000;
// The most terminated tasks that one slot keeps.
inline constexpr std::uint64_t kMaxHistory = 10'000;
// The limit for all tasks of a service together. The Raft log and its snapshots hold each task in
// full.
inline constexpr std::uint64_t kMaxBytesOfAllTasks = std::uint64_t{256} << 20;
// One entry of the Raft log must have room for a task and its replacement, or for a service with
// its current and its previous specification.
inline constexpr std::size_t kMaxTaskBytes = std::size_t{640} << 10;
// A larger task leaves no room in a log entry for its node and its status.
inline constexpr std::size_t kMaxStoredTaskBytes = kMaxEntryBytes - (std::size_t{32} << 10);

// Returns the replicas of a service, or the completions of a job, or 0 for the global modes.
std::uint64_t WantedTasks(const pb::ServiceSpec& spec);

// Estimates the encoded size of a running task, with its networks and ports.
std::size_t TaskBytes(const pb::ServiceSpec& spec, const Reader& reader);
std::size_t TaskBytes(const Task& task);

// Returns how many tasks of this size one service may have.
std::uint64_t AllowedTasks(std::size_t task_bytes);

// Returns an error for the task's status if the task is larger than kMaxStoredTaskBytes.
Status CheckStoredTaskBytes(std::size_t task_bytes);

}  // namespace swarm::services
