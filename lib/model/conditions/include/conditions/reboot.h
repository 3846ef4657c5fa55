// Whether a machine has shut down, whichever object tells of it.
// Threading: [any]; pure functions.
#pragma once

#include <string_view>

#include "swarm/task.h"

namespace swarm::conditions {

// A node says so from the beginning of its machine's shutdown until its next start, if there is
// one.
bool IsRebooting(const pb::NodeDescription& node);
// Such a task has neither failed nor completed, whatever its exit code is.
bool EndedInReboot(const Task& task);
// For something that was noted together with the kernel's ID of the boot.
inline bool HasRebooted(std::string_view noted_boot, std::string_view current_boot) {
  return noted_boot != current_boot;
}

void AnnounceReboot(pb::NodeDescription* node);
// For a task in the state SHUTDOWN.
void AnnounceReboot(pb::TaskStatus* status);

}  // namespace swarm::conditions
