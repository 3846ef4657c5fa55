// A *patched* snapshot is one whose sender has replaced the list of voters by a later list.
#include <gtest/gtest.h>

#include "core_fixture.h"

namespace swarm::raft::testing {
namespace {

// The snapshot was taken by {1, 2, 3}. Then 4 and 5 were added, and so on, until the group was
// {1, 6, 7} at entry 30.
void SendPatched(Peer& peer, const std::vector<RaftId>& listed = Ids({1, 2, 3})) {
  peer.Hear({.type = MessageType::kSnapshot,
             .from = RaftId(7),
             .term = Term(2),
             .snapshot = std::make_shared<const Snapshot>(Snapshot{
                 {Index(10), Term(2)}, {.voters = Ids({1, 6, 7})}, MakePayload("s"), listed})});
}

void SendChange(Peer& peer, ConfChangeType type, std::uint64_t member, Index commit = Index(30)) {
  const Index last = peer.raft->log().LastIndex();
  const ConfChange change{.type = type, .member = RaftId(member)};
  peer.Hear(
      {.type = MessageType::kAppend,
       .from = RaftId(7),
       .term = Term(2),
       .log_term = Term(2),
       .index = last,
       .commit = commit,
       .entries = {{Term(2), last + 1, EntryType::kConfChange, MakePayload(Encode(change))}}});
}

bool CampaignsWhenAsked(Peer& peer) {
  peer.raft->Campaign();
  return !Only(MessageType::kVote, peer.Work()).empty();
}

TEST(PatchedSnapshotTest, RemovedMembersElectTheReceiverOnlyIfItTrustsThePatchedList) {
  for (const Fault fault : {Fault::kNone, Fault::kTrustsPatchedSnapshots}) {
    Peer::Setup setup;
    setup.options.variant = Variant::With(fault);
    Peer peer(setup);
    SendPatched(peer);
    for (const std::uint64_t added : {4U, 5U}) SendChange(peer, ConfChangeType::kAddVoter, added);
    CampaignsWhenAsked(peer);
    for (const RaftId voter : Ids({4, 5}))
      peer.Hear({.type = MessageType::kVoteResponse, .from = voter, .term = Term(3)});
    EXPECT_EQ(peer.raft->role() == Role::kLeader, fault != Fault::kNone);
  }
}

TEST(PatchedSnapshotTest, TheReceiverVotesWhileItCatchesUp) {
  Peer peer;
  SendPatched(peer);
  EXPECT_EQ(peer.raft->configuration().ToState().voters, Ids({1, 2, 3}));
  peer.Tick(100);
  const std::vector<Message> said = peer.Hear({.type = MessageType::kVote,
                                               .from = RaftId(6),
                                               .term = Term(3),
                                               .log_term = Term(2),
                                               .index = Index(30)});
  ASSERT_EQ(said.size(), 1U);
  EXPECT_FALSE(said[0].reject);
}

TEST(PatchedSnapshotTest, TheReceiverCampaignsOnceItReachesTheLeadersCommitIndex) {
  Peer peer;
  SendPatched(peer);
  SendChange(peer, ConfChangeType::kAddVoter, 4, Index(12));
  EXPECT_FALSE(CampaignsWhenAsked(peer));
  SendChange(peer, ConfChangeType::kAddVoter, 5);
  EXPECT_TRUE(CampaignsWhenAsked(peer));
}

TEST(PatchedSnapshotTest, TheReceiverCampaignsOnceItsVotersMatchThePatchedList) {
  Peer peer;
  SendPatched(peer, Ids({1, 2, 6, 7}));
  EXPECT_FALSE(CampaignsWhenAsked(peer));
  SendChange(peer, ConfChangeType::kRemove, 2);
  EXPECT_TRUE(CampaignsWhenAsked(peer));
}

}  // namespace
}  // namespace swarm::raft::testing
