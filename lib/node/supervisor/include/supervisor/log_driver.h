// Translates a container's log driver and its options into the plan, which tells the supervisor how
// to run the task (plan.h).
#pragma once

#include <map>
#include <string>

#include "supervisor/setup.h"

namespace swarm::supervisor {

// The properties of the container's image that log tags and journal fields can refer to.
struct LoggedImage {
  std::string id;
  std::map<std::string, std::string> labels;
};

// Sets the plan's log limits, the settings of swarm-logs, and notes about options that have no
// effect. The plan must already have its command and environment. Returns InvalidArgument with the
// name of a bad option.
Status SetUpLogDriver(const pb::Task& task, const LoggedImage& image, Plan* plan);

}  // namespace swarm::supervisor
