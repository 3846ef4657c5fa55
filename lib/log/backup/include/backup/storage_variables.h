// The variables that swarmctl takes from its environment, and the leader gives to restic.
#pragma once

#include <string_view>

namespace swarm::backup {

// Credentials with such a token expire.
inline constexpr const char* kSessionToken = "AWS_SESSION_TOKEN";

inline constexpr std::string_view kStorageVariables[] = {
    "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_DEFAULT_REGION", kSessionToken};

}  // namespace swarm::backup
