#include "cli/candidates.h"

#include <utility>

#include "contexts/contexts.h"
#include "convert/stack.h"
#include "domains/label.h"
#include "manager/releases.h"
#include "model/stack.h"
#include "registry/reference.h"
#include "stacks/cluster_state.h"
#include "stacks/short_names.h"
#include "stacks/stack_commands.h"
#include "storage/local_volumes.h"
#include "swarmd/v1/grants.calls.h"
#include "swarmd/v1/images.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

template <class Request, class Response, class List, class Name>
Candidates Names(Client& client, UnaryMethod<Request, Response> method, List list, Name name) {
  Candidates out;
  const auto found = client.Call(method, Request());
  if (!found.ok()) return out;
  for (const auto& object : list(*found)) out.push_back({name(object), object.id()});
  return out;
}

// "web.1", which only the task that is meant to run there is known by.
std::string NameOfPlace(const pb::Task& task) {
  if (task.desired_state() > pb::COMPLETE) return task.id();
  return task.service_annotations().name() + "." +
         (task.slot() != 0 ? std::to_string(task.slot()) : task.node_id());
}

Candidates WithLocalVolumes(Client& client, Candidates out) {
  const auto found = ListLocalVolumes(client, {});
  if (!found.ok()) return out;
  for (const LocalVolume& copy : found->volumes()) out.push_back({copy.volume().name(), "local"});
  return out;
}

// Returns the names of the project's objects without the stack's prefix.
Candidates ShortNamesAmong(Invocation& run, const Candidates& all) {
  Candidates out;
  const auto stack = StackOfProject(run);
  if (!stack.ok()) return out;
  const std::string prefix = convert::ServiceName(*stack, "");
  for (const Candidate& one : all) {
    if (one.word.starts_with(prefix)) out.push_back({one.word.substr(prefix.size()), one.word});
  }
  return out;
}

Candidates WithShortNames(Invocation& run, Candidates all) {
  all.append_range(ShortNamesAmong(run, all));
  return all;
}

// Prefers the files, because they need no manager and also have the services that are not deployed.
Candidates ProjectServiceCandidates(Invocation& run) {
  const compose::Sources sources = SourcesOf(run);
  const auto project = compose::ReadProject(sources);
  if (!project.ok() || (!sources.name.empty() && sources.files.empty()))
    return ShortNamesAmong(run, CandidatesOf(run, Completes::kServices));
  Candidates out;
  for (const auto& [key, file] : project->origins.services) out.push_back({key, ""});
  return out;
}

Candidates StackOrDomainCandidates(Client& client, Completes kind) {
  Candidates out;
  const auto all = AllServices(client);
  if (!all.ok()) return out;
  for (const pb::Service& service : all->services()) {
    if (kind == Completes::kStacks) {
      out.push_back({model::StackOf(service), ""});
      continue;
    }
    for (const domains::Route& route : domains::RoutesOf(service.spec()))
      out.push_back({route.host, NameOf(service)});
  }
  return out;
}

Candidates ReleaseCandidates(Invocation& run) {
  Candidates out;
  const Result<std::string> stack =
      run.arguments.empty() ? StackOfProject(run) : Result<std::string>(run.arguments.front());
  if (!stack.ok()) return out;
  const auto releases = ListReleases(run.client, *stack);
  if (!releases.ok()) return out;
  for (const Release& release : *releases) out.push_back({std::to_string(release.number()), ""});
  return out;
}

Candidates ContextCandidates(const Environment& environment) {
  Candidates out = {{kDefaultContext, ""}};
  const auto contexts = ReadContexts(environment);
  if (!contexts.ok()) return out;
  for (const auto& [name, context] : contexts->by_name) out.push_back({name, ""});
  return out;
}

Candidates GrantCandidates(Client& client) {
  Candidates out;
  const auto found = client.Call(swarmd::v1::Grants::kListGrants, {});
  if (!found.ok()) return out;
  for (const swarmd::v1::Grant& grant : found->grants()) out.push_back({grant.name(), ""});
  return out;
}

Candidates ImageCandidates(Client& client) {
  Candidates out;
  const auto found = client.Call(swarmd::v1::Images::kListImages, {});
  if (!found.ok()) return out;
  for (const swarmd::v1::Image& image : found->images()) {
    const auto name = registry::ParseReference(image.name());
    if (name.ok() && name->digest.empty() && image.files_digest().empty())
      out.push_back({name->FamiliarName() + ":" + name->digest_or_tag(), ""});
  }
  return out;
}

}  // namespace

Candidates CandidatesOf(Invocation& run, Completes kind) {
  Client& client = run.client;
  const auto named = [](const auto& object) { return object.spec().annotations().name(); };
  switch (kind) {
    case Completes::kNodes:
      return Names(
          client, pb::Control::kListNodes, [](const auto& r) { return r.nodes(); },
          [](const pb::Node& node) { return node.description().hostname(); });
    case Completes::kServices:
      return WithShortNames(run, Names(
                                     client, pb::Control::kListServices,
                                     [](const auto& r) { return r.services(); }, named));
    case Completes::kTasks:
      return Names(
          client, pb::Control::kListTasks, [](const auto& r) { return r.tasks(); }, NameOfPlace);
    case Completes::kClusters:
      return Names(
          client, pb::Control::kListClusters, [](const auto& r) { return r.clusters(); }, named);
    case Completes::kNetworks:
      return Names(
          client, pb::Control::kListNetworks, [](const auto& r) { return r.networks(); }, named);
    case Completes::kSecrets:
      return Names(
          client, pb::Control::kListSecrets, [](const auto& r) { return r.secrets(); }, named);
    case Completes::kConfigs:
      return Names(
          client, pb::Control::kListConfigs, [](const auto& r) { return r.configs(); }, named);
    case Completes::kVolumes:
      return WithShortNames(
          run, WithLocalVolumes(client, CandidatesOf(run, Completes::kClusterVolumes)));
    case Completes::kLocalVolumes:
      return WithShortNames(run, WithLocalVolumes(client, {}));
    case Completes::kClusterVolumes:
      return Names(
          client, pb::Control::kListVolumes, [](const auto& r) { return r.volumes(); }, named);
    case Completes::kRoles:
      return {{"manager", ""}, {"worker", ""}};
    case Completes::kProjectServices:
      return ProjectServiceCandidates(run);
    case Completes::kStacks:
    case Completes::kDomains:
      return StackOrDomainCandidates(client, kind);
    case Completes::kReleases:
      return ReleaseCandidates(run);
    case Completes::kContexts:
      return ContextCandidates(run.environment);
    case Completes::kGrants:
      return GrantCandidates(client);
    case Completes::kImages:
      return ImageCandidates(client);
    case Completes::kNothing:
    case Completes::kFiles:
      break;
  }
  return {};
}

}  // namespace swarm::ctl
