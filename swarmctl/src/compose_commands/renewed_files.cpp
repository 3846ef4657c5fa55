#include "compose_commands/renewed_files.h"

#include <fmt/core.h>

#include <string>
#include <vector>

#include "convert/stack.h"
#include "output/words.h"
#include "stacks/cluster_state.h"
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
    return {Code::kFailedPrecondition,
            fmt::format("nothing was restarted, because {} has changed, and a restart would keep "
                        "the old content of {} {}\nhint: `swarmctl compose up -d {}` applies the "
                        "change; `swarmctl service restart` keeps the old content",
                        Escaped(path), Kind::kWord, Escaped(name), Escaped(Join(behind, " ")))};
  }
  return Status::Ok();
}

}  // namespace

Status CheckNoFileIsRenewed(Invocation& run, const Selection& selection) {
  if (!selection.project) return Status::Ok();
  SWARM_RETURN_IF_ERROR(CheckFilesOf<Secrets>(run, selection));
  return CheckFilesOf<Configs>(run, selection);
}

}  // namespace swarm::ctl
