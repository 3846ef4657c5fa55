#include "compose/defaults.h"

#include <utility>

#include "compose/paths.h"

namespace swarm::ctl::compose {
namespace {

// Returns a null node for a variable that is not set.
Result<Node> VariableNode(const std::string& name, const Place& place, const Scope& scope,
                          Context* context) {
  auto value = variables::LookUp(name, scope.lookup, &context->expansion);
  if (!value.ok()) return ErrorAt(place, value.status().message());
  if (!value->has_value()) context->expansion.recent.unset.insert(name);
  context->NoteLookups(place);
  return value->has_value() ? TextNode(std::move(**value), place) : EmptyNode(Kind::kNull, place);
}

Status FillInVariables(Node* map, const Scope& scope, Context* context) {
  if (!map || context->keeps_variables) return Status::Ok();
  for (Entry& entry : map->entries) {
    if (entry.value.kind != Kind::kNull) continue;
    SWARM_ASSIGN_OR_RETURN(entry.value, VariableNode(entry.key, entry.place, scope, context));
  }
  return Status::Ok();
}

// Compose also takes the words of `restart` as a condition.
void UseSwarmsRestartCondition(Node* node) {
  for (const char* key : {"deploy", "restart_policy", "condition"}) {
    node = node->Find(key);
    if (!node) return;
  }
  if (node->scalar == "no") node->scalar = "none";
  if (node->scalar == "always" || node->scalar == "unless-stopped") node->scalar = "any";
}

Status AddServiceDefaults(Node* service, const Scope& scope, Context* context) {
  // An unset variable leaves an empty entry.
  for (const char* key : {"dns", "dns_search", "dns_opt"}) {
    if (Node* list = service->Find(key))
      std::erase_if(list->items, [](const Node& item) { return item.scalar.empty(); });
  }
  UseSwarmsRestartCondition(service);
  if (Node* needs = service->Find("depends_on")) {
    for (Entry& entry : needs->entries) {
      SetDefault(&entry.value, "condition", TextNode("service_started", entry.place));
      SetDefault(&entry.value, "required", PlainNode("true", entry.place));
    }
  }
  if (Node* build = service->Find("build")) {
    SetDefault(build, "context", TextNode(scope.folder, build->place));
    if (!build->Find("dockerfile_inline")) {
      SetDefault(build, "dockerfile", TextNode("Dockerfile", build->place));
    }
    if (Node* args = build->Find("args"); args && !context->keeps_variables) {
      SWARM_RETURN_IF_ERROR(FillInVariables(args, scope, context));
      std::erase_if(args->entries, [](const Entry& arg) { return arg.value.kind == Kind::kNull; });
    }
  }
  return FillInVariables(service->Find("environment"), scope, context);
}

}  // namespace

Status AddDefaults(Node* root, const Scope& scope, Context* context) {
  if (Node* services = root->Find("services")) {
    for (Entry& service : services->entries) {
      SWARM_RETURN_IF_ERROR(AddServiceDefaults(&service.value, scope, context));
    }
  }
  if (Node* volumes = root->Find("volumes")) {
    for (Entry& volume : volumes->entries) {
      Node* options = volume.value.Find("driver_opts");
      const bool bind = options && ScalarOf(volume.value, "driver") == "local" &&
                        ScalarOf(*options, "o") == "bind" && !ScalarOf(*options, "device").empty();
      if (bind) SWARM_RETURN_IF_ERROR(MakeAbsolute(options->Find("device"), scope));
    }
  }
  return Status::Ok();
}

Status InlineIncludedVariables(Node* root, const Scope& scope, const Scope& outer,
                               Context* context) {
  for (const char* kind : {"secrets", "configs"}) {
    Node* objects = root->Find(kind);
    if (!objects) continue;
    for (Entry& object : objects->entries) {
      const std::string name = ScalarOf(object.value, "environment");
      if (name.empty() || outer.lookup(name)) continue;
      SWARM_ASSIGN_OR_RETURN(Node content, VariableNode(name, object.place, scope, context));
      if (content.kind == Kind::kNull) continue;
      TakeEntry(&object.value, "environment");
      SetDefault(&object.value, "content", std::move(content));
    }
  }
  return Status::Ok();
}

}  // namespace swarm::ctl::compose
