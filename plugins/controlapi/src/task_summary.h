// Counts of the tasks of services and nodes, and a sample of the tasks.
#pragma once

#include <memory>

#include "backend.h"
#include "swarmd/v1/task_lists.pb.h"

namespace swarm::controlapi {

void GetTaskSummary(const Backend& backend,
                    std::shared_ptr<const swarmd::v1::GetTaskSummaryRequest> request,
                    UnaryReply reply);

}  // namespace swarm::controlapi
