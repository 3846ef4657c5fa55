// A group of managers: joining, leaving, failing over, and what happens to those who were away.
#include <gtest/gtest.h>

#include "group_rig.h"
#include "swarm/rpc_typed.h"
#include "swarm/store_errors.h"
#include "swarmkit/v1/health.calls.h"
#include "swarmkit/v1/raft.calls.h"

namespace swarm::raft::testing {
namespace {

namespace pb = ::docker::swarmkit::v1;
using std::chrono_literals::operator""s;
using std::chrono_literals::operator""ms;
using std::chrono_literals::operator""us;

class RaftGroupTest : public ::testing::Test {
 protected:
  void Make(int members, GroupRig::Settings settings = GroupRig::Settings()) {
    rig_ = std::make_unique<GroupRig>(7, members, settings);
    ASSERT_TRUE(rig_->Form()) << rig_->Check();
  }
  void TearDown() override {
    if (rig_) {
      EXPECT_EQ(rig_->Check(), "");
    }
  }
  template <class Response, class Request>
  Result<std::shared_ptr<const Response>> Call(int from, int to,
                                               const UnaryMethod<Request, Response>& method,
                                               Request request) {
    std::optional<Result<std::shared_ptr<const Response>>> result;
    auto channel = rig_->network(from).Dial(GroupRig::Address(to), {});
    CallOptions options;
    options.timeout = 60s;
    CallUnary(**channel, method, options, std::move(request),
              [&result](auto reply) { result = std::move(reply); });
    rig_->RunUntil([&] { return result.has_value(); });
    if (!result) return Status(Code::kDeadlineExceeded, "no answer");
    return *std::move(result);
  }
  Status Leave(int from, int leader, RaftId id) {
    pb::LeaveRequest request;
    request.mutable_node()->set_raft_id(id.value());
    return Call(from, leader, pb::RaftMembership::kLeave, std::move(request)).status();
  }
  bool MembersAre(std::size_t count) {
    return rig_->RunUntil([&] {
      for (int at = 0; at < rig_->size(); ++at) {
        if (rig_->up(at) && rig_->raft(at).Members().size() != count) return false;
      }
      return true;
    });
  }

  std::unique_ptr<GroupRig> rig_;
};

// Pinned by SwarmKit: three managers list three members and agree on the leader; what the leader
// commits appears everywhere.
TEST_F(RaftGroupTest, ThreeManagersAgree) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  ASSERT_TRUE(rig_->Agree());
  const int leader = rig_->Leader();
  for (int at = 0; at < 3; ++at) {
    EXPECT_EQ(rig_->raft(at).Members().size(), 3u);
    EXPECT_EQ(rig_->raft(at).Leader().node_id, GroupRig::NodeId(leader));
    EXPECT_EQ(rig_->raft(at).Leader().self, at == leader);
    EXPECT_EQ(rig_->state(at).content().size(), 1u);
  }
}

// Pinned by SwarmKit: the leader stops, the other two elect one of themselves; it stays listed.
TEST_F(RaftGroupTest, TheOthersGoOnWithoutTheLeader) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  const int leader = rig_->Leader();
  const SteadyTime killed = rig_->simulation().Now();
  rig_->Crash(leader);
  ASSERT_TRUE(rig_->CommitOne());
  EXPECT_LT(rig_->simulation().Now() - killed, 5s);
  EXPECT_TRUE(MembersAre(3));
  rig_->Start(leader);
  ASSERT_TRUE(rig_->Agree());
  EXPECT_EQ(rig_->state(leader).content().size(), 2u);
}

// No election timeout passes in the whole test, so only the closed connections can be the cause.
TEST_F(RaftGroupTest, ALeaderThatEndsIsReplacedBeforeTheElectionTimeout) {
  for (const int members : {3, 5}) {
    Make(members, {.election_timeout = 10s});
    for (int round = 0; round < 10; ++round) {
      ASSERT_TRUE(rig_->CommitOne());
      ASSERT_TRUE(rig_->Agree());
      const int leader = rig_->Leader();
      // The followers' logs differ in some rounds.
      rig_->Propose(leader, round);
      rig_->simulation().RunFor(round * 200us);
      rig_->Crash(leader);
      ASSERT_TRUE(rig_->RunUntil([&] { return rig_->Leader() >= 0; }, 500ms)) << round;
      rig_->Start(leader);
    }
    EXPECT_EQ(rig_->Check(), "");
  }
}

TEST_F(RaftGroupTest, ProposalsThatComeDuringACommitShareTheNextSync) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  ASSERT_TRUE(rig_->Agree());
  rig_->net().SetDelay(2ms, 2ms);
  const int leader = rig_->Leader();
  const std::uint64_t before = rig_->acknowledged();
  const std::uint64_t syncs = rig_->machine(leader).disk().sync_count();
  for (int i = 0; i < 30; ++i) {
    rig_->Propose(leader, 1);
    rig_->simulation().RunFor(100us);
  }
  ASSERT_TRUE(rig_->RunUntil([&] { return rig_->acknowledged() == before + 30; }));
  // Each of the two batches syncs the log and its mark at most.
  EXPECT_LE(rig_->machine(leader).disk().sync_count() - syncs, 4u);
}

