#include "checks.h"

#include <string_view>

#include "base/shell_word.h"
#include "base/status_text.h"
#include "base/strings.h"
#include "conditions/node_report.h"
#include "peers/peers.h"

namespace swarm::task_streams {
namespace {

using base::ShellWord;

// Returns advice on what to run on the Docker Engine's machine instead.
std::string DockerAdvice(const Task& task, const Request& first) {
  constexpr std::size_t kShortId = 12;
  constexpr std::size_t kLongestCommand = 500;
  const bool has_id = task.status.container && !task.status.container->container_id.empty();
  const std::string container =
      ShellWord(has_id ? task.status.container->container_id.substr(0, kShortId) : TaskName(task));
  const std::string shell = "docker exec -it " + container + " sh";
  if (first.has_forward()) return "publish the port, or run this on that node: " + shell;
  if (first.has_signal()) return "use `docker kill` on that node, with the container " + container;
  if (first.has_list_processes()) return "run this on that node: docker top " + container;
  if (!first.has_exec()) return "use `docker cp` on that node, with the container " + container;
  const Request::Exec& exec = first.exec();
  std::string command = "docker exec ";
  if (exec.standard_input()) command += "-i ";
  if (exec.has_terminal()) command += "-t ";
  if (!exec.user().empty()) command += "-u " + ShellWord(exec.user()) + " ";
  if (!exec.working_dir().empty()) command += "-w " + ShellWord(exec.working_dir()) + " ";
  command += container;
  for (const std::string& word : exec.command()) command.append(" ").append(ShellWord(word));
  return "run this on that node: " + (command.size() <= kLongestCommand ? command : shell);
}

Target TargetOf(const pb::Node& node) {
  const std::string& hostname = node.description().hostname();
  return {node.id(), hostname.empty() ? node.id() : hostname};
}

Result<Target> FindNodeOfVolume(const Reader& store, const std::string& id) {
  const auto node = store.Get<pb::Node>(id);
  if (!node) return Status(Code::kNotFound, "node " + base::StatusText(id, 100) + " not found");
  Target target = TargetOf(*node);
  if (node->status().state() == pb::NodeStatus::DOWN) {
    return Status(Code::kUnavailable,
                  "node " + target.node_name + " is down\nsee `swarmctl node ls`");
  }
  if (conditions::Has(node->description(), conditions::Ability::kServesVolumes)) return target;
  return Status(Code::kFailedPrecondition, "node " + target.node_name +
                                               " does not serve its volumes\nit needs a current "
                                               "swarmd with the executor oci, docker or process");
}

}  // namespace

Result<Target> FindTarget(const Reader& store, const Request& first) {
  if (first.has_volume()) return FindNodeOfVolume(store, first.volume().node_id());
  const TaskPtr task = store.GetTask(first.task_id());
  if (!task) {
    return Status(Code::kNotFound, "task " + base::StatusText(first.task_id(), 100) + " not found");
  }
  const std::string name = "task " + TaskName(*task);
  // The node decides whether a starting task already runs, because this manager's store may lag.
  if (task->node_id.empty() || IsTerminal(task->status.state)) {
    return Status(Code::kFailedPrecondition,
                  name + " is not running: its state is " + pb::TaskState_Name(task->status.state) +
                      "\nsee why with `swarmctl task inspect " + task->id + "`");
  }
  const auto node = store.Get<pb::Node>(task->node_id);
  if (!node) return Status(Code::kFailedPrecondition, name + " is on a node that was removed");
  Target target = TargetOf(*node);
  const std::string place = name + " is on node " + target.node_name;
  if (node->status().state() == pb::NodeStatus::DOWN) {
    return Status(Code::kUnavailable, place + ", which is down\nsee `swarmctl node ls`");
  }
  if (peers::RunsSwarmd(node->description())) return target;
  return Status(Code::kFailedPrecondition,
                place + ", a Docker Engine that joined by itself and lets no manager into its " +
                    "containers\n" + DockerAdvice(*task, first));
}

}  // namespace swarm::task_streams
