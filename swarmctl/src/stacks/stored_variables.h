// Gives the reader of a project the variables that the cluster stores.
#pragma once

#include <string>

#include "cli/command.h"
#include "compose/project.h"
#include "variables/stored.h"

namespace swarm::ctl {

// Fails if the cluster does not answer. A leader that cannot store variables is no error, and
// neither are values that the caller may not read or use: Stored::unread tells of both.
Result<variables::Stored> FetchStoredVariables(Invocation& run, const std::string& stack);

// For a command that builds or runs something from the project.
Status CheckNoVariableIsWithheld(const compose::Project& project);

// For a command that also works without a cluster. It limits the time of the command's calls, and
// warns if a cluster was chosen but does not answer.
variables::Stored TryStoredVariables(Invocation& run, const std::string& stack);

}  // namespace swarm::ctl
