#include "config/built_in.h"

#include <algorithm>
#include <string>
#include <utility>

#include "config/config.h"
#include "config/override.h"
#include "config/schema.h"
#include "swarm/check.h"

namespace swarm::config {
namespace {

constexpr std::string_view kBuiltIn = R"(plugins:
  consensus: {use: raft}
  store: {use: store}
  proxy: {use: proxy-raft}
  dispatcher: {use: dispatcher}
  ca: {use: ca}
  agent: {use: agent}
  executor: [{use: auto, default: true}, {use: process}]
  network: {use: overlay, optional: true}
  control: [{use: controlapi}, {use: dockerapi}, {use: webview}]
  components: [{use: orchestrator}, {use: scheduler}, {use: allocator}, {use: keymanager},
    {use: rolemanager}, {use: gossip}, {use: logbroker}, {use: volumes}, {use: engine-pool},
    {use: access}, {use: admission-http}, {use: audit}, {use: backup}, {use: task-streams},
    {use: usage}, {use: local-volumes}, {use: notify}, {use: releases}, {use: schedules},
    {use: autoscaler}, {use: image-updates}, {use: rebalancer, only_labelled: true},
    {use: images}, {use: gateway}]
)";

bool EntryUses(const Node& item, std::string_view name) {
  const Node* use = item.Find("use");
  return use != nullptr && use->scalar == name;
}

bool UsesExecutor(const Node& item, const std::string& name) {
  return EntryUses(item, name) || EntryUses(item, "executor-" + name);
}

// Returns the list `plugins.SECTION`, or null if it is missing or is not a list.
Node* PluginList(Node& root, std::string_view section) {
  Node* plugins = root.Find("plugins");
  Node* list = plugins != nullptr ? plugins->Find(section) : nullptr;
  return list != nullptr && list->kind == Node::Kind::kList ? list : nullptr;
}

void SetEntryKey(Node& item, const std::string& key, const std::string& text) {
  Node value;
  value.kind = Node::Kind::kScalar;
  value.place = item.place;
  value.scalar = text;
  value.if_known = true;
  std::erase_if(item.entries, [&key](const Entry& entry) { return entry.key == key; });
  item.entries.push_back({key, item.place, std::move(value)});
}

// Returns node.state_dir with the overrides applied. Errors are ignored here, because the check of
// the whole file reports them.
std::string StateDirOf(Node root, const std::vector<Override>& overrides) {
  Errors ignored;
  NodeConfig config;
  ApplyOverrides(overrides, root, ignored);
  FillCore(root, config, ignored);
  return config.node.state_dir;
}

bool IsMarkedDefault(const Node& item) {
  static constexpr SettingDescriptor kMark = {"default", SettingType::kBool, "false", ""};
  const Node* mark = item.Find("default");
  Errors ignored;
  const auto value = mark != nullptr ? CheckValue(*mark, kMark, "", ignored) : std::nullopt;
  return value && std::get<bool>(*value);
}

// Returns `built_in_item` with the source position of `defaults_item`.
Node WithPositionOf(const Node& defaults_item, Node built_in_item) {
  built_in_item.place = defaults_item.place;
  for (Entry& entry : built_in_item.entries) entry.place = entry.value.place = defaults_item.place;
  // Drop the key `default`, because one of the file's own executors may be the default.
  std::erase_if(built_in_item.entries, [](const Entry& entry) { return entry.key == "default"; });
  return built_in_item;
}

void ReplaceDefaults(Node& list, const Entry& built_in, Errors& errors) {
  Node complete = list;
  complete.items.clear();
  for (const Node& item : list.items) {
    if (!EntryUses(item, kDefaults)) {
      complete.items.push_back(item);
      continue;
    }
    CheckKeys(item, {"use"}, "plugins." + built_in.key + "." + std::string(kDefaults), errors);
    for (const Node& built_in_item : built_in.value.items) {
      const std::string& name = built_in_item.Find("use")->scalar;
      if (FindPluginEntry(list, name) == nullptr && FindPluginEntry(complete, name) == nullptr)
        complete.items.push_back(WithPositionOf(item, built_in_item));
    }
  }
  list = std::move(complete);
}

// Sets `if_known` throughout, so that an unknown built-in setting is no error. A user's plugin may
// replace the plugin that a built-in entry names, and may have other settings.
void MarkAsBuiltIn(Node& node) {
  node.if_known = true;
  for (Node& item : node.items) MarkAsBuiltIn(item);
  for (Entry& entry : node.entries) MarkAsBuiltIn(entry.value);
}

}  // namespace

