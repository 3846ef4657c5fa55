#include "config/built_in.h"

#include <string>
#include <utility>

#include "config/config.h"
#include "config/schema.h"
#include "swarm/check.h"

namespace swarm::config {
namespace {

bool StandsForDefaults(const Node& item) {
  const Node* use = item.Find("use");
  return use != nullptr && use->scalar == kDefaults;
}

// `usual` as if it stood in the place of `stand_in`.
Node PutInPlaceOf(const Node& stand_in, Node usual) {
  usual.place = stand_in.place;
  for (Entry& entry : usual.entries) entry.place = entry.value.place = stand_in.place;
  // The file's own executors may be the default.
  std::erase_if(usual.entries, [](const Entry& entry) { return entry.key == "default"; });
  return usual;
}

void ReplaceDefaults(Node& list, const Entry& built_in, Errors& errors) {
  Node complete = list;
  complete.items.clear();
  for (const Node& item : list.items) {
    if (!StandsForDefaults(item)) {
      complete.items.push_back(item);
      continue;
    }
    CheckKeys(item, {"use"}, "plugins." + built_in.key + "." + std::string(kDefaults), errors);
    for (const Node& usual : built_in.value.items) {
      const std::string& name = usual.Find("use")->scalar;
      if (FindPluginEntry(list, name) == nullptr && FindPluginEntry(complete, name) == nullptr)
        complete.items.push_back(PutInPlaceOf(item, usual));
    }
  }
  list = std::move(complete);
}

}  // namespace

void AddBuiltIn(Node& root, Errors& errors) {
  if (root.kind == Node::Kind::kNull) root.kind = Node::Kind::kMap;
  if (root.kind != Node::Kind::kMap) return;
  const Result<Node> built_in = ParseYaml(BuiltInConfig(), "built-in configuration");
  SWARM_CHECK(built_in.ok(), "the built-in configuration is valid YAML");
  const Node* defaults = built_in->Find("plugins");
  Node* plugins = root.Find("plugins");
  if (plugins == nullptr) {
    root.entries.push_back({"plugins", defaults->place, *defaults});
    return;
  }
  if (plugins->kind == Node::Kind::kNull) plugins->kind = Node::Kind::kMap;
  if (plugins->kind != Node::Kind::kMap) return;
  for (const Entry& entry : defaults->entries) {
    Node* section = plugins->Find(entry.key);
    if (section == nullptr) {
      plugins->entries.push_back(entry);
    } else if (entry.value.kind == Node::Kind::kList && section->kind == Node::Kind::kList) {
      ReplaceDefaults(*section, entry, errors);
    }
  }
}

std::string_view BuiltInConfig() {
  return R"(plugins:
  consensus: {use: raft}
  store: {use: store}
  proxy: {use: proxy-raft}
  dispatcher: {use: dispatcher}
  ca: {use: ca}
  agent: {use: agent}
  executor: [{use: process, default: true}]
  network: {use: none}
  control: [{use: controlapi}, {use: dockerapi}]
  components: [{use: orchestrator}, {use: scheduler}, {use: allocator}, {use: keymanager},
    {use: rolemanager}, {use: gossip}, {use: logbroker}, {use: volumes}, {use: engine-pool}]
)";
}

}  // namespace swarm::config
