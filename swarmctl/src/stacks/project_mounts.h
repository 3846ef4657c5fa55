// Adapts the bind mounts of a Compose project to a cluster. docs/reference/stacks.md has the rules.
#pragma once

#include <string>
#include <vector>

#include "convert/stack.h"
#include "stacks/mount_facts.h"

namespace swarm::ctl {

struct MountReport {
  std::vector<std::string> choices;  // one line for each path of the project
  std::vector<std::string> warnings;
  std::vector<std::string> errors;  // a stack that has some must not be deployed
};

// Changes the mounts, secrets, labels and constraints of the stack's services, and uses up their
// `binds`. It reads this machine's files, and writes none. With earlier defaults it only warns.
MountReport PlaceMounts(const MountFacts& facts, convert::Stack* stack);

// The parts of PlaceMounts for the binds that keep their sources, in plain_binds.cpp.
void WarnOfPlainBinds(const MountFacts& facts, const convert::Stack& stack, MountReport* report);
void AdaptAbsoluteBinds(const MountFacts& facts, convert::Stack* stack, MountReport* report);

// Whether the source is a part of the machine, such as a socket, and no folder for a task's data.
bool IsSystemSource(const std::string& written);

// Lets the node make the mount's folder, unless the stored service binds it without that. The
// change would replace its tasks, and let them start with an empty folder on another node.
void AllowFolderCreation(const MountFacts& facts, const pb::ServiceSpec& spec, bool if_new,
                         pb::Mount* mount);

}  // namespace swarm::ctl