TEST_F(RaftGroupTest, ProposalsThatWaitForACommitAreNotLostInAHandOver) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  ASSERT_TRUE(rig_->Agree());
  rig_->net().SetDelay(2ms, 2ms);
  const int leader = rig_->Leader();
  const std::size_t before = rig_->state(leader).content().size();
  for (int i = 0; i < 2; ++i) {
    rig_->Propose(leader, 1);
    rig_->simulation().RunFor(100us);
  }
  ASSERT_TRUE(rig_->raft(leader).TransferLeadership().ok());
  ASSERT_TRUE(rig_->RunUntil([&] { return rig_->Leader() >= 0 && rig_->Leader() != leader; }));
  ASSERT_TRUE(rig_->Agree());
  EXPECT_EQ(rig_->state(leader).content().size(), before + 2);
}

TEST_F(RaftGroupTest, BrokenConnectionsDeposeNobody) {
  Make(3);
  const int leader = rig_->Leader();
  const int elections = rig_->elections();
  const int one = (leader + 1) % 3;
  const int other = (leader + 2) % 3;
  const auto reset = [&](int follower) {
    rig_->net().BreakConnections(rig_->machine(leader), GroupRig::NodeId(follower));
    rig_->net().BreakConnections(rig_->machine(follower), GroupRig::NodeId(leader));
  };
  reset(one);
  reset(other);
  rig_->simulation().RunFor(3s);
  // Now one follower's new connections are refused too.
  rig_->net().Partition(rig_->machine(leader), rig_->machine(one));
  reset(one);
  reset(other);
  EXPECT_TRUE(rig_->RunUntil([&] { return rig_->raft(one).Leader().node_id.empty(); }, 300ms));
  rig_->simulation().RunFor(5s);
  rig_->net().HealAll();
  ASSERT_TRUE(rig_->CommitOne());
  ASSERT_TRUE(rig_->Agree());
  EXPECT_EQ(rig_->Leader(), leader);
  EXPECT_EQ(rig_->elections(), elections);
}

// Without pre-vote, one follower's suspicion would cost the group its leader.
TEST_F(RaftGroupTest, ACompatibleGroupWaitsForTheElectionTimeout) {
  Make(3, {.ticks_given = {2}});
  ASSERT_TRUE(rig_->CommitOne());
  rig_->Crash(rig_->Leader());
  EXPECT_FALSE(rig_->RunUntil([&] { return rig_->Leader() >= 0; }, 5s));
  EXPECT_TRUE(rig_->CommitOne());
}

TEST_F(RaftGroupTest, LeadershipDoesNotGoToAMemberThatHasJustEnded) {
  for (const int step : {1, 2}) {
    Make(5);
    ASSERT_TRUE(rig_->CommitOne());
    ASSERT_TRUE(rig_->Agree());
    const int leader = rig_->Leader();
    rig_->Crash((leader + step) % 5);
    rig_->Crash((leader + step + 2) % 5);
    rig_->simulation().RunFor(150ms);
    EXPECT_EQ(rig_->raft(leader).TransferLeadership(), Status::Ok());
    EXPECT_TRUE(
        rig_->RunUntil([&] { return rig_->Leader() >= 0 && rig_->Leader() != leader; }, 500ms));
  }
}

TEST_F(RaftGroupTest, ALeaderTakesCallsAgainIfNobodyTakesOver) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  ASSERT_TRUE(rig_->Agree());
  const int leader = rig_->Leader();
  // Of equal members, the one with the lower id is chosen. It does not hear of that.
  const int one = (leader + 1) % 3;
  const int other = (leader + 2) % 3;
  rig_->simulation().RunFor(150ms);
  const int heir = rig_->IdOf(one) < rig_->IdOf(other) ? one : other;
  rig_->net().Partition(rig_->machine(leader), rig_->machine(heir));
  EXPECT_EQ(rig_->raft(leader).TransferLeadership(), Status::Ok());
  EXPECT_TRUE(rig_->RunUntil([&] { return !rig_->raft(leader).Leader().self; }, 10ms));
  EXPECT_TRUE(rig_->RunUntil([&] { return rig_->raft(leader).Leader().self; }, 2s));
  EXPECT_TRUE(rig_->CommitOne());
}

TEST_F(RaftGroupTest, AStoppedLeaderHandsOverWithoutAnElectionTimeout) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  const SteadyTime stopped = rig_->simulation().Now();
  rig_->Stop(rig_->Leader());
  ASSERT_TRUE(rig_->AwaitLeader());
  EXPECT_LT(rig_->simulation().Now() - stopped, 500ms);
}

