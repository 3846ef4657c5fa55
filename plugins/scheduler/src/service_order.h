// Orders the available nodes by how many tasks of one service they have, and then by their cost.
#pragma once

#include <cstddef>
#include <cstdint>
#include <iterator>
#include <set>
#include <unordered_map>

#include "node_order.h"
#include "node_state.h"

namespace swarm::scheduler {

// Costs change all the time, also through other services. FindFirst re-sorts a node whose cost has
// risen when it reaches that node. A cost that has fallen goes unnoticed, so the caller rebuilds
// the order once IsOld returns true.
class ServiceOrder {
 public:
  explicit ServiceOrder(ServiceNumber service) : service_(service) {}

  void Add(const NodeOrder::Item& node);
  // Call this when the node's number of tasks of the service has changed.
  void Update(const NodeOrder::Item& node) { (void)Move(node); }
  bool IsOld() const { return searches_ > places_.size(); }

  // Returns the first node for which `takes` is true. Gives up and returns null after examining
  // `looks` nodes.
  template <class Takes>
  NodeState* FindFirst(Takes& takes, int looks) {
    ++searches_;
    for (auto place = places_.begin(); place != places_.end() && looks > 0; --looks) {
      const NodeOrder::Item& node = *place->node;
      if (place->place.cost >= node.place.cost) {
        if (takes(*node.node)) return node.node;
        ++place;
        continue;
      }
      const auto next = std::next(place);
      const auto moved = Move(node);
      place = next == places_.end() || *moved < *next ? moved : next;
    }
    return nullptr;
  }

 private:
  struct Place {
    std::uint32_t tasks;
    NodeOrder::Place place;  // as it was when the node was inserted
    const NodeOrder::Item* node;
    bool operator<(const Place& other) const {
      return tasks != other.tasks ? tasks < other.tasks : place < other.place;
    }
  };

  using Places = std::set<Place>;
  Places::iterator Move(const NodeOrder::Item& node);

  const ServiceNumber service_;
  Places places_;
  std::unordered_map<NodeIndex, Places::iterator> by_node_;
  std::size_t searches_ = 0;
};

}  // namespace swarm::scheduler
