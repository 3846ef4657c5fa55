// Tests that three managers recover from random faults (recovery.h), with many seeds. SWARM_SEED=N
// replays one seed, SWARM_RUNS=N runs N seeds, and SWARM_SOAK=1 runs thousands.
#include <gtest/gtest.h>

#include <cstdlib>
#include <iostream>

#include "recovery.h"

namespace swarm::nodes {
namespace {

std::uint64_t FromEnvironment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text != nullptr && *text != '\0' ? std::strtoull(text, nullptr, 10) : otherwise;
}

#ifdef SWARM_SANITIZE
constexpr std::uint64_t kUsualRuns = 3;
#else
constexpr std::uint64_t kUsualRuns = 30;
#endif

TEST(NodesSimulationTest, EveryClusterRecoversWithoutAnOperator) {
  const std::uint64_t only = FromEnvironment("SWARM_SEED", 0);
  const std::uint64_t first = only != 0 ? only : 1;
  const std::uint64_t count =
      only != 0 ? 1 : FromEnvironment("SWARM_RUNS", std::getenv("SWARM_SOAK") ? 5000 : kUsualRuns);
  Counters total;
  for (std::uint64_t seed = first; seed < first + count; ++seed) {
    Recovery life(seed);
    EXPECT_EQ(life.Run(), "") << "replay with SWARM_SEED=" << seed;
    total.Add(life.counters());
  }
  for (const auto& [name, member] : Counters::kAll) {
    std::cout << name << ": " << total.*member << "\n";
    EXPECT_TRUE(count < 20 || total.*member > 0) << name << " never happened";
  }
}

// These seeds cover: a manager is promoted while its disk is full; a demoted manager's log comes
// back after a power cut, without its key; a manager becomes leader while its clock is wrong, and
// never signs certificates.
TEST(NodesSimulationTest, SeedsThatFoundFaults) {
  for (const std::uint64_t seed : {66, 532, 574, 4002}) EXPECT_EQ(Recovery(seed).Run(), "") << seed;
}

}  // namespace
}  // namespace swarm::nodes
