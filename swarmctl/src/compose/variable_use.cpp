#include "compose/variable_use.h"

#include "compose/context.h"

namespace swarm::ctl::compose {
namespace {

void AddSourcesIn(const Node& node, const Context& context, std::set<std::string>* out) {
  if (const variables::Lookups* lookups = context.LookupsAt(node.place))
    out->insert_range(lookups->given);
  for (const Node& item : node.items) AddSourcesIn(item, context, out);
  for (const Entry& entry : node.entries) AddSourcesIn(entry.value, context, out);
}

// The definitions of a service's secrets, configs, volumes and networks count as its own.
void AddSourcesOfObjects(const Node& root, const Node& service, const Context& context,
                         std::set<std::string>* out) {
  for (const char* kind : {"secrets", "configs", "volumes", "networks"}) {
    const Node* definitions = root.Find(kind);
    const Node* uses = service.Find(kind);
    if (definitions == nullptr || uses == nullptr) continue;
    const auto add = [&](const std::string& key) {
      const Node* definition = definitions->Find(key);
      if (definition == nullptr) return;
      AddSourcesIn(*definition, context, out);
      if (const Node* variable = definition->Find("environment")) out->insert(variable->scalar);
    };
    for (const Node& use : uses->items) add(ScalarOf(use, "source"));
    for (const Entry& use : uses->entries) add(use.key);
  }
}

std::map<std::string, std::string> EmptiedEntries(const Node& service, const Context& context) {
  std::map<std::string, std::string> out;
  const Node* environment = service.Find("environment");
  if (environment == nullptr) return out;
  for (const Entry& entry : environment->entries) {
    const variables::Lookups* lookups = context.LookupsAt(entry.value.place);
    if (entry.value.scalar.empty() && lookups != nullptr && !lookups->unset.empty())
      out[entry.key] = *lookups->unset.begin();
  }
  return out;
}

}  // namespace

VariableUse VariableUseOf(const Node& root, const Context& context, bool has_stored,
                          const variables::Lookup& shell) {
  VariableUse out;
  for (const auto& [place, lookups] : context.lookups) {
    out.lacking.insert_range(lookups.lacking);
    out.blank.insert_range(lookups.blank);
  }
  const Node* services = root.Find("services");
  if (services == nullptr) return out;
  const variables::Lookups* of_variable_files = context.LookupsAt(kInVariableFiles);
  for (const Entry& service : services->entries) {
    VariableUse::Service& use = out.services[service.key];
    use.emptied = EmptiedEntries(service.value, context);
    AddSourcesIn(service.value, context, &use.sources);
    AddSourcesOfObjects(root, service.value, context, &use.sources);
    use.sources.erase(kNameVariable);
    if (use.sources.empty()) continue;
    // Any value of .env may have been made of these.
    if (of_variable_files != nullptr) use.sources.insert_range(of_variable_files->given);
    for (const std::string& source : std::set(use.sources)) {
      if (shell(source)) use.sources.insert(kShellMark + source);
    }
    if (has_stored) use.sources.insert(kStoredSource);
  }
  return out;
}

}  // namespace swarm::ctl::compose
