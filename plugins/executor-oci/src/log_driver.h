// What a log driver and its options mean for a container.
#pragma once

#include "images/images.h"
#include "supervisor/setup.h"

namespace swarm::executor_oci {

// Gives the plan the limits of its output, the settings of swarm-logs, and notes on options without
// effect. The plan must have its command and environment. InvalidArgument names the option.
Status SetUpLogDriver(const pb::Task& task, const images::UnpackedImage& image,
                      supervisor::Plan* plan);

}  // namespace swarm::executor_oci
