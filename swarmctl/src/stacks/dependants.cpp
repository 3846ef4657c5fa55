#include "stacks/dependants.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/strings.h"
#include "model/service.h"

namespace swarm::ctl {
namespace {

bool GetsNewContainers(const rollout::ServiceStep& step) {
  using enum rollout::Action;
  return step.action == kCreate || step.action == kReplace ||
         (step.action == kUpdate && step.replaces_tasks);
}

bool MayRestart(const rollout::ServiceStep& step) {
  using enum rollout::Action;
  // A restart would be an extra run of a scheduled job.
  return (step.action == kNone || step.action == kUpdate || step.action == kRerun) &&
         !model::Of(step.spec).IsScheduledJob();
}

bool RestartsWith(const pb::Service& dependant, const pb::Service& dependency) {
  const model::Service own = model::Of(dependant);
  return dependant.id() != dependency.id() && own.stack() == model::Of(dependency).stack() &&
         std::ranges::contains(base::Split(own.Value(option::kRestartsWith), ','),
                               model::Of(dependency).name());
}

bool RestartsWithAny(const pb::Service& dependant, const std::vector<pb::Service>& services) {
  return std::ranges::any_of(services,
                             [&](const pb::Service& one) { return RestartsWith(dependant, one); });
}

}  // namespace

void RestartWithDependencies(const convert::StackService& service,
                             const std::map<std::string, std::size_t>& steps,
                             const rollout::ServicePlan& plan, rollout::ServiceStep* step) {
  if (!MayRestart(*step)) return;
  std::vector<std::string> renewed;
  for (const auto& [key, need] : service.needs) {
    const std::size_t index = steps.at(key);
    if ((!need.restart && !need.lends) || !GetsNewContainers(plan.services[index])) continue;
    renewed.push_back(key);
    std::ranges::find(step->needs, index, &rollout::ServiceStep::Need::step)->waits = true;
  }
  if (!renewed.empty()) GiveNewTasks("it restarts with " + base::Join(renewed, ", "), step);
}

void GiveNewTasks(const std::string& why, rollout::ServiceStep* step) {
  if (!MayRestart(*step) || GetsNewContainers(*step)) return;
  const pb::ServiceSpec& stored = step->stored->spec();
  step->spec.mutable_task()->set_force_update(stored.task().force_update() + 1);
  step->action = rollout::Action::kUpdate;
  step->replaces_tasks = true;
  step->changes.push_back({"task.force_update", std::to_string(stored.task().force_update()),
                           std::to_string(step->spec.task().force_update())});
  step->description.push_back(why);
}

std::vector<std::vector<pb::Service>> GroupsToRestart(std::vector<pb::Service> named,
                                                      const std::vector<pb::Service>& others) {
  for (std::size_t i = 0; i < named.size(); ++i) {
    for (const pb::Service& other : others) {
      if (RestartsWith(other, named[i]) && !model::Of(other).IsStopped() &&
          !std::ranges::contains(named, other.id(), &pb::Service::id))
        named.push_back(other);
    }
  }
  std::vector<std::vector<pb::Service>> groups;
  while (!named.empty()) {
    std::vector<pb::Service> ready;
    std::vector<pb::Service> later;
    for (const pb::Service& one : named)
      (RestartsWithAny(one, named) ? later : ready).push_back(one);
    // Labels that were set by hand may form a cycle.
    if (ready.empty()) ready.swap(later);
    groups.push_back(std::move(ready));
    named = std::move(later);
  }
  return groups;
}

}  // namespace swarm::ctl
