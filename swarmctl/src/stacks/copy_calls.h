// The calls that bring the copies of a project's files to the cluster.
#pragma once

#include "cli/command.h"
#include "stacks/mount_facts.h"
#include "stacks/project_mounts.h"

namespace swarm::ctl {

// Adds an error for each copied volume in which the project and a task have changed the same file.
void CheckDeliveries(Invocation& run, const MountFacts& facts, MountReport* report);

// Call it when the tasks have been replaced. Fails if a file was not delivered, because a task
// changed it after CheckDeliveries.
Status ConfirmDeliveries(Invocation& run, const MountFacts& facts, const MountReport& report);

Status LoadCopies(Invocation& run, const MountReport& report);

}  // namespace swarm::ctl
