// The simulation is for tests. No file that a node loads contains it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdio>
#include <filesystem>
#include <memory>
#include <string>

#include "base/fd.h"
#include "swarm/simulation.h"

namespace swarm {
namespace {

using testing::HasSubstr;
using testing::Not;

// Returns a line for each of the files, and for each of our libraries that they load. `files` is
// expanded by the shell.
std::string Inspect(const std::string& files) {
  const std::string command =
      "set -- " + files +
      "; { printf '%s\\n' \"$@\"; ldd \"$@\" | sed -n 's/.*libswarm_.* => \\(.*\\) (0x.*/\\1/p'; } "
      "|"
      " sort -u | while read -r file; do"
      "  if grep -q '_ZN5swarm10[S]imulation' \"$file\"; then echo \"$file: with the simulation\";"
      "  elif grep -q N5swarm \"$file\"; then echo \"$file: without\"; fi; done";
  const std::unique_ptr<FILE, int (*)(FILE*)> pipe(popen(command.c_str(), "r"), &pclose);
  return pipe ? base::ReadAll(fileno(pipe.get())) : "";
}

TEST(SimulationLibraryTest, NeitherSwarmdNorAPluginContainsTheSimulation) {
  const std::string found =
      Inspect(R"("$SWARM_BUILD_DIR"/bin/swarmd "$SWARM_BUILD_DIR"/plugins/*.so)");
  EXPECT_THAT(found, HasSubstr("/swarmd: without"));
  EXPECT_THAT(found, HasSubstr("/libswarm_core.so.0: without"));
  EXPECT_THAT(found, HasSubstr("/libswarm_raft.so: without"));
  EXPECT_THAT(found, Not(HasSubstr("with the simulation")));
}

// This program links only swarm::core explicitly.
TEST(SimulationLibraryTest, ATestThatUsesTheSimulationLinksIt) {
  Simulation simulation(1);
  EXPECT_FALSE(simulation.Step());
  const std::string self = std::filesystem::canonical("/proc/self/exe");
  EXPECT_THAT(Inspect("'" + self + "'"), HasSubstr(self + ": with the simulation"));
}

}  // namespace
}  // namespace swarm
