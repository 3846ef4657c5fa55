// Handles the bind mounts with an absolute source, which they keep.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <optional>

#include "model/service.h"
#include "stacks/project_files.h"
#include "stacks/project_mounts.h"

namespace swarm::ctl {
namespace {

// Returns whether every task of the service would mount this machine's `source`.
bool RunsOnlyHere(const MountFacts& facts, const pb::ServiceSpec& spec, const std::string& source) {
  return facts.here.sees(source) && std::ranges::none_of(facts.nodes, [&](const auto& node) {
           return node.first != facts.here.id && MayRunOn(spec, node.second);
         });
}

// Returns the stored service's mount if it has the source and the target of `mount`.
std::optional<model::Mount> UnchangedMount(const MountFacts& facts, const pb::ServiceSpec& spec,
                                           const model::Mount& mount) {
  const auto stored = facts.StoredMount(spec, mount.target());
  return stored && stored->source() == mount.source() ? stored : std::nullopt;
}

// Returns a warning if tasks may not see the content that the source has on this machine, or "".
std::string AdaptAbsoluteBind(const MountFacts& facts, const std::string& project,
                              const pb::ServiceSpec& spec, pb::Mount* mount) {
  const std::string source = model::Mount(*mount).source();
  const bool seen = facts.here.sees(source);
  // An absolute source can lie in the project's folder, as "${PWD}/conf" does.
  const bool in_project = project != "/" && model::IsWithin(source, project);
  const SourceKind kind = seen || in_project ? KindOfSource(source) : SourceKind::kOther;
  const bool file = kind == SourceKind::kFile;
  const bool content = file || kind == SourceKind::kFolder;
  // An empty folder must not take the place of a file, or of content that no node has.
  AllowFolderCreation(facts, spec, !file && (seen || !content), mount);
  if (UnchangedMount(facts, spec, model::Mount(*mount)) || !content ||
      RunsOnlyHere(facts, spec, source))
    return "";
  if (in_project)
    return source + " is absolute, so it is not copied to the nodes; use a relative path";
  if (file || facts.has_data_rules() || model::Of(spec).IsPerNode()) return "";
  return absl::StrCat(
      source, " has files here, but a node that lacks it creates an empty folder; ",
      "if the tasks need them, add the constraint node.hostname==", facts.Hostname(facts.here.id));
}

}  // namespace

void AllowFolderCreation(const MountFacts& facts, const pb::ServiceSpec& spec, bool if_new,
                         pb::Mount* mount) {
  const auto stored = UnchangedMount(facts, spec, model::Mount(*mount));
  // Allow creating a missing folder if there is only one node, because the data cannot be
  // elsewhere.
  const bool lacking = facts.nodes.size() == 1 && facts.here.sees(mount->source()) &&
                       KindOfSource(mount->source()) == SourceKind::kMissing;
  if (stored ? stored->spec().bind_options().createmountpoint() || lacking : if_new) {
    mount->mutable_bind_options()->set_createmountpoint(true);
  }
}

void AdaptAbsoluteBinds(const MountFacts& facts, convert::Stack* stack, MountReport* report) {
  for (auto& [key, service] : stack->services) {
    for (const convert::Bind& bind : service.binds) {
      pb::Mount* mount =
          service.spec.mutable_task()->mutable_container()->mutable_mounts(bind.mount);
      const std::string source = model::Mount(*mount).source();
      if (model::IsWithin(source, "/var/lib/docker")) {
        report->warnings.push_back(
            absl::StrCat(bind.place, ": services.", key, ": ", mount->source(),
                         " exists only on nodes with a Docker Engine, and the others reject the "
                         "tasks; remove the mount, or create that folder there"));
      }
      if (!bind.path.empty() || !bind.creates || model::IsSystemPath(source)) continue;
      const std::string warning = AdaptAbsoluteBind(facts, stack->folder, service.spec, mount);
      if (warning.empty()) continue;
      report->warnings.push_back(absl::StrCat(bind.place, ": services.", key, ": ", warning));
    }
  }
}

}  // namespace swarm::ctl
