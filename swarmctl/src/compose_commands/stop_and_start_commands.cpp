// swarmctl compose stop, start, restart and kill.
#include <algorithm>
#include <chrono>
#include <optional>
#include <utility>

#include "compose_commands/group.h"
#include "compose_commands/lifecycle_progress.h"
#include "compose_commands/renewed_files.h"
#include "convert/fields.h"
#include "convert/stack.h"
#include "task_io/signals.h"

namespace swarm::ctl {
namespace {

Status ComposeStop(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const Selection selection, SelectWithSteps(run));
  SWARM_ASSIGN_OR_RETURN(const auto dependencies,
                         RecordedDependencies(run.client, selection.stack));
  SWARM_ASSIGN_OR_RETURN(const auto report, ReportContainers(run, selection.services));
  return StopServices(run, selection.services, dependencies, report);
}

Status NothingToStart(const Invocation& run, const Selection& selection) {
  const std::string what =
      run.arguments.empty() ? "no container found for project \"" + selection.stack + "\""
                            : "service \"" + run.arguments.front() + "\" has no container to start";
  return {Code::kNotFound,
          Escaped(what) + "\nhint: `swarmctl compose up -d` creates the containers"};
}

// Only the files tell which dependencies are optional, as under Compose.
void MarkOptionalDependencies(const compose::Project& project, Dependencies* dependencies) {
  for (const config::Entry& service : convert::Fields(project.root)["services"].entries()) {
    std::vector<Dependency>& own = (*dependencies)[convert::ServiceName(project.name, service.key)];
    for (const config::Entry& need : convert::Fields(service.value)["depends_on"].entries()) {
      const auto found =
          std::ranges::find(own, convert::ServiceName(project.name, need.key), &Dependency::name);
      if (found != own.end() && convert::Fields(need.value)["required"].text() == "false")
        found->is_required = false;
    }
  }
}

Status ComposeStart(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const Selection selection, SelectServices(run, run.arguments));
  if (selection.services.empty()) return NothingToStart(run, selection);
  SWARM_ASSIGN_OR_RETURN(auto dependencies, RecordedDependencies(run.client, selection.stack));
  if (selection.project) MarkOptionalDependencies(*selection.project, &dependencies);
  SWARM_ASSIGN_OR_RETURN(const auto all, DeployedServices(run, selection.stack));
  auto services = WithSteps(WithDependencies(selection.services, all, dependencies), all);
  SWARM_ASSIGN_OR_RETURN(const auto report, ReportContainers(run, services));
  StartWait wait{.until_healthy = run.flags.Bool("wait")};
  constexpr std::int64_t kLongestLimit = std::int64_t{365} * 24 * 3600;
  if (const std::int64_t seconds = run.flags.Int("wait-timeout"); wait.until_healthy && seconds > 0)
    wait.limit = std::chrono::seconds(std::min(seconds, kLongestLimit));
  return StartServices(run, std::move(services), dependencies, report, wait);
}

Status ComposeRestart(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(Selection selection, SelectServices(run, run.arguments));
  std::vector<pb::Service>& services = selection.services;
  if (run.arguments.empty()) {
    DropScheduledJobs(&services);
  } else if (!run.flags.Bool("no-deps")) {
    SWARM_ASSIGN_OR_RETURN(auto all, DeployedServices(run, selection.stack));
    DropScheduledJobs(&all);
    services = WithDependencies(std::move(services), all, Reversed(RestartDependencies(all)));
  }
  SWARM_RETURN_IF_ERROR(CheckNoFileIsRenewed(run, selection));
  SWARM_ASSIGN_OR_RETURN(const auto report, ReportContainers(run, services));
  return RestartInOrder(run, services, report);
}

Status ComposeKill(Invocation& run) {
  const std::string name = run.flags.String("signal");
  const std::optional<int> signal = task_io::SignalNumber(name);
  if (!signal) return {Code::kInvalidArgument, "invalid signal: " + Escaped(name)};
  SWARM_ASSIGN_OR_RETURN(Selection selection, SelectServices(run, run.arguments));
  SWARM_RETURN_IF_ERROR(IncludeOrphans(run, &selection));
  SWARM_ASSIGN_OR_RETURN(const auto report, ReportContainers(run, selection.services));
  SWARM_ASSIGN_OR_RETURN(const bool any, SignalServices(run, selection.services, *signal, report));
  if (!any) run.err += "No container to kill\n";
  return Status::Ok();
}

Command ComposeStopCommand() {
  return {"stop",
          {},
          "[service...]",
          "Stop services",
          {StopTimeoutFlag("timeout")},
          {},
          ComposeStop,
          Completes::kProjectServices};
}

Command ComposeStartCommand() {
  return {"start",
          {},
          "[service...]",
          "Start services",
          {{"wait", 0, FlagKind::kBool, "", "Wait until the services are running and healthy"},
           {"wait-timeout", 0, FlagKind::kInt, "", "Most seconds to wait for that"}},
          {},
          ComposeStart,
          Completes::kProjectServices};
}

Command ComposeRestartCommand() {
  return {"restart",
          {},
          "[service...]",
          "Restart services as they are deployed",
          {{"no-deps", 0, FlagKind::kBool, "", "Do not restart dependent services"},
           StopTimeoutFlag("timeout")},
          {},
          ComposeRestart,
          Completes::kProjectServices};
}

Command ComposeKillCommand() {
  return {
      "kill",
      {},
      "[service...]",
      "Send a signal to the containers of services",
      {{"remove-orphans", 0, FlagKind::kBool, "", "Include services that the files do not define"},
       {"signal", 's', FlagKind::kString, "SIGKILL", "Signal to send"}},
      {},
      ComposeKill,
      Completes::kProjectServices};
}

const RegisteredCommand kComposeStop(ComposeStopCommand, kComposePlace);
const RegisteredCommand kComposeStart(ComposeStartCommand, kComposePlace);
const RegisteredCommand kComposeRestart(ComposeRestartCommand, kComposePlace);
const RegisteredCommand kComposeKill(ComposeKillCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
