#include "constraint/availability.h"

#include "conditions/faults.h"
#include "constraint/needs.h"
#include "model/service.h"

namespace swarm::constraint {

bool IsStranded(const Task& task, const pb::Node& node) {
  if (task.status.state >= pb::STARTING || !conditions::HasOutage(node.description())) return false;
  // A global service with the restart condition `none` would not recreate the task. So such a task
  // does not count as stranded, and waits for its executor.
  const model::Workload workload = model::Of(task);
  if (task.slot == 0 && !workload.IsJob() && workload.restart().never()) return false;
  const ExecutorNeed need(*task.spec, task.service_annotations.get());
  return conditions::OutageOf(node.description(), need.name()).has_value();
}

}  // namespace swarm::constraint
