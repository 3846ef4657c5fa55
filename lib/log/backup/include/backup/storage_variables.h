// The environment variables with credentials for backup storage, which swarmctl reads, and which
// the leader passes to restic.
#pragma once

#include <string_view>

namespace swarm::backup {

// If this variable is set, the credentials are temporary and will expire.
inline constexpr const char* kSessionToken = "AWS_SESSION_TOKEN";

inline constexpr std::string_view kStorageVariables[] = {
    "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_DEFAULT_REGION", kSessionToken};

}  // namespace swarm::backup
