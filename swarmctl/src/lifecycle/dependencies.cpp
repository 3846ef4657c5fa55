#include "lifecycle/dependencies.h"

#include <algorithm>

#include "base/strings.h"
#include "manager/releases.h"
#include "model/service.h"
#include "stacks/cluster_state.h"

namespace swarm::ctl {

Result<Dependencies> RecordedDependencies(Client& client, const std::string& stack) {
  Dependencies out;
  const auto releases = ListReleases(client, stack);
  if (IsUnanswered(releases.status())) return releases.status();
  if (!releases.ok()) return out;
  // If a rollback has brought a service back, only an earlier release has its dependencies.
  for (const Release& release : *releases) {
    for (const auto& [name, direct] : release.migration_needs()) {
      std::vector<Dependency>& own = out[name];
      own.clear();
      for (const std::string& needed : direct.names())
        own.push_back({needed, !std::ranges::contains(direct.not_awaited(), needed)});
    }
  }
  return out;
}

Dependencies RestartDependencies(const std::vector<pb::Service>& services) {
  Dependencies out;
  for (const pb::Service& service : services) {
    for (const std::string& name :
         base::SplitNonEmpty(model::Of(service).Value(option::kRestartsWith), ","))
      out[NameOf(service)].push_back({name, true});
  }
  return out;
}

Dependencies Reversed(const Dependencies& dependencies) {
  Dependencies out;
  for (const auto& [name, direct] : dependencies) {
    for (const Dependency& needed : direct) out[needed.name].push_back({name});
  }
  return out;
}

std::vector<pb::Service> WithDependencies(std::vector<pb::Service> chosen,
                                          const std::vector<pb::Service>& all,
                                          const Dependencies& dependencies) {
  const auto name_of = [](const pb::Service& service) { return NameOf(service); };
  for (std::size_t i = 0; i < chosen.size(); ++i) {
    const auto direct = dependencies.find(NameOf(chosen[i]));
    if (direct == dependencies.end()) continue;
    for (const Dependency& needed : direct->second) {
      const auto found = std::ranges::find(all, needed.name, name_of);
      if (found != all.end() && !std::ranges::contains(chosen, needed.name, name_of))
        chosen.push_back(*found);
    }
  }
  return chosen;
}

std::string OwnerOfStep(const pb::Service& job) {
  if (!model::Of(job).IsJob() || !model::Of(job).Has(option::kPreStart)) return "";
  const std::size_t end = NameOf(job).rfind("-pre-start-");
  return end == std::string::npos ? "" : NameOf(job).substr(0, end);
}

std::vector<pb::Service> WithSteps(std::vector<pb::Service> chosen,
                                   const std::vector<pb::Service>& all) {
  Dependencies steps;
  for (const pb::Service& job : all) steps[OwnerOfStep(job)].push_back({NameOf(job)});
  return WithDependencies(std::move(chosen), all, steps);
}

}  // namespace swarm::ctl
