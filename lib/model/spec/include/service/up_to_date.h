// Whether a task still is what its service asks for.
#pragma once

#include "swarm/store.h"

namespace swarm::services {

// Compares all that the tasks of a service get from it: the task's specification and the endpoint.
// Differences in writing do not count: a limit of 0 and no limit are the same, and so are a default
// that is written out and one that is not. Other constraints do not count either as long as the
// task's node meets them. The service's labels count only as far as they choose the executor of a
// task that no node has yet. `node`: the one the task is on; null when it is unknown.
bool IsUpToDate(const pb::Service& service, const Task& task, const pb::Node* node);
// A quick test that most such tasks pass, and no other task.
bool IsOfCurrentVersion(const pb::Service& service, const Task& task);

}  // namespace swarm::services
