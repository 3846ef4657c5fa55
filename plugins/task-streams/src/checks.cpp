#include "checks.h"

#include <cstdint>
#include <limits>
#include <string_view>
#include <utility>

#include "base/status_text.h"
#include "base/strings.h"
#include "constraint/needs.h"
#include "swarm/placement.h"
#include "volumes/labels.h"

namespace swarm::task_streams {
namespace {

constexpr std::uint32_t kMaxUint16 = std::numeric_limits<std::uint16_t>::max();

Status Invalid(std::string text) { return {Code::kInvalidArgument, std::move(text)}; }

Status CheckNoNul(std::string_view what, const std::string& text) {
  if (text.find('\0') == std::string::npos) return Status::Ok();
  return Invalid(std::string(what) + " must not contain a NUL byte");
}

Status CheckSize(const Request::TerminalSize& size) {
  if (size.rows() <= kMaxUint16 && size.columns() <= kMaxUint16) return Status::Ok();
  return Invalid("a terminal has at most 65535 rows and columns");
}

Status CheckExec(const Request::Exec& exec) {
  if (exec.command().empty() || exec.command(0).empty()) return Invalid("no command was given");
  for (const std::string& word : exec.command()) {
    SWARM_RETURN_IF_ERROR(CheckNoNul("the command", word));
  }
  for (const std::string& variable : exec.env()) {
    SWARM_RETURN_IF_ERROR(CheckNoNul("a variable", variable));
    const auto equal = variable.find('=');
    if (equal == 0 || equal == std::string::npos) return Invalid("write a variable as NAME=VALUE");
  }
  SWARM_RETURN_IF_ERROR(CheckNoNul("the user", exec.user()));
  SWARM_RETURN_IF_ERROR(CheckNoNul("the working directory", exec.working_dir()));
  if (!exec.working_dir().empty() && !exec.working_dir().starts_with('/')) {
    return Invalid("the working directory must be an absolute path");
  }
  return CheckSize(exec.terminal());
}

Status CheckPath(const Request::Path& path) {
  return path.path().empty() ? Invalid("no path was given") : CheckNoNul("the path", path.path());
}

std::string ShellWord(const std::string& word) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:=,@%+";
  if (!word.empty() && word.find_first_not_of(kPlain) == std::string::npos) return word;
  return "'" + base::Join(base::Split(word, '\''), "'\\''") + "'";
}

// What to do on the engine's machine instead.
std::string DockerAdvice(const Task& task, const Request& first) {
  constexpr std::size_t kShortId = 12;
  constexpr std::size_t kLongestCommand = 500;
  const bool has_id = task.status.container && !task.status.container->container_id.empty();
  const std::string container =
      ShellWord(has_id ? task.status.container->container_id.substr(0, kShortId) : TaskName(task));
  const std::string shell = "docker exec -it " + container + " sh";
  if (first.has_forward()) return "publish the port, or run this on that node: " + shell;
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

Status CheckVolumeRequest(const ::swarmd::v1::NodeVolumeRequest& request) {
  if (request.action() == ::swarmd::v1::NodeVolumeRequest::LIST) return Status::Ok();
  const std::string& name = request.volume().name();
  return name.empty() ? Invalid("no volume was named") : CheckNoNul("a volume's name", name);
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
  if (node->description().engine().labels().contains(std::string(volumes::kServedLabel)))
    return target;
  return Status(Code::kFailedPrecondition, "node " + target.node_name +
                                               " does not serve its volumes\nit needs a current "
                                               "swarmd with the executor oci, docker or process");
}

}  // namespace

Result<std::shared_ptr<const Request>> ParseRequest(const Payload& payload) {
  if (payload.ByteSize() > task_link::kMaxMessageBytes) {
    return Invalid("a request must not be larger than 256 KiB");
  }
  return payload.As<Request>();
}

bool TakesInput(const Request& first) {
  return first.exec().standard_input() || first.has_copy_in() || first.has_forward() ||
         first.volume().action() == ::swarmd::v1::NodeVolumeRequest::IMPORT;
}

Status CheckFirstRequest(const Request& request, Request::StartCase kind) {
  if (kind != Request::kVolume && request.task_id().empty())
    return Invalid("the first request must have the task's ID");
  if (request.start_case() != kind) {
    return Invalid("the first request must have the start that belongs to its method");
  }
  if (!request.data().empty() || request.has_resize() || request.end_of_input()) {
    return Invalid("the first request must not have input");
  }
  if (request.has_volume()) return CheckVolumeRequest(request.volume());
  if (request.has_exec()) return CheckExec(request.exec());
  if (request.has_stat_path()) return CheckPath(request.stat_path());
  if (request.has_copy_in()) return CheckPath(request.copy_in());
  if (request.has_copy_out()) return CheckPath(request.copy_out());
  const std::uint32_t port = request.forward().port();
  return port == 0 || port > kMaxUint16 ? Invalid("the port must be from 1 to 65535")
                                        : Status::Ok();
}

Status CheckLaterRequest(const Request& request, bool takes_input) {
  if (!request.task_id().empty() || request.start_case() != Request::START_NOT_SET) {
    return Invalid("only the first request may name a task or start something");
  }
  if (!takes_input && !request.data().empty()) {
    return Invalid("this call takes no input, or its input has ended");
  }
  return CheckSize(request.resize());
}

Result<Target> FindTarget(const Reader& store, const Request& first) {
  if (first.has_volume()) return FindNodeOfVolume(store, first.volume().node_id());
  const TaskPtr task = store.GetTask(first.task_id());
  if (!task) {
    return Status(Code::kNotFound, "task " + base::StatusText(first.task_id(), 100) + " not found");
  }
  const std::string name = "task " + TaskName(*task);
  // Whether a task on its way up runs is left to its node: this manager's store may lag behind.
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
  const auto& labels = node->description().engine().labels();
  if (labels.count(std::string(constraint::kAgentVersionLabel)) != 0) return target;
  if (labels.count(std::string(kExecutorsLabel)) != 0) {
    return Status(Code::kFailedPrecondition,
                  place + ", whose swarmd is too old for exec, cp and port-forward\n" +
                      "upgrade swarmd on that node; its tasks keep running");
  }
  return Status(Code::kFailedPrecondition,
                place + ", a Docker Engine that joined by itself and lets no manager into its " +
                    "containers\n" + DockerAdvice(*task, first));
}

}  // namespace swarm::task_streams
