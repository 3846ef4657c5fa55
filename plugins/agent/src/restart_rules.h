// Whether a node without a manager may start a task again that has ended.
// Threading: [any].
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <string_view>

#include "swarm/executor.h"
#include "swarm/runtime.h"
#include "volume_stores.h"

namespace swarm::agent {

// The restarts of one task by its node.
struct RestartHistory {
  std::uint64_t count = 0;
  std::deque<SteadyTime> times;  // of the newest; at most `max_attempts`
};

// The delay that the task's policy asks for, or nothing if it allows no restart. `state` is the one
// in which the task has ended.
std::optional<Duration> RestartDelayOf(const pb::Task& task, pb::TaskState state,
                                       const RestartHistory& history, SteadyTime ended);
void RecordRestart(const pb::Task& task, SteadyTime now, RestartHistory* history);

// The managers may have replaced the task elsewhere, so it must write only to what no other node
// can reach. `mount_table` has the format of /proc/self/mounts. Reads links on local disks.
Status CheckStorageIsLocal(const pb::Task& task, const VolumeLists& lists,
                           std::string_view mount_table);

}  // namespace swarm::agent
