// A persistent ordered set: a B+tree whose versions share what they have in common. Copying a tree
// costs one counter; changing a copy leaves the original as it was.
//
// One run of changes has an edit number of its own: nodes made in the run are changed in place, so
// many changes copy a node only once. Whoever publishes a tree never uses its number again.
//
// The policy P gives:
//   Entry    what leaves hold: default constructible, movable, copyable
//   Handle   what an entry is ordered by, borrowed from it: trivially copyable
//   Probe    what can be searched for; made of a Handle with P::ToProbe
//   Hint     what decides most comparisons without a look into the memory that a Handle refers to,
//            which inner nodes keep beside it; HintOf(Handle), HintOf(Probe)
//   Compare(Handle, Probe)  <0, 0, >0
//   Compare(Handle, Hint, Probe, Hint)  the same
//   kLeafWidth  entries in a leaf; few where copying an entry is dear
//   Join(Entry& added, const Entry* before, const Entry* after)  may share what neighbours own
// It may also give:
//   FlagsOf(Entry)   bits by which WalkFlagged finds entries; inner nodes keep each child's union
//   Prefetch(Entry)  asks the processor for the counters that a copy of the entry changes
//   PrefetchFor(Entry, Probe)  the same for what a search for the probe will read of the entry
// Threading: a tree has one user at a time; its versions may be used and dropped on any thread.
#pragma once

#include <algorithm>
#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <type_traits>
#include <utility>
#include <vector>

namespace swarm::store {

using Flags = std::uint32_t;

inline void PrefetchBytes(const void* begin, std::size_t size) {
  constexpr std::size_t kCacheLine = 64;
  for (std::size_t at = 0; at < size; at += kCacheLine) {
    __builtin_prefetch(static_cast<const char*>(begin) + at);
  }
}

template <class P>
class Tree {
 public:
  using Entry = typename P::Entry;
  using Handle = typename P::Handle;
  using Probe = typename P::Probe;
  using Hint = typename P::Hint;

  Tree() = default;
  Tree(const Tree& other) : root_(other.root_), size_(other.size_) { Retain(root_); }
  Tree(Tree&& other) noexcept
      : root_(std::exchange(other.root_, nullptr)), size_(std::exchange(other.size_, 0)) {}
  Tree& operator=(Tree other) noexcept {
    std::swap(root_, other.root_);
    std::swap(size_, other.size_);
    return *this;
  }
  ~Tree() { Release(root_); }

  // Compares nothing: the entries must ascend.
  static Tree FromSorted(std::vector<Entry> entries, std::uint64_t edit) {
    std::vector<Node*> level;
    for (Entry& entry : entries) {
      if (level.empty() || level.back()->count == kLeafWidth) level.push_back(new Leaf(edit));
      auto& leaf = *static_cast<Leaf*>(level.back());
      leaf.entries[leaf.count++] = std::move(entry);
    }
    for (std::uint16_t height = 1; level.size() > 1; ++height) {
      for (Node* child : std::exchange(level, {})) {
        if (level.empty() || level.back()->count == kInnerWidth) {
          level.push_back(new Inner(height, edit));
        }
        AddChild(*static_cast<Inner*>(level.back()), level.back()->count, child, edit);
      }
    }
    Tree tree;
    tree.root_ = level.empty() ? nullptr : level.front();
    tree.size_ = entries.size();
    return tree;
  }

  std::size_t size() const { return size_; }

  // Null when there is none; valid until the tree changes.
  const Entry* Find(const Probe& probe) const {
    const Node* node = root_;
    if (!node) return nullptr;
    const Hint hint = P::HintOf(probe);
    while (node->height > 0) {
      const auto* inner = static_cast<const Inner*>(node);
      node = inner->child[ChildFor(*inner, probe, hint)];
      FetchNode(node, inner->height == 1);
    }
    const auto* leaf = static_cast<const Leaf*>(node);
    const std::size_t at = LowerBound(*leaf, probe);
    if (at == leaf->count || P::Compare(P::ToHandle(leaf->entries[at]), probe) != 0) return nullptr;
    return &leaf->entries[at];
  }

  // Calls `visit` on each entry not before `from`, in order, until it returns false.
  template <class Visit>
  void WalkFrom(const Probe& from, Visit&& visit) const {
    if (root_) Walk(root_, &from, visit);
  }
  // The same for the entries that have one of these flags. Subtrees without one are skipped.
  template <class Visit>
  void WalkFlagged(Flags wanted, Visit&& visit) const {
    if (root_) WalkFlagged(root_, wanted, visit);
  }

