// A queue in which small jobs do not wait behind large ones, and large ones do not starve.
#pragma once

#include <algorithm>
#include <bit>
#include <compare>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <utility>

namespace swarm::base {

// Items of one kind and of about the same size form a class. Classes get equal shares of the work
// (start-time fair queueing), and each class is first in, first out. Pop returns a Turn: the next
// item with its class. Work on the item, report that work with Charge, and push the item again if
// it is not finished. Threading: one user at a time.
template <class Item>
class FairQueue {
 public:
  struct Class {
    std::uint64_t least = 0;  // the class's smallest size: 0, 2, 8, 32, 128 ...
    int kind = 0;
    friend auto operator<=>(const Class&, const Class&) = default;
  };
  struct Turn {
    Item item;
    Class of;
  };

  bool empty() const { return count_ == 0; }

  void Push(Item item, std::uint64_t size, int kind = 0) {
    const std::uint64_t least =
        size < 2 ? 0 : std::uint64_t{1} << (std::bit_width(size) / 2 * 2 - 1);
    classes_[{least, kind}].items.push_back(std::move(item));
    ++count_;
  }

  std::optional<Turn> Pop() {
    return Pop([](std::uint64_t) { return true; });
  }
  // Returns the next item, skipping each class for which `is_eligible(smallest size)` is false.
  template <class Predicate>
  std::optional<Turn> Pop(const Predicate& is_eligible) {
    auto next = classes_.end();
    for (auto it = classes_.begin(); it != classes_.end(); ++it) {
      // Advance the class to the virtual time. Otherwise a class that was empty for a while would
      // have done the least work, and would get every turn until it had caught up.
      it->second.work_done = std::max(it->second.work_done, virtual_time_);
      if (it->second.items.empty() || !is_eligible(it->first.least)) continue;
      if (next == classes_.end() || it->second.work_done < next->second.work_done) next = it;
    }
    if (next == classes_.end()) return std::nullopt;
    virtual_time_ = next->second.work_done;
    Turn turn{std::move(next->second.items.front()), next->first};
    next->second.items.pop_front();
    --count_;
    return turn;
  }

  // Records how much work the turn took.
  void Charge(const Turn& turn, std::uint64_t work) { classes_[turn.of].work_done += work; }

 private:
  struct State {
    std::deque<Item> items;
    std::uint64_t work_done = 0;
  };

  std::map<Class, State> classes_;
  // The virtual time: the work of the class that was popped last, as of that Pop.
  std::uint64_t virtual_time_ = 0;
  std::size_t count_ = 0;
};

}  // namespace swarm::base
