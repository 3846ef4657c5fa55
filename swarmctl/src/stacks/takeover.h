// Plans how a stack takes the place of a project that ran under Docker Compose. The node gives each
// new task the image and the anonymous volumes of its container (executor-docker), so the plan only
// has to bring the task to that node, and to refuse if it cannot.
#pragma once

#include <string>
#include <vector>

#include "convert/stack.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::ctl {

struct Takeover {
  std::vector<std::string> errors;
  std::vector<std::string> warnings;
  std::vector<std::string> notes;
};

bool HasComposeContainers(const swarmd::v1::StackImageFacts& facts);

// Labels the new services of `stack`, which must have their labels for the project's node already.
// `stored` has the stack's present services.
Takeover PlanTakeover(const swarmd::v1::StackImageFacts& facts, const pb::ListNodesResponse& nodes,
                      const pb::ListServicesResponse& stored, convert::Stack* stack);

}  // namespace swarm::ctl
