#include "stacks/deleted_services.h"

#include <fmt/core.h>

#include <algorithm>
#include <ranges>
#include <set>
#include <string>
#include <vector>

#include "model/service.h"
#include "output/words.h"
#include "rollout/tags.h"

namespace swarm::ctl {
namespace {

bool WasDeletedFromFiles(const convert::Stack& stack, const pb::Service& orphan) {
  const model::Service service = model::Of(orphan);
  const auto file = service.Get(option::kDefinedIn);
  const bool is_of_these_files = file && stack.origins.files.contains(std::string(*file));
  if (stack.origins.ignores_orphans || !(is_of_these_files || stack.origins.removes_orphans))
    return false;
  // A service whose profile is off is still in the files, and so are its `pre_start` steps.
  return std::ranges::none_of(stack.origins.services | std::views::keys, [&](const auto& key) {
    const std::string name = convert::ServiceName(stack.name, key);
    if (name == service.name()) return true;
    return service.IsJob() && service.Has(option::kPreStart) &&
           service.name().starts_with(name + "-") &&
           !std::ranges::contains(stack.services | std::views::keys, key);
  });
}

// Two projects get the same stack if their folders have the same name. A service without a known
// file proves nothing, because an earlier release let such projects share a stack.
bool SharesNothingWithStack(const convert::Stack& stack, const rollout::ServicePlan& plan) {
  const auto is_of_these_files = [&stack](const rollout::ServiceStep& step) {
    return step.stored != nullptr &&
           (stack.origins.removes_orphans || model::Of(*step.stored).Has(option::kDefinedIn));
  };
  const auto is_renamed = [&plan](const pb::Service* orphan) {
    return std::ranges::any_of(plan.services, [orphan](const rollout::ServiceStep& step) {
      return step.stored == nullptr && rollout::HaveSameTag(orphan->spec(), step.spec);
    });
  };
  return std::ranges::none_of(plan.services, is_of_these_files) &&
         !std::ranges::all_of(plan.orphans, is_renamed);
}

}  // namespace

void LabelDefiningFiles(convert::Stack* stack) {
  for (auto& [key, service] : stack->services) {
    const auto file =
        stack->origins.services.find(service.pre_start_of.empty() ? key : service.pre_start_of);
    if (file != stack->origins.services.end())
      option::kDefinedIn.Set(service.spec.mutable_annotations()->mutable_labels(), file->second);
  }
}

void KeepServicesOfOtherFiles(const convert::Stack& stack, rollout::ServicePlan* plan) {
  std::vector<std::string> deleted;
  std::erase_if(plan->orphans, [&](const pb::Service* orphan) {
    const bool is_deleted = WasDeletedFromFiles(stack, *orphan);
    if (is_deleted) {
      deleted.push_back(rollout::NameOf(*orphan));
    } else {
      plan->bystanders.push_back(orphan);
    }
    return !is_deleted;
  });
  if (deleted.empty() || !SharesNothingWithStack(stack, *plan)) return;
  plan->errors.push_back(fmt::format(
      "these files would remove {1} from stack {0}, but may be another project; if so, give the "
      "stack or the file another name, or else add --prune",
      stack.name, Shortened(Join(deleted, ", "), 200)));
}

void RelabelMovedServices(const convert::Stack& stack, rollout::ServicePlan* plan) {
  std::set<std::string> in_use = stack.origins.files;
  for (const pb::Service* bystander : plan->bystanders)
    in_use.emplace(model::Of(*bystander).Value(option::kDefinedIn));
  for (auto&& [step, wanted] :
       std::views::zip(plan->services, stack.services | std::views::values)) {
    if (step.action != rollout::Action::kNone) continue;
    const model::Service stored = model::Of(*step.stored);
    const auto from = stored.Get(option::kDefinedIn);
    const auto to = model::Of(wanted.spec).Get(option::kDefinedIn);
    const bool would_run = stored.IsJob() && !stored.RunsOnlyOnSchedule();
    if (!from || !to || from == to || would_run || !in_use.contains(std::string(*from))) continue;
    option::kDefinedIn.Set(step.spec.mutable_annotations()->mutable_labels(), *to);
    step.action = rollout::Action::kUpdate;
    step.description.push_back(fmt::format("it has moved from {} to {}", *from, *to));
  }
}

}  // namespace swarm::ctl
