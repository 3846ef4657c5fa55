// Lets a container enter the namespaces of other tasks, as the agent has noted on its task
// (conditions/namespace_note.h). These functions do nothing for a task that shares no namespace.
// Threading: [blocking].
#pragma once

#include "supervisor/plan.h"
#include "supervisor/setup.h"
#include "swarm/status.h"
#include "swarm/task.h"

namespace swarm::executor_oci {

// All tasks in a network namespace have the hostname of the first one, as on a Docker Engine, so
// that their one /etc/hosts resolves it.
pb::Task WithSharedHostname(pb::Task task, const supervisor::NodeRules& rules, bool launched);

// Changes a complete plan. Call it before the task's name files are written.
void PlanJoinedNamespaces(const pb::Task& task, const supervisor::NodeRules& rules,
                          supervisor::Plan* plan);

// Call it just before the launch. The tasks in one network namespace have the same /etc/hosts and
// /etc/resolv.conf, through hard links, so each of them sees the others' changes. Fails with
// kUnavailable while the task lacks the note.
Status LinkNameFiles(const pb::Task& task, const supervisor::NodeRules& rules);

}  // namespace swarm::executor_oci