// Pinned by SwarmKit: five with three stopped commit nothing; one comes back, and they do again.
TEST_F(RaftGroupTest, WithoutAMajorityNothingIsCommitted) {
  Make(5);
  ASSERT_TRUE(rig_->CommitOne());
  ASSERT_TRUE(rig_->Agree());
  const int leader = rig_->Leader();
  int crashed = 0;
  for (int at = 0; at < 5 && crashed < 3; ++at) {
    if (at == leader) continue;
    rig_->Crash(at);
    ++crashed;
  }
  const std::size_t before = rig_->history().size();
  rig_->Propose(leader, 3);
  rig_->RunUntil([] { return false; }, 20s);
  EXPECT_EQ(rig_->history().size(), before);
  EXPECT_EQ(rig_->Leader(), -1) << "who cannot reach a majority stops leading";
  EXPECT_GT(rig_->raft(leader).Leader().leaderless_ms, 1000);
  int unreachable = 0;
  for (const Member& member : rig_->raft(leader).Members()) unreachable += !member.reachable;
  EXPECT_EQ(unreachable, 3);
  for (int at = 0; at < 5; ++at) {
    if (!rig_->up(at)) {
      rig_->Start(at);
      break;
    }
  }
  EXPECT_TRUE(rig_->CommitOne());
}

// Pinned by SwarmKit: Leave of a follower through the leader; the list shrinks, values replicate.
TEST_F(RaftGroupTest, AFollowerLeaves) {
  Make(5);
  const int leader = rig_->Leader();
  const int gone = (leader + 1) % 5;
  EXPECT_EQ(Leave((leader + 2) % 5, leader, rig_->IdOf(gone)), Status::Ok());
  rig_->Crash(gone);
  EXPECT_TRUE(MembersAre(4));
  ASSERT_TRUE(rig_->CommitOne());
  EXPECT_TRUE(rig_->Agree());
}

// Pinned by SwarmKit: the leader itself leaves; the survivors elect another and list two.
TEST_F(RaftGroupTest, TheLeaderLeaves) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  const int leader = rig_->Leader();
  EXPECT_EQ(Leave((leader + 1) % 3, leader, rig_->IdOf(leader)), Status::Ok());
  rig_->Crash(leader);
  EXPECT_TRUE(MembersAre(2));
  EXPECT_TRUE(rig_->CommitOne());
}

// Pinned by SwarmKit: with one of three down the healthy follower cannot be removed, the dead one
// can; with two down nobody can.
TEST_F(RaftGroupTest, NobodyIsRemovedAtTheExpenseOfTheMajority) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  const int leader = rig_->Leader();
  const int dead = (leader + 1) % 3;
  const int healthy = (leader + 2) % 3;
  const RaftId dead_id = rig_->IdOf(dead);
  const RaftId healthy_id = rig_->IdOf(healthy);
  EXPECT_TRUE(rig_->raft(leader).CanRemoveMember(healthy_id));
  rig_->Crash(dead);
  ASSERT_TRUE(rig_->RunUntil([&] { return !rig_->raft(leader).CanRemoveMember(healthy_id); }));
  EXPECT_EQ(Leave(healthy, leader, healthy_id),
            Status(Code::kUnknown,
                   "raft: member cannot be removed, because removing it may result in loss of "
                   "quorum"));
  EXPECT_EQ(Leave(healthy, leader, dead_id), Status::Ok());
  EXPECT_TRUE(MembersAre(2));
}

TEST_F(RaftGroupTest, OnlyTheLeaderTakesJoinsAndLeaves) {
  Make(3);
  const int leader = rig_->Leader();
  const int follower = (leader + 1) % 3;
  const Status refused = Leave(leader, follower, rig_->IdOf(leader));
  EXPECT_EQ(refused, Status(Code::kUnknown, std::string(store_errors::kLostLeader)));
  pb::JoinRequest request;
  request.set_addr("m9:4242");
  const Status join = Call(leader, follower, pb::RaftMembership::kJoin, request).status();
  EXPECT_EQ(join, Status(Code::kFailedPrecondition, std::string(store_errors::kLostLeader)));
}

// Pinned by SwarmKit: the address has to answer; the list stays as it was.
TEST_F(RaftGroupTest, AJoinerThatCannotBeReachedIsRefused) {
  Make(3);
  const int leader = rig_->Leader();
  pb::JoinRequest request;
  request.set_addr("nowhere:4242");
  const Status join = Call((leader + 1) % 3, leader, pb::RaftMembership::kJoin, request).status();
  EXPECT_NE(join.message().find("could not connect to prospective new cluster member using its "
                                "advertised address"),
            std::string::npos)
      << join;
  request.set_addr("no-port");
  const Status invalid =
      Call((leader + 1) % 3, leader, pb::RaftMembership::kJoin, request).status();
  EXPECT_EQ(invalid,
            Status(Code::kInvalidArgument, "invalid address no-port in raft join request"));
  EXPECT_EQ(rig_->raft(leader).Members().size(), 3u);
}

