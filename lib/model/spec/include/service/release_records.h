// Where plugins/releases stores the releases of stacks.
// Threading: [any].
#pragma once

#include <cstdint>
#include <string>

#include "kit/records.h"
#include "service/releases.h"
#include "swarmd/v1/releases.pb.h"

namespace swarm::services {

constexpr kit::RecordKind HistoryKind(const char* kind, const char* prefix) {
  return {.kind = kind,
          .prefix = prefix,
          .description = "What rollbacks return to",
          .max_count = kit::kNoLimit,
          .id_of_kind = kit::DerivedId};
}
inline constexpr kit::Records<swarmd::v1::Release> kReleases(HistoryKind(kReleaseKind, "release-"));
// Keyed by service ID.
inline constexpr kit::Records<swarmd::v1::ServiceVersions> kVersions(
    HistoryKind(kVersionsKind, "service-versions-"));
// The key is kit::DerivedId of the stack's name.
inline constexpr kit::Records<swarmd::v1::StoredRollout> kRollouts(
    {.kind = "swarmd.rollout",
     .prefix = "swarmd.rollout/",
     .description = "Releases that are under way",
     .secret = true,
     .max_count = kit::kNoLimit});

// The key uses an ID that is derived from the stack's name, because stack names are case-sensitive
// and the store's names are not.
inline std::string ReleaseKeyPrefix(const std::string& stack) {
  return kit::DerivedId(stack) + "-";
}
inline std::string ReleaseKey(const std::string& stack, std::uint64_t number) {
  return ReleaseKeyPrefix(stack) + std::to_string(number);
}

}  // namespace swarm::services
