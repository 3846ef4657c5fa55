#include <algorithm>
#include <set>
#include <utility>

#include "config/built_in.h"
#include "config/config.h"
#include "config/override.h"
#include "config/schema.h"
#include "host/nearest.h"
#include "host/plan.h"

namespace swarm::config {
namespace {

bool Provides(const PluginDescriptor& descriptor, const char* roles) {
  const std::vector<std::string> wanted = host::SplitList(roles);
  if (wanted.empty()) return true;
  for (std::size_t u = 0; u < descriptor.unit_count; ++u) {
    const std::string_view role = descriptor.units[u].role;
    const std::string name(role.substr(0, role.find('/')));
    if (std::find(wanted.begin(), wanted.end(), name) != wanted.end()) return true;
  }
  return false;
}

std::string RolesOf(const PluginDescriptor& descriptor) {
  std::string out;
  for (std::size_t u = 0; u < descriptor.unit_count; ++u) {
    if (!out.empty()) out += ", ";
    out += descriptor.units[u].role;
  }
  return out;
}

// Returns whether the key `version` is missing or 1.
bool IsUnversioned(const Node& root, Errors& errors) {
  const Node* version = root.Find("version");
  if (version == nullptr || version->scalar == "1") return true;
  if (version->scalar != "2" && version->scalar != "3")
    errors.Add(version->place, "version: expected 1, 2 or 3, got " + Describe(*version));
  return false;
}

// Release 0.5.0 wrote the setting `min_defaults` into the output of `swarmd config default`, and so
// into users' files. It is ignored, unless the plugin has a setting of that name.
Node IgnoringRemovedSettings(Node entry) {
  if (Node* removed = entry.Find("min_defaults")) removed->if_known = true;
  return entry;
}

class Loader {
 public:
  Loader(const FindPlugin& find, const std::vector<AddedPlugin>& added, NodeConfig& config,
         Errors& errors)
      : find_(find), added_(added), config_(config), errors_(errors) {}

  void Load(const Node& root) {
    if (root.kind != Node::Kind::kMap && root.kind != Node::Kind::kNull) {
      errors_.Add(root.place, "expected a map of sections, got " + Describe(root));
      return;
    }
    std::vector<std::string> known = SubsectionsOf("");
    known.emplace_back("plugins");
    known.emplace_back("version");
    CheckKeys(root, known, "", errors_);
    FillCore(root, config_, errors_);
    if (const Node* plugins = root.Find("plugins")) LoadPlugins(*plugins);
  }

 private:
  void LoadPlugins(Node plugins) {
    std::vector<std::string> known = {PluginPathSetting().key};
    for (const PluginSection& section : PluginSections()) known.emplace_back(section.key);
    CheckKeys(plugins, known, "plugins", errors_);
    if (const Node* path = plugins.Find(PluginPathSetting().key)) {
      const auto value = CheckValue(*path, PluginPathSetting(), "plugins.path", errors_);
      if (value) config_.plugin_path = std::get<std::vector<std::string>>(*value);
    }
    for (const AddedPlugin& added : added_) {
      if (const Status status = AddEntry(added, plugins); !status.ok())
        errors_.Add({added.file}, status.message());
    }
    for (const PluginSection& section : PluginSections()) {
      // One executor may run under several names.
      const Node* node = plugins.Find(section.key);
      if (node != nullptr && section.key != "executor") NoteNamedPlugins(section, *node);
    }
    for (const PluginSection& section : PluginSections()) {
      const Node* node = plugins.Find(section.key);
      if (node == nullptr) continue;
      const std::string name = "plugins." + std::string(section.key);
      if (!section.list) {
        LoadPlugin(section, *node, name);
      } else if (node->kind == Node::Kind::kList) {
        for (const Node& item : node->items) LoadPlugin(section, item, name);
      } else if (node->kind != Node::Kind::kNull) {
        errors_.Add(node->place, name + ": expected a list such as [{use: " +
                                     std::string(section.key) + "}], got " + Describe(*node));
      }
    }
    ChooseDefaultExecutor();
  }

  // If `plugins` has an entry for the plugin already, that entry gets the settings.
  Status AddEntry(const AddedPlugin& added, Node& plugins) {
    SWARM_ASSIGN_OR_RETURN(const PluginDescriptor* descriptor,
                           find_(added.name, config_.plugin_path));
    SWARM_ASSIGN_OR_RETURN(const Node settings, ParseYaml(added.settings, added.file));
    if (settings.kind != Node::Kind::kMap && settings.kind != Node::Kind::kNull)
      return {Code::kInvalidArgument, "expected a map of settings, got " + Describe(settings)};
    const PluginSection& section = SectionFor(*descriptor);
    if (!section.list) {
      return {Code::kInvalidArgument, added.name +
                                          " replaces a part of the node, so name it in plugins." +
                                          std::string(section.key) + " of the configuration file"};
    }
    Node* list = plugins.Find(section.key);
    if (list == nullptr) return {};  // `plugins` is no map, which is reported
    if (list->kind == Node::Kind::kNull) list->kind = Node::Kind::kList;
    Node use;
    use.kind = Node::Kind::kScalar;
    use.place = {added.file};
    use.scalar = UseOf(section, *descriptor);
    Node* entry = FindPluginEntry(*list, use.scalar);
    if (entry == nullptr) {
      entry = &list->items.emplace_back();
      entry->kind = Node::Kind::kMap;
      entry->place = use.place;
      entry->entries.push_back({"use", use.place, use});
    }
    entry->entries.insert(entry->entries.end(), settings.entries.begin(), settings.entries.end());
    return {};
  }

