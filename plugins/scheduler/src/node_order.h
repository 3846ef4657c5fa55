// Nodes in the order in which tasks get them, best first.
#pragma once

#include <algorithm>
#include <cstdint>
#include <limits>

#include "node_state.h"

namespace swarm::scheduler {

// The resources that are free on a node, or that a task asks for.
struct Room {
  std::int64_t nano_cpus = std::numeric_limits<std::int64_t>::min();
  std::int64_t memory_bytes = std::numeric_limits<std::int64_t>::min();

  bool Holds(const Room& wanted) const {
    return nano_cpus >= wanted.nano_cpus && memory_bytes >= wanted.memory_bytes;
  }
};

// A balanced tree. Each subtree knows the most free resources that any of its nodes has, so that
// full nodes are skipped without visiting each. The fullest nodes are often ranked best.
class NodeOrder {
 public:
  struct Place {
    double cost = 0;
    double tie = 0;  // a random tie-breaker
    NodeIndex node = 0;
    friend auto operator<=>(const Place&, const Place&) = default;
  };
  // The caller owns each item, and must not change it while it is in the order.
  struct Item {
    explicit Item(NodeState& its_node) : node(&its_node) {}
    NodeState* node;
    Place place;
    Room room;

   private:
    friend class NodeOrder;
    Item* left = nullptr;
    Item* right = nullptr;
    Room most;  // the maximum in this item's subtree
  };

  void Insert(Item& item);
  void Erase(Item& item);
  // Returns null if the order is empty.
  const Item* First() const;
  // Calls `visit` for the nodes with enough free resources, in order, until it returns false.
  template <class Visit>
  void VisitWithRoom(const Room& wanted, const Visit& visit) const {
    (void)VisitBelow(root_, wanted, visit);
  }

 private:
  template <class Visit>
  static bool VisitBelow(const Item* item, const Room& wanted, const Visit& visit) {
    if (!item || !item->most.Holds(wanted)) return true;
    return VisitBelow(item->left, wanted, visit) &&
           (!item->room.Holds(wanted) || visit(*item->node)) &&
           VisitBelow(item->right, wanted, visit);
  }
  static Item* Merge(Item* before, Item* after);
  // Splits a tree into the items before `place` and the others.
  static void Split(Item* item, const Place& place, Item*& before, Item*& after);
  static void UpdateMaximum(Item& item);

  Item* root_ = nullptr;
};

}  // namespace swarm::scheduler