TEST_F(RaftGroupTest, AJoinerWithoutRoomForItsLogDoesNotAskToJoin) {
  Make(3);
  const int at = (rig_->Leader() + 1) % 3;
  rig_->Stop(at);
  rig_->Wipe(at);
  rig_->machine(at).disk().SetCapacity(100 << 10);  // a segment fits, but little else
  rig_->Start(at, rig_->Leader());
  ASSERT_TRUE(rig_->RunUntil([&] { return rig_->Started(at); }));
  EXPECT_EQ(rig_->StartOutcome(at).code(), Code::kResourceExhausted) << rig_->StartOutcome(at);
}

// Pinned by SwarmKit: a second join of the same node gets the same id and adds nothing.
TEST_F(RaftGroupTest, JoiningAgainChangesNothing) {
  Make(3);
  const int leader = rig_->Leader();
  const int again = (leader + 1) % 3;
  pb::JoinRequest request;
  request.set_addr(GroupRig::Address(again));
  const auto join = Call(again, leader, pb::RaftMembership::kJoin, request);
  ASSERT_TRUE(join.ok()) << join.status();
  EXPECT_EQ(RaftId((*join)->raft_id()), rig_->IdOf(again));
  EXPECT_EQ((*join)->members_size(), 3);
}

// Pinned by SwarmKit: a member that is reached elsewhere now joins again, keeps its id, and
// everybody learns the new address, also who restarts later.
TEST_F(RaftGroupTest, AnAddressChangesByJoiningAgain) {
  Make(3);
  const int leader = rig_->Leader();
  const int moved = (leader + 1) % 3;
  const int other = (leader + 2) % 3;
  const RaftId id = rig_->IdOf(moved);
  auto router = std::make_shared<rpc::RouterImpl>();
  router->SetSelf({GroupRig::NodeId(moved), "cluster", {"swarm-manager"}});
  auto health = router->Register(pb::Health::kCheck.path,
                                 MakeUnaryHandler<pb::HealthCheckRequest>(
                                     [](const CallContextPtr&, const auto&, UnaryReply reply) {
                                       pb::HealthCheckResponse response;
                                       response.set_status(pb::HealthCheckResponse::SERVING);
                                       reply(::swarm::Payload::Of(std::move(response)));
                                     }));
  ASSERT_TRUE(health.ok());
  auto listening = rig_->net().Listen(rig_->machine(moved), "m9:4242", router);
  ASSERT_TRUE(listening.ok()) << listening.status();
  pb::JoinRequest request;
  request.set_addr("m9:4242");
  const auto join = Call(moved, leader, pb::RaftMembership::kJoin, request);
  ASSERT_TRUE(join.ok()) << join.status();
  EXPECT_EQ(RaftId((*join)->raft_id()), id);
  const auto knows = [&](int at) {
    for (const Member& member : rig_->raft(at).Members()) {
      if (member.raft_id == id) return member.address == "m9:4242";
    }
    return false;
  };
  for (int at : {leader, other}) EXPECT_TRUE(rig_->RunUntil([&] { return knows(at); })) << at;
  EXPECT_EQ(rig_->raft(leader).Members().size(), 3u);
  rig_->Crash(other);
  rig_->Start(other);
  EXPECT_TRUE(rig_->RunUntil([&] { return rig_->Started(other) && knows(other); }));
  EXPECT_EQ(rig_->raft(other).Members().size(), 3u);
}

TEST_F(RaftGroupTest, AddressesAreResolved) {
  Make(3);
  pb::ResolveAddressRequest request;
  request.set_raft_id(rig_->IdOf(1).value());
  const auto found = Call(0, 2, pb::Raft::kResolveAddress, request);
  ASSERT_TRUE(found.ok()) << found.status();
  EXPECT_EQ((*found)->addr(), GroupRig::Address(1));
  request.set_raft_id(0xabc);
  EXPECT_EQ(Call(0, 2, pb::Raft::kResolveAddress, request).status(),
            Status(Code::kNotFound, "member abc not found"));
}

// Pinned by SwarmKit: whoever does not know a peer's address asks another member for it. This one
// was away while those that lead now came.
TEST_F(RaftGroupTest, AMemberIsCaughtUpByALeaderThatItDoesNotKnow) {
  rig_ = std::make_unique<GroupRig>(7, 5);
  const auto join = [&](int at, int through) {
    rig_->Start(at, through);
    return rig_->RunUntil([&] { return rig_->Started(at); }) && rig_->StartOutcome(at).ok();
  };
  rig_->Start(0);
  ASSERT_TRUE(rig_->AwaitLeader());
  ASSERT_TRUE(join(1, 0));
  ASSERT_TRUE(join(2, 0));
  ASSERT_TRUE(rig_->CommitOne());
  ASSERT_TRUE(rig_->Agree());
  rig_->Crash(2);
  ASSERT_TRUE(rig_->AwaitLeader());
  ASSERT_TRUE(join(3, rig_->Leader()));
  ASSERT_TRUE(rig_->AwaitLeader());
  ASSERT_TRUE(join(4, rig_->Leader()));
  for (int moves = 0; rig_->Leader() < 3; ++moves) {
    ASSERT_LT(moves, 100);
    const int before = rig_->Leader();
    ASSERT_EQ(rig_->raft(before).TransferLeadership(), Status::Ok());
    ASSERT_TRUE(rig_->RunUntil([&] { return rig_->Leader() >= 0 && rig_->Leader() != before; }));
  }
  ASSERT_TRUE(rig_->CommitOne());
  rig_->Start(2);
  ASSERT_TRUE(rig_->Agree());
  EXPECT_EQ(rig_->raft(2).Members().size(), 5u);
}

