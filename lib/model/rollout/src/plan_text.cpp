#include "rollout/plan_text.h"

#include <absl/strings/str_cat.h>

#include "model/service.h"
#include "task_counts/verdict.h"

namespace swarm::rollout {
namespace {

std::string ActionText(const ServiceStep& step, bool built) {
  switch (step.action) {
    case Action::kNone:
      return built ? "would be updated if its image changes" : "unchanged";
    case Action::kCreate:
      return "would be created";
    case Action::kReplace:
      return "would be removed and created again";
    case Action::kRerun:
      return model::Of(step.spec).IsJob() ? "would run again, because its last run failed"
                                          : "would restart its failed tasks";
    case Action::kRepeat:
      return "would run again, because a service that waits for it changes or has a newer image";
    case Action::kUpdate:
      break;
  }
  if (model::Of(step.spec).RunsOnlyOnSchedule())
    return "would be updated, and run at its next scheduled time";
  if (model::Of(step.spec).IsJob()) return "would be updated, and run again";
  if (step.replaces_tasks) return "would be updated, and its tasks replaced";
  return built ? "would be updated, and its tasks replaced if its image changes"
               : "would be updated, and keep its tasks";
}

}  // namespace

std::vector<std::string> BystanderLines(const ServicePlan& plan) {
  std::vector<std::string> out;
  out.reserve(plan.bystanders.size());
  for (const pb::Service* service : plan.bystanders) {
    out.push_back(absl::StrCat("service ", NameOf(*service),
                               " is not in the files, and stays without --prune"));
  }
  return out;
}

std::vector<std::string> ServiceLines(const ServicePlan& plan,
                                      const std::set<std::string>& to_build) {
  std::vector<std::string> out;
  for (const ServiceStep& step : plan.services) {
    const bool built = to_build.contains(step.key);
    out.push_back(absl::StrCat("service ", step.name(), " ", ActionText(step, built)));
    if (built) out.emplace_back("  its image would be built");
    for (const std::string& line : step.description) out.push_back("  " + line);
  }
  for (const pb::Service* orphan : plan.orphans)
    out.push_back(absl::StrCat("service ", NameOf(*orphan), " would be removed"));
  out.append_range(BystanderLines(plan));
  return out;
}

}  // namespace swarm::rollout
