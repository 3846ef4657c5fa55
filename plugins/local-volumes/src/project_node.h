// Keeps a Compose project together: a service that says nothing about placement runs on its
// project's node. docs/reference/stacks.md states this rule for operators.
// Threading: [any].
#pragma once

#include <string>
#include <vector>

#include "constraint/affinity.h"
#include "tie_cache.h"

namespace swarm::local_volumes {

// Returns whether the service belongs on its project's node. A scaled-up service does not.
bool IsInProject(const pb::Service& service);

// Narrows `by_data`, the nodes that the task's data allows, to the project's node. If the two
// conflict, the data decides. `ties` (ties.h) says which services share data. It is empty if the
// task has no mounts.
constraint::Affinity WithProjectNode(constraint::Affinity by_data, const Task& task,
                                     const ServicePtr& service, const Reader& store,
                                     const Ties& ties, TieCache& cache);
// Returns the project's node if it can take the service now, or else the task's current node.
constraint::Affinity NodeToReturnTo(const Task& task, const ServicePtr& service,
                                    const Reader& store, TieCache& cache);
// Returns whether a new task of the service may wait for a machine other than this node.
bool IsTiedToOtherMachine(const Reader& store, const ServicePtr& service,
                          const std::string& node_id);

// Stores the project's node when a task gets its node, so that a failover does not change it.
void RecordProjectNode(Transaction& tx, const Task& task, TieCache& cache);
// Deletes the records of the stacks that were removed.
Status ForgetRemovedProjects(Transaction& tx);

// Returns the notice about the project's node that the user sees before a deployment. Its text is
// empty if there is nothing to say.
api::VolumeNotice DescribeProjectNode(const Reader& store, const Ties& ties,
                                      const std::vector<ServicePtr>& planned);

}  // namespace swarm::local_volumes
