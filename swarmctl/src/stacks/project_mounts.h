// Adapts the bind mounts of a Compose project to a cluster. docs/reference/stacks.md has the rules.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "convert/stack.h"
#include "stacks/mount_facts.h"
#include "stacks/project_copy.h"

namespace swarm::ctl {

// The project's files that a copied volume is to get.
struct PlannedDelivery {
  std::string where;  // the beginning of a message
  std::string path;
  std::string volume;
  volumes::CopiedFiles files;
  bool is_file = false;
  bool is_new = false;  // no service has these files yet
};

struct MountReport {
  std::vector<std::string> choices;  // one line for each path of the project
  std::vector<std::string> warnings;
  std::vector<std::string> errors;            // if there are any, the stack must not be deployed
  std::map<std::string, PackedCopy> uploads;  // by the path in the project
  std::vector<PlannedDelivery> deliveries;
};

// Changes the mounts, secrets, labels and constraints of the stack's services, and consumes their
// `binds`. Reads this machine's files, and writes only temporary ones.
MountReport PlaceMounts(const MountFacts& facts, convert::Stack* stack);

// The part of PlaceMounts for the binds that keep their sources, in plain_binds.cpp.
void AdaptAbsoluteBinds(const MountFacts& facts, convert::Stack* stack, MountReport* report);

// Lets the node create the mount's folder. A new mount gets this option if `if_new` is set. A
// stored mount without the option normally stays without it: the change would replace the tasks,
// and let them start with an empty folder on another node.
void AllowFolderCreation(const MountFacts& facts, const pb::ServiceSpec& spec, bool if_new,
                         pb::Mount* mount);

}  // namespace swarm::ctl