  // Adds the entry or replaces the equal one.
  void Put(Entry entry, std::uint64_t edit) {
    if (!root_) root_ = new Leaf(edit);
    Node* right = PutInto(root_, std::move(entry), edit);
    if (right) Grow(right, edit);
  }

  // Whether there was one.
  bool Erase(const Probe& probe, std::uint64_t edit) {
    if (!Find(probe)) return false;
    EraseFrom(root_, probe, edit);
    --size_;
    if (root_->count == 0) {
      Release(std::exchange(root_, nullptr));
    } else if (root_->height > 0 && root_->count == 1) {
      Node* only = static_cast<Inner*>(root_)->child[0];
      Retain(only);
      Release(std::exchange(root_, only));
    }
    return true;
  }

 private:
  static constexpr std::size_t kLeafWidth = P::kLeafWidth;
  // With the node's head, this fills a size class of the allocator.
  static constexpr std::size_t kInnerWidth = 15;
  static constexpr bool kFlagged = requires(const Entry& entry) { P::FlagsOf(entry); };
  struct NoFlags {};

  struct Node {
    Node(std::uint16_t h, std::uint64_t e) : height(h), edit(e) {}
    std::atomic<std::uint32_t> refs{1};
    std::uint16_t count = 0;
    const std::uint16_t height;  // 0: a leaf
    const std::uint64_t edit;
  };
  struct Leaf : Node {
    explicit Leaf(std::uint64_t edit) : Node(0, edit) {}
    std::array<Entry, kLeafWidth> entries;
  };
  struct Sign {
    Handle handle;
    [[no_unique_address]] Hint hint;
    [[no_unique_address]] std::conditional_t<kFlagged, Flags, NoFlags> flags;  // of all entries
  };
  struct Inner : Node {
    Inner(std::uint16_t height, std::uint64_t edit) : Node(height, edit) {}
    // Of the first entry below each child. Exact, so that it lives as long as that entry.
    std::array<Sign, kInnerWidth> first;
    std::array<Node*, kInnerWidth> child;
  };

  static std::size_t WidthOf(const Node& node) {
    return node.height == 0 ? kLeafWidth : kInnerWidth;
  }

