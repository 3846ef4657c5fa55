// A plugin role that takes part in choosing nodes, like the filters and rankings in
// swarm/placement.h. A filter judges all tasks of a service alike, whereas an affinity ties single
// tasks to nodes, based on the store.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "swarm/store.h"

namespace swarm::constraint {

struct Affinity {
  // The ids of the preferred nodes, sorted.
  std::vector<std::string> nodes{};
  // If true, the task waits when none of `nodes` can take it.
  bool required = false;
  // The text for the error of a waiting task.
  std::string reason{};
  // The IDs of the nodes to avoid, sorted. Other slots of the service are tied to these nodes, and
  // need all the replicas that `max_replicas` allows there.
  std::vector<std::string> reserved{};
  // If true, the plugin is still querying nodes and has no answer yet. The task waits without an
  // error.
  bool pending = false;
  // If true, the answer can change without a write to the store.
  bool expires = false;

  bool empty() const { return nodes.empty() && !required && reserved.empty(); }
  bool Has(const std::string& node_id) const { return std::ranges::binary_search(nodes, node_id); }
};

// Threading: [any]. The functions answer within microseconds.
class PlacementAffinity {
 public:
  static constexpr const char* kRole = "placement-affinity/1";

  virtual ~PlacementAffinity() = default;
  // Returns the nodes to which the task is tied. Unless the answer is empty, the scheduler asks
  // again when a resource, the cluster, a service or a node has changed, or a task is given up. The
  // scheduler always asks again in the transaction that assigns the task.
  virtual Affinity AffinityOf(const Task& task, const Reader& store) const noexcept = 0;
  // Called in the transaction that gives the task its node. It may add labels to the task.
  virtual Status OnAssigned(Task& task, Transaction& tx) const noexcept = 0;
  // Returns the one node on which a running task should be: its current node, or the node to which
  // it should move. The result is empty if the task may run anywhere.
  virtual Affinity HomeOf(const Task& /*task*/, const Reader& /*store*/) const noexcept {
    return {};
  }
};

}  // namespace swarm::constraint
