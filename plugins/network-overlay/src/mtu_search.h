// Finds the size of the largest packet that reaches one node, and follows it when it changes. It
// needs no ICMP from routers: only which probes are answered.
#pragma once

#include <optional>
#include <vector>

namespace swarm::network_overlay {

class MtuSearch {
 public:
  // No larger packet can pass. Set it before the first round.
  void SetCeiling(int bytes);
  // The sizes of the next round's probes, in rising order.
  std::vector<int> Probes() const;
  // Ends a round in which something was answered. `largest` may be smaller than all its probes.
  void Add(int largest);

  // 0: not known yet.
  int size() const { return size_; }
  // Whether the next round should follow at once.
  bool busy() const { return misses_ > 0 || range_.has_value(); }

 private:
  struct Range {
    int passes = 0;
    int fails = 0;
  };

  int Expected() const { return size_ == 0 ? ceiling_ : size_; }

  int ceiling_ = 0;
  int size_ = 0;
  int misses_ = 0;              // of the expected size, in a row
  std::optional<Range> range_;  // during a search
};

}  // namespace swarm::network_overlay
