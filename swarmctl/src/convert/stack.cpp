#include "convert/stack.h"

#include <absl/strings/str_replace.h>

#include <algorithm>
#include <set>

#include "convert/conversion.h"
#include "convert/service_size.h"
#include "model/service.h"
#include "output/words.h"

namespace swarm::ctl::convert {
namespace {

void NoteKeyPlaces(ServiceDraft& service) {
  for (const config::Entry& entry : service.fields.entries()) {
    service.out.key_places[entry.key] = entry.place.ToString();
  }
  for (const config::Entry& entry : service.fields["deploy"].entries()) {
    service.out.key_places["deploy." + entry.key] = entry.place.ToString();
  }
}

Condition ToCondition(const std::string& text) {
  if (text == "service_completed_successfully") return Condition::kCompleted;
  return text == "service_healthy" ? Condition::kHealthy : Condition::kStarted;
}

Status LinkNeeds(Conversion& all, Drafts& drafts) {
  for (auto& [key, service] : drafts) {
    for (const config::Entry& entry : service.fields["depends_on"].entries()) {
      const Fields given(entry.value);
      const Need need{entry.place.ToString(), ToCondition(given["condition"].text()),
                      given["required"].text() != "false", given["restart"].flag()};
      const auto needed = drafts.find(entry.key);
      if (needed == drafts.end()) {
        return {Code::kInvalidArgument,
                need.place + ": service " + key + " depends on " + entry.key +
                    ", which is not in the stack; define it, or remove the dependency"};
      }
      if (need.condition == Condition::kCompleted) MakeJob(all, needed->second);
      service.out.needs[entry.key] = need;
    }
  }
  return Status::Ok();
}

// Moves a service into the stack, after the services that it depends on. It avoids recursion,
// because a chain of dependencies can be as long as the file.
Status AddInOrder(const std::string& first, Drafts& drafts, Stack* stack) {
  struct Visit {
    Drafts::iterator draft;
    std::map<std::string, Need>::const_iterator next;
  };
  std::vector<Visit> path;
  std::set<std::string> entered;
  // Services that are in the stack already are no longer among the drafts.
  // `enter` returns false if the service is already on the path, which means a cycle.
  const auto enter = [&](const std::string& key) {
    const auto draft = drafts.find(key);
    if (draft == drafts.end()) return true;
    path.push_back({draft, draft->second.out.needs.begin()});
    return entered.insert(key).second;
  };
  enter(first);
  while (!path.empty()) {
    const auto draft = path.back().draft;
    if (path.back().next == draft->second.out.needs.end()) {
      stack->services.emplace_back(draft->first, std::move(draft->second.out));
      drafts.erase(draft);
      path.pop_back();
      continue;
    }
    const auto& [needed, need] = *path.back().next++;
    if (enter(needed)) continue;
    return {Code::kInvalidArgument, need.place + ": service " + needed + " depends on itself" +
                                        (needed == draft->first ? "" : " through " + draft->first) +
                                        "; remove one of the dependencies"};
  }
  return Status::Ok();
}

std::string AloneOnDefault(const Stack& stack) {
  const auto network = stack.networks.find("default");
  if (network == stack.networks.end()) return "";
  const std::string& name = network->second.spec.annotations().name();
  std::string out;
  for (const auto& [key, service] : stack.services) {
    const auto& uses = service.spec.task().networks();
    if (std::ranges::none_of(uses, [&](const auto& use) { return use.target() == name; })) continue;
    const std::string& owner = service.pre_start_of.empty() ? key : service.pre_start_of;
    if ((!out.empty() && out != owner) || uses.size() > 1) return "";
    out = owner;
  }
  return out;
}

// Records for `service restart` which dependencies the service restarts with.
void NoteRestarts(const std::string& stack, ServiceDraft& service) {
  const bool is_step = !service.out.pre_start_of.empty() && service.out.pre_start_of != service.key;
  if (is_step || model::Of(service.out.spec).IsScheduledJob()) return;
  std::vector<std::string> names;
  for (const auto& [key, need] : service.out.needs) {
    if (need.restart) names.push_back(ServiceName(stack, key));
  }
  if (!names.empty()) option::kRestartsWith.Set(service.labels(), Join(names, ","));
}

}  // namespace

Status ConvertService(Conversion& all, ServiceDraft& service) {
  pb::Annotations* annotations = service.out.spec.mutable_annotations();
  annotations->set_name(ServiceName(all.stack.name, service.key));
  service.fields["deploy"]["labels"].InsertInto(annotations->mutable_labels());
  model::SetStack(all.stack.name, service.labels());
  NoteKeyPlaces(service);
  for (const auto part :
       {ConvertBuild, ConvertContainer, ConvertHooks, ConvertDeployment, ConvertNetworking,
        ConvertMounts, ConvertPrivileges, ConvertContainerKeys}) {
    SWARM_RETURN_IF_ERROR(part(all, service));
  }
  return Status::Ok();
}

std::string ServiceName(const std::string& stack, const std::string& key) {
  return stack + "_" + absl::StrReplaceAll(key, {{".", "-"}});
}

std::set<std::string> ServiceNames(const compose::Project& project) {
  std::set<std::string> out;
  for (const config::Entry& entry : Fields(project.root)["services"].entries()) {
    out.insert(ServiceName(project.name, entry.key));
    const std::size_t steps = Fields(entry.value)["pre_start"].items().size();
    for (std::size_t step = 0; steps > 0 && step <= steps; ++step)
      out.insert(ServiceName(project.name, KeyOfPreStartStep(entry.key, step)));
  }
  return out;
}

Result<Stack> ToStack(const compose::Project& project, const compose::Sources& sources) {
  if (IsBlank(project.name)) {
    return Status(Code::kInvalidArgument, "the stack has no name: add a name to the command");
  }
  const auto entries = Fields(project.root)["services"].entries();
  if (entries.empty()) return Status(Code::kInvalidArgument, "there are no services to deploy");
  SWARM_RETURN_IF_ERROR(CheckForMistakes(Fields(project.root)));
  Conversion all{project, sources};
  Stack& stack = all.stack;
  stack.name = project.name;
  stack.folder = project.folder;
  stack.written_sources = project.written_sources;
  stack.origins = project.origins;
  stack.variable_use = project.variable_use;
  stack.warnings = project.warnings;
  DeclareObjects(all);
  Drafts drafts;
  std::set<std::string> names;
  for (const config::Entry& entry : entries) {
    ServiceDraft service{entry.key, Fields(entry.value)};
    service.out.place = entry.place.ToString();
    SWARM_RETURN_IF_ERROR(ConvertService(all, service));
    SWARM_RETURN_IF_ERROR(CheckServiceSize(entry.key, service.out));
    if (const std::string& name = service.out.spec.annotations().name(); !names.insert(name).second)
      return service.fields.Error("two services would be called " + name +
                                  ", because a dot becomes a hyphen; rename one");
    drafts.emplace(entry.key, std::move(service));
  }
  SWARM_RETURN_IF_ERROR(LinkNeeds(all, drafts));
  SWARM_RETURN_IF_ERROR(ConvertAliases(all, drafts));
  SWARM_RETURN_IF_ERROR(ConvertPreStart(all, drafts));
  SWARM_RETURN_IF_ERROR(ConvertVolumesFrom(all, drafts));
  for (auto& [key, service] : drafts) NoteRestarts(stack.name, service);
  SWARM_RETURN_IF_ERROR(ConvertNamespaces(drafts));
  for (const config::Entry& entry : entries) {
    SWARM_RETURN_IF_ERROR(AddInOrder(entry.key, drafts, &stack));
  }
  SWARM_RETURN_IF_ERROR(CheckNetworkNames(all));
  SWARM_RETURN_IF_ERROR(ReadContents(all));
  if (!all.networks.contains("default")) stack.alone_on_default = AloneOnDefault(stack);
  return std::move(all.stack);
}

}  // namespace swarm::ctl::convert
