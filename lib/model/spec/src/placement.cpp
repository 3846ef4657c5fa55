#include "service/placement.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <set>
#include <utility>

#include "constraint/constraint.h"
#include "constraint/needs.h"
#include "constraint/nodes.h"

namespace swarm::services {
namespace {

using constraint::ExecutorNeed;
using NodeList = std::vector<const pb::Node*>;

ExecutorNeed NeedOf(const pb::ServiceSpec& spec) { return {spec.task(), &spec.annotations()}; }

// Returns the nodes that meet the constraints and are not drained. Nodes that are down or paused
// count, because they will take tasks again.
NodeList AllowedNodes(const pb::ServiceSpec& spec, const ClusterFacts& cluster) {
  const auto constraints = constraint::Parse(spec.task().placement().constraints());
  NodeList out;
  for (const pb::Node& node : cluster.nodes) {
    if (node.spec().availability() == pb::NodeSpec::DRAIN || !node.has_description()) continue;
    if (!constraints.ok() || constraint::Match(*constraints, node)) out.push_back(&node);
  }
  return out;
}

NodeList WithExecutor(NodeList nodes, const ExecutorNeed& need) {
  std::erase_if(nodes, [&need](const pb::Node* node) {
    return need.LackOn(*node) != ExecutorNeed::Lack::kNone;
  });
  return nodes;
}

NodeList WithDriver(NodeList nodes, const std::string& driver) {
  std::erase_if(nodes, [&driver](const pb::Node* node) {
    return node->description().has_engine() && !constraint::HasPlugin(*node, "Network", driver);
  });
  return nodes;
}

std::set<std::string> NetworkDrivers(const pb::ServiceSpec& spec, const ClusterFacts& cluster) {
  std::set<std::string> out;
  if (constraint::UsesIngress(spec)) out.insert("overlay");
  for (const auto& use : spec.task().networks()) {
    const auto found = cluster.network_drivers.find(use.target());
    if (found != cluster.network_drivers.end()) out.insert(found->second);
  }
  return out;
}

// Returns a warning if no allowed node has the service's executor or network drivers. Otherwise the
// warning's text is empty.
PlacementWarning WarningAboutNodes(const pb::ServiceSpec& spec, const ClusterFacts& cluster) {
  const std::string nowhere = "no node can run it yet; missing: ";
  const ExecutorNeed need = NeedOf(spec);
  const NodeList allowed = AllowedNodes(spec, cluster);
  if (allowed.empty()) return {};
  NodeList nodes = WithExecutor(allowed, need);
  if (nodes.empty()) return {nowhere + need.Advice(need.LackOn(*allowed.front())), true};
  for (const std::string& driver : NetworkDrivers(spec, cluster)) {
    nodes = WithDriver(std::move(nodes), driver);
    if (nodes.empty()) return {nowhere + constraint::PluginAdvice("Network", driver), true};
  }
  return {};
}

}  // namespace

std::vector<PlacementWarning> PlacementWarnings(const pb::ServiceSpec& spec,
                                                const pb::ServiceSpec* before,
                                                const ClusterFacts& cluster) {
  std::vector<PlacementWarning> out;
  if (auto warning = WarningAboutNodes(spec, cluster); !warning.text.empty()) {
    out.push_back(std::move(warning));
  }
  if (before != nullptr && NeedOf(*before).name() != NeedOf(spec).name() &&
      google::protobuf::util::MessageDifferencer::Equivalent(before->task(), spec.task())) {
    out.push_back(
        {"running tasks stay with the executor that started them; to replace them, run swarmctl "
         "service update --force " +
         spec.annotations().name()});
  }
  return out;
}

bool RunsOnlyWithoutOverlay(const pb::ServiceSpec& spec, const ClusterFacts& cluster) {
  const ExecutorNeed need = NeedOf(spec);
  const NodeList nodes = WithExecutor(AllowedNodes(spec, cluster), need);
  if (nodes.empty() || constraint::UsesIngress(spec)) return false;
  // If this returns true, the caller removes the service's network. A plain process would then
  // listen on all addresses of its machine, so return false if the task may run as a process.
  const bool may_be_process =
      need.name() == "process" || std::ranges::any_of(nodes, [&need](const pb::Node* node) {
        const bool other_executor = need.name() == "docker" || need.name() == "oci";
        return !other_executor && constraint::IgnoresImages(*node);
      });
  return !may_be_process && WithDriver(nodes, "overlay").empty();
}

}  // namespace swarm::services
