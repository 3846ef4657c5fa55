#include "nodes/node_summary.h"

#include <algorithm>
#include <map>
#include <set>

#include "conditions/faults.h"
#include "conditions/node_report.h"
#include "output/table.h"
#include "output/words.h"
#include "peers/peers.h"
#include "plugin_list/plugin_list.h"

namespace swarm::ctl {

namespace pb = ::docker::swarmkit::v1;

namespace {

void PrintResources(const pb::Resources& resources, Table& table) {
  constexpr std::int64_t kNanosPerCpu = 1'000'000'000;
  table.Line("Resources:\t");
  table.Line("  CPUs\t: " + std::to_string(resources.nano_cpus() / kNanosPerCpu));
  table.Line("  Memory\t: " + IecBytes(static_cast<std::uint64_t>(resources.memory_bytes())));
  table.Line("  Generic Resources:\t");
  for (const pb::GenericResource& r : resources.generic()) {
    if (r.has_discrete_resource_spec()) {
      table.Line("    " + r.discrete_resource_spec().kind() +
                 "\t: " + std::to_string(r.discrete_resource_spec().value()));
    } else {
      table.Line("    " + r.named_resource_spec().kind() +
                 "\t: " + r.named_resource_spec().value());
    }
  }
}

void PrintDisk(const ::swarmd::v1::DiskSpace& disk, Table& table) {
  table.Line("Disk:\t");
  table.Line("  Path\t: " + disk.path());
  table.Line("  Free\t: " + IecBytes(disk.free_bytes()) + " of " + IecBytes(disk.size_bytes()));
  if (disk.inodes() == 0) return;
  table.Line("  Free Inodes\t: " + std::to_string(disk.free_inodes()) + " of " +
             std::to_string(disk.inodes()));
}

void PrintEngine(pb::NodeDescription node, Table& table) {
  conditions::Clear(conditions::NodeFact::kPlugins, &node);  // it has a line of its own
  const pb::EngineDescription& engine = node.engine();
  std::map<std::string, std::set<std::string>> plugins;
  for (const auto& plugin : engine.plugins()) plugins[plugin.type()].insert(plugin.name());
  if (!plugins.empty()) table.Line("Plugins:\t");
  for (const auto& [type, names] : plugins) {
    table.Line("  " + type + "\t: [" + Join({names.begin(), names.end()}, " ") + "]");
  }
  if (!engine.engine_version().empty()) {
    table.Line("Engine Version\t: " + engine.engine_version());
  }
  const auto& labels = engine.labels();
  if (!labels.empty()) table.Line("Engine Labels\t: " + PairText(labels, " "));
}

void PrintStatus(const pb::Node& node, const ::swarmd::v1::NodeUsage& usage, Table& table) {
  table.Line("Status:\t");
  table.Line("  State\t: " + pb::NodeStatus::State_Name(node.status().state()));
  if (!node.status().message().empty()) table.Line("  Message\t: " + node.status().message());
  for (const std::string& text : ErrorsOf(node, usage)) table.Line("  Error\t: " + text);
  table.Line("  Availability\t: " + pb::NodeSpec::Availability_Name(node.spec().availability()));
  if (!node.status().addr().empty()) table.Line("  Address\t: " + node.status().addr());
  if (!node.has_manager_status()) return;
  const pb::ManagerStatus& manager = node.manager_status();
  table.Line("Manager status:\t");
  table.Line("  Address\t: " + manager.addr());
  table.Line("  Raft status\t: " + pb::RaftMemberStatus::Reachability_Name(manager.reachability()));
  table.Line(std::string("  Leader\t: ") + (manager.leader() ? "yes" : "no"));
}

}  // namespace

std::string SwarmdVersionOf(const pb::Node& node) {
  return OneLine(std::string(peers::ReleaseOf(node.description())));
}

std::vector<std::string> ErrorsOf(const pb::Node& node, const ::swarmd::v1::NodeUsage& usage) {
  std::vector<std::string> out;
  conditions::Messages held = conditions::Of(node);
  for (const auto& [name, message] : usage.conditions()) held.emplace(name, message);
  out.reserve(held.size());
  for (const auto& [name, message] : held) out.push_back(Join({name, message}, ": "));
  // What a node that is down has reported last may not hold any more.
  if (node.status().state() != pb::NodeStatus::READY) return out;
  for (const auto& [executor, reason] :
       conditions::FaultsOf(node.description(), conditions::FaultKind::kOutage))
    out.push_back(Join({"executor ", executor, " is unavailable: ", reason}, ""));
  std::ranges::sort(out);
  return out;
}

std::string NodeSummary(const pb::Node& node, const ::swarmd::v1::NodeUsage& usage) {
  Table table = SummaryTable();
  table.Line("ID\t: " + node.id());
  if (node.has_description()) table.Line("Hostname\t: " + node.description().hostname());
  const auto& labels = node.spec().annotations().labels();
  if (!labels.empty()) table.Line("Node Labels\t: " + PairText(labels, " "));
  PrintStatus(node, usage, table);
  const pb::NodeDescription& description = node.description();
  if (description.has_platform()) {
    table.Line("Platform:\t");
    table.Line("  Operating System\t: " + description.platform().os());
    table.Line("  Architecture\t: " + description.platform().architecture());
  }
  if (description.has_resources()) PrintResources(description.resources(), table);
  if (usage.has_disk()) PrintDisk(usage.disk(), table);
  if (description.has_engine()) PrintEngine(description, table);
  if (const std::string version = SwarmdVersionOf(node); !version.empty()) {
    table.Line("Swarmd Version\t: " + version);
  }
  if (const auto list = plugin_list::Of(node)) {
    table.Line("Swarmd Plugins\t: " + Join(plugin_list::Names(*list), ", "));
  }
  return table.Text();
}

}  // namespace swarm::ctl
