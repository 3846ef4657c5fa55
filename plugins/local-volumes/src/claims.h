// Reads and writes claims. A "claim" records that some slots of a service have their data in a
// copy, which is the volume or folder of one name on one node (copies.h). If a slot moves on
// without that data, the claim lists it as a "departed" slot.
// Threading: [any]; pure functions.
#pragma once

#include <string>

#include "copies.h"

namespace swarm::local_volumes {

// Limits the size of a copy's record, which is rewritten for each claim. AddFullCopies covers the
// slots beyond this limit.
inline constexpr int kMaxClaimedSlots = 128;

inline bool IsActive(const Copy::Claim& claim) { return claim.global() || !claim.slots().empty(); }
// Returns null if the service has no claim on the copy, not even for departed slots.
const Copy::Claim* FindClaim(const Copy& copy, const std::string& service_name);
bool IsClaimedBy(const Copy& copy, const std::string& service_name);
bool IsClaimedBy(const Copy& copy, const Task& task);
// Returns whether the claim is active, and its service still exists with the same ID.
bool IsLive(const Reader& store, const Copy::Claim& claim);
bool HasLiveClaim(const Reader& store, const Copy& copy);
// Returns whether a service with a live claim would use the copy, and must not start without it.
bool HasDependents(const Reader& store, const Copy& copy);
// Counts the other slots of the task's service that have a task and have their data in the copy.
std::uint64_t CountOtherSlots(const Reader& store, const Task& task, const Copy& copy);
// Returns the service's claim on the copy, after adding an empty claim if there is none.
Copy::Claim& ClaimOf(const pb::Service& service, Copy* copy);
// Returns the copies that the task's slot has claimed and that the task uses.
Copies OwnCopies(const Reader& store, const Task& task);
// Adds to `own`, the result of OwnCopies, the copies that the slot used on its last node, but could
// not claim because of kMaxClaimedSlots.
void AddFullCopies(const Reader& store, const Task& task, Copies* own);
// Returns the copies that are claimed under the service's name, or whose name the service mounts.
Copies RelatedCopies(const Reader& store, const ServicePtr& service);

// Returns the copies of a volume, ordered so that the most likely holder of the data comes first.
// Leaves out single files, and retained copies, which are no longer in use.
Copies RankedCopies(const Reader& store, const std::string& name);
// The kind of service that has data in a copy, from the strongest claim to the weakest.
enum class Rank : std::uint8_t { kService, kPerNodeService, kJob, kNobody };
Rank RankOf(const Copy& copy);
// Returns whether `job` is a job that mounts a long-running service's volume, as a backup job does.
// Such a job runs where that service's data is. `ranked` comes from RankedCopies.
bool FollowsService(const pb::Service& job, const Copies& ranked);

// Gives a newly assigned task labels that name the data that it must find on its node.
void ExpectData(const Reader& store, Task* task);
// Records that the task's slot has its data in `copy`, and stores the copy.
Status ClaimCopy(Transaction& tx, const Task& task, Copy copy);
// Claims everything that a newly assigned task mounts on its node.
Status ClaimMounts(Transaction& tx, const Task& task);
// Like ClaimMounts, for a task that was assigned earlier, perhaps by a leader without this plugin.
Status AdoptTask(Transaction& tx, const std::string& task_id);

}  // namespace swarm::local_volumes
