// Tracks the nodes that are given up: removed, or down and without a task that is attached to a
// network and should still run. A label lists their addresses for the other nodes, which would
// otherwise keep their routes to a machine that still runs without its swarmd.
// Threading: [loop].
#pragma once

#include <deque>
#include <set>
#include <string>

#include "swarm/store.h"

namespace swarm::dispatcher {

class GivenUpNodes {
 public:
  void OnNode(const pb::Node& node, bool removed);
  // Call it when a task of a node without a session has changed.
  void OnTaskOf(const std::string& node_id) { unchecked_.insert(node_id); }
  // Returns whether the label has changed.
  bool Update(const Reader& store);
  // Returns the value of conditions::NodeFact::kGivenUp.
  const std::string& label() const { return label_; }

 private:
  std::set<std::string> unchecked_;
  std::deque<std::string> addresses_;  // the oldest first
  bool changed_ = false;
  std::string label_;
};

}  // namespace swarm::dispatcher
