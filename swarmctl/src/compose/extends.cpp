#include "compose/extends.h"

#include <utility>

#include "compose/expand.h"
#include "compose/long_form.h"
#include "compose/merge.h"
#include "compose/paths.h"

namespace swarm::ctl::compose {

Status Extender::Apply(Node* services) {
  ServiceSet own{scope_, {}, {}};
  for (Entry& entry : services->entries) {
    if (entry.value.kind == Kind::kMap) own.services[entry.key] = {&entry.value, true, false};
  }
  for (const Entry& entry : services->entries) {
    if (entry.value.kind == Kind::kMap) SWARM_RETURN_IF_ERROR(Resolve(entry.key, &own, 0));
  }
  return Status::Ok();
}

Result<Extender::ServiceSet*> Extender::Load(const Node& path) {
  const std::string file = CleanPath(path.scalar);
  const auto [found, added] = loaded_.try_emplace(file);
  ServiceSet& set = found->second;
  if (!added) return &set;
  set.scope = {FolderOf(file), scope_.lookup};
  SWARM_ASSIGN_OR_RETURN(set.documents, files_->ReadDocuments(file, path.place));
  for (Node& document : set.documents) {
    SWARM_RETURN_IF_ERROR(Expand(&document, set.scope, context_));
    Node* services = document.Find("services");
    if (!services) continue;
    for (Entry& entry : services->entries) {
      if (entry.value.tag == kResetTag) continue;
      if (!set.services.emplace(entry.key, Service{&entry.value, false, false}).second) {
        return ErrorAt(entry.place,
                       "an extended file must define each service in one YAML document, but " +
                           entry.key + " is in several");
      }
    }
  }
  return &set;
}

Status Extender::Resolve(const std::string& name, ServiceSet* set, std::size_t depth) {
  const Schema& schema = *FileSchema().Find("services");
  Service& service = set->services.at(name);
  if (!std::exchange(service.in_long_form, true)) {
    SWARM_RETURN_IF_ERROR(
        ToLongForm(service.node, schema, "services." + name, set->scope, context_));
  }
  const std::optional<Node> extends = TakeEntry(service.node, "extends");
  if (!extends || extends->kind == Kind::kNull) return Status::Ok();
  if (depth >= kMaxChainLength) {
    return ErrorAt(extends->place, "services extend each other at most " +
                                       std::to_string(kMaxChainLength) + " levels deep");
  }
  const Node& wanted = *extends->Find("service");
  const Node* file = extends->Find("file");
  ServiceSet* other = set;
  if (file && !file->scalar.empty()) {
    SWARM_ASSIGN_OR_RETURN(other, Load(*file));
  }
  const auto found = other->services.find(wanted.scalar);
  if (found == other->services.end()) {
    return ErrorAt(wanted.place, "there is no service " + wanted.scalar + " to extend" +
                                     (other == set ? "" : " in " + file->scalar));
  }
  service.in_progress = true;
  if (found->second.in_progress) {
    return ErrorAt(wanted.place,
                   "services extend each other in a cycle: " + wanted.scalar + " leads to " + name);
  }
  SWARM_RETURN_IF_ERROR(Resolve(wanted.scalar, other, depth + 1));
  service.in_progress = false;

  SWARM_RETURN_IF_ERROR(context_->budget.AddValues(Measure(*found->second.node), wanted.place));
  Node merged = *found->second.node;
  RemoveTags(&merged);
  merged.place = service.node->place;
  merged.tag = service.node->tag;
  MergeMaps(std::move(*service.node), schema, &merged);
  *service.node = std::move(merged);
  return Status::Ok();
}

}  // namespace swarm::ctl::compose
