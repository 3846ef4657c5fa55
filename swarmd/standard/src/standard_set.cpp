#include "standard/standard_set.h"

#include <string_view>
#include <utility>

#include "config/built_in.h"
#include "config/schema.h"
#include "config/tree.h"

namespace swarm::standard {
namespace {

using config::Node;

constexpr std::string_view kPluginsYaml =
#include "plugins.yaml.inc"
    ;

bool UsesExecutor(const Node& item, const std::string& name) {
  return EntryUses(item, name) || EntryUses(item, "executor-" + name);
}

// The executor oci cannot work without the component images.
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

// If the setting `engine` of dockerapi is `auto` or missing, sets it to the engine of the executor
// docker, provided that this engine has a unix socket.
void ShareEngineWithDockerApi(Node& root) {
  const Node* executors = PluginList(root, "executor");
  Node* control = PluginList(root, "control");
  Node* api = control != nullptr ? FindPluginEntry(*control, "dockerapi") : nullptr;
  if (executors == nullptr || api == nullptr) return;
  if (const Node* own = api->Find("engine"); own != nullptr && own->scalar != config::kAuto) return;
  for (const Node& executor : executors->items) {
    if (!UsesExecutor(executor, "docker")) continue;
    const Node* named = executor.Find("engine");
    const std::string engine = named != nullptr ? named->scalar : "unix:///var/run/docker.sock";
    if (engine.starts_with("unix://")) return SetEntryKey(*api, "engine", engine);
  }
}

}  // namespace

config::StandardSet Plugins(NameExecutor name_executor) {
  return {
      .yaml = kPluginsYaml,
      .choose = [name_executor = std::move(name_executor)](
                    const std::string& state_dir,
                    bool unversioned) -> Result<config::AutoExecutor> {
        if (!name_executor) return config::AutoExecutor{"oci"};
        SWARM_ASSIGN_OR_RETURN(const std::string name, name_executor(state_dir, unversioned));
        // A node that keeps its processes also keeps its default executor: the first of its list.
        return config::AutoExecutor{.name = name, .becomes_default = name != "process"};
      },
      .auto_help =
          "docker if a Docker Engine answers at the node's first start, else oci. The node "
          "remembers the choice in the file default-executor of its state folder. To give that "
          "executor settings, list it too. It is the default executor unless another executor has "
          "`default: true`.",
      .complete =
          [](Node& root) {
            AddImagesForOci(root);
            ShareEngineWithDockerApi(root);
          }};
}

}  // namespace swarm::standard
