// Finds the size of the largest packet that reaches one node, and follows changes of that size. The
// search needs no ICMP from routers, only which probes are answered.
#pragma once

#include <optional>
#include <vector>

namespace swarm::network_overlay {

class MtuSearch {
 public:
  // Sets the upper bound of the search. Call this before the first round.
  void SetCeiling(int bytes);
  // Returns the sizes of the next round's probes, in ascending order.
  std::vector<int> Probes() const;
  // Ends a round in which some packet was answered. `largest` is the size of the largest answered
  // packet, and may be smaller than all of the probes.
  void Add(int largest);

  // Returns 0 while the size is unknown.
  int size() const { return size_; }
  // Whether the next round should follow at once.
  bool busy() const { return misses_ > 0 || range_.has_value(); }

 private:
  struct Range {
    int passes = 0;  // the largest size known to arrive
    int fails = 0;   // the smallest size known to be lost
  };

  int Expected() const { return size_ == 0 ? ceiling_ : size_; }

  int ceiling_ = 0;
  int size_ = 0;
  int misses_ = 0;              // consecutive losses of probes of the expected size
  std::optional<Range> range_;  // set during a search
};

}  // namespace swarm::network_overlay