// Callers of a follower are told who is missing, and whether waiting for a leader makes sense.
TEST_F(RaftGroupTest, FollowersKnowWhomTheyReach) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  const int leader = rig_->Leader();
  const int here = (leader + 1) % 3;
  const int other = (leader + 2) % 3;
  const auto reaches = [&](int whom) {
    for (const Member& member : rig_->raft(here).Members()) {
      if (member.node_id == GroupRig::NodeId(whom)) return member.reachable;
    }
    return false;
  };
  EXPECT_TRUE(rig_->RunUntil([&] { return reaches(other); }, 5s));
  rig_->Crash(leader);
  ASSERT_TRUE(rig_->RunUntil([&] { return rig_->raft(here).Leader().node_id.empty(); }));
  EXPECT_TRUE(reaches(other)) << "the one that can be elected, or elect";
  ASSERT_TRUE(rig_->AwaitLeader());
  rig_->Crash(other);
  EXPECT_TRUE(rig_->RunUntil([&] { return !reaches(other) && !reaches(leader); }, 10s));
  rig_->Start(other);
  EXPECT_TRUE(rig_->RunUntil([&] { return reaches(other); }, 10s));
}

TEST_F(RaftGroupTest, ARemovedMemberIsToldSoAndNobodyElse) {
  Make(3);
  const int leader = rig_->Leader();
  const int gone = (leader + 1) % 3;
  const RaftId gone_id = rig_->IdOf(gone);
  ASSERT_EQ(Leave(gone, leader, gone_id), Status::Ok());
  pb::ProcessRaftMessageRequest request;
  request.mutable_message()->set_type(raftpb::MsgHeartbeatResp);
  request.mutable_message()->set_from(gone_id.value());
  request.mutable_message()->set_to(rig_->IdOf(leader).value());
  request.mutable_message()->set_term(1);
  const auto send = [&] {
    return Call(gone, leader, pb::Raft::kProcessRaftMessage, request).status();
  };
  EXPECT_EQ(send(), Status(Code::kNotFound, "raft: member was removed from the cluster",
                           Cause::kMemberRemoved));
  request.mutable_message()->set_from(12345);
  EXPECT_EQ(send(), Status::Ok()) << "unknown is not removed";
}

TEST_F(RaftGroupTest, NobodySpeaksForAnotherNode) {
  Make(3);
  pb::ProcessRaftMessageRequest request;
  request.mutable_message()->set_type(raftpb::MsgHeartbeat);
  request.mutable_message()->set_from(rig_->IdOf(1).value());
  request.mutable_message()->set_to(rig_->IdOf(0).value());
  request.mutable_message()->set_term(99);
  EXPECT_EQ(Call(2, 0, pb::Raft::kProcessRaftMessage, request).status().code(),
            Code::kPermissionDenied);
  EXPECT_TRUE(rig_->CommitOne());
}

// Pinned by SwarmKit: one that was away for long gets a snapshot, and again works after a restart.
TEST_F(RaftGroupTest, ALongStoppedMemberCatchesUpWithASnapshot) {
  Make(3, {.snapshot_interval = 9});
  ASSERT_TRUE(rig_->CommitOne());
  const int away = (rig_->Leader() + 1) % 3;
  rig_->Crash(away);
  for (int i = 0; i < 40; ++i) ASSERT_TRUE(rig_->CommitOne());
  rig_->Start(away);
  ASSERT_TRUE(rig_->Agree());
  EXPECT_GE(rig_->state(away).restores(), 1);
  EXPECT_EQ(rig_->raft(away).Members().size(), 3u);
  rig_->Crash(away);
  rig_->Start(away);
  ASSERT_TRUE(rig_->Agree());
  ASSERT_TRUE(rig_->CommitOne());
  EXPECT_TRUE(rig_->Agree());
}

