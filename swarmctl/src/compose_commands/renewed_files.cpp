#include "compose_commands/renewed_files.h"

#include <fmt/core.h>

#include <algorithm>
#include <string>
#include <vector>

#include "convert/stack.h"
#include "model/service.h"
#include "output/words.h"
#include "rollout/rollback.h"
#include "stacks/cluster_state.h"
#include "stacks/mount_locations.h"
#include "stacks/project_mounts.h"
#include "stacks/stack_commands.h"
#include "storage/payload_versions.h"

namespace swarm::ctl {
namespace {

Result<bool> IsCopyOf(Client& client, const pb::Secret& secret, const std::string& data) {
  return SecretHasContent(client, secret, data);
}
Result<bool> IsCopyOf(Client& /*client*/, const pb::Config& config, const std::string& data) {
  return config.spec().data() == data;
}

// Returns the keys of the selected services that use a version of `name` with other content.
template <class Kind>
Result<std::vector<std::string>> ServicesBehind(Client& client, const Selection& selection,
                                                const std::string& name, const std::string& data) {
  SWARM_ASSIGN_OR_RETURN(const auto versions, VersionsOf<Kind>(client, name));
  std::vector<std::string> behind;
  for (const auto& version : versions) {
    std::vector<std::string> users;
    for (const pb::Service& service : selection.services) {
      if (Uses<Kind>(service.spec(), version)) users.push_back(ServiceKey(service));
    }
    if (users.empty() && !services::IsReplaced(version)) continue;
    SWARM_ASSIGN_OR_RETURN(const bool is_same, IsCopyOf(client, version, data));
    // After `secret update`, it is the file that is behind.
    if (is_same && services::IsReplaced(version)) return std::vector<std::string>();
    if (!is_same) behind.append_range(users);
  }
  return behind;
}

Status Refusal(const std::string& file, const std::string& copy,
               const std::vector<std::string>& keys) {
  return {Code::kFailedPrecondition,
          fmt::format("nothing was restarted, because {} has changed, and a restart would keep "
                      "the old content of {}\nhint: `swarmctl compose up -d {}` applies the "
                      "change; `swarmctl service restart` keeps the old content",
                      Escaped(file), Escaped(copy), Escaped(Join(keys, " ")))};
}

template <class Kind>
Status CheckFilesOf(Invocation& run, const Selection& selection) {
  const compose::Sources sources = SourcesOf(run);
  const std::string section = std::string(Kind::kWord) + "s";
  for (const auto& [name, path] : convert::PayloadFiles(*selection.project, section)) {
    const Result<std::string> data = sources.read(path);
    if (!data.ok()) continue;
    SWARM_ASSIGN_OR_RETURN(const auto behind,
                           ServicesBehind<Kind>(run.client, selection, name,
                                                data->empty() ? convert::kEmptyTemplate : *data));
    if (behind.empty()) continue;
    return Refusal(path, fmt::format("{} {}", Kind::kWord, name), behind);
  }
  return Status::Ok();
}

bool HasCopiedMount(const pb::Service& service) {
  return std::ranges::any_of(LabelledLocations(service.spec()), [](const auto& one) {
    return one.second.is_copy() || one.second.kind == MountLocation::Kind::kCopiedVolume;
  });
}

// `wanted` is the specification that a deployment would write.
Status CheckCopiesOf(const pb::Service& service, const pb::ServiceSpec& wanted,
                     const MountFacts& facts) {
  if (!facts.copies) return Status::Ok();
  const auto content_of = [&facts](const std::string& copy) {
    const auto known = facts.copies->find(rollout::DigestIn(copy));
    return known == facts.copies->end() ? std::string() : known->second;
  };
  auto stored = model::Of(service).MembersOf(option::kCopy);
  for (const auto& [target, copy] : model::Of(wanted).MembersOf(option::kCopy)) {
    const std::string content = content_of(stored[target]);
    if (!content.empty() && content != content_of(copy))
      return Refusal("a mounted file", target, {ServiceKey(service)});
  }
  return Status::Ok();
}

Status CheckCopiedMounts(Invocation& run, const Selection& selection) {
  if (std::ranges::none_of(selection.services, HasCopiedMount)) return Status::Ok();
  auto stack = convert::ToStack(*selection.project, SourcesOf(run));
  // Files that cannot be deployed must not prevent a restart.
  if (!stack.ok()) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const MountFacts facts, ReadMountFacts(run, *stack));
  (void)PlaceMounts(facts, &*stack);
  for (const auto& [key, wanted] : stack->services) {
    const auto service = std::ranges::find(selection.services, wanted.spec.annotations().name(),
                                           &NameOf<pb::Service>);
    if (service != selection.services.end())
      SWARM_RETURN_IF_ERROR(CheckCopiesOf(*service, wanted.spec, facts));
  }
  // Nodes that cannot mount copies get the files as secrets.
  for (const auto& [path, file] : stack->secrets) {
    if (option::kProjectFile.TextIn(file.labels) == nullptr) continue;
    SWARM_ASSIGN_OR_RETURN(const auto behind,
                           ServicesBehind<Secrets>(run.client, selection, file.name, file.data));
    if (!behind.empty()) return Refusal(path, "its mount", behind);
  }
  return Status::Ok();
}

}  // namespace

Status CheckNoFileIsRenewed(Invocation& run, const Selection& selection) {
  if (!selection.project) return Status::Ok();
  SWARM_RETURN_IF_ERROR(CheckFilesOf<Secrets>(run, selection));
  SWARM_RETURN_IF_ERROR(CheckFilesOf<Configs>(run, selection));
  return CheckCopiedMounts(run, selection);
}

}  // namespace swarm::ctl
