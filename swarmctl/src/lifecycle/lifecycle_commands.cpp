// swarmctl stack stop, start and restart, and swarmctl service stop and start.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "base/strings.h"
#include "cli/registration.h"
#include "lifecycle/stop_and_start.h"
#include "model/service.h"
#include "stacks/cluster_state.h"
#include "stacks/short_names.h"
#include "stacks/stack_commands.h"

namespace swarm::ctl {
namespace {

struct LifecycleTargets {
  std::vector<pb::Service> services;
  Dependencies dependencies;
};

LifecycleReport PrintOutcomes(Invocation& run) {
  return [&run](const pb::Service& service, std::string_view word) {
    if (word.ends_with("ing")) return;
    run.out += "service " + Escaped(NameOf(service)) + " " + base::ToLower(word) + "\n";
    run.Flush();
  };
}

Result<LifecycleTargets> TargetsOfStack(Invocation& run, const std::string& command) {
  SWARM_ASSIGN_OR_RETURN(const std::string stack, StackArgument(run, command));
  SWARM_ASSIGN_OR_RETURN(const auto found, ServicesOf(run.client, stack));
  LifecycleTargets out;
  for (const pb::Service& service : found.services()) {
    if (!model::Of(service).IsOneOff()) out.services.push_back(service);
  }
  if (out.services.empty())
    return Status(Code::kNotFound, "no service belongs to a stack named " + Escaped(stack));
  SWARM_ASSIGN_OR_RETURN(out.dependencies, RecordedDependencies(run.client, stack));
  return out;
}

// The named services, with their `pre_start` steps.
Result<LifecycleTargets> NamedTargets(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("service ID missing");
  LifecycleTargets out;
  std::set<std::string> stacks;
  std::vector<pb::Service> neighbours;
  for (const std::string& text : run.arguments) {
    SWARM_ASSIGN_OR_RETURN(const pb::Service service,
                           FindNamedService(run, text, Purpose::kChange));
    out.services.push_back(service);
    const std::string& stack = model::StackOf(service);
    if (stack.empty() || !stacks.insert(stack).second) continue;
    SWARM_ASSIGN_OR_RETURN(const auto found, ServicesOf(run.client, stack));
    neighbours.append_range(found.services());
    SWARM_ASSIGN_OR_RETURN(Dependencies recorded, RecordedDependencies(run.client, stack));
    out.dependencies.merge(recorded);
  }
  out.services = WithSteps(std::move(out.services), neighbours);
  return out;
}

Status StopTargets(Invocation& run, const Result<LifecycleTargets>& targets) {
  if (!targets.ok()) return targets.status();
  return StopServices(run, targets->services, targets->dependencies, PrintOutcomes(run));
}

Status StartTargets(Invocation& run, const Result<LifecycleTargets>& targets) {
  if (!targets.ok()) return targets.status();
  return StartServices(run, targets->services, targets->dependencies, PrintOutcomes(run),
                       {.until_healthy = run.flags.Bool("wait")});
}

Status RestartStack(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(LifecycleTargets targets, TargetsOfStack(run, "restart"));
  DropScheduledJobs(&targets.services);
  return RestartInOrder(run, std::move(targets.services), PrintOutcomes(run));
}

constexpr const char* kStopAbout =
    "A stopped service keeps its definition, its data and its logs, and runs nothing until it is\n"
    "started or deployed. A service stops before its dependencies.";
constexpr const char* kStartAbout =
    "A service starts after its dependencies, with the definition and the image that it had.\n"
    "Tasks and jobs that have exited run again.";

FlagSpec WaitForHealthFlag() {
  return {"wait", 0, FlagKind::kBool, "",
          "Wait until the tasks are healthy, and jobs have completed"};
}

Command StackStopCommand() {
  return {"stop",
          {},
          "[stack]",
          "Stop the services of a stack",
          {StopTimeoutFlag("stop-timeout")},
          {},
          [](Invocation& run) { return StopTargets(run, TargetsOfStack(run, "stop")); },
          Completes::kStacks,
          kStopAbout};
}

Command StackStartCommand() {
  return {"start",
          {},
          "[stack]",
          "Start the services of a stack",
          {WaitForHealthFlag()},
          {},
          [](Invocation& run) { return StartTargets(run, TargetsOfStack(run, "start")); },
          Completes::kStacks,
          kStartAbout};
}

Command StackRestartCommand() {
  return {"restart",
          {},
          "[stack]",
          "Restart the services of a stack, following their update policies",
          {StopTimeoutFlag("stop-timeout")},
          {},
          RestartStack,
          Completes::kStacks};
}

Command ServiceStopCommand() {
  return {"stop",
          {},
          "<service...>",
          "Stop services",
          {StopTimeoutFlag("stop-timeout")},
          {},
          [](Invocation& run) { return StopTargets(run, NamedTargets(run)); },
          Completes::kServices,
          kStopAbout};
}

Command ServiceStartCommand() {
  return {"start",
          {},
          "<service...>",
          "Start services",
          {WaitForHealthFlag()},
          {},
          [](Invocation& run) { return StartTargets(run, NamedTargets(run)); },
          Completes::kServices,
          kStartAbout};
}

const RegisteredCommand kStackStop(StackStopCommand, {.group = "stack"});
const RegisteredCommand kStackStart(StackStartCommand, {.group = "stack"});
const RegisteredCommand kStackRestart(StackRestartCommand, {.group = "stack"});
const RegisteredCommand kServiceStop(ServiceStopCommand, {.group = "service"});
const RegisteredCommand kServiceStart(ServiceStartCommand, {.group = "service"});

}  // namespace
}  // namespace swarm::ctl