Node BuiltInPlugins() {
  Result<Node> root = ParseYaml(kBuiltIn, kBuiltInName);
  SWARM_CHECK(root.ok(), "the built-in configuration is valid YAML");
  return std::move(*root->Find("plugins"));
}

void AddBuiltIn(Node& root, Errors& errors) {
  if (root.kind == Node::Kind::kNull) root.kind = Node::Kind::kMap;
  if (root.kind != Node::Kind::kMap) return;
  Node defaults = BuiltInPlugins();
  MarkAsBuiltIn(defaults);
  Node* plugins = root.Find("plugins");
  if (plugins == nullptr) {
    root.entries.push_back({"plugins", defaults.place, defaults});
    return;
  }
  if (plugins->kind == Node::Kind::kNull) plugins->kind = Node::Kind::kMap;
  if (plugins->kind != Node::Kind::kMap) return;
  for (const Entry& entry : defaults.entries) {
    Node* section = plugins->Find(entry.key);
    if (section == nullptr) {
      plugins->entries.push_back(entry);
    } else if (entry.value.kind == Node::Kind::kList && section->kind == Node::Kind::kList) {
      ReplaceDefaults(*section, entry, errors);
    }
  }
}

std::vector<Override> ResolveAuto(Node& root, std::vector<Override> overrides,
                                  const ChooseExecutor& choose, bool unversioned, Errors& errors) {
  Node* list = PluginList(root, "executor");
  if (list == nullptr) return overrides;
  std::vector<Node>& items = list->items;
  const auto at = std::find_if(items.begin(), items.end(),
                               [](const Node& item) { return EntryUses(item, kAuto); });
  if (at == items.end()) return overrides;
  CheckKeys(*at, {"use", "default"}, "plugins.executor.auto", errors);

  Node entry;
  entry.kind = Node::Kind::kMap;
  entry.place = at->place;
  const bool marked = IsMarkedDefault(*at);
  const auto position = at - items.begin();
  items.erase(at);

  std::string name;
  const auto names_executor = [](const Override& flag) { return flag.key == "plugins.executor"; };
  for (const Override& flag : overrides) {
    if (!names_executor(flag)) continue;
    name = flag.value;
    entry.place = {flag.flag, 0, 0};
  }
  if (std::erase_if(overrides, names_executor) > 0) {
    for (Node& item : items)
      std::erase_if(item.entries, [](const Entry& key) { return key.key == "default"; });
  }
  bool keeps_processes = false;
  if (name.empty() || name == kAuto) {
    const auto chosen =
        choose ? choose(StateDirOf(root, overrides), unversioned) : std::string("oci");
    if (!chosen.ok()) {
      errors.Add(entry.place, "plugins.executor.auto: " + chosen.status().message());
      return overrides;
    }
    name = *chosen;
    keeps_processes = name == "process";
  }
  // A node that keeps its processes also keeps its default executor: the first one of its list.
  const bool is_default =
      marked || (!keeps_processes && std::ranges::none_of(items, IsMarkedDefault));
  // The file may already list the chosen executor, to give it settings. Use that entry then.
  Node* named = FindPluginEntry(*list, name);
  if (named == nullptr) {
    SetEntryKey(entry, "use", name);
    named = &*items.insert(items.begin() + position, std::move(entry));
  }
  if (is_default) SetEntryKey(*named, "default", "true");
  return overrides;
}

void AddImagesForOci(Node& root) {
  const Node* executors = PluginList(root, "executor");
  if (executors == nullptr) return;
  for (const Node& executor : executors->items) {
    if (!UsesExecutor(executor, "oci")) continue;
    Node* components = root.Find("plugins")->Find("components");
    if (components->kind == Node::Kind::kNull) components->kind = Node::Kind::kList;
    if (FindPluginEntry(*components, "images") != nullptr) return;
    Node images;
    images.kind = Node::Kind::kMap;
    images.place = executor.place;
    SetEntryKey(images, "use", "images");
    components->items.push_back(std::move(images));
    return;
  }
}

void ShareEngineWithDockerApi(Node& root) {
  const Node* executors = PluginList(root, "executor");
  Node* control = PluginList(root, "control");
  Node* api = control != nullptr ? FindPluginEntry(*control, "dockerapi") : nullptr;
  if (executors == nullptr || api == nullptr) return;
  if (const Node* own = api->Find("engine"); own != nullptr && own->scalar != kAuto) return;
  for (const Node& executor : executors->items) {
    if (!UsesExecutor(executor, "docker")) continue;
    const Node* named = executor.Find("engine");
    const std::string engine = named != nullptr ? named->scalar : "unix:///var/run/docker.sock";
    if (engine.starts_with("unix://")) return SetEntryKey(*api, "engine", engine);
  }
}

}  // namespace swarm::config
