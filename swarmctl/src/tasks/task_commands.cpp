// swarmctl task: ls, inspect, logs, remove.
#include "cli/command.h"
#include "cli/registration.h"
#include "manager/resolve.h"
#include "output/listing.h"
#include "output/table.h"
#include "output/words.h"
#include "stacks/short_names.h"
#include "swarmkit/v1/control.calls.h"
#include "tasks/logs.h"
#include "tasks/task_table.h"

namespace swarm::ctl {
namespace {

Status PrintTasks(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  return ShowTasks(run, {});
}

void PrintTaskStatus(const pb::Task& task, WallTime now, Table& table) {
  const pb::TaskStatus& status = task.status();
  table.Line("Status\t");
  table.Line("  Desired State\t: " + pb::TaskState_Name(task.desired_state()));
  table.Line("  Last State\t: " + pb::TaskState_Name(status.state()));
  if (status.has_timestamp()) {
    table.Line("  Timestamp\t: " + AbsoluteTime(status.timestamp()) + " (" +
               RelativeTime(ReportedAt(task), now) + ")");
  }
  if (!status.message().empty()) table.Line("  Message\t: " + status.message());
  if (!status.err().empty()) table.Line("  Error\t: " + OneLine(status.err()));
  if (!status.has_container()) return;
  table.Line("  ContainerID:\t: " + status.container().container_id());
  if (status.container().pid() != 0) {
    table.Line("  Pid\t: " + std::to_string(status.container().pid()));
  }
  if (status.state() > pb::RUNNING) {
    table.Line("  ExitCode\t: " + std::to_string(status.container().exit_code()));
  }
}

void PrintPorts(const pb::Task& task, Table& table) {
  std::vector<std::string> ports;
  for (const auto& port : task.status().port_status().ports()) {
    ports.push_back("0.0.0.0:" + std::to_string(port.published_port()) + "->" +
                    std::to_string(port.target_port()) + "/" +
                    ToLower(pb::PortConfig::Protocol_Name(port.protocol())));
  }
  if (!ports.empty()) table.Line("Ports\t: " + Join(ports, ", "));
}

template <class List>
std::string InBrackets(const List& list) {
  return "[" + Join({list.begin(), list.end()}, ", ") + "]";
}

void PrintTaskContainer(const pb::ContainerSpec& spec, Table& table) {
  table.Line("Spec\t");
  table.Line("  Image\t: " + spec.image());
  if (!spec.command().empty()) {
    table.Line("  Command\t: \"" + Join({spec.command().begin(), spec.command().end()}, " ") +
               "\"");
  }
  if (!spec.args().empty()) table.Line("  Args\t: " + InBrackets(spec.args()));
  if (!spec.env().empty()) table.Line("  Env\t: " + InBrackets(spec.env()));
  if (!spec.secrets().empty()) {
    table.Line("  Secrets:");
    for (const auto& r : spec.secrets()) {
      table.Line("    [FILE] " + r.secret_name() + ":" + r.file().name());
    }
  }
  if (!spec.configs().empty()) {
    table.Line("  Configs:");
    for (const auto& r : spec.configs()) {
      table.Line("    [FILE] " + r.config_name() + ":" + r.file().name());
    }
  }
}

Status SummarizeTask(Invocation& run, const pb::Task& task) {
  pb::ListTasksRequest::Filters filters;
  filters.add_service_ids(task.service_id());
  SWARM_ASSIGN_OR_RETURN(auto siblings, ListTasks(run.client, filters));
  Table table = SummaryTable();
  table.Line("ID\t: " + task.id());
  table.Line("Slot\t: " + std::to_string(task.slot()));
  table.Line("Service\t: " + run.client.ServiceName(task.service_id()));
  PrintTaskStatus(task, run.now, table);
  PrintPorts(task, table);
  table.Line("Node\t: " + run.client.NodeName(task.node_id()));
  if (task.spec().has_container()) PrintTaskContainer(task.spec().container(), table);
  run.out += table.Text();
  std::erase_if(siblings, [&task](const pb::Task& t) { return t.slot() != task.slot(); });
  run.out += "\n===> Task Parents\n" + TaskTable(run, siblings, true);
  return Status::Ok();
}

Status InspectTask(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string id,
      run.OneArgument("task ID missing", "inspect command takes exactly 1 argument"));
  SWARM_ASSIGN_OR_RETURN(const pb::Task task, FindNamedTask(run, id, Purpose::kShow));
  return ShowOne(run, task, [&] { return SummarizeTask(run, task); });
}

Status TaskLogs(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("missing task IDs");
  pb::LogSelector selector;
  for (const std::string& text : run.arguments) {
    SWARM_ASSIGN_OR_RETURN(const pb::Task task, FindNamedTask(run, text, Purpose::kShow));
    selector.add_task_ids(task.id());
  }
  return ShowLogs(run, selector);
}

Status RemoveTask(Invocation& run) {
  return run.ForEach("task ID missing", [&run](const std::string& id) -> Status {
    SWARM_ASSIGN_OR_RETURN(const pb::Task task, FindNamedTask(run, id, Purpose::kChange));
    pb::RemoveTaskRequest request;
    request.set_task_id(task.id());
    SWARM_RETURN_IF_ERROR(run.client.Call(pb::Control::kRemoveTask, request).status());
    run.out += id + "\n";
    return Status::Ok();
  });
}

Command TaskCommands() {
  constexpr auto kNames = Completes::kTasks;
  return {"task",
          {},
          "",
          "List tasks and show their logs",
          {},
          {{"inspect",
            {},
            "<task>",
            "Inspect a task",
            {FormatFlag(), WholeTextFlag()},
            {},
            InspectTask,
            kNames},
           {"logs",
            {"log"},
            "<task...>",
            "Show the logs of tasks",
            LogFlags(),
            {},
            TaskLogs,
            kNames,
            kLogsAbout},
           {"ls", {"list"}, "", "List tasks", TaskListFlags(), {}, PrintTasks},
           {"remove", {"rm"}, "<task...>", "Remove tasks", {}, {}, RemoveTask, kNames}},
          nullptr};
}

const RegisteredCommand kTaskCommands(TaskCommands);

}  // namespace
}  // namespace swarm::ctl
