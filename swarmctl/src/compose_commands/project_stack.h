// What the verbs that deploy, build or pull have in common.
#pragma once

#include <string>
#include <vector>

#include "cli/command.h"
#include "compose/project.h"
#include "convert/stack.h"

namespace swarm::ctl {

struct ProjectStack {
  compose::Project project;
  convert::Stack stack;
};

// Reads and converts the files. Each of `keys` must be a service, and activates its profiles.
Result<ProjectStack> ReadProjectStack(Invocation& run, const std::vector<std::string>& keys);

// A copy of the command's flags, with `words` parsed as flags of `stack deploy`.
Result<Flags> WithDeployFlags(const Invocation& run, std::vector<std::string> words);

// After an interrupt, prints the message and sets Compose's exit code instead of failing.
Status WithInterruptCode(Invocation& run, const Status& status);

}  // namespace swarm::ctl
