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

bool EntryUses(const Node& item, std::string_view name) {
  const Node* use = item.Find("use");
  return use != nullptr && use->scalar == name;
}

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

Node BuiltInPlugins(const StandardSet& standard) {
  Result<Node> root = ParseYaml(standard.yaml, kBuiltInName);
  SWARM_CHECK(root.ok(), "the built-in configuration is valid YAML");
  return std::move(*root->Find("plugins"));
}

void AddBuiltIn(Node& root, const StandardSet& standard, Errors& errors) {
  if (root.kind == Node::Kind::kNull) root.kind = Node::Kind::kMap;
  if (root.kind != Node::Kind::kMap) return;
  Node defaults = BuiltInPlugins(standard);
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
  if (list == nullptr || !choose) return overrides;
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
  bool becomes_default = true;
  if (name.empty() || name == kAuto) {
    const auto chosen = choose(StateDirOf(root, overrides), unversioned);
    if (!chosen.ok()) {
      errors.Add(entry.place, "plugins.executor.auto: " + chosen.status().message());
      return overrides;
    }
    name = chosen->name;
    becomes_default = chosen->becomes_default;
  }
  const bool is_default =
      marked || (becomes_default && std::ranges::none_of(items, IsMarkedDefault));
  // The file may already list the chosen executor, to give it settings. Use that entry then.
  Node* named = FindPluginEntry(*list, name);
  if (named == nullptr) {
    SetEntryKey(entry, "use", name);
    named = &*items.insert(items.begin() + position, std::move(entry));
  }
  if (is_default) SetEntryKey(*named, "default", "true");
  return overrides;
}

}  // namespace swarm::config
