#include "wait/drain.h"

#include <algorithm>
#include <utility>

#include "manager/resolve.h"
#include "wait/pacer.h"

namespace swarm::ctl {
namespace {

Result<std::ptrdiff_t> CountUndrainedTasks(Client& client, const std::string& node_id) {
  SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(client, node_id));
  const std::string subject = "node " + client.NodeName(node_id);
  if (node.spec().availability() != pb::NodeSpec::DRAIN)
    return Status(Code::kAborted, subject + " is no longer drained: somebody has changed it");
  pb::ListTasksRequest::Filters filters;
  filters.add_node_ids(node_id);
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(client, filters));
  // A drain leaves standalone containers alone, and their tasks have no service.
  const std::ptrdiff_t left = std::ranges::count_if(tasks, [](const pb::Task& task) {
    const pb::TaskState state = task.status().state();
    return !task.service_id().empty() && state >= pb::ASSIGNED && state <= pb::RUNNING;
  });
  if (left == 0 || node.status().state() != pb::NodeStatus::DOWN) return left;
  return Status(Code::kAborted, subject +
                                    " is drained but down, so its tasks may still run\nshut the "
                                    "machine down, or start swarmd there and wait again");
}

}  // namespace

Status AwaitDrain(Invocation& run, const std::string& node_id) {
  const std::string name = run.client.NodeName(node_id);
  Pacer pacer(run, "node");
  pacer.Describe(name, "");
  SWARM_RETURN_IF_ERROR(pacer.Begin());
  for (std::ptrdiff_t shown = -1;;) {
    const SteadyTime began = run.environment.steady();
    const auto left = CountUndrainedTasks(run.client, node_id);
    if (left.ok()) {
      const std::string text = *left == 0 ? "drained" : std::to_string(*left) + " to be stopped";
      pacer.Answered();
      pacer.Describe(name, text);
      if (std::exchange(shown, *left) != *left) run.err += Escaped(name) + ": " + text + "\n";
      run.Flush();
      if (*left == 0) return Status::Ok();
    } else {
      SWARM_RETURN_IF_ERROR(pacer.Tolerate(left.status()));
    }
    SWARM_RETURN_IF_ERROR(pacer.Rest(kPollInterval, run.environment.steady() - began));
  }
}

}  // namespace swarm::ctl
