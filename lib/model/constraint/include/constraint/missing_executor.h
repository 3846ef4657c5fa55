// What agents and clients share about a task whose executor is no longer configured.
#pragma once

#include <string_view>

namespace swarm::constraint {

// The message of such a task while it is RUNNING. Its error is current, unlike that of other
// running tasks, which is left from an operation that was repeated.
inline constexpr std::string_view kExecutorMissingMessage = "executor missing";

}  // namespace swarm::constraint
