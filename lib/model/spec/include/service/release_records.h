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
// By the IDs of services.
inline constexpr kit::Records<swarmd::v1::ServiceVersions> kVersions(
    HistoryKind(kVersionsKind, "service-versions-"));

// The store compares names without regard to case, which matters in the name of a stack.
inline std::string ReleaseKeyPrefix(const std::string& stack) {
  return kit::DerivedId(stack) + "-";
}
inline std::string ReleaseKey(const std::string& stack, std::uint64_t number) {
  return ReleaseKeyPrefix(stack) + std::to_string(number);
}

}  // namespace swarm::services
