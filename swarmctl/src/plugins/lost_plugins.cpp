#include "plugins/lost_plugins.h"

#include <chrono>
#include <optional>
#include <set>
#include <string>
#include <vector>
#include "output/words.h"
#include "plugin_list/plugin_list.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// Returns nullopt until the leader has reported its plugins.
std::optional<std::set<std::string>> PluginsThatLeaderLacks(const pb::ListNodesResponse& found) {
  std::optional<plugin_list::List> present;
  for (const pb::Node& node : found.nodes()) {
    if (node.manager_status().leader()) present = plugin_list::Of(node);
  }
  if (!present) return std::nullopt;
  std::set<std::string> lacking;
  for (const pb::Node& node : found.nodes()) {
    auto former = node.role() == pb::MANAGER ? plugin_list::Of(node) : std::nullopt;
    if (!former) continue;
    // Ignore the executor and network plugins that ship with swarmd: they are chosen per machine.
    std::erase_if(former->plugins, [&present](const auto& entry) {
      return present->plugins.contains(entry.first) ||
             (entry.second.of_machine && entry.second.version.empty());
    });
    for (std::string& name : plugin_list::Names(*former)) lacking.insert(std::move(name));
  }
  return lacking;
}

}  // namespace

void WarnOfLostPlugins(Invocation& run) {
  // Limit the wait, because a manager without an agent never reports its plugins.
  const SteadyTime end = run.environment.steady() + std::chrono::seconds(10);
  do {
    const auto found = run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest());
    const auto lacking = found.ok() ? PluginsThatLeaderLacks(*found) : std::nullopt;
    if (!lacking) continue;
    if (lacking->empty()) return;
    return run.Warn("this node lacks plugins that the backup's managers ran: " +
                    Join(std::vector(lacking->begin(), lacking->end()), ", ") +
                    ". Their records were restored. Remove the lost nodes, then install each "
                    "plugin with `swarmctl plugin install FILE`");
  } while (run.environment.steady() < end && run.environment.pause(std::chrono::milliseconds(200)));
  run.Warn(
      "it is unknown whether this node has the plugins of the backup's managers; see `swarmctl "
      "plugin ls --cluster`");
}

}  // namespace swarm::ctl
