#include "compose_commands/lifecycle_progress.h"

#include <map>
#include <utility>

#include "compose_commands/container_names.h"
#include "compose_commands/containers.h"
#include "model/service.h"
#include "stacks/cluster_state.h"

namespace swarm::ctl {

Result<std::vector<pb::Service>> DeployedServices(Invocation& run, const std::string& stack) {
  SWARM_ASSIGN_OR_RETURN(const auto found, ServicesOf(run.client, stack));
  std::vector<pb::Service> out;
  for (const pb::Service& service : found.services()) {
    if (!model::Of(service).IsOneOff()) out.push_back(service);
  }
  return out;
}

Result<Selection> SelectWithSteps(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(Selection out, SelectServices(run, run.arguments));
  if (run.arguments.empty()) return out;
  SWARM_ASSIGN_OR_RETURN(const auto all, DeployedServices(run, out.stack));
  out.services = WithSteps(std::move(out.services), all);
  return out;
}

Status IncludeOrphans(Invocation& run, Selection* selection) {
  if (!run.flags.Bool("remove-orphans")) return Status::Ok();
  selection->services.append_range(std::exchange(selection->orphans, {}));
  SWARM_ASSIGN_OR_RETURN(const auto found, ServicesOf(run.client, selection->stack));
  for (const pb::Service& service : found.services()) {
    if (model::Of(service).IsOneOff()) selection->services.push_back(service);
  }
  return Status::Ok();
}

Result<ContainerNames> NamesOfContainers(Invocation& run,
                                         const std::vector<pb::Service>& services) {
  SWARM_ASSIGN_OR_RETURN(const auto containers, ListContainers(run.client, services));
  ContainerNames names;
  for (const ComposeContainer& one : containers) names[one.service->id()].push_back(one.name);
  for (const pb::Service& service : services) {
    // A service that was created as stopped has had no task yet.
    if (names.contains(service.id()) || !OwnerOfStep(service).empty() ||
        !model::Of(service).IsStopped())
      continue;
    const std::uint64_t count =
        service.spec().has_replicated() ? service.spec().replicated().replicas() : 1;
    for (std::uint64_t number = 1; number <= count; ++number)
      names[service.id()].push_back(ContainerName(service.spec(), number));
  }
  return names;
}

Result<LifecycleReport> ReportContainers(Invocation& run,
                                         const std::vector<pb::Service>& services) {
  SWARM_ASSIGN_OR_RETURN(const ContainerNames names, NamesOfContainers(run, services));
  return LifecycleReport([&run, names](const pb::Service& service, std::string_view word) {
    const auto own = names.find(service.id());
    if (own == names.end()) return;
    for (const std::string& name : own->second) PrintProgress(run, "Container", name, word);
  });
}

}  // namespace swarm::ctl
