// What `service ls` and `service inspect` show of a service.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "swarm/runtime.h"
#include "swarmkit/v1/objects.pb.h"
#include "tasks/service_reports.h"

namespace swarm::ctl {

// Running and wanted tasks: "2/3". Of a job, "1/5 completed".
std::string CountsText(const ::docker::swarmkit::v1::Service& service,
                       const task_counts::Counts& counts);
// "2/3", "global 2/3" or "1/5 completed".
std::string ReplicasText(const ::docker::swarmkit::v1::Service& service,
                         const task_counts::Counts& counts);
// "3 hours from now". Empty if the service has no schedule.
std::string NextRunText(const ServiceReport& report, WallTime now);

std::string ServiceSummary(const ::docker::swarmkit::v1::Service& service,
                           const ServiceReport& report, WallTime now);

}  // namespace swarm::ctl
