// Stores releases, rollouts and service versions as Resources in the store.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "kit/records.h"
#include "service/release_records.h"
#include "specs.h"

namespace swarm::releases {

using services::HistoryKind;
using services::kReleases;
using services::kRollouts;
using services::kVersions;

// Returns the stacks that have releases.
std::set<std::string> RecordedStacks(const Reader& reader);
// Returns the stack's releases, the oldest first.
std::vector<api::Release> ReadReleases(const Reader& reader, const std::string& stack);
// Saving a new release deletes the oldest releases beyond `keep`, but never the last two that
// converged.
Status SaveRelease(Transaction& tx, api::Release release, std::size_t keep);
Status RemoveReleases(Transaction& tx, const std::string& stack);

Status SaveVersions(Transaction& tx, const std::string& service, api::ServiceVersions versions);

}  // namespace swarm::releases