  static void Retain(Node* node) {
    if (node) node->refs.fetch_add(1, std::memory_order_relaxed);
  }
  // Changing a counter waits for its memory, so without this the children's come one after another.
  static void FetchChildren(const Inner& inner) {
    for (std::size_t i = 0; i < inner.count; ++i) __builtin_prefetch(inner.child[i], 1);
  }
  // A search would otherwise wait for one cache line of the node after another.
  static void FetchNode(const Node* node, bool leaf) {
    PrefetchBytes(node, leaf ? sizeof(Leaf) : sizeof(Inner));
  }
  static void FetchEntries(const Leaf& leaf) {
    if constexpr (requires { P::Prefetch(leaf.entries[0]); }) {
      for (std::size_t i = 0; i < leaf.count; ++i) P::Prefetch(leaf.entries[i]);
    }
  }
  static void Release(Node* node) {
    if (!node || node->refs.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    if (node->height == 0) {
      FetchEntries(*static_cast<Leaf*>(node));
      delete static_cast<Leaf*>(node);
      return;
    }
    auto* inner = static_cast<Inner*>(node);
    FetchChildren(*inner);
    for (std::size_t i = 0; i < inner->count; ++i) Release(inner->child[i]);
    delete inner;
  }

  static Sign FirstOf(const Node* node) {
    if (node->height > 0) {
      const auto& first = static_cast<const Inner*>(node)->first;
      Sign sign = first[0];
      if constexpr (kFlagged) {
        for (std::size_t i = 1; i < node->count; ++i) sign.flags |= first[i].flags;
      }
      return sign;
    }
    const auto& entries = static_cast<const Leaf*>(node)->entries;
    const Handle handle = P::ToHandle(entries[0]);
    Sign sign{handle, P::HintOf(handle), {}};
    if constexpr (kFlagged) {
      for (std::size_t i = 0; i < node->count; ++i) sign.flags |= P::FlagsOf(entries[i]);
    }
    return sign;
  }

  static std::size_t LowerBound(const Leaf& leaf, const Probe& probe) {
    if constexpr (requires { P::PrefetchFor(leaf.entries[0], probe); }) {
      for (std::size_t i = 0; i < leaf.count; ++i) P::PrefetchFor(leaf.entries[i], probe);
    }
    std::size_t low = 0;
    std::size_t high = leaf.count;
    while (low < high) {
      const std::size_t middle = (low + high) / 2;
      if (P::Compare(P::ToHandle(leaf.entries[middle]), probe) < 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low;
  }

  // The last child that begins at or before the probe, or the first child.
  static std::size_t ChildFor(const Inner& inner, const Probe& probe, const Hint& hint) {
    std::size_t low = 1;
    std::size_t high = inner.count;
    while (low < high) {
      const std::size_t middle = (low + high) / 2;
      const Sign& sign = inner.first[middle];
      if (P::Compare(sign.handle, sign.hint, probe, hint) <= 0) {
        low = middle + 1;
      } else {
        high = middle;
      }
    }
    return low - 1;
  }

  template <class Visit>
  static bool Walk(const Node* node, const Probe* from, Visit& visit) {
    if (node->height == 0) {
      const auto* leaf = static_cast<const Leaf*>(node);
      FetchEntries(*leaf);
      for (std::size_t i = from ? LowerBound(*leaf, *from) : 0; i < leaf->count; ++i) {
        if (!visit(leaf->entries[i])) return false;
      }
      return true;
    }
    const auto* inner = static_cast<const Inner*>(node);
    for (std::size_t i = from ? ChildFor(*inner, *from, P::HintOf(*from)) : 0; i < inner->count;
         ++i) {
      FetchNode(inner->child[i], inner->height == 1);
      if (!Walk(inner->child[i], from, visit)) return false;
      from = nullptr;
    }
    return true;
  }

  template <class Visit>
  static bool WalkFlagged(const Node* node, Flags wanted, Visit& visit) {
    for (std::size_t i = 0; i < node->count; ++i) {
      if (node->height == 0) {
        const Entry& entry = static_cast<const Leaf*>(node)->entries[i];
        if ((P::FlagsOf(entry) & wanted) != 0 && !visit(entry)) return false;
        continue;
      }
      const auto* inner = static_cast<const Inner*>(node);
      if ((inner->first[i].flags & wanted) != 0 && !WalkFlagged(inner->child[i], wanted, visit)) {
        return false;
      }
    }
    return true;
  }

  // Makes `node` one that this run of changes may change.
  static void MakeOwn(Node*& node, std::uint64_t edit) {
    if (node->edit == edit) return;
    Node* copy;
    if (node->height == 0) {
      const auto* old = static_cast<const Leaf*>(node);
      FetchEntries(*old);
      auto* leaf = new Leaf(edit);
      std::copy_n(old->entries.begin(), old->count, leaf->entries.begin());
      copy = leaf;
    } else {
      const auto* old = static_cast<const Inner*>(node);
      FetchChildren(*old);
      auto* inner = new Inner(node->height, edit);
      std::copy_n(old->first.begin(), old->count, inner->first.begin());
      std::copy_n(old->child.begin(), old->count, inner->child.begin());
      for (std::size_t i = 0; i < old->count; ++i) Retain(inner->child[i]);
      copy = inner;
    }
    copy->count = node->count;
    Release(std::exchange(node, copy));
  }

  void Grow(Node* right, std::uint64_t edit) {
    auto* top = new Inner(static_cast<std::uint16_t>(root_->height + 1), edit);
    top->count = 2;
    top->child[0] = root_;
    top->child[1] = right;
    top->first[0] = FirstOf(root_);
    top->first[1] = FirstOf(right);
    root_ = top;
  }

  // Returns the right half when the node had to be split.
  Node* PutInto(Node*& node, Entry entry, std::uint64_t edit) {
    MakeOwn(node, edit);
    if (node->height == 0) return PutIntoLeaf(*static_cast<Leaf*>(node), std::move(entry), edit);
    auto& inner = *static_cast<Inner*>(node);
    const Handle handle = P::ToHandle(entry);
    const std::size_t at = ChildFor(inner, P::ToProbe(handle), P::HintOf(handle));
    FetchNode(inner.child[at], inner.height == 1);
    Node* right = PutInto(inner.child[at], std::move(entry), edit);
    inner.first[at] = FirstOf(inner.child[at]);
    return right ? AddChild(inner, at + 1, right, edit) : nullptr;
  }

  Node* PutIntoLeaf(Leaf& leaf, Entry entry, std::uint64_t edit) {
    const Probe probe = P::ToProbe(P::ToHandle(entry));
    std::size_t at = LowerBound(leaf, probe);
    if (at < leaf.count && P::Compare(P::ToHandle(leaf.entries[at]), probe) == 0) {
      leaf.entries[at] = std::move(entry);
      return nullptr;
    }
    ++size_;
    P::Join(entry, at > 0 ? &leaf.entries[at - 1] : nullptr,
            at < leaf.count ? &leaf.entries[at] : nullptr);
    Leaf* target = &leaf;
    Leaf* right = nullptr;
    if (leaf.count == kLeafWidth) {
      right = new Leaf(edit);
      // Rising keys leave full nodes behind.
      const std::size_t keep = at == kLeafWidth ? kLeafWidth : kLeafWidth / 2;
      std::move(leaf.entries.begin() + keep, leaf.entries.end(), right->entries.begin());
      right->count = static_cast<std::uint16_t>(kLeafWidth - keep);
      leaf.count = static_cast<std::uint16_t>(keep);
      if (at >= keep) {
        target = right;
        at -= keep;
      }
    }
    std::move_backward(target->entries.begin() + at, target->entries.begin() + target->count,
                       target->entries.begin() + target->count + 1);
    target->entries[at] = std::move(entry);
    ++target->count;
    return right;
  }

  static Node* AddChild(Inner& inner, std::size_t at, Node* added, std::uint64_t edit) {
    Inner* target = &inner;
    Inner* right = nullptr;
    if (inner.count == kInnerWidth) {
      right = new Inner(inner.height, edit);
      const std::size_t keep = at == kInnerWidth ? kInnerWidth : kInnerWidth / 2;
      std::copy(inner.first.begin() + keep, inner.first.end(), right->first.begin());
      std::copy(inner.child.begin() + keep, inner.child.end(), right->child.begin());
      right->count = static_cast<std::uint16_t>(kInnerWidth - keep);
      inner.count = static_cast<std::uint16_t>(keep);
      if (at >= keep) {
        target = right;
        at -= keep;
      }
    }
    const std::size_t count = target->count;
    std::copy_backward(target->first.begin() + at, target->first.begin() + count,
                       target->first.begin() + count + 1);
    std::copy_backward(target->child.begin() + at, target->child.begin() + count,
                       target->child.begin() + count + 1);
    target->first[at] = FirstOf(added);
    target->child[at] = added;
    ++target->count;
    return right;
  }

  void EraseFrom(Node*& node, const Probe& probe, std::uint64_t edit) {
    MakeOwn(node, edit);
    if (node->height == 0) {
      auto& leaf = *static_cast<Leaf*>(node);
      const std::size_t at = LowerBound(leaf, probe);
      std::move(leaf.entries.begin() + at + 1, leaf.entries.begin() + leaf.count,
                leaf.entries.begin() + at);
      leaf.entries[--leaf.count] = Entry();
      return;
    }
    auto& inner = *static_cast<Inner*>(node);
    const std::size_t at = ChildFor(inner, probe, P::HintOf(probe));
    EraseFrom(inner.child[at], probe, edit);
    if (inner.child[at]->count == 0) {
      Release(inner.child[at]);
      RemoveChild(inner, at);
      return;
    }
    inner.first[at] = FirstOf(inner.child[at]);
    // A sparse node joins a neighbour if both fit into one.
    if (inner.child[at]->count < WidthOf(*inner.child[at]) / 3) JoinNeighbour(inner, at, edit);
  }

  static void RemoveChild(Inner& inner, std::size_t at) {
    std::copy(inner.first.begin() + at + 1, inner.first.begin() + inner.count,
              inner.first.begin() + at);
    std::copy(inner.child.begin() + at + 1, inner.child.begin() + inner.count,
              inner.child.begin() + at);
    --inner.count;
  }

  // Moves what the right one of two neighbours holds into the left one, if it fits.
  void JoinNeighbour(Inner& inner, std::size_t at, std::uint64_t edit) {
    if (inner.count < 2) return;
    const std::size_t left_at = at + 1 < inner.count ? at : at - 1;
    if (inner.child[left_at]->count + inner.child[left_at + 1]->count >
        WidthOf(*inner.child[left_at])) {
      return;
    }
    MakeOwn(inner.child[left_at], edit);
    Node* left = inner.child[left_at];
    Node* right = inner.child[left_at + 1];
    if (left->height == 0) {
      auto& to = *static_cast<Leaf*>(left);
      const auto& from = *static_cast<const Leaf*>(right);
      std::copy_n(from.entries.begin(), from.count, to.entries.begin() + to.count);
    } else {
      auto& to = *static_cast<Inner*>(left);
      const auto& from = *static_cast<const Inner*>(right);
      std::copy_n(from.first.begin(), from.count, to.first.begin() + to.count);
      std::copy_n(from.child.begin(), from.count, to.child.begin() + to.count);
      for (std::size_t i = 0; i < from.count; ++i) Retain(from.child[i]);
    }
    left->count = static_cast<std::uint16_t>(left->count + right->count);
    Release(right);
    RemoveChild(inner, left_at + 1);
    inner.first[left_at] = FirstOf(left);
  }

  Node* root_ = nullptr;
  std::size_t size_ = 0;
};

}  // namespace swarm::store
