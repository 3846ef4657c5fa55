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
#include "stacks/project_marks.h"

namespace swarm::ctl {
namespace {

// The value of option::kDefinedIn is "FILE#MARKS".
struct Definition {
  std::string file;
  std::string marks;
};

Definition DefinitionOf(const model::Service& service) {
  const std::string_view label = service.Value(option::kDefinedIn);
  const std::size_t mark = label.rfind('#');
  if (mark == std::string_view::npos) return {std::string(label), ""};
  return {std::string(label.substr(0, mark)), std::string(label.substr(mark + 1))};
}

// Whether the orphan would go if these files were certain to be those of its project.
bool SeemsDeleted(const convert::Stack& stack, const pb::Service& orphan) {
  if (stack.removal == convert::Removal::kNone || IsInFiles(stack, orphan)) return false;
  return stack.removal == convert::Removal::kAll || stack.origins.removes_orphans ||
         (!stack.origins.ignores_orphans &&
          stack.origins.files.contains(DefinitionOf(model::Of(orphan)).file));
}

bool IsOfThisProject(const convert::Stack& stack, const pb::Service& orphan) {
  const std::string marks = DefinitionOf(model::Of(orphan)).marks;
  // COMPOSE_REMOVE_ORPHANS also covers the services of other clients, which have no marks.
  return marks.empty() ? stack.origins.removes_orphans || stack.marks.empty()
                       : AreOfSameProject(stack.marks, marks);
}

// As under Compose, the services of inactive profiles are no orphans.
void WarnOfOrphans(const convert::Stack& stack, rollout::ServicePlan* plan) {
  std::vector<std::string> names;
  for (const pb::Service* service : plan->bystanders) {
    if (!IsInFiles(stack, *service)) names.push_back(rollout::NameOf(*service));
  }
  if (names.empty() || stack.origins.ignores_orphans) return;
  plan->warnings.push_back(fmt::format(
      "Found orphan containers ({}) for this project; if you have removed or renamed these "
      "services, add --remove-orphans to remove them",
      Shortened(Join(names, ", "), 200)));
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

bool IsInFiles(const convert::Stack& stack, const pb::Service& orphan) {
  const model::Service service = model::Of(orphan);
  // A service whose profile is off is still in the files, and so are its `pre_start` steps.
  return std::ranges::any_of(stack.origins.services | std::views::keys, [&](const auto& key) {
    const std::string name = convert::ServiceName(stack.name, key);
    if (name == service.name()) return true;
    return service.IsJob() && service.Has(option::kPreStart) &&
           service.name().starts_with(name + "-") &&
           !std::ranges::contains(stack.services | std::views::keys, key);
  });
}

std::string MarksOfService(const pb::ServiceSpec& spec) {
  return DefinitionOf(model::Of(spec)).marks;
}

void LabelDefiningFiles(convert::Stack* stack) {
  for (auto& [key, service] : stack->services) {
    const auto file =
        stack->origins.services.find(service.pre_start_of.empty() ? key : service.pre_start_of);
    if (file != stack->origins.services.end())
      option::kDefinedIn.Set(service.spec.mutable_annotations()->mutable_labels(),
                             file->second + "#" + stack->marks);
  }
}

void KeepServicesOfOtherFiles(const convert::Stack& stack, rollout::ServicePlan* plan) {
  const auto keep_unless = [plan](const auto& goes) {
    std::vector<std::string> kept;
    std::erase_if(plan->orphans, [&](const pb::Service* orphan) {
      if (goes(*orphan)) return false;
      plan->bystanders.push_back(orphan);
      kept.push_back(rollout::NameOf(*orphan));
      return true;
    });
    return kept;
  };
  keep_unless([&stack](const pb::Service& orphan) { return SeemsDeleted(stack, orphan); });
  if (stack.as_compose) WarnOfOrphans(stack, plan);
  if (plan->orphans.empty() || stack.removal == convert::Removal::kAll) return;
  const char* flag = stack.as_compose ? "--remove-orphans" : "--prune";
  if (stack.left_out.empty() && SharesNothingWithStack(stack, *plan)) {
    const auto deleted = keep_unless([](const pb::Service&) { return false; });
    return plan->errors.push_back(fmt::format(
        "these files would remove {1} from stack {0}, but may be another project; if so, give the "
        "stack or the file another name, or else add {2}",
        stack.name, Shortened(Join(deleted, ", "), 200), flag));
  }
  const auto doubtful =
      keep_unless([&stack](const pb::Service& orphan) { return IsOfThisProject(stack, orphan); });
  if (doubtful.empty()) return;
  plan->warnings.push_back(fmt::format(
      "stack {} keeps {}, which came from another folder or repository and may belong to another "
      "project; if so, give this stack another name, or else add {}",
      stack.name, Shortened(Join(doubtful, ", "), 200), flag));
}

void RelabelMovedServices(const convert::Stack& stack, rollout::ServicePlan* plan) {
  std::set<std::string> in_use = stack.origins.files;
  for (const pb::Service* bystander : plan->bystanders)
    in_use.insert(DefinitionOf(model::Of(*bystander)).file);
  for (auto&& [step, wanted] :
       std::views::zip(plan->services, stack.services | std::views::values)) {
    if (step.action != rollout::Action::kNone) continue;
    const model::Service stored = model::Of(*step.stored);
    const std::string from = DefinitionOf(stored).file;
    const std::string to = DefinitionOf(model::Of(wanted.spec)).file;
    const bool would_run = stored.IsJob() && !stored.RunsOnlyOnSchedule();
    if (from.empty() || to.empty() || from == to || would_run || !in_use.contains(from)) continue;
    option::kDefinedIn.Set(step.spec.mutable_annotations()->mutable_labels(),
                           model::Of(wanted.spec).Value(option::kDefinedIn));
    step.action = rollout::Action::kUpdate;
    step.description.push_back(fmt::format("it has moved from {} to {}", from, to));
  }
}

}  // namespace swarm::ctl
