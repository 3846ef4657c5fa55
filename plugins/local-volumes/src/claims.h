// The record of which slot has its data in which copy.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "copies.h"

namespace swarm::local_volumes {

// A record is written whole with each claim. AddFullCopies covers the further slots.
inline constexpr int kMaxClaimedSlots = 128;

inline bool IsActive(const Copy::Claim& claim) { return claim.global() || !claim.slots().empty(); }
// Null if the service has none, not even of departed slots.
const Copy::Claim* FindClaim(const Copy& copy, const std::string& service_name);
bool IsClaimedBy(const Copy& copy, const std::string& service_name);
bool IsClaimedBy(const Copy& copy, const Task& task);
// Whether the service that has last used the claim still exists.
bool IsLive(const Reader& store, const Copy::Claim& claim);
bool HasLiveClaim(const Reader& store, const Copy& copy);
// Whether such a service would use the copy, and must not do without it.
bool HasDependents(const Reader& store, const Copy& copy);
// How many other slots of the task's service have a task, and their data in the copy.
std::uint64_t CountOtherSlots(const Reader& store, const Task& task, const Copy& copy);
// Adds an empty claim if the service has none.
Copy::Claim& ClaimOf(const pb::Service& service, Copy* copy);
// The copies in which the task's slot has data that the task uses.
Copies OwnCopies(const Reader& store, const Task& task);
// Adds those on the slot's last node that had no room for its claim.
void AddFullCopies(const Reader& store, const Task& task, Copies* own);
// Those that have a claim under the name of the service, or a name that it mounts.
Copies CopiesAround(const Reader& store, const ServicePtr& service);

// The copies of a name that count, the likeliest home first. Single files are left out.
Copies RankedCopies(const Reader& store, const std::string& name);
// Who has data in a copy.
enum class Rank : std::uint8_t { kService, kPerNodeService, kJob, kNobody };
Rank RankOf(const Copy& copy);
// A job that mounts the volume of a service, such as a backup, follows that service.
bool FollowsService(const pb::Service& job, const Copies& ranked);

// Labels a task that has just got its node with the data that it must find there.
void ExpectData(const Reader& store, Task* task);
// Records that the task's slot has its data in `copy`, and writes that.
Status ClaimCopy(Transaction& tx, const Task& task, Copy copy);
// The same for all that a task mounts on the node that it has just got.
Status ClaimMounts(Transaction& tx, const Task& task);
// The same for a task that got its node earlier, perhaps from a leader without this plugin.
Status AdoptTask(Transaction& tx, const std::string& task_id);

}  // namespace swarm::local_volumes
