// The counts of tasks that the leader keeps. A Docker Engine or an earlier release answers
// Unimplemented.
#pragma once

#include "services/service_summary.h"
#include "swarmd/v1/task_lists.pb.h"

namespace swarm::ctl {

inline constexpr char kGetTaskSummary[] = "/swarmd.v1.TaskLists/GetTaskSummary";

inline TaskCounts CountsOf(const ::swarmd::v1::ServiceTaskCounts& row) {
  return {row.running(), row.completed(), row.completed() + row.wanted(), row.wanted()};
}

}  // namespace swarm::ctl
