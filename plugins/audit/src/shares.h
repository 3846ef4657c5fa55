// Divides the audit log's space among callers.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace swarm::audit {

using BytesByCaller = std::map<std::string, std::uint64_t, std::less<>>;

// Returns the name of the account (share) whose space a record uses. All nodes have one share
// together, as do all tasks, so that nobody gains space by creating more nodes or tasks.
std::string ShareOf(std::string_view user_kind, std::string_view user);

// `files` says what each file holds, oldest first. Returns for each file how many bytes of each
// caller's oldest lines to remove, so that the rest fits into `room`. A caller that has no more
// than an equal share loses nothing.
std::vector<BytesByCaller> PlanRemoval(const std::vector<BytesByCaller>& files, std::uint64_t room);

}  // namespace swarm::audit
