// Chooses how many runs a simulation makes, and with which seeds.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <optional>

namespace swarm::test {

inline std::optional<std::uint64_t> NumberFrom(const char* variable) {
  const char* text = std::getenv(variable);
  return text ? std::optional<std::uint64_t>(std::strtoull(text, nullptr, 10)) : std::nullopt;
}

// SWARM_SEED=17 makes one run with that seed, SWARM_RUNS=1000 makes 1000 runs, and SWARM_SOAK=1
// makes `soak` runs.
struct Seeds {
  Seeds(std::uint64_t usual, std::uint64_t soak) {
    const auto only = NumberFrom("SWARM_SEED");
    const auto runs = NumberFrom("SWARM_RUNS");
    first = only.value_or(1);
    count = only ? 1 : runs.value_or(std::getenv("SWARM_SOAK") ? soak : usual);
    all = !only && count >= usual;
  }
  std::uint64_t first;
  std::uint64_t count;
  bool all;  // whether there are enough runs for every kind of event to occur
};

}  // namespace swarm::test
