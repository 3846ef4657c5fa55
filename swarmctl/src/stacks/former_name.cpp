#include "stacks/former_name.h"

#include <absl/strings/str_replace.h>
#include <fmt/core.h>

#include <algorithm>
#include <string>

#include "model/service.h"
#include "output/words.h"
#include "stacks/cluster_state.h"
#include "storage/local_volumes.h"

namespace swarm::ctl {
namespace {

// Returns whether the stack `naming.written` may have come from these files. Files that give the
// same `name` in another checkout, such as production's, deploy a stack of their own.
Result<bool> MayBeOfTheseFiles(Invocation& run, const compose::Naming& naming) {
  SWARM_ASSIGN_OR_RETURN(const auto former, ServicesOf(run.client, naming.written));
  if (!former.services().empty()) {
    const auto is_of_these = [&naming](const pb::Service& service) {
      return model::Of(service).Get(option::kProjectName) == naming.own;
    };
    const auto has_known_file = [](const pb::Service& service) {
      return model::Of(service).Has(option::kDefinedIn);
    };
    return std::ranges::any_of(former.services(), is_of_these) ||
           std::ranges::none_of(former.services(), has_known_file);
  }
  // `stack rm` keeps the volumes.
  const auto listed = ListLocalVolumes(run.client, {});
  if (IsUnanswered(listed.status())) return listed.status();
  return listed.ok() &&
         std::ranges::contains(listed->volumes(), naming.written, &LocalVolume::stack) &&
         !std::ranges::contains(listed->volumes(), naming.own, &LocalVolume::stack);
}

Status CheckVolumesKeepTheirNames(const compose::Naming& naming, const convert::Stack& stack,
                                  const pb::ListServicesResponse& stored) {
  const std::string& before = naming.variable;
  if (before.empty() || before == stack.name) return Status::Ok();
  for (const auto& [key, service] : stack.services) {
    const auto old = std::ranges::find(stored.services(), service.spec.annotations().name(),
                                       &NameOf<pb::Service>);
    if (old == stored.services().end()) continue;
    for (const model::Mount& mount : model::Of(service.spec).Mounts()) {
      const auto former = model::Of(*old).MountAt(mount.target());
      if (!former || !mount.Is(model::Mount::Kind::kVolume) || former->source() == mount.source() ||
          former->source() != absl::StrReplaceAll(mount.source(), {{stack.name, before}}))
        continue;
      return {Code::kFailedPrecondition,
              Escaped(fmt::format("{}: service {} would get the volume {} in place of {}, because "
                                  "${{{}}} is the stack's name",
                                  service.place, key, mount.source(), former->source(),
                                  compose::kNameVariable)) +
                  "\nhint: to keep the data, write the volume's name out; to leave it, set " +
                  compose::kNameVariable + " to the stack's name"};
    }
  }
  return Status::Ok();
}

}  // namespace

Status CheckFormerName(Invocation& run, const compose::Naming& naming, convert::Stack* stack) {
  const bool was_named_otherwise = !naming.written.empty() && naming.written != naming.own;
  if (!was_named_otherwise && (naming.variable.empty() || naming.variable == stack->name))
    return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(run.client, stack->name));
  if (was_named_otherwise && stack->name == naming.written) {
    for (auto& [key, service] : stack->services)
      option::kProjectName.Set(service.spec.mutable_annotations()->mutable_labels(), naming.own);
  } else if (was_named_otherwise && run.arguments.empty() && stored.services().empty()) {
    SWARM_ASSIGN_OR_RETURN(const bool is_deployed, MayBeOfTheseFiles(run, naming));
    if (!is_deployed) return Status::Ok();
    return {Code::kFailedPrecondition,
            fmt::format(
                "the project is named {0}, but it may have been deployed as stack {1}, "
                "whose volumes stack {0} would not get\nhint: update that stack with "
                "`swarmctl stack deploy {1}`, or create another with `swarmctl stack deploy {0}`",
                Escaped(naming.own), Escaped(naming.written))};
  }
  return CheckVolumesKeepTheirNames(naming, *stack, stored);
}

}  // namespace swarm::ctl
