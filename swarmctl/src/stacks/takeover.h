// Plans how a stack takes the place of a project that ran under Docker Compose. The node gives each
// new task the image and the anonymous volumes of its container (executor-docker), so the plan only
// has to bring the task to that node, and to refuse if it cannot.
#pragma once

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "convert/stack.h"
#include "swarmd/v1/images.pb.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::ctl {

struct Takeover {
  std::vector<std::string> errors;
  std::vector<std::string> warnings;
  std::vector<std::string> notes;
  // The number of volumes that are taken over, by service name and target.
  std::map<std::pair<std::string, std::string>, int> volumes;
};

bool HasComposeContainers(const swarmd::v1::StackImageFacts& facts);

// Labels the new services of `stack`, which must have their labels for the project's node already.
// `stored` has the stack's present services.
Takeover PlanTakeover(const swarmd::v1::StackImageFacts& facts, const pb::ListNodesResponse& nodes,
                      const pb::ListServicesResponse& stored, convert::Stack* stack);

// The leader warns that a new service does not get the anonymous volumes of a removed one, whose ID
// is in the notice. It does not know that the node hands those of Compose over again, so this
// leaves only warnings about the other volumes. `listed` has the cluster's volumes.
void DropWarningsOfTakenVolumes(const Takeover& takeover,
                                const swarmd::v1::ListLocalVolumesResponse& listed,
                                std::vector<swarmd::v1::VolumeNotice>* notices);

}  // namespace swarm::ctl
