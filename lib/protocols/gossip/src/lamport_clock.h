// Orders the events of a cluster without a common time: whoever has seen an event counts on from
// it.
#pragma once

#include <algorithm>
#include <cstdint>

namespace swarm::gossip {

class LamportClock {
 public:
  // No cluster counts so far. What claims more would break the clocks of all.
  static constexpr std::uint64_t kLimit = std::uint64_t{1} << 60;

  std::uint64_t now() const { return now_; }
  std::uint64_t Next() { return ++now_; }
  void See(std::uint64_t time) { now_ = std::max(now_, time + 1); }

 private:
  std::uint64_t now_ = 0;
};

}  // namespace swarm::gossip
