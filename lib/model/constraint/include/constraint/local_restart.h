// How an agent says that it has restarted a task by itself.
#pragma once

#include <string_view>

namespace swarm::constraint {

// The message of such a running task begins with this.
inline constexpr std::string_view kRestartedPrefix = "restarted ";

}  // namespace swarm::constraint
