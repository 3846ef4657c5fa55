// Tests that --force-new-cluster acts only once.
#include "node/forced_start.h"

#include <gtest/gtest.h>

#include "swarm/simulation.h"

namespace swarm::node {
namespace {

class ForcedStartTest : public testing::Test {
 protected:
  ForcedStartTest() { EXPECT_TRUE(files().CreateDirectory("/state", 0700).ok()); }
  FileSystem& files() { return machine_.runtime().files(); }
  // Simulates a start of the node, and returns whether it forces a new cluster.
  bool Start(bool asked, bool succeeds = true) {
    ForcedStart start(files(), "/state", asked, Logger());
    const bool wanted = start.wanted();
    if (succeeds) start.Done();
    return wanted;
  }

  Simulation simulation_{4};
  Machine& machine_ = simulation_.AddMachine("m");
};

TEST_F(ForcedStartTest, AnOptionThatStaysSetActsOnlyOnce) {
  EXPECT_TRUE(Start(true));
  EXPECT_FALSE(Start(true));
  machine_.Crash();
  EXPECT_FALSE(Start(true));
}

TEST_F(ForcedStartTest, AFailedStartDoesNotUseUpTheOption) {
  EXPECT_TRUE(Start(true, false));
  EXPECT_TRUE(Start(true));
}

TEST_F(ForcedStartTest, AStartWithoutTheOptionRearmsIt) {
  EXPECT_TRUE(Start(true));
  EXPECT_FALSE(Start(false));
  EXPECT_TRUE(Start(true));
}

// The node's warning tells the operator to remove this file.
TEST_F(ForcedStartTest, RemovingTheMarkerFileRearmsTheOption) {
  EXPECT_TRUE(Start(true));
  ASSERT_TRUE(files().Remove("/state/forced-new-cluster").ok());
  EXPECT_TRUE(Start(true));
}

}  // namespace
}  // namespace swarm::node