  Result<const PluginDescriptor*> FindUsed(const PluginSection& section, const std::string& used) {
    auto found = find_(PluginName(section.key, used), config_.plugin_path);
    const bool settled =
        found.ok() ? Provides(**found, section.roles) : found.status().code() != Code::kNotFound;
    if (section.key != "consensus" || settled) return found;
    // The prefix is optional here, because not every consensus has it. A plugin of
    // another role does not hide the one with the prefix.
    auto prefixed = find_("consensus-" + used, config_.plugin_path);
    return prefixed.status().code() == Code::kNotFound ? found : prefixed;
  }

  // `node` is an entry or a list of them. Mistakes are left to LoadPlugin.
  void NoteNamedPlugins(const PluginSection& section, const Node& node) {
    for (const Node& item : node.items) NoteNamedPlugins(section, item);
    const Node* use = node.Find("use");
    if (use == nullptr || node.if_known || use->scalar == kNone) return;
    if (const auto found = FindUsed(section, use->scalar); found.ok())
      named_by_file_.insert(*found);
  }

  void LoadPlugin(const PluginSection& section, const Node& node, const std::string& path) {
    if (node.kind != Node::Kind::kMap) {
      errors_.Add(node.place, path + ": expected a map such as {use: " + std::string(section.key) +
                                  "}, got " + Describe(node));
      return;
    }
    const SettingDescriptor use_key = {"use", SettingType::kString, nullptr, "The plugin."};
    const Node* use = node.Find("use");
    if (use == nullptr) {
      errors_.Add(node.place, path + ": required key \"use\" is missing; it names the plugin");
      return;
    }
    const auto value = CheckValue(*use, use_key, path + ".use", errors_);
    if (!value) return;
    const auto& used = std::get<std::string>(*value);
    if (used == kNone && !section.list) return;
    const auto found = FindUsed(section, used);
    if (!found.ok()) {
      const bool nearly = section.list && !host::Nearest(used, {std::string(kDefaults)}).empty();
      errors_.Add(use->place, path + ".use: " + found.status().message() +
                                  (nearly ? "; did you mean defaults, the built-in ones?" : ""));
      return;
    }
    // A user's plugin with the name of a built-in one runs only where the file puts it.
    if (node.if_known && section.list && named_by_file_.contains(*found)) return;
    if (!Provides(**found, section.roles)) {
      errors_.Add(use->place, path + ".use: plugin " + (*found)->name + " provides " +
                                  RolesOf(**found) + ", not " +
                                  host::SplitList(section.roles).front());
      return;
    }
    AddPlugin(section, node, path + "." + used, used, **found);
  }

  void AddPlugin(const PluginSection& section, const Node& node, const std::string& path,
                 const std::string& used, const PluginDescriptor& descriptor) {
    host::ConfiguredPlugin plugin;
    plugin.descriptor = &descriptor;
    plugin.section = section.key;
    plugin.name = descriptor.name;
    plugin.place = node.place.ToString();
    std::vector<std::string> reserved = {"use"};
    if (section.key == "executor") {
      reserved = {"use", "name", "default"};
      plugin.name = used;
      ReadExecutorKeys(node, path, plugin);
    }
    const Schema schema(descriptor.settings, descriptor.setting_count);
    plugin.settings = CheckSection(IgnoringRemovedSettings(node), schema, reserved, path, errors_);
    config_.plugins.push_back(std::move(plugin));
  }

  void ReadExecutorKeys(const Node& node, const std::string& path, host::ConfiguredPlugin& plugin) {
    static constexpr SettingDescriptor kName = {"name", SettingType::kString, "\"\"", ""};
    static constexpr SettingDescriptor kDefault = {"default", SettingType::kBool, "false", ""};
    if (const Node* name = node.Find("name")) {
      if (const auto value = CheckValue(*name, kName, path + ".name", errors_))
        plugin.name = std::get<std::string>(*value);
    }
    if (const Node* marked = node.Find("default")) {
      const auto value = CheckValue(*marked, kDefault, path + ".default", errors_);
      plugin.is_default = value && std::get<bool>(*value);
      if (!plugin.is_default) return;
      if (!default_place_.empty()) {
        errors_.Add(marked->place, path + ".default: the executor at " + default_place_ +
                                       " is already the default; only one executor can be");
      }
      default_place_ = marked->place.ToString();
    }
  }

  void ChooseDefaultExecutor() {
    if (!default_place_.empty()) return;
    for (host::ConfiguredPlugin& plugin : config_.plugins) {
      if (plugin.section != "executor") continue;
      plugin.is_default = true;
      return;
    }
  }

  const FindPlugin& find_;
  const std::vector<AddedPlugin>& added_;
  NodeConfig& config_;
  Errors& errors_;
  std::set<const PluginDescriptor*> named_by_file_;
  std::string default_place_;
};

}  // namespace

LoadResult Load(std::string_view text, std::string_view file,
                const std::vector<Override>& overrides, const FindPlugin& find,
                const StandardSet& standard, const std::vector<AddedPlugin>& added) {
  LoadResult result;
  Result<Node> root = ParseYaml(text, file);
  if (!root.ok()) {
    result.errors.push_back(root.status().message());
    return result;
  }
  root->place.source = file;
  Errors errors;
  const bool unversioned = IsUnversioned(*root, errors);
  result.config.creates_cluster_by_default = unversioned;
  AddBuiltIn(*root, standard, errors);
  ApplyOverrides(ResolveAuto(*root, overrides, standard.choose, unversioned, errors), *root,
                 errors);
  if (standard.complete) standard.complete(*root);
  Loader(find, added, result.config, errors).Load(*root);
  result.errors = errors.Lines();
  return result;
}

}  // namespace swarm::config
