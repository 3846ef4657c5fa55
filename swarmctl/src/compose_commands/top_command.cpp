// swarmctl compose top.
#include <algorithm>
#include <memory>

#include "compose_commands/containers.h"
#include "compose_commands/group.h"
#include "compose_commands/selection.h"
#include "output/table.h"
#include "streams/task_call.h"
#include "swarmd/v1/task_streams.calls.h"

namespace swarm::ctl {
namespace {

// A grant may have only a few streams at once.
constexpr std::size_t kTasksAskedAtOnce = 4;

Status AddProcesses(const ComposeContainer& container, TaskCall& call, Table* table) {
  for (;;) {
    SWARM_ASSIGN_OR_RETURN(const auto response, call.Next());
    if (!response) return Status::Ok();
    for (const StreamResponse::Process& process : response->processes()) {
      std::vector<std::string> cells = {container.key(), std::to_string(container.number())};
      cells.append_range(process.columns());
      table->Row(cells);
    }
  }
}

Status ComposeTop(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const Selection selection, SelectServices(run, run.arguments));
  const auto& services = run.arguments.empty() ? selection.all : selection.services;
  SWARM_ASSIGN_OR_RETURN(auto containers, ListContainers(run.client, services));
  std::erase_if(containers, [](const ComposeContainer& one) {
    return one.state() != model::ContainerState::kRunning;
  });
  if (containers.empty()) return Status::Ok();
  Table table(4, 2);
  table.Row({"SERVICE", "#", "UID", "PID", "PPID", "C", "STIME", "TTY", "TIME", "CMD"});
  std::vector<std::unique_ptr<TaskCall>> calls;
  for (std::size_t i = 0; i < containers.size(); ++i) {
    while (calls.size() < std::min(i + kTasksAskedAtOnce, containers.size())) {
      StreamRequest first;
      first.set_task_id(containers[calls.size()].task().id());
      first.mutable_list_processes();
      SWARM_ASSIGN_OR_RETURN(
          calls.emplace_back(),
          TaskCall::Open(run.client, swarmd::v1::TaskStreams::kListProcesses, std::move(first)));
    }
    const Status listed = AddProcesses(containers[i], *calls[i], &table);
    if (!listed.ok()) run.Complain(listed.WithContext(containers[i].name));
    calls[i].reset();
  }
  run.out += table.Text();
  return Status::Ok();
}

Command ComposeTopCommand() {
  return {"top", {}, "[SERVICE...]", "List the processes of the containers", {}, {}, ComposeTop};
}

const RegisteredCommand kComposeTop(ComposeTopCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
