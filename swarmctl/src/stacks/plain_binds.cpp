// Bind mounts that keep their sources: absolute ones, and all in a cluster with earlier defaults.
#include <absl/strings/str_cat.h>

#include <algorithm>

#include "compose/paths.h"
#include "stacks/project_files.h"
#include "stacks/project_mounts.h"

namespace swarm::ctl {
namespace {

// A folder in the place of one of these would harm the node, and help no task.
bool IsSystemSource(const std::string& written) {
  const std::string source = compose::CleanPath(written);
  for (const char* path : {"/dev", "/proc", "/sys", "/etc/localtime"}) {
    if (compose::IsWithin(source, path)) return true;
  }
  // Options imply private propagation, which a Docker Engine refuses around its own data.
  constexpr const char* kEngineData = "/var/lib/docker";
  return source.ends_with(".sock") || compose::IsWithin(source, kEngineData) ||
         compose::IsWithin(kEngineData, source);
}

// Returns the harm and its cure, or "".
std::string HarmOfPlainBind(const MountFacts& facts, const pb::ServiceSpec& spec,
                            const convert::Bind& bind) {
  const pb::Mount& mount = spec.task().container().mounts(bind.mount);
  const SourceKind kind = KindOfSource(mount.source());
  const bool only_here =
      facts.here.sees(mount.source()) && std::ranges::none_of(facts.nodes, [&](const auto& node) {
        return node.first != facts.here.id && MayRunOn(spec, node.second);
      });
  if (only_here) {
    const bool rejected = kind == SourceKind::kMissing && bind.creates &&
                          !mount.bind_options().createmountpoint() &&
                          !IsSystemSource(mount.source());
    return rejected ? mount.source() + " does not exist, so the tasks are rejected; create it" : "";
  }
  if (bind.path.empty()) return "";
  return absl::StrCat(bind.path,
                      " is not sent to the nodes, so a task has its content only on one ",
                      "that has ", mount.source(), "; use ",
                      kind == SourceKind::kFile ? "`configs`" : "a named volume or `configs`");
}

}  // namespace

void WarnOfPlainBinds(const MountFacts& facts, const convert::Stack& stack, MountReport* report) {
  for (const auto& [key, service] : stack.services) {
    for (const convert::Bind& bind : service.binds) {
      const std::string harm = HarmOfPlainBind(facts, service.spec, bind);
      if (harm.empty()) continue;
      report->warnings.push_back(
          absl::StrCat(bind.place, ": services.", key, ": ", harm,
                       ", or see `swarmctl cluster update default --defaults 3 --dry-run`"));
    }
  }
}

void AllowFolderCreation(const MountFacts& facts, const pb::ServiceSpec& spec, bool if_new,
                         pb::Mount* mount) {
  const pb::Mount* stored = facts.StoredMount(spec, mount->target());
  const bool known = stored != nullptr && stored->source() == mount->source();
  // With a single node, the data cannot lie elsewhere.
  const bool lacking = facts.nodes.size() == 1 && facts.here.sees(mount->source()) &&
                       KindOfSource(mount->source()) == SourceKind::kMissing;
  if (known ? stored->bind_options().createmountpoint() || lacking : if_new) {
    mount->mutable_bind_options()->set_createmountpoint(true);
  }
}

void AdaptAbsoluteBinds(const MountFacts& facts, convert::Stack* stack) {
  for (auto& [key, service] : stack->services) {
    for (const convert::Bind& bind : service.binds) {
      pb::Mount* mount =
          service.spec.mutable_task()->mutable_container()->mutable_mounts(bind.mount);
      if (!bind.path.empty() || !bind.creates || IsSystemSource(mount->source())) continue;
      // Other nodes must not get an empty folder in the place of a file.
      const SourceKind kind = KindOfSource(mount->source());
      const bool file = kind == SourceKind::kFile && facts.here.sees(mount->source());
      AllowFolderCreation(facts, service.spec, !file, mount);
    }
  }
}

}  // namespace swarm::ctl