// The second member is needed for every commit, so no further entry can make a snapshot due.
TEST_F(RaftGroupTest, NewcomersGetASnapshotThatIsTakenForThem) {
  rig_ = std::make_unique<GroupRig>(1, 3, GroupRig::Settings{.snapshot_interval = 30});
  rig_->Start(0);
  for (int i = 0; i < 35; ++i) ASSERT_TRUE(rig_->CommitOne());
  for (const int newcomer : {1, 2}) {
    rig_->Start(newcomer, 0);
    ASSERT_TRUE(rig_->RunUntil([&] { return rig_->state(newcomer).restores() > 0; }));
    ASSERT_TRUE(rig_->CommitOne());
  }
  EXPECT_TRUE(rig_->Agree());
}

// Pinned by SwarmKit: `docker swarm update --snapshot-interval` is followed while the group runs.
TEST_F(RaftGroupTest, TheClusterObjectSaysWhenASnapshotIsDue) {
  Make(3, {.snapshot_interval = std::nullopt});
  ASSERT_TRUE(rig_->CommitOne());
  const auto away_for = [&](int commits) {
    const int away = (rig_->Leader() + 1) % 3;
    rig_->Crash(away);
    for (int i = 0; i < commits; ++i) ASSERT_TRUE(rig_->CommitOne());
    rig_->Start(away);
    ASSERT_TRUE(rig_->Agree());
  };
  away_for(30);
  EXPECT_EQ(rig_->restores(), 0) << "10000 entries are far away";
  pb::Cluster cluster;
  cluster.mutable_spec()->mutable_raft()->set_snapshot_interval(9);
  rig_->WriteCluster(rig_->Leader(), cluster);
  away_for(30);
  EXPECT_GE(rig_->restores(), 1);
}

// Pinned by SwarmKit: all restart at once; old data is there and new proposals work.
TEST_F(RaftGroupTest, AllRestart) {
  Make(3, {.snapshot_interval = 9});
  for (int i = 0; i < 15; ++i) ASSERT_TRUE(rig_->CommitOne());
  ASSERT_TRUE(rig_->Agree());
  for (int round = 0; round < 3; ++round) {
    for (int at = 0; at < 3; ++at) rig_->Crash(at);
    for (int at = 0; at < 3; ++at) rig_->Start(at);
    ASSERT_TRUE(rig_->CommitOne());
    ASSERT_TRUE(rig_->Agree());
  }
  EXPECT_EQ(rig_->state(0).content().size(), 18u);
}

TEST_F(RaftGroupTest, TheLeaderIsSureThatItLeads) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  const int leader = rig_->Leader();
  std::vector<Status> answers;
  for (int i = 0; i < 10; ++i) {
    rig_->raft(leader).ConfirmLeadership([&](Status status) { answers.push_back(status); });
  }
  EXPECT_TRUE(rig_->RunUntil([&] { return answers.size() == 10; }, 1s));
  for (const Status& answer : answers) EXPECT_EQ(answer, Status::Ok());
  std::optional<Status> follower;
  rig_->raft((leader + 1) % 3).ConfirmLeadership([&](Status status) { follower = status; });
  EXPECT_TRUE(rig_->RunUntil([&] { return follower.has_value(); }, 1s));
  EXPECT_EQ(follower->message(), std::string(store_errors::kLostLeader));
}

// It goes on for a while as if nothing had happened, and must not be asked what the group knows.
TEST_F(RaftGroupTest, ALeaderThatIsCutOffIsNotSureAnyMore) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  const int old = rig_->Leader();
  const auto cut = [&](int other) {
    rig_->net().Partition(rig_->machine(old), rig_->machine(other));
  };
  cut((old + 1) % 3);
  cut((old + 2) % 3);
  std::optional<Status> answer;
  rig_->raft(old).ConfirmLeadership([&](Status status) { answer = status; });
  EXPECT_FALSE(rig_->RunUntil([&] { return answer.has_value(); }, 500ms))
      << "it still leads, as far as it knows, and cannot say";
  EXPECT_TRUE(rig_->state(old).leads());
  EXPECT_TRUE(rig_->RunUntil([&] { return answer.has_value(); }, 10s));
  EXPECT_EQ(answer->message(), std::string(store_errors::kLostLeader));
  rig_->net().HealAll();
  EXPECT_TRUE(rig_->CommitOne());
}

// Its log is worthless then: whoever owns it has to know, also one that was away meanwhile.
TEST_F(RaftGroupTest, ARemovedMemberHearsThatItIsOne) {
  Make(5);
  const int leader = rig_->Leader();
  const int gone = (leader + 1) % 5;
  const int away = (leader + 2) % 5;
  int told = 0;
  rig_->raft(gone).WatchRemoval([&] { ++told; });
  rig_->raft(leader).WatchRemoval([&] { ADD_FAILURE() << "the leader stays"; });
  const RaftId away_id = rig_->IdOf(away);
  rig_->Crash(away);
  ASSERT_EQ(Leave(gone, leader, rig_->IdOf(gone)), Status::Ok());
  EXPECT_TRUE(rig_->RunUntil([&] { return told == 1; }, 30s));
  EXPECT_EQ(rig_->raft(gone).Leader().node_id, "");
  ASSERT_TRUE(rig_->RunUntil([&] { return rig_->raft(leader).CanRemoveMember(away_id); }));
  ASSERT_EQ(Leave((leader + 3) % 5, leader, away_id), Status::Ok());
  rig_->Start(away);
  ASSERT_TRUE(rig_->RunUntil([&] { return rig_->Started(away); }));
  rig_->raft(away).WatchRemoval([&] { ++told; });
  EXPECT_TRUE(rig_->RunUntil([&] { return told == 2; }, 30s));
  rig_->raft(away).WatchRemoval([&] { ++told; });
  EXPECT_TRUE(rig_->RunUntil([&] { return told == 3; }, 1s)) << "at once when it is known";
  rig_->Stop(away);
  rig_->Stop(gone);
}

