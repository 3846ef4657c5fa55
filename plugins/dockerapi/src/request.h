// Helpers for reading the parts that all requests of Docker's API have in common.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "http/server.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::dockerapi {

// In routes, a request's `path` has no version: "/services/web".
using Request = http::ServerRequest;
using http::Exchange;
using http::Response;

// The minor API version advertised to clients. They use it, or their own version if that is older.
inline constexpr int kApiVersion = 50;

// Returns 43 for a request to "/v1.43/...", and kApiVersion for one without a version.
int ApiVersion(const Request& request);
// Removes the version from the front of `path`. ApiVersion still finds it in `target`.
void StripApiVersion(Request* request);

// Reads a boolean query parameter as Docker does: only "", "0", "no", "false" and "none" are false.
bool QueryFlag(const Request& request, std::string_view name);

// Reads seconds since 1970, with or without a fraction. Returns nothing for "" and "0".
Result<std::optional<WallTime>> QueryTime(const Request& request, std::string_view name);

// Reads the value of a filter such as `until`: seconds since 1970, a time in RFC 3339, a date, or a
// duration before `now`.
std::optional<WallTime> ParseFilterTime(const std::string& text, WallTime now);

// Reads the query parameter `version`, the version of the object that an update replaces.
Result<std::uint64_t> QueryObjectVersion(const Request& request);

}  // namespace swarm::dockerapi
