#include "compose_commands/shown_project.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <utility>

#include "base/json.h"
#include "compose/nodes.h"
#include "compose/paths.h"
#include "compose/scalars.h"
#include "compose/schema.h"
#include "convert/command_line.h"
#include "convert/fields.h"
#include "output/output.h"
#include "output/words.h"

namespace swarm::ctl {
namespace {

using compose::EmptyNode;
using compose::ScalarOf;
using compose::SetDefault;
using compose::TextNode;
using convert::Fields;
using YamlKind = config::Node::Kind;

constexpr std::array kObjectKinds = {"networks", "volumes", "secrets", "configs"};

void SortEntries(config::Node* map) {
  std::ranges::stable_sort(map->entries, {}, &config::Entry::key);
}

void PutFirst(std::initializer_list<std::string_view> keys, config::Node* map) {
  std::ranges::stable_sort(map->entries, {}, [keys](const config::Entry& entry) {
    return std::ranges::find(keys, entry.key);
  });
}

// Gives each value below a map of the schema the spelling that Compose prints.
class Respeller {
 public:
  Respeller(const compose::Project& project, const ShownForm& form)
      : project_(project), form_(form) {}

  void Map(config::Node* map, const compose::Schema& schema) const {
    for (config::Entry& entry : map->entries) {
      if (const compose::Schema* key = schema.Find(entry.key)) Value(&entry.value, *key);
    }
  }

 private:
  void Value(config::Node* node, const compose::Schema& key) const {
    using compose::Shape;
    const bool is_pairs = key.shape == Shape::kOptions || key.shape == Shape::kPairs ||
                          key.shape == Shape::kVariables;
    if (key.path_kind != compose::PathKind::kNone) Paths(node);
    if (node->kind == YamlKind::kScalar) return Scalar(node, key);
    if (key.shape == Shape::kMap) return Map(node, key);
    if (key.shape == Shape::kAnything) return;
    SortEntries(node);
    if (is_pairs) return;
    for (config::Entry& named : node->entries) Map(&named.value, key);
    for (config::Node& item : node->items) {
      Map(&item, key);
      if (key.shape == Shape::kPorts) Port(&item);
      if (key.shape == Shape::kMounts) Mount(&item);
    }
  }

  static void Port(config::Node* port) {
    if (config::Node* published = port->Find("published")) published->quoted = true;
    PutFirst({"name", "mode", "host_ip", "target", "published", "protocol"}, port);
  }

  void Mount(config::Node* mount) const {
    const std::string type = ScalarOf(*mount, "type");
    if (type == "bind") Paths(mount->Find("source"));
    if (type == "volume") SetDefault(mount, "volume", EmptyNode(YamlKind::kMap, mount->place));
    PutFirst({"type", "source", "target", "read_only"}, mount);
  }

  void Scalar(config::Node* node, const compose::Schema& key) const {
    using compose::Shape;
    if (!form_.is_interpolated) return;
    const Fields value(*node);
    if (key.shape == Shape::kSize) {
      *node = TextNode(std::to_string(value.size()), node->place);
    } else if (key.shape == Shape::kDuration) {
      node->scalar = DurationText(value.duration());
    } else if (key.shape == Shape::kCpus) {
      const auto number = compose::ResolvePlain(node->scalar);
      if (number) *node = compose::PlainNode(*number, node->place);
    } else if (key.shape == Shape::kMode && !key.path.contains("tmpfs")) {
      const std::int64_t mode = compose::ParseInteger(node->scalar).value_or(0);
      *node = TextNode(fmt::format("0{:o}", mode), node->place);
    } else if (key.shape == Shape::kCommand) {
      Command(node);
    }
  }

  static void Command(config::Node* node) {
    const auto command = convert::SplitCommand(node->scalar);
    if (!command.ok()) return;
    *node = EmptyNode(YamlKind::kList, node->place);
    for (const std::string& word : command->words)
      node->items.push_back(TextNode(word, node->place));
  }

  void Paths(config::Node* node) const {
    if (form_.resolves_paths) return;
    for (config::Node& item : node->items) Paths(&item);
    for (config::Entry& entry : node->entries) Paths(&entry.value);
    if (node->scalar != project_.folder && !project_.relative_paths.contains(node->scalar)) return;
    const std::string path = compose::PathFrom(project_.folder, node->scalar);
    node->scalar = path == "." || path == ".." || path.starts_with("../") ? path : "./" + path;
  }

