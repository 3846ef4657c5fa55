#include "plugins/cluster_plugins.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "base/plugin_faults.h"
#include "conditions/faults.h"
#include "nodes/node_summary.h"
#include "plugin_list/plugin_list.h"

namespace swarm::ctl {
namespace {

namespace pb = ::docker::swarmkit::v1;

constexpr std::size_t kMostNodeNames = 8;
constexpr std::size_t kUsualWidth = 100;

struct PluginGroup {
  std::string release;             // empty for Docker Engines
  std::vector<std::string> names;  // sorted; empty if the list is unknown
  std::vector<std::string> managers{};
  std::vector<std::string> workers{};
};

std::vector<std::string> PluginNamesOf(const pb::Node& node) {
  const auto list = plugin_list::Of(node);
  std::vector<std::string> names = list ? plugin_list::Names(*list) : std::vector<std::string>();
  std::ranges::sort(names);
  return names;
}

// The groups with the most managers come first, and groups without a plugin list come last.
std::vector<PluginGroup> GroupByPlugins(const pb::ListNodesResponse& found) {
  std::vector<PluginGroup> groups;
  std::map<std::string, std::size_t> places;
  for (const pb::Node& node : found.nodes()) {
    PluginGroup own{SwarmdVersionOf(node), PluginNamesOf(node)};
    const auto [place, added] =
        places.emplace(own.release + "\n" + Join(own.names, ","), groups.size());
    if (added) groups.push_back(std::move(own));
    PluginGroup& group = groups[place->second];
    (node.role() == pb::MANAGER ? group.managers : group.workers)
        .push_back(OneLine(plugin_list::NameOf(node)));
  }
  std::ranges::stable_sort(groups, std::greater(), [](const PluginGroup& group) {
    return std::tuple(!group.names.empty(), group.managers.size(), group.workers.size());
  });
  return groups;
}

// Prints "Title     a, b, c", and continues below the first item where a line is full.
void PrintItems(Invocation& run, std::string line, const std::vector<std::string>& items) {
  constexpr std::size_t kIndent = 10;
  if (items.empty()) return;
  const std::size_t width = run.Width() != 0 ? run.Width() : kUsualWidth;
  line.resize(kIndent, ' ');
  for (const std::string& item : items) {
    if (line.size() > kIndent && line.size() + item.size() + 2 > width) {
      run.out += line + "\n";
      line.assign(kIndent, ' ');
    }
    line += (line.size() > kIndent ? " " : "") + item + (&item != &items.back() ? "," : "");
  }
  run.out += line + "\n";
}

std::vector<std::string> FirstNodes(const Invocation& run, std::vector<std::string> names) {
  if (names.size() <= kMostNodeNames || run.flags.Bool("no-trunc")) return names;
  const std::size_t more = names.size() - kMostNodeNames;
  names.resize(kMostNodeNames);
  names.back() += " and " + std::to_string(more) + " more";
  return names;
}

std::vector<std::string> OnlyIn(const PluginGroup& group, const PluginGroup& other) {
  std::vector<std::string> names;
  std::ranges::set_difference(group.names, other.names, std::back_inserter(names));
  return names;
}

void PrintGroups(Invocation& run, const std::vector<PluginGroup>& groups) {
  for (const PluginGroup& group : groups) {
    const PluginGroup& first = groups.front();
    if (&group != &first) run.out += "\n";
    PrintItems(run, "Managers:", FirstNodes(run, group.managers));
    PrintItems(run, "Workers:", FirstNodes(run, group.workers));
    if (!group.release.empty()) PrintItems(run, "Version:", {group.release});
    if (group.names.empty()) {
      PrintItems(run, "Plugins:", {"unknown (a Docker Engine, or a node that has not reported)"});
    } else if (&group == &first || run.flags.Bool("no-trunc")) {
      PrintItems(run, "Plugins:", group.names);
    } else {
      PrintItems(run, "Plugins:", {"as in the first list"});
      PrintItems(run, "With:", OnlyIn(group, first));
      PrintItems(run, "Without:", OnlyIn(first, group));
    }
  }
}

void PrintPluginsAsJson(Invocation& run, const pb::ListNodesResponse& found) {
  nlohmann::json all = nlohmann::json::array();
  for (const pb::Node& node : found.nodes()) {
    nlohmann::json plugins;
    if (const auto list = plugin_list::Of(node)) {
      for (const auto& [name, plugin] : list->plugins) {
        plugins[name] = plugin.version.empty() ? list->release : plugin.version;
      }
    }
    all.push_back({{"id", node.id()},
                   {"hostname", node.description().hostname()},
                   {"role", pb::NodeRole_Name(node.role())},
                   {"version", SwarmdVersionOf(node)},
                   {"plugins", std::move(plugins)}});
  }
  run.out += all.dump(2, ' ', true, nlohmann::json::error_handler_t::replace) + "\n";
}

// Warns of a node's failing plugins. Its plugin list does not reveal them, because that list also
// includes plugins that are stopped or left out.
void WarnOfFaults(Invocation& run, const pb::Node& node) {
  if (node.status().state() != pb::NodeStatus::READY) return;  // its labels are out of date
  for (const auto& [source, text] :
       conditions::FaultsOf(node.description(), conditions::FaultKind::kLogged)) {
    if (source.starts_with(base::kFailedPluginModule))
      run.Warn(OneLine("node " + plugin_list::NameOf(node) + ": " + text));
  }
}

}  // namespace

void ShowClusterPlugins(Invocation& run, Form form, pb::ListNodesResponse found) {
  SortByName(found.mutable_nodes(), plugin_list::NameOf);
  if (form == Form::kText) {
    PrintGroups(run, GroupByPlugins(found));
  } else if (form == Form::kJson) {
    PrintPluginsAsJson(run, found);
  } else {
    ShowObjects(run, form, found.nodes(), ListTable(), {"ID", "Name", "Role", "Version", "Plugins"},
                [](const pb::Node& node) {
                  const std::vector<std::string> names = PluginNamesOf(node);
                  return std::vector<std::string>{
                      node.id(), plugin_list::NameOf(node), pb::NodeRole_Name(node.role()),
                      SwarmdVersionOf(node), names.empty() ? "unknown" : Join(names, ", ")};
                });
  }
  for (const pb::Node& node : found.nodes()) WarnOfFaults(run, node);
  const std::vector<std::string> differences = plugin_list::DifferencesOfManagers(
      {found.nodes().pointer_begin(), found.nodes().pointer_end()});
  if (differences.empty()) return;
  run.Warn("the managers' plugins differ");
  for (const std::string& difference : differences) run.err += "  " + OneLine(difference) + "\n";
  run.err += std::string(plugin_list::kEqualPluginsAdvice) + ".\n";
}

}  // namespace swarm::ctl
