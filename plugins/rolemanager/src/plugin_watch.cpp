#include "plugin_watch.h"

#include <utility>

#include "base/strings.h"
#include "plugin_list/plugin_list.h"

namespace swarm::rolemanager {

void PluginWatch::Begin(const ViewPtr& view) {
  managers_.clear();
  const auto nodes = view->Find<pb::Node>(By::All());
  if (!nodes.ok()) return;
  for (const auto& node : *nodes) {
    if (node->role() == pb::MANAGER) managers_[node->id()] = node;
  }
  Compare();
}

void PluginWatch::OnCommit(const Commit& commit) {
  bool changed = false;
  for (const Event& event : commit.events) {
    if (event.table != Table::kNode) continue;
    const auto node = event.Shared<pb::Node>();
    if (managers_.erase(node->id()) != 0) changed = true;
    if (event.change == Change::kRemove || node->role() != pb::MANAGER) continue;
    managers_[node->id()] = node;
    changed = true;
  }
  if (changed) Compare();
}

void PluginWatch::Compare() {
  std::vector<const pb::Node*> nodes;
  nodes.reserve(managers_.size());
  for (const auto& [id, node] : managers_) nodes.push_back(node.get());
  std::vector<std::string> differences = plugin_list::DifferencesOfManagers(nodes);
  if (differences == logged_) return;
  logged_ = std::move(differences);
  if (logged_.empty()) return context_.logger().Info("The managers' plugins no longer differ");
  context_.logger().Warn(
      "The managers' plugins differ",
      {{"differences", base::Join(logged_, ". ")}, {"hint", plugin_list::kEqualPluginsAdvice}});
}

}  // namespace swarm::rolemanager
