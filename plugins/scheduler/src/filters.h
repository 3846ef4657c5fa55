// Which nodes may run a task, and if none may, why.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "constraint/constraint.h"
#include "constraint/needs.h"
#include "loaded_images.h"
#include "model/mount.h"
#include "node_order.h"
#include "node_state.h"
#include "plugin_filters.h"
#include "volumes.h"

namespace swarm::scheduler {

enum class Filter : std::uint8_t {
  kReady,
  kResources,
  kPlugins,
  kConstraints,
  kPlatform,
  kHostPort,
  kMaxReplicas,
  kVolumes,
  kVolumeLimit,
  kExecutor,
  kImages,
  kUnavailable,
  kDisk,
  kPermission,
  kJudge,  // of a plugin
  kNone,   // passes all
};

// Why a node may not have a task, if so.
struct Verdict {
  Filter filter = Filter::kNone;  // the first one that it fails
  std::size_t part = 0;           // the number of the constraint, plugin or judge that refuses it
  bool if_needed = false;         // it may have the task, but others should come first
  NodePtr unavailable = nullptr;  // for kUnavailable and kDisk: the node, which has the reason
};

// What filters look at besides the task and the node. Null: the cluster has none.
struct Surroundings {
  VolumeTable* volumes = nullptr;
  PluginFilters* plugins = nullptr;
  std::vector<std::string> reserved{};  // see constraint::Affinity
  const LoadedImages* images = nullptr;
};

// A plugin of a node's engine that a task needs.
struct PluginNeed {
  std::string_view type;
  std::string name;
};

// The filters that matter for a task, made once for all equal tasks. Threading: one user at a time.
class Pipeline {
 public:
  Pipeline(TaskPtr task, ServiceNumber service, Surroundings surroundings = {});

  Verdict Judge(const NodeState& node) const;
  bool Check(const NodeState& node) const { return Judge(node).filter == Filter::kNone; }
  // A plugin kept nodes from the task without an answer about them.
  bool IsHindered() const;
  const std::vector<GenericNeed>& generic() const { return generic_; }
  const std::vector<model::Mount>& cluster_mounts() const { return cluster_mounts_; }
  const PluginJudges& judges() const { return judges_; }
  const constraint::ExecutorNeed& executor() const { return executor_; }
  const std::vector<PluginNeed>& plugins() const { return plugins_; }
  // What must be free on a node.
  Room room() const;

 private:
  bool Passes(Filter filter, const NodeState& node) const;

  const TaskPtr task_;
  const ServiceNumber service_;
  VolumeTable* const volumes_;
  const constraint::ExecutorNeed executor_;
  const std::vector<PluginNeed> plugins_;
  const std::vector<std::string> reserved_;
  std::vector<Filter> enabled_;
  pb::Placement image_limit_;
  std::vector<constraint::Constraint> constraints_;
  std::vector<HostPort> ports_;
  std::vector<GenericNeed> generic_;
  std::vector<model::Mount> cluster_mounts_;
  PluginJudges judges_;
};

// What keeps each node from taking a task; kept up to date node by node.
class Verdicts {
 public:
  // kNone: it is kept by nothing, or there is no such node any more.
  void Set(NodeIndex node, Verdict verdict);
  // "2 nodes not available for new tasks; insufficient resources on 1 node", or "". `judges`: the
  // pipeline's.
  std::string Explain(const PluginJudges& judges = {}) const;
  // "; unmet: node.labels.zone == eu-1", the constraints that keep most nodes away first; or "".
  std::string Unmet(const pb::Placement& placement) const;
  // "; missing: network driver overlay (…)": the executor and the plugin that most nodes lack, each
  // with its cure; then why the executor of one node is unavailable, and why one disk is; or "".
  std::string Missing(const Pipeline& pipeline) const;

 private:
  // Each group that waits has one for every node, so it is small.
  struct Refusal {
    Filter filter = Filter::kNone;
    std::uint32_t part = 0;
  };
  std::vector<Refusal> by_node_;
  std::map<NodeIndex, NodePtr> unavailable_;
  std::map<NodeIndex, NodePtr> without_disk_;
  std::vector<int> unmet_;    // nodes, by constraint
  std::vector<int> missing_;  // nodes, by plugin
  std::vector<int> refused_;  // nodes, by judge
  std::array<int, static_cast<std::size_t>(Filter::kJudge)> counts_{};
};

}  // namespace swarm::scheduler
