// What a log driver and its options mean for a container.
#pragma once

#include <map>
#include <string>

#include "supervisor/setup.h"

namespace swarm::supervisor {

// What tags and journal fields can name of the container's image.
struct LoggedImage {
  std::string id;
  std::map<std::string, std::string> labels;
};

// Gives the plan the limits of its output, the settings of swarm-logs, and notes on options without
// effect. The plan must have its command and environment. InvalidArgument names the option.
Status SetUpLogDriver(const pb::Task& task, const LoggedImage& image, Plan* plan);

}  // namespace swarm::supervisor
