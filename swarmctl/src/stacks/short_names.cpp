#include "stacks/short_names.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "cli/errors.h"
#include "manager/adapter.h"
#include "model/stack.h"
#include "output/output.h"
#include "output/words.h"
#include "stacks/cluster_state.h"
#include "stacks/stack_commands.h"
#include "storage/local_volumes.h"

namespace swarm::ctl {
namespace {

compose::Sources SourcesForNames(Invocation& run) {
  compose::Sources sources = SourcesOf(run);
  sources.keeps_env_files = true;
  // Without the flags for Compose files, --env-file has the variables of a container.
  const auto selects_files = [](const FlagSpec& flag) {
    return flag.name == "compose-file" || flag.key == "compose-file";
  };
  if (std::ranges::none_of(run.flags.specs(), selects_files)) sources.variable_files.clear();
  return sources;
}

bool HasServiceKey(const pb::Service& service, const std::string& key) {
  const std::string& stack = model::StackOf(service);
  return !stack.empty() && NameOf(service) == convert::ServiceName(stack, key);
}

// A deployment stores `container_name` as an alias.
bool HasServiceAlias(const pb::Service& service, const std::string& name) {
  return std::ranges::any_of(service.spec().task().networks(),
                             [&name](const pb::NetworkAttachmentConfig& use) {
                               return std::ranges::contains(use.aliases(), name);
                             });
}

Result<std::optional<pb::Service>> FindOwnService(Invocation& run, const std::string& stack,
                                                  const std::string& text, Purpose purpose) {
  SWARM_ASSIGN_OR_RETURN(const auto own, ServicesOf(run.client, stack));
  std::optional<pb::Service> found;
  for (const pb::Service& service : own.services()) {
    if (model::StackOf(service) != stack) continue;
    if (NameOf(service) == text || service.id() == text) return std::optional(service);
    if (HasServiceKey(service, text)) found = service;
  }
  if (!found || purpose == Purpose::kShow) return found;
  pb::ListServicesRequest request;
  request.mutable_filters()->add_names(text);
  SWARM_ASSIGN_OR_RETURN(const auto named, run.client.Call(pb::Control::kListServices, request));
  for (const pb::Service& other : named.services()) {
    if (NameOf(other) != text) continue;
    return Bad(fmt::format(
        "{0} may be this project's service {1}, or the service {0}\nhint: write {1}, or the ID {2}",
        Escaped(text), NameOf(*found), other.id()));
  }
  return found;
}

Result<bool> HasVolumeNamed(Client& client, const std::string& name) {
  const auto of_cluster = FindVolume(client, name);
  if (of_cluster.ok() && of_cluster->spec().annotations().name() == name) return true;
  ListLocalVolumesRequest request;
  request.set_name(name);
  const auto local = ListLocalVolumes(client, request);
  if (!local.ok() && !IsLacking(local.status())) return local.status();
  const auto has_name = [&name](const LocalVolume& copy) { return copy.volume().name() == name; };
  return local.ok() && std::ranges::any_of(local->volumes(), has_name);
}

// Returns "" if the project has no volume with this key.
Result<std::string> VolumeOfProject(Invocation& run, const std::string& key) {
  const auto project = compose::ReadProject(SourcesForNames(run));
  if (project.ok()) return convert::VolumeName(*project, key);
  // The files may need variables that only a deployment has.
  const auto stack = StackOfProject(run);
  if (!stack.ok()) return std::string();
  std::string usual = *stack + "_" + key;
  SWARM_ASSIGN_OR_RETURN(const bool exists, HasVolumeNamed(run.client, usual));
  return exists ? usual : std::string();
}

}  // namespace

Result<std::string> StackOfProject(Invocation& run) {
  const compose::Sources sources = SourcesForNames(run);
  if (!sources.name.empty()) return sources.name;
  auto name = compose::ReadProjectName(sources);
  if (name.ok() && name->empty()) return Bad("the project has no name");
  return name;
}

Result<pb::Service> FindNamedService(Invocation& run, const std::string& text, Purpose purpose) {
  const auto stack = StackOfProject(run);
  if (stack.ok()) {
    SWARM_ASSIGN_OR_RETURN(auto own, FindOwnService(run, *stack, text, purpose));
    if (own) return *std::move(own);
  }
  auto found = FindService(run.client, text);
  if (found.status().code() != Code::kNotFound || (purpose == Purpose::kChange && !stack.ok()))
    return found;
  SWARM_ASSIGN_OR_RETURN(auto of_stack, FindServiceByShortName(run, text));
  if (of_stack) return *std::move(of_stack);
  return found;
}

Result<std::optional<pb::Service>> FindServiceByShortName(Invocation& run,
                                                          const std::string& name) {
  // In the folder of a test stack, `exec db` must not enter the database of production, even if the
  // files there cannot be read.
  const auto here = StackOfProject(run);
  if (!here.ok() && here.status().code() != Code::kNotFound) return std::optional<pb::Service>();
  SWARM_ASSIGN_OR_RETURN(const auto all, AllServices(run.client));
  std::optional<pb::Service> found;
  std::vector<std::string> names;
  for (const pb::Service& service : all.services()) {
    const std::string& stack = model::StackOf(service);
    if (stack.empty() || (here.ok() && stack != *here)) continue;
    const bool is_key = HasServiceKey(service, name);
    if (is_key && here.ok()) return std::optional(service);
    if (!is_key && !HasServiceAlias(service, name)) continue;
    found = service;
    names.push_back(NameOf(service));
  }
  if (names.size() < 2) return found;
  return Status(Code::kNotFound, Escaped("several services are called " + name + "; choose from " +
                                         Shortened(Join(names, ", "), 200)));
}

Status ExpandServiceFlags(Client& client, const Environment& environment, Flags* flags) {
  const auto names_services = [flags](const FlagSpec& flag) {
    return flag.completes == Completes::kServices && flag.kind == FlagKind::kRepeated &&
           flags->Given(flag.name);
  };
  if (std::ranges::none_of(flags->specs(), names_services)) return Status::Ok();
  Invocation run(client, environment, *flags, {});
  std::vector<FlagSpec> others;
  std::vector<std::string> words;
  for (const FlagSpec& flag : flags->specs()) {
    if (!names_services(flag)) {
      others.push_back(flag);
      continue;
    }
    for (const std::string& text : flags->Strings(flag.name)) {
      const auto service = FindNamedService(run, text, Purpose::kChange);
      if (!service.ok() && service.status().code() != Code::kNotFound) return service.status();
      words.push_back("--" + flag.name + "=" + (service.ok() ? NameOf(*service) : text));
    }
  }
  *flags = Flags(run.flags.specs());
  flags->Inherit(run.flags, others);
  return flags->Parse(words);
}

Result<pb::Task> FindNamedTask(Invocation& run, const std::string& text, Purpose purpose) {
  const std::size_t dot = text.rfind('.');
  if (dot == std::string::npos) return FindTask(run.client, text);
  const auto stack = StackOfProject(run);
  if (!stack.ok()) return FindTask(run.client, text);
  SWARM_ASSIGN_OR_RETURN(const auto own, FindOwnService(run, *stack, text.substr(0, dot), purpose));
  return FindTask(run.client, own ? NameOf(*own) + text.substr(dot) : text);
}

std::string PayloadOfProject(Invocation& run, const std::string& kind, const std::string& key) {
  const auto project = compose::ReadProject(SourcesForNames(run));
  return project.ok() ? convert::PayloadName(*project, kind + "s", key) : "";
}

Result<std::string> NamedVolume(Invocation& run, const std::string& text) {
  SWARM_ASSIGN_OR_RETURN(std::string own, VolumeOfProject(run, text));
  if (own.empty() || own == text) return text;
  SWARM_ASSIGN_OR_RETURN(const bool has_other, HasVolumeNamed(run.client, text));
  if (!has_other) return own;
  SWARM_ASSIGN_OR_RETURN(const bool has_own, HasVolumeNamed(run.client, own));
  if (!has_own) return text;
  return Bad(
      fmt::format("{0} may be this project's volume {1}, or the volume {0}\nhint: write {1}, or "
                  "run the command outside the project's folder",
                  Escaped(text), Escaped(own)));
}

}  // namespace swarm::ctl
