// Tests how a manager opens the state folder that it finds.
#include "consensus/opening.h"

#include <gmock/gmock.h>

#include "etcd/raftpb.pb.h"
#include "swarm/simulation.h"

namespace swarm::consensus {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class OpeningTest : public testing::Test {
 protected:
  OpeningTest() {
    options_.storage.directory = "/state/raft";
    options_.storage.key = "key";
    options_.storage.segment_bytes = 16 << 10;
    options_.node_id = "node-1";
    EXPECT_EQ(disk().CreateDirectory("/state", 0700), Status::Ok());
  }

  VirtualDisk& disk() { return machine_.disk(); }
  // A log as SwarmKit's first versions wrote it.
  void PutUnencryptedLog(const std::string& folder) {
    ASSERT_EQ(disk().CreateDirectory(folder, 0700), Status::Ok());
    const std::string path = folder + "/0000000000000000-0000000000000000.wal";
    ASSERT_EQ(WriteFileAtomically(disk(), path, "old", 0600), Status::Ok());
  }
  Result<OpenedMember> Open() { return OpenMember(machine_.runtime(), options_, Logger()); }

  Simulation simulation_{1};
  Machine& machine_ = simulation_.AddMachine("m");
  Options options_;
};

TEST_F(OpeningTest, WithoutALogASingleMemberGroupIsCreated) {
  const Result<OpenedMember> opened = Open();
  ASSERT_TRUE(opened.ok()) << opened.status();
  EXPECT_EQ(opened->last, Index(1));
  EXPECT_TRUE(opened->alone());
}

// A Docker Engine that exits right after it has joined leaves a log with nothing but its metadata.
// The group has already admitted it.
TEST_F(OpeningTest, AManagerWithAnEmptyLogAndAJoinAddressWaitsForItsGroup) {
  docker::swarmkit::v1::RaftMember self;
  self.set_raft_id(7);
  ASSERT_EQ(wal::CreateStorage(disk(), options_.storage, self.SerializeAsString()), Status::Ok());
  options_.join_address = "m2:4242";
  {
    const Result<OpenedMember> opened = Open();
    ASSERT_TRUE(opened.ok()) << opened.status();
    EXPECT_EQ(opened->self.raft_id(), 7U);
    EXPECT_EQ(opened->last, Index());
    EXPECT_EQ(opened->term, Term());
    EXPECT_THAT(opened->membership.voters, IsEmpty());
  }
  options_.join_address = "";
  const Result<OpenedMember> opened = Open();
  ASSERT_TRUE(opened.ok()) << opened.status();
  EXPECT_THAT(opened->membership.voters, ElementsAre(7U))
      << "without a join address, it creates a group";
}

TEST_F(OpeningTest, AnUnencryptedLogIsRefusedAndNamed) {
  for (const std::string name : {"wal-v3", "wal"}) {
    const std::string folder = "/state/raft/" + name;
    PutUnencryptedLog(folder);
    const Status refused = Open().status();
    EXPECT_EQ(refused.code(), Code::kFailedPrecondition);
    EXPECT_THAT(refused.message(), HasSubstr("the log in " + folder + " was written by"));
    EXPECT_THAT(refused.message(), HasSubstr("start a Docker Engine"));
    EXPECT_FALSE(wal::StorageExists(disk(), options_.storage)) << "no new log was created";
    ASSERT_EQ(disk().RemoveAll(folder), Status::Ok());
  }
  EXPECT_TRUE(Open().ok());
}

// The engine that made the encrypted copy leaves the unencrypted log in place.
TEST_F(OpeningTest, AnUnencryptedLogDoesNotMatterBesideTheEncryptedOne) {
  ASSERT_TRUE(Open().ok());
  PutUnencryptedLog("/state/raft/wal-v3");
  const Result<OpenedMember> opened = Open();
  ASSERT_TRUE(opened.ok()) << opened.status();
  EXPECT_EQ(opened->last, Index(1));
}

TEST(GroupMembershipTest, UpdatingARemovedMemberDoesNotMakeItAVoter) {
  Membership group;
  raftpb::ConfChange change;
  change.set_node_id(7);
  for (const auto type :
       {raftpb::ConfChangeAddNode, raftpb::ConfChangeRemoveNode, raftpb::ConfChangeUpdateNode}) {
    change.set_type(type);
    ASSERT_EQ(
        group.Apply({Term(1), Index(1), wal::EntryType::kConfChange, change.SerializeAsString()}),
        Status::Ok());
  }
  EXPECT_THAT(SplitSnapshot(SnapshotHead(group, 0))->membership.voters, IsEmpty());
}

}  // namespace
}  // namespace swarm::consensus
