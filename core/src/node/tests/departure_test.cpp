// Tests that leaving a cluster removes its data, except for a manager's log, and survives a power
// cut.
#include "node/departure.h"

#include <gtest/gtest.h>

#include "swarm/simulation.h"

namespace swarm::node {
namespace {

class DepartureTest : public testing::Test {
 protected:
  DepartureTest() {
    for (const char* folder : {"/state", "/state/certificates", "/state/raft"}) {
      EXPECT_TRUE(files().CreateDirectory(folder, 0700).ok());
    }
    for (const char* file :
         {"/state/certificates/swarm-node.key", "/state/raft/log", "/state/mine"}) {
      EXPECT_TRUE(WriteFileAtomically(files(), file, "x", 0600).ok());
    }
  }
  FileSystem& files() { return machine_.runtime().files(); }
  // Returns a fresh object, as a restarted process would have.
  Departure departure() { return {files(), "/state"}; }

  Simulation simulation_{4};
  Machine& machine_ = simulation_.AddMachine("m");
};

TEST_F(DepartureTest, RemovesClusterDataAndRemembersTheAddress) {
  EXPECT_EQ(*departure().Read(), std::nullopt);
  ASSERT_EQ(departure().Leave("h:4242"), Status::Ok());
  EXPECT_FALSE(files().Exists("/state/certificates"));
  EXPECT_FALSE(files().Exists("/state/raft"));
  EXPECT_TRUE(files().Exists("/state/mine"));
  machine_.Crash();
  EXPECT_EQ(*departure().Read(), "h:4242");
  ASSERT_EQ(departure().Forget(), Status::Ok());
  machine_.Crash();
  EXPECT_EQ(*departure().Read(), std::nullopt);
}

TEST_F(DepartureTest, RetainsTheLogWithItsKey) {
  EXPECT_EQ(departure().KeptLogs(), "");
  // The next start and the next join call Leave again, so it must be idempotent.
  for (int round = 0; round < 3; ++round) {
    ASSERT_EQ(departure().Leave(""), Status::Ok());
    machine_.Crash();
    for (const char* file : {"raft/log", "certificates/swarm-node.key", "former-cluster"})
      EXPECT_TRUE(files().Exists(departure().KeptLogs() + "/log-1/" + file)) << file;
  }
}

TEST_F(DepartureTest, KeepsTheRecordsOfTasksIfTheMembershipWasRemovedByHand) {
  ASSERT_TRUE(files().CreateDirectory("/state/worker", 0700).ok());
  for (const char* folder : {"/state/certificates", "/state/raft"})
    ASSERT_TRUE(files().RemoveAll(folder).ok());
  ASSERT_EQ(departure().Leave(""), Status::Ok());
  EXPECT_TRUE(files().Exists("/state/worker"));
}

TEST_F(DepartureTest, KeepsTheFilesOfClusterVolumesThatAreStillMounted) {
  for (const char* folder : {"/state/worker", "/state/worker/volumes"}) {
    ASSERT_TRUE(files().CreateDirectory(folder, 0700).ok());
    ASSERT_TRUE(WriteFileAtomically(files(), std::string(folder) + "/file", "x", 0600).ok());
  }
  ASSERT_EQ(departure().Leave("h:4242"), Status::Ok());
  EXPECT_FALSE(files().Exists("/state/worker/file"));
  EXPECT_TRUE(files().Exists("/state/worker/volumes/file"));
}

TEST_F(DepartureTest, FreesSpaceToLeaveOnAFullDisk) {
  ASSERT_TRUE(files().CreateDirectory("/state/worker", 0700).ok());
  for (const char* file : {"/state/worker/tasks", "/state/certificates/swarm-node.crt"})
    ASSERT_TRUE(WriteFileAtomically(files(), file, "x", 0600).ok());
  machine_.disk().SetCapacity(5);  // a byte for each file
  ASSERT_EQ(departure().Leave("h"), Status::Ok());
  EXPECT_TRUE(files().Exists("/state/replaced/log-1/certificates/swarm-node.key"));
  machine_.disk().SetCapacity(0);
  EXPECT_EQ(departure().Leave("h"), Status::Ok()) << "a repeated Leave needs no space";
}

TEST_F(DepartureTest, KeepsTheLogAndItsKeyIfTheDiskStaysFull) {
  machine_.disk().SetCapacity(0);
  EXPECT_TRUE(departure().Leave("").message().ends_with("to finish leaving the cluster"));
  machine_.disk().SetCapacity(100);
  ASSERT_EQ(departure().Leave(""), Status::Ok());
  for (const char* file : {"raft/log", "certificates/swarm-node.key"})
    EXPECT_TRUE(files().Exists(departure().KeptLogs() + "/log-1/" + file)) << file;
}

}  // namespace
}  // namespace swarm::node
