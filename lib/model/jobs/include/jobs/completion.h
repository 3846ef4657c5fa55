// For services with option::kMayComplete, whose tasks are complete when they exit with code 0.
#pragma once

namespace swarm::jobs {

// Most servers exit with 0 when they are stopped. A task that was stopped from outside is not
// complete, so it gets this error despite its exit code.
inline constexpr const char* kStoppedFromOutside = "task: stopped by a signal or with its engine";

}  // namespace swarm::jobs
