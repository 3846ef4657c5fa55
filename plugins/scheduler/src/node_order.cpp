#include "node_order.h"

namespace swarm::scheduler {
namespace {

// Returns the item's heap priority in the treap. It is pseudo-random, which keeps the tree
// balanced.
std::uint64_t Priority(const NodeOrder::Item& item) {
  std::uint64_t x = item.place.node + 0x9e3779b97f4a7c15ULL;
  x = (x ^ (x >> 30)) * 0xbf58476d1ce4e5b9ULL;
  x = (x ^ (x >> 27)) * 0x94d049bb133111ebULL;
  return x ^ (x >> 31);
}

}  // namespace

void NodeOrder::UpdateMaximum(Item& item) {
  item.most = item.room;
  for (const Item* child : {item.left, item.right}) {
    if (!child) continue;
    item.most.nano_cpus = std::max(item.most.nano_cpus, child->most.nano_cpus);
    item.most.memory_bytes = std::max(item.most.memory_bytes, child->most.memory_bytes);
  }
}

NodeOrder::Item* NodeOrder::Merge(Item* before, Item* after) {
  if (!before) return after;
  if (!after) return before;
  if (Priority(*before) > Priority(*after)) {
    before->right = Merge(before->right, after);
    UpdateMaximum(*before);
    return before;
  }
  after->left = Merge(before, after->left);
  UpdateMaximum(*after);
  return after;
}

void NodeOrder::Split(Item* item, const Place& place, Item*& before, Item*& after) {
  if (!item) {
    before = after = nullptr;
    return;
  }
  if (item->place < place) {
    before = item;
    Split(item->right, place, item->right, after);
  } else {
    after = item;
    Split(item->left, place, before, item->left);
  }
  UpdateMaximum(*item);
}

void NodeOrder::Insert(Item& item) {
  item.left = item.right = nullptr;
  UpdateMaximum(item);
  Item* before = nullptr;
  Item* after = nullptr;
  Split(root_, item.place, before, after);
  root_ = Merge(Merge(before, &item), after);
}

void NodeOrder::Erase(Item& item) {
  Item* before = nullptr;
  Item* rest = nullptr;
  Split(root_, item.place, before, rest);
  Item* own = nullptr;
  Item* after = nullptr;
  // No other node has this node's number, so the range up to the next number holds only this item.
  Split(rest, {item.place.cost, item.place.tie, item.place.node + 1}, own, after);
  root_ = Merge(before, after);
}

const NodeOrder::Item* NodeOrder::First() const {
  const Item* item = root_;
  while (item && item->left) item = item->left;
  return item;
}

}  // namespace swarm::scheduler
