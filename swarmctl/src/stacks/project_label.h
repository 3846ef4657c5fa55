// Labels the services that are to run together on their Compose project's node. Only swarmctl knows
// which services have no placement keys, and on which machine the project is deployed. The plugin
// local-volumes places the services by these labels.
#pragma once

#include "cli/command.h"
#include "convert/stack.h"
#include "stacks/mount_facts.h"

namespace swarm::ctl {

// Returns whether the service has a key that makes it run across the cluster instead of on the
// project's node. A `pre_start` step follows its service.
bool AsksForCluster(const convert::Stack& stack, const std::string& key);

// Returns whether swarmctl runs on the node that has, or will get, the project's services.
bool IsOnProjectsNode(const MountFacts& facts, const convert::Stack& stack);

// A stored service without the label swarm.project-node gets it only with --together, so that the
// service stays where it is. Under a leader without the data rules, services keep their labels but
// get no new ones, because the next leader would then move their tasks.
Status LabelProjectNode(Invocation& run, const MountFacts& facts,
                        const pb::ListServicesResponse& stored, convert::Stack* stack);

}  // namespace swarm::ctl
