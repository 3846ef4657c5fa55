#include "plugin_list/plugin_list.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/strings.h"
#include "conditions/node_report.h"
#include "peers/peers.h"

namespace swarm::plugin_list {
namespace {

namespace pb = ::docker::swarmkit::v1;

constexpr std::size_t kLongestWord = 64;
constexpr std::size_t kLongestLabel = 16 << 10;
constexpr std::size_t kMostDifferences = 20;

// Sanitizes a name or version: plugin descriptors and node labels may contain any text.
std::string Sanitized(std::string_view text) {
  std::string out(text.substr(0, kLongestWord));
  std::ranges::replace_if(
      out, [](char c) { return c < ' ' || c > '~' || c == ',' || c == ';' || c == '@'; }, '_');
  return out;
}

void Read(std::string_view entries, bool of_machine, List& list) {
  for (const std::string& entry : base::Split(entries, ',')) {
    const std::size_t at = entry.find('@');
    if (entry.empty() || at == 0) continue;
    list.plugins[Sanitized(entry.substr(0, at))] = {
        at == std::string::npos ? "" : Sanitized(entry.substr(at + 1)), of_machine};
  }
}

using ManagersByVersion =
    std::map<std::string, std::vector<std::string>>;  // managers, keyed by version

// Returns a text such as "raft: m1 has 1.2; m2 lacks it". In `holders`, the empty key has the
// managers that lack `subject`.
std::string Sentence(const std::string& subject, const ManagersByVersion& holders) {
  std::vector<std::string> parts;
  for (auto [what, names] : holders) {
    std::ranges::sort(names);
    const bool one = names.size() == 1;
    const std::string last = names.back();
    names.pop_back();
    std::string part = one ? last : base::Join(names, ", ") + " and " + last;
    if (what.empty()) {
      part += one ? " lacks it" : " lack it";
    } else {
      part += (one ? " has " : " have ") + what;
    }
    parts.push_back(std::move(part));
  }
  return subject + ": " + base::Join(parts, "; ");
}

}  // namespace

std::string LabelOf(const base::NodePlugins& node, std::string_view release) {
  std::set<std::string> common;
  std::set<std::string> of_machine;
  for (const base::NodePlugins::Plugin& plugin : node.plugins) {
    std::string entry = Sanitized(plugin.name);
    if (plugin.version != release)
      entry += "@" + Sanitized(plugin.version.empty() ? "?" : plugin.version);
    (plugin.section == "executor" || plugin.section == "network" ? of_machine : common)
        .insert(std::move(entry));
  }
  return base::Join(common, ",") + ";" + base::Join(of_machine, ",");
}

std::optional<List> Of(const pb::Node& node) {
  if (!peers::RunsSwarmd(node.description())) return std::nullopt;
  const std::string_view text =
      conditions::ValueOf(node.description(), conditions::NodeFact::kPlugins);
  const std::size_t split = text.find(';');
  if (split == std::string_view::npos || text.size() > kLongestLabel) return std::nullopt;
  List list{Sanitized(peers::ReleaseOf(node.description())), {}};
  Read(text.substr(split + 1), true, list);
  Read(text.substr(0, split), false, list);
  return list;
}

std::vector<std::string> Names(const List& list) {
  std::vector<std::string> names;
  names.reserve(list.plugins.size());
  for (const auto& [name, plugin] : list.plugins) {
    names.push_back(plugin.version.empty() ? name : name + " " + plugin.version);
  }
  return names;
}

const std::string& NameOf(const pb::Node& node) {
  return node.description().hostname().empty() ? node.id() : node.description().hostname();
}

std::vector<std::string> DifferencesOfManagers(const std::vector<const pb::Node*>& nodes) {
  std::vector<std::pair<std::string, List>> managers;
  std::set<std::string> names;
  ManagersByVersion releases;
  for (const pb::Node* node : nodes) {
    std::optional<List> list = node->role() == pb::MANAGER ? Of(*node) : std::nullopt;
    if (!list) continue;
    releases[list->release].push_back(NameOf(*node));
    for (const auto& [name, plugin] : list->plugins) {
      if (!plugin.of_machine) names.insert(name);
    }
    managers.emplace_back(NameOf(*node), *std::move(list));
  }
  std::vector<std::string> out;
  if (releases.size() > 1) out.push_back(Sentence("swarmd", releases));
  for (const std::string& name : names) {
    ManagersByVersion holders;
    for (const auto& [manager, list] : managers) {
      const auto found = list.plugins.find(name);
      std::string what;
      if (found != list.plugins.end()) {
        what = found->second.version.empty() ? "it" : found->second.version;
      }
      holders[what].push_back(manager);
    }
    if (holders.size() == 1) continue;
    if (out.size() == kMostDifferences) {
      out.emplace_back("further plugins differ");
      break;
    }
    out.push_back(Sentence(name, holders));
  }
  return out;
}

}  // namespace swarm::plugin_list
