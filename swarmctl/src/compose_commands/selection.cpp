#include "compose_commands/selection.h"

#include <algorithm>
#include <set>
#include <utility>

#include "convert/stack.h"
#include "model/service.h"
#include "model/stack.h"
#include "stacks/cluster_state.h"
#include "stacks/stack_commands.h"

namespace swarm::ctl {
namespace {

// As in Compose, a name without a file makes the files needless, and no `env_file` is read.
Result<Selection> ReadFiles(Invocation& run) {
  compose::Sources sources = SourcesOf(run);
  sources.keeps_env_files = true;
  Selection out;
  out.stack = sources.name;
  if (!sources.name.empty() && sources.files.empty()) return out;
  auto project = ReadProjectOf(sources);
  if (project.ok()) {
    out.stack = project->name;
    out.project = std::move(*project);
    return out;
  }
  // A viewer cannot read the stored variables, which the files may need.
  if (project.status().code() == Code::kPermissionDenied) {
    SWARM_ASSIGN_OR_RETURN(out.stack, compose::ReadProjectName(sources));
    return out;
  }
  out.stack = sources.environment("COMPOSE_PROJECT_NAME").value_or("");
  if (!out.stack.empty()) return out;
  if (project.status().code() != Code::kNotFound) return project.status();
  return Status(
      Code::kNotFound,
      "no configuration file provided: not found\n"
      "hint: go to the project's folder, or name its file with -f or the project with -p");
}

}  // namespace

std::string ServiceKey(const pb::Service& service) {
  const std::string prefix = convert::ServiceName(model::StackOf(service), "");
  const std::string& name = NameOf(service);
  return name.starts_with(prefix) ? name.substr(prefix.size()) : name;
}

Result<Selection> SelectServices(Invocation& run, const std::vector<std::string>& keys) {
  SWARM_ASSIGN_OR_RETURN(Selection out, ReadFiles(run));
  SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(run.client, out.stack));
  // Compare services by their names, because a dot in a key is a hyphen there.
  std::set<std::string> defined;
  if (out.project) {
    for (const auto& [key, file] : out.project->origins.services)
      defined.insert(convert::ServiceName(out.stack, key));
  } else {
    for (const pb::Service& service : stored.services()) defined.insert(NameOf(service));
  }
  for (const std::string& key : keys) {
    if (!defined.contains(convert::ServiceName(out.stack, key)))
      return Status(Code::kNotFound, "no such service: " + Escaped(key));
  }
  out.all.assign(stored.services().begin(), stored.services().end());
  const auto active = out.project ? convert::ServiceNames(*out.project) : std::set<std::string>();
  for (const pb::Service& service : stored.services()) {
    if (model::Of(service).IsOneOff()) continue;
    const bool is_active = !out.project || active.contains(NameOf(service));
    const auto is_named = [&](const std::string& key) {
      return convert::ServiceName(out.stack, key) == NameOf(service);
    };
    if (keys.empty() ? is_active : std::ranges::any_of(keys, is_named)) {
      out.services.push_back(service);
    } else if (!is_active && !defined.contains(NameOf(service))) {
      out.orphans.push_back(service);
    }
  }
  return out;
}

}  // namespace swarm::ctl