// Its log is empty, so it knows no other member, and nobody who could tell it sends it anything.
TEST_F(RaftGroupTest, AMemberRemovedBeforeItsFirstEntryAsksAndHearsOfIt) {
  Make(3);
  const int leader = rig_->Leader();
  const int gone = (leader + 1) % 3;
  const int other = (leader + 2) % 3;
  ASSERT_EQ(Leave(gone, leader, rig_->IdOf(gone)), Status::Ok());
  rig_->Stop(gone);
  rig_->Wipe(gone);
  rig_->Start(gone, leader);
  ASSERT_TRUE(rig_->RunUntil([&] { return rig_->Started(gone); }));
  for (int at : {leader, other}) rig_->net().Partition(rig_->machine(gone), rig_->machine(at));
  ASSERT_EQ(rig_->state(gone).last_index(), Index()) << "something reached it already";
  ASSERT_EQ(Leave(other, leader, rig_->IdOf(gone)), Status::Ok());
  rig_->net().HealAll();
  bool told = false;
  rig_->raft(gone).WatchRemoval([&] { told = true; });
  EXPECT_TRUE(rig_->RunUntil([&] { return told; }, 30s));
  rig_->Stop(gone);
}

// A node that was replaced while it was down: the managers refuse everything from it, also raft's
// own messages. It must not look like a group whose majority is away.
TEST_F(RaftGroupTest, AManagerOfARemovedNodeHearsOfIt) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  const int leader = rig_->Leader();
  const int away = (leader + 1) % 3;
  const int other = (leader + 2) % 3;
  rig_->Crash(away);
  for (int at : {leader, other}) {
    rig_->router(at).SetBlacklist(
        [node = GroupRig::NodeId(away)](std::string_view id) { return id == node; });
  }
  rig_->Start(away);
  ASSERT_TRUE(rig_->RunUntil([&] { return rig_->Started(away); }));
  bool told = false;
  rig_->raft(away).WatchRemoval([&] { told = true; });
  EXPECT_TRUE(rig_->RunUntil([&] { return told; }, 20s));
  rig_->Stop(away);
}