  const compose::Project& project_;
  const ShownForm& form_;
};

// Returns the services that the service's other keys name, and whether it restarts with each.
std::map<std::string, bool> ImpliedDependencies(const config::Node& service) {
  constexpr std::string_view kOfService = "service:";
  const auto before_colon = [](const std::string& text) { return text.substr(0, text.find(':')); };
  std::map<std::string, bool> out;
  for (const config::Node& link : Fields(service)["links"].items())
    out.emplace(before_colon(link.scalar), true);
  for (const char* key : {"network_mode", "ipc", "pid", "uts", "cgroup"}) {
    const std::string value = ScalarOf(service, key);
    if (value.starts_with(kOfService)) out.emplace(value.substr(kOfService.size()), true);
  }
  for (const config::Node& lender : Fields(service)["volumes_from"].items()) {
    if (!lender.scalar.starts_with("container:")) out.emplace(before_colon(lender.scalar), false);
  }
  return out;
}

void NormalizeService(config::Node* service) {
  const config::Place place = service->place;
  for (const auto& [name, restarts] : ImpliedDependencies(*service)) {
    config::Node need = EmptyNode(YamlKind::kMap, place);
    SetDefault(&need, "condition", TextNode("service_started", place));
    if (restarts) SetDefault(&need, "restart", compose::PlainNode("true", place));
    SetDefault(&need, "required", compose::PlainNode("true", place));
    SetDefault(&SetDefault(service, "depends_on", EmptyNode(YamlKind::kMap, place)), name,
               std::move(need));
  }
  if (service->Find("network_mode") == nullptr) {
    config::Node& networks = SetDefault(service, "networks", EmptyNode(YamlKind::kMap, place));
    if (networks.entries.empty()) SetDefault(&networks, "default", {});
  }
  if (config::Node* secrets = service->Find("secrets")) {
    for (config::Node& secret : secrets->items)
      SetDefault(&secret, "target", TextNode("/run/secrets/" + ScalarOf(secret, "source"), place));
  }
}

// Returns the keys of the objects of that kind that the service uses.
std::vector<std::string> ObjectsUsedBy(const config::Node& service, const std::string& kind) {
  std::vector<std::string> out;
  const auto add = [&](const Fields& uses) {
    for (const config::Entry& entry : uses.entries()) out.push_back(entry.key);
    for (const config::Node& item : uses.items()) {
      if (ScalarOf(item, "type") != "bind") out.push_back(ScalarOf(item, "source"));
    }
  };
  add(Fields(service)[kind]);
  if (kind == "secrets") add(Fields(service)["build"]["secrets"]);
  for (const config::Node& step : Fields(service)["pre_start"].items()) add(Fields(step)[kind]);
  return out;
}

config::Node ShownObjects(const compose::Project& project, const config::Node& root,
                          const std::string& kind, const ShownForm& form) {
  const config::Node* declared = root.Find(kind);
  config::Node out = declared != nullptr ? *declared : EmptyNode(YamlKind::kMap, root.place);
  std::set<std::string> used;
  for (const config::Entry& service : Fields(root)["services"].entries())
    used.insert_range(ObjectsUsedBy(service.value, kind));
  if (kind == "networks" && form.normalizes && used.contains("default"))
    SetDefault(&out, "default", EmptyNode(YamlKind::kMap, root.place));
  if (!form.keeps_unused)
    std::erase_if(out.entries,
                  [&used](const config::Entry& one) { return !used.contains(one.key); });
  for (config::Entry& object : out.entries) {
    if (!form.normalizes || object.value.Find("name") != nullptr) continue;
    const bool is_external = ScalarOf(object.value, "external") == "true";
    const std::string name = is_external ? object.key : project.name + "_" + object.key;
    object.value.entries.insert(object.value.entries.begin(),
                                {"name", object.place, TextNode(name, object.place)});
  }
  SortEntries(&out);
  return out;
}

// Returns `wanted` and all that they depend on, each after its dependencies.
std::vector<std::string> WithDependencies(const config::Node& services,
                                          const std::vector<std::string>& wanted) {
  std::map<std::string, const config::Node*> unvisited;
  for (const config::Entry& service : services.entries) unvisited[service.key] = &service.value;
  std::vector<std::string> out;
  // The flag says that the service's dependencies have been visited.
  std::vector<std::pair<std::string, bool>> stack;
  for (auto key = wanted.rbegin(); key != wanted.rend(); ++key) stack.emplace_back(*key, false);
  while (!stack.empty()) {
    auto [key, is_complete] = std::move(stack.back());
    stack.pop_back();
    if (is_complete) out.push_back(key);
    const auto service = unvisited.extract(key);
    if (!service) continue;
    stack.emplace_back(key, true);
    for (const config::Entry& need : Fields(*service.mapped())["depends_on"].entries())
      stack.emplace_back(need.key, false);
  }
  return out;
}

Status KeepOnlyServices(const std::vector<std::string>& wanted, config::Node* services) {
  for (const std::string& key : wanted) {
    if (!services->Find(key)) return {Code::kNotFound, "no such service: " + Escaped(key)};
  }
  const auto kept = std::set(std::from_range, WithDependencies(*services, wanted));
  std::erase_if(services->entries,
                [&kept](const config::Entry& service) { return !kept.contains(service.key); });
  return Status::Ok();
}

void ShowService(const compose::Project& project, const ShownForm& form, config::Entry* entry) {
  config::Node& service = entry->value;
  if (form.normalizes) NormalizeService(&service);
  if (config::Node* networks = service.Find("networks")) {
    for (config::Entry& network : networks->entries) {
      if (network.value.entries.empty()) network.value = {};
    }
  }
  SortEntries(&service);
  const auto profiles = project.profiles.find(entry->key);
  if (profiles == project.profiles.end()) return;
  config::Node list = EmptyNode(YamlKind::kList, service.place);
  for (const std::string& name : profiles->second) list.items.push_back(TextNode(name, list.place));
  service.entries.insert(service.entries.begin(), {"profiles", service.place, std::move(list)});
}

void DoubleDollars(config::Node* node) {
  node->scalar = variables::EscapeDollars(node->scalar);
  for (config::Node& item : node->items) DoubleDollars(&item);
  for (config::Entry& entry : node->entries) DoubleDollars(&entry.value);
}

nlohmann::json JsonOfYaml(const config::Node& node) {
  if (node.kind == YamlKind::kNull) return nullptr;
  if (node.kind == YamlKind::kScalar) {
    const auto plain = node.quoted ? std::nullopt : compose::ResolvePlain(node.scalar);
    nlohmann::json typed = plain ? base::ParseJson(*plain) : nlohmann::json();
    return typed.is_number() || typed.is_boolean() ? typed : nlohmann::json(node.scalar);
  }
  auto out = node.kind == YamlKind::kList ? nlohmann::json::array() : nlohmann::json::object();
  for (const config::Node& item : node.items) out.push_back(JsonOfYaml(item));
  for (const config::Entry& entry : node.entries) out[entry.key] = JsonOfYaml(entry.value);
  return out;
}

}  // namespace

Result<config::Node> ShownProject(const compose::Project& project, const ShownForm& form) {
  config::Node root = project.root;
  Respeller(project, form).Map(&root, compose::FileSchema());
  config::Node& services = SetDefault(&root, "services", EmptyNode(YamlKind::kMap, root.place));
  for (config::Entry& service : services.entries) ShowService(project, form, &service);
  if (!form.services.empty()) SWARM_RETURN_IF_ERROR(KeepOnlyServices(form.services, &services));

  config::Node out = EmptyNode(YamlKind::kMap, root.place);
  SetDefault(&out, "name", TextNode(project.name, root.place));
  SetDefault(&out, "services", services);
  for (const char* kind : kObjectKinds) {
    config::Node objects = ShownObjects(project, root, kind, form);
    if (!objects.entries.empty()) SetDefault(&out, kind, std::move(objects));
  }
  for (config::Entry& entry : root.entries) {
    if (compose::IsExtension(entry.key)) out.entries.push_back(std::move(entry));
  }
  if (form.is_interpolated) DoubleDollars(&out);
  return out;
}

std::vector<std::string> ServicesInOrder(const config::Node& shown) {
  const config::Node& services = *shown.Find("services");
  std::vector<std::string> keys;
  keys.reserve(services.entries.size());
  for (const config::Entry& service : services.entries) keys.push_back(service.key);
  return WithDependencies(services, keys);
}

nlohmann::json ShownJson(const config::Node& shown) {
  nlohmann::json out = JsonOfYaml(shown);
  for (nlohmann::json& service : out["services"]) {
    service.emplace("command", nullptr);
    service.emplace("entrypoint", nullptr);
    if (!service.contains("deploy")) continue;
    service["deploy"].emplace("resources", nlohmann::json::object());
    service["deploy"].emplace("placement", nlohmann::json::object());
  }
  if (!out.contains("networks")) return out;
  for (nlohmann::json& network : out["networks"]) network.emplace("ipam", nlohmann::json::object());
  return out;
}

}  // namespace swarm::ctl
