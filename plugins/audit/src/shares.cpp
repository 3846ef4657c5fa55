#include "shares.h"

#include <algorithm>

namespace swarm::audit {
namespace {

// Returns the most bytes that one caller may keep. Space that small callers leave unused goes to
// the others.
std::uint64_t LargestShare(const BytesByCaller& totals, std::uint64_t room) {
  std::vector<std::uint64_t> sizes;
  sizes.reserve(totals.size());
  for (const auto& [caller, bytes] : totals) sizes.push_back(bytes);
  std::ranges::sort(sizes);
  std::uint64_t left = room;
  for (std::size_t i = 0; i < sizes.size(); ++i) {
    const std::uint64_t share = left / (sizes.size() - i);
    if (sizes[i] > share) return share;
    left -= sizes[i];
  }
  return room;
}

}  // namespace

std::string ShareOf(std::string_view user_kind, std::string_view user) {
  std::string out(user_kind);
  if (user_kind != "node" && user_kind != "task") out.append(":").append(user);
  return out;
}

std::vector<BytesByCaller> PlanRemoval(const std::vector<BytesByCaller>& files,
                                       std::uint64_t room) {
  BytesByCaller totals;
  for (const BytesByCaller& file : files) {
    for (const auto& [caller, bytes] : file) totals[caller] += bytes;
  }
  const std::uint64_t share = LargestShare(totals, room);
  std::vector<BytesByCaller> plan;
  plan.reserve(files.size());
  for (const BytesByCaller& file : files) {
    BytesByCaller& removed = plan.emplace_back();
    for (const auto& [caller, bytes] : file) {
      std::uint64_t& total = totals[caller];
      if (total <= share) continue;
      // If only a little of the caller's data would remain in this file, remove that too, so that a
      // file is seldom rewritten twice.
      const std::uint64_t excess = total - share;
      removed[caller] = bytes <= excess + share / 4 ? bytes : excess;
      total -= removed[caller];
    }
  }
  return plan;
}

}  // namespace swarm::audit