// Pinned by SwarmKit: a leader whose store hangs in one change gives leadership away.
TEST_F(RaftGroupTest, ALeaderWithAStuckStoreGivesLeadershipAway) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  const int before = rig_->Leader();
  rig_->state(before).SetBusyMs(29'000);
  EXPECT_FALSE(rig_->RunUntil([&] { return rig_->Leader() != before; }, 20s));
  rig_->state(before).SetBusyMs(31'000);
  EXPECT_TRUE(rig_->RunUntil([&] { return rig_->Leader() >= 0 && rig_->Leader() != before; }, 5s));
  EXPECT_TRUE(rig_->CommitOne());
}

// Pinned by SwarmKit: a new key is in use at once, and the old one is done with after a snapshot.
TEST_F(RaftGroupTest, TheLogTakesANewKeyWhileItIsInUse) {
  Make(3);
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(rig_->CommitOne());
  for (int at = 0; at < 3; ++at) {
    int done = 0;
    const std::string key(32, static_cast<char>('a' + at));
    rig_->raft(at).UseLogKey(key, [&](Status status) { done += status.ok() ? 1 : 100; });
    // Until something is written, a snapshot may have nothing to cover.
    for (int i = 0; i < 3; ++i) ASSERT_TRUE(rig_->CommitOne());
    ASSERT_TRUE(rig_->RunUntil([&] { return done == 1; }));
    rig_->raft(at).UseLogKey(key, [&](Status status) { done += status.ok() ? 1 : 100; });
    ASSERT_TRUE(rig_->RunUntil([&] { return done == 2; })) << "it is in use already";
    rig_->SetKey(at, key);
  }
  for (int at = 0; at < 3; ++at) rig_->Crash(at);
  for (int at = 0; at < 3; ++at) rig_->Start(at);
  ASSERT_TRUE(rig_->CommitOne());
  EXPECT_TRUE(rig_->Agree());
  EXPECT_EQ(rig_->state(0).content().size(), 15u);
}

// Pinned by SwarmKit: one of three goes on alone with what was committed; two new ones join it.
// Also after a removal and a snapshot.
TEST_F(RaftGroupTest, OneGoesOnByForce) {
  Make(5, {.snapshot_interval = 9});
  for (int i = 0; i < 12; ++i) ASSERT_TRUE(rig_->CommitOne());
  const int removed = (rig_->Leader() + 1) % 5;
  ASSERT_EQ(Leave((rig_->Leader() + 2) % 5, rig_->Leader(), rig_->IdOf(removed)), Status::Ok());
  rig_->Crash(removed);
  ASSERT_TRUE(rig_->CommitOne());
  ASSERT_TRUE(rig_->Agree());
  const int alone = rig_->Leader();
  for (int at = 0; at < 5; ++at) {
    if (at != removed) rig_->Crash(at);
  }
  rig_->Start(alone, -1, true);
  ASSERT_TRUE(rig_->RunUntil([&] { return rig_->Leader() == alone; }));
  EXPECT_EQ(rig_->raft(alone).Members().size(), 1u);
  EXPECT_EQ(rig_->state(alone).Names().size(), 13u);
  ASSERT_TRUE(rig_->CommitOne());
  // It is a group of one from now on, without force.
  rig_->Crash(alone);
  rig_->Start(alone);
  ASSERT_TRUE(rig_->RunUntil([&] { return rig_->Leader() == alone; }));
  for (int at : {(alone + 1) % 5, (alone + 2) % 5}) {
    ASSERT_TRUE(rig_->machine(at).disk().RemoveAll("/state/raft").ok());
    rig_->Start(at, alone);
    ASSERT_TRUE(rig_->RunUntil([&] { return rig_->Started(at); }));
    ASSERT_EQ(rig_->StartOutcome(at), Status::Ok());
  }
  EXPECT_TRUE(MembersAre(3));
  ASSERT_TRUE(rig_->CommitOne());
  EXPECT_TRUE(rig_->Agree());
  EXPECT_EQ(rig_->state((alone + 1) % 5).Names().size(), 15u);
}

TEST_F(RaftGroupTest, LeadershipMovesWhenAsked) {
  Make(3);
  ASSERT_TRUE(rig_->CommitOne());
  const int before = rig_->Leader();
  EXPECT_EQ(rig_->raft(before).TransferLeadership(), Status::Ok());
  EXPECT_TRUE(rig_->RunUntil([&] { return rig_->Leader() >= 0 && rig_->Leader() != before; }, 2s));
  EXPECT_TRUE(rig_->CommitOne());
  EXPECT_TRUE(rig_->Agree());
}

// Pinned by SwarmKit: frames of one stream are pieces of one snapshot, or the stream is refused.
TEST_F(RaftGroupTest, MalformedStreamsAreRefused) {
  Make(3);
  using Frames = std::vector<pb::StreamRaftMessageRequest>;
  const auto send = [&](const Frames& frames) {
    auto channel = rig_->network(1).Dial(GroupRig::Address(0), {});
    auto stream = (*channel)->Open(pb::Raft::kStreamRaftMessage.path, {});
    std::optional<Status> outcome;
    stream->Read([&outcome](auto reply) { outcome = reply.ok() ? Status::Ok() : reply.status(); });
    for (const auto& frame : frames) stream->Send(::swarm::Payload::Of(frame), [](bool) {});
    stream->CloseSend();
    rig_->RunUntil([&] { return outcome.has_value(); });
    return outcome.value_or(Status(Code::kDeadlineExceeded, "no answer"));
  };
  const auto frame = [&](raftpb::MessageType type, std::uint64_t index) {
    pb::StreamRaftMessageRequest request;
    request.mutable_message()->set_type(type);
    request.mutable_message()->set_from(rig_->IdOf(1).value());
    request.mutable_message()->set_to(rig_->IdOf(0).value());
    request.mutable_message()->set_index(index);
    return request;
  };
  EXPECT_EQ(send({}).code(), Code::kInvalidArgument);
  EXPECT_EQ(send({pb::StreamRaftMessageRequest()}).code(), Code::kInvalidArgument);
  EXPECT_EQ(send({frame(raftpb::MsgSnap, 1), frame(raftpb::MsgSnap, 2)}),
            Status(Code::kInvalidArgument,
                   "Raft message chunk with index 2 is different from the previously received raft "
                   "message index 1"));
  EXPECT_EQ(send({frame(raftpb::MsgApp, 1), frame(raftpb::MsgApp, 1)}),
            Status(Code::kInvalidArgument, "Raft message chunk is not of type 7"));
  EXPECT_EQ(send({frame(raftpb::MsgSnap, 0)}).code(), Code::kInvalidArgument)
      << "one without a state would replace everything by nothing";
  EXPECT_EQ(send({frame(raftpb::MsgReadIndex, 0)}), Status::Ok()) << "ignored";
  EXPECT_TRUE(rig_->CommitOne());
  EXPECT_TRUE(rig_->Agree());
}

}  // namespace
}  // namespace swarm::raft::testing
