// What `service ls` and `service inspect` show of a service.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "swarm/runtime.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::ctl {

// How far the tasks of a service are.
struct TaskCounts {
  std::uint64_t running = 0;
  // Of a job's present run, or as CompletedSlots counts.
  std::uint64_t completed = 0;
  std::uint64_t to_complete = 0;  // or on their way, or given up
  std::uint64_t wanted = 0;       // of a global service: one for each node that is to run it
};
// Adds a task. `up`: its node is not down, as far as one knows.
void CountTask(const ::docker::swarmkit::v1::Service& service,
               const ::docker::swarmkit::v1::Task& task, bool up, TaskCounts* counts);
// The slots that are done, if the service is replicated and has the label swarm.may-complete.
std::uint64_t CompletedSlots(const ::docker::swarmkit::v1::Service& service,
                             const std::vector<::docker::swarmkit::v1::Task>& tasks);

// Running and wanted tasks: "2/3". Of a job, "1/5 completed".
std::string CountsText(const ::docker::swarmkit::v1::Service& service, const TaskCounts& counts);
// "2/3", "global 2/3" or "1/5 completed".
std::string ReplicasText(const ::docker::swarmkit::v1::Service& service, const TaskCounts& counts);

std::string ServiceSummary(const ::docker::swarmkit::v1::Service& service, const TaskCounts& counts,
                           WallTime now);

}  // namespace swarm::ctl
