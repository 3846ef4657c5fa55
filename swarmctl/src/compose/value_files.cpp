#include "compose/value_files.h"

#include <unordered_map>
#include <utility>

namespace swarm::ctl::compose {
namespace {

Status AddMissingEntries(variables::Variables values, const Place& place, std::string_view key,
                         Node* service, Context* context) {
  if (values.empty()) return Status::Ok();
  SWARM_RETURN_IF_ERROR(context->budget.AddValues({values.size(), 0, 0}, place));
  Node& map = SetDefault(service, key, EmptyNode(Kind::kMap, place));
  for (const Entry& entry : map.entries) values.erase(entry.key);
  map.entries.reserve(map.entries.size() + values.size());
  for (auto& [name, value] : values) {
    map.entries.push_back({name, place, TextNode(std::move(value), place)});
  }
  return Status::Ok();
}

Status ReadEnvFiles(const Node& list, Node* service, const Scope& scope, Files* files,
                    Context* context) {
  std::unordered_map<std::string, std::string> own;
  if (const Node* environment = service->Find("environment")) {
    for (const Entry& entry : environment->entries) {
      if (entry.value.kind == Kind::kScalar) own.emplace(entry.key, entry.value.scalar);
    }
  }
  const variables::Lookup outside = [&](const std::string& name) {
    std::optional<std::string> value = scope.lookup(name);
    if (const auto found = own.find(name); !value && found != own.end()) value = found->second;
    return value;
  };
  variables::Variables values;
  for (const Node& item : list.items) {
    const Node& path = *item.Find("path");
    const bool optional = ScalarOf(item, "required") == "false";
    variables::Lookups& recent = context->expansion.recent;
    if (const variables::Lookups* of_path = context->LookupsAt(path.place))
      recent.given.insert_range(of_path->given);
    if (path.scalar.empty() && optional) continue;
    if (path.scalar.empty()) return ErrorAt(path.place, "env_file names no file");
    const auto format = ScalarOf(item, "format") == "raw" ? variables::EnvFormat::kRaw
                                                          : variables::EnvFormat::kCompose;
    const std::size_t before = context->expansion.statements;
    if (!optional || files->HasVariables(path.scalar))
      SWARM_RETURN_IF_ERROR(
          files->ReadVariables(path.scalar, path.place, format, outside, &values));
    (context->expansion.statements > before ? recent.given : recent.lacking)
        .insert(std::string(kEnvFileMark) + files->InProject(path.scalar));
  }
  context->NoteLookups(list.place);
  return AddMissingEntries(std::move(values), list.place, "environment", service, context);
}

Status ReadLabelFiles(const Node& list, Node* service, Files* files, Context* context) {
  // In Compose, a label file can use only the variables that it defines itself.
  const variables::Lookup nothing = [](const std::string&) { return std::nullopt; };
  variables::Variables values;
  for (const Node& path : list.items) {
    if (path.scalar.empty()) return ErrorAt(path.place, "label_file names no file");
    SWARM_RETURN_IF_ERROR(files->ReadVariables(path.scalar, path.place,
                                               variables::EnvFormat::kCompose, nothing, &values));
  }
  context->expansion.recent = {};
  return AddMissingEntries(std::move(values), list.place, "labels", service, context);
}

}  // namespace

Status ReadValueFiles(Node* service, const Scope& scope, Files* files, Context* context) {
  if (Node* steps = service->Find("pre_start")) {
    for (Node& step : steps->items) {
      // As under Compose, the service's `environment` also wins over the step's files.
      const Node* inherited = step.Find("env_file") ? service->Find("environment") : nullptr;
      if (inherited != nullptr) {
        SWARM_RETURN_IF_ERROR(context->budget.AddValues(Measure(*inherited), step.place));
        Node& own = SetDefault(&step, "environment", EmptyNode(Kind::kMap, step.place));
        for (const Entry& entry : inherited->entries) SetDefault(&own, entry.key, entry.value);
      }
      SWARM_RETURN_IF_ERROR(ReadValueFiles(&step, scope, files, context));
    }
  }
  if (const auto list = TakeEntry(service, "env_file")) {
    SWARM_RETURN_IF_ERROR(ReadEnvFiles(*list, service, scope, files, context));
  }
  const auto list = TakeEntry(service, "label_file");
  return list ? ReadLabelFiles(*list, service, files, context) : Status::Ok();
}

}  // namespace swarm::ctl::compose
