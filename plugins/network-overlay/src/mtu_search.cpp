#include "mtu_search.h"

#include <algorithm>
#include <set>

namespace swarm::network_overlay {
namespace {

// A round divides the range into this many parts, so four rounds find the exact size.
constexpr int kParts = 9;
constexpr int kMissesBeforeSearch = 2;

}  // namespace

void MtuSearch::SetCeiling(int bytes) {
  if (bytes == ceiling_) return;
  ceiling_ = bytes;
  size_ = std::min(size_, bytes);
  misses_ = 0;
  range_.reset();
}

std::vector<int> MtuSearch::Probes() const {
  // Every round probes the expected size too. If mere packet loss has started the search, the
  // answer to that probe ends the search.
  std::set<int> sizes = {Expected()};
  if (!range_) sizes.insert(std::min(Expected() + 1, ceiling_));
  for (int part = 1; range_ && part < kParts; ++part) {
    sizes.insert(range_->passes + std::max(1, (range_->fails - range_->passes) * part / kParts));
  }
  return {sizes.begin(), sizes.end()};
}

void MtuSearch::Add(int largest) {
  largest = std::min(largest, ceiling_);
  const int expected = Expected();
  if (range_ && largest < range_->fails) {
    const std::vector<int> probes = Probes();
    range_->passes = std::max(range_->passes, largest);
    const auto lost = std::ranges::upper_bound(probes, range_->passes);
    if (lost != probes.end()) range_->fails = std::min(range_->fails, *lost);
  } else if (largest > expected) {
    range_ = Range{largest, ceiling_ + 1};
  } else if (largest == expected) {
    range_ = Range{largest, largest + 1};
  } else if (range_ || ++misses_ >= kMissesBeforeSearch) {
    range_ = Range{largest, expected};
  }
  if (!range_ || range_->fails > range_->passes + 1) return;
  size_ = range_->passes;
  misses_ = 0;
  range_.reset();
}

}  // namespace swarm::network_overlay
