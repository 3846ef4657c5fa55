// The services of the benchmark, through the control API. Threading: [blocking].
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "../../support/calls.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::bench {

pb::ServiceSpec SpecOf(const std::string& name, std::string_view image, std::int64_t replicas,
                       const std::string& constraint);
// Returns the new service's id.
Result<std::string> CreateService(Channel& control, pb::ServiceSpec spec);
Result<pb::Service> GetService(Channel& control, const std::string& id);
Status SetImage(Channel& control, const std::string& id, std::string_view image);
// Counts running tasks, including those on lost nodes. The manager has this number without reading
// tasks.
Result<std::int64_t> CountRunning(Channel& control, const std::vector<std::string>& ids);
// The tasks of a service that are meant to run.
Result<pb::ListTasksResponse> ListDesiredRunningTasks(Channel& control, const std::string& id);

// Creates a service with one task on a node that will not be killed, waits until the task runs, and
// removes the service. Returns the seconds from the request until the task ran.
Result<double> RunSmallService(Channel& control, std::int64_t limit);

}  // namespace swarm::bench
