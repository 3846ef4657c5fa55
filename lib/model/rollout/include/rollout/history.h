// Interprets the release history of a stack: the changes of each release, and rollback targets.
// Threading: [any]; pure functions.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "rollout/diff.h"
#include "swarm/status.h"
#include "swarmd/v1/releases.pb.h"

namespace swarm::rollout {

using ::swarmd::v1::Release;
using Releases = google::protobuf::RepeatedPtrField<Release>;  // the oldest comes first
using NetworkNames = std::map<std::string, std::string>;       // by ID

std::string OriginText(const Release& release);
std::string OutcomeText(const Release& release);
// Returns the release's reason and changes, one per line. `before` is null for the oldest release.
std::vector<std::string> DetailsOfRelease(const Release* before, const Release& release,
                                          const NetworkNames& networks);
// Returns the changes of values that are hidden from viewers, such as environment variables. The
// result is empty unless the history was read with a viewer's rights.
std::vector<std::string> HiddenChanges(const swarmd::v1::ReleasedService& before,
                                       const swarmd::v1::ReleasedService& after);

// Whether the service runs once, like a migration. A Compose file need not mark it as a job.
bool RanOnce(const swarmd::v1::ReleasedService& service);
// Whether the service is meant to keep running, so that it cannot be a migration.
bool KeepsRunning(const pb::ServiceSpec& spec);

// Returns null if no release has this number.
const Release* NumberedRelease(const Releases& releases, std::uint64_t number);
// Returns the target of a rollback without a number, or null if there is none.
const Release* DefaultTarget(const Releases& releases);
// Returns the release that --atomic restores after release `failed`, or why none is restored.
Result<const Release*> UndoTarget(const std::string& stack, const Releases& releases,
                                  std::uint64_t failed);

}  // namespace swarm::rollout
