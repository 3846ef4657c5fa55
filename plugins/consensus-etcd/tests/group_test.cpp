// Cases that are specific to a log in etcd, in virtual time and on a real etcd.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <random>

#include "encryption.h"
#include "etcd_servers.h"
#include "group_rig.h"
#include "support/process.h"

namespace swarm::etcd {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;

class EtcdGroupTest : public testing::Test {
 protected:
  void UseSnapshots(std::uint64_t interval, std::uint64_t kept) {
    rig_.options.snapshot_interval = interval;
    rig_.options.entries_kept = kept;
    rig_.options.piece_bytes = 8 << 10;
  }
  Result<records::Group> OpenWith(const std::string& log_key) {
    records::SealedGroup sealed;
    EXPECT_TRUE(sealed.ParseFromString(rig_.Dump()[rig_.layout().group()]));
    return OpenGroup(sealed, {log_key});
  }
  Status UseLogKey(std::size_t at, const std::string& key) {
    std::optional<Status> done;
    rig_.member(at).UseLogKey(key, [&done](Status status) { done = std::move(status); });
    EXPECT_TRUE(rig_.RunUntil([&] { return done.has_value(); }));
    rig_[at].node.log_key = key;
    return done.value_or(Status(Code::kDeadlineExceeded, "no answer"));
  }
  void Load(const std::map<std::string, std::string>& content) {
    SharedEtcd().Load(rig_.options.prefix, content);
  }

  GroupRig rig_;
};

TEST_F(EtcdGroupTest, TheWatchDeliversEntriesOfAnySize) {
  rig_.Form(2);
  for (const std::size_t size : {std::size_t{0}, kMaxEntryBytes - 100, std::size_t{0}}) {
    rig_.Commit(1, size);
    // Virtual time stands still, so only the watch can deliver the entry, not the periodic sync.
    const auto arrived = [&] {
      rig_.Poll();
      return rig_[1].state->Names() == rig_.committed;
    };
    EXPECT_TRUE(test::Eventually(arrived, std::chrono::minutes(1)));
  }
}

TEST_F(EtcdGroupTest, ASilentOrCompactedWatchLosesNothing) {
  rig_.Form(2);
  rig_[1].bridge.silent_watches = true;
  rig_.Commit(3);
  EXPECT_TRUE(rig_.CatchesUp(1));

  rig_[1].bridge.silent_watches = false;
  rig_[1].bridge.before_watch = [] { SharedEtcd().Compact(); };
  ASSERT_TRUE(rig_.RunUntil([&] { return !rig_[1].bridge.before_watch; }));
  bool watches_again = false;
  rig_[1].bridge.before_watch = [&] { watches_again = true; };
  rig_.Commit(3);
  EXPECT_TRUE(rig_.CatchesUp(1));
  EXPECT_TRUE(watches_again);
}

TEST_F(EtcdGroupTest, AWriteWithoutAnAnswerIsCommittedOnce) {
  rig_.Form(2);
  int calls = 0;
  // Of three transactions, one loses its answer and one never arrives.
  rig_[0].bridge.on_txn = [&](Payload request) -> Result<Payload> {
    const Status lost(Code::kDeadlineExceeded, "lost by the test");
    if (++calls % 3 == 2) return lost;
    Result<Payload> reply = SharedEtcd().Call(kTxnMethod, std::move(request));
    if (calls % 3 == 1) return lost;
    return reply;
  };
  rig_.Commit(5);
  rig_.Commit(1, kMaxEntryBytes - 100);
  EXPECT_TRUE(rig_.CatchesUp(1));
  EXPECT_EQ(rig_[0].state->times_follower(), 0);
  rig_[0].bridge.on_txn = nullptr;
}

TEST_F(EtcdGroupTest, ALateWriteOfADeposedLeaderHasNoEffect) {
  rig_.Form(2);
  std::optional<Payload> held;
  rig_[0].bridge.on_txn = [&](Payload request) -> Result<Payload> {
    held = std::move(request);
    rig_.CutOff(0);
    return Status(Code::kDeadlineExceeded, "held by the test");
  };
  rig_.OpenEpoch(0);
  rig_.Propose(0);
  ASSERT_TRUE(rig_.RunUntil([&] { return held.has_value(); }));
  // Nobody has written since, so only the comparison of the leader key can refuse the held write.
  SharedEtcd().Revoke(rig_[0].bridge.last_lease);
  EXPECT_FALSE((*SharedEtcd().Call(kTxnMethod, *held)->As<api::TxnResponse>())->succeeded());
  rig_.Commit(2);
  rig_[0].bridge.on_txn = nullptr;
  rig_[0].bridge.cut_off = false;
  EXPECT_TRUE(rig_.CatchesUp(0));
}

TEST_F(EtcdGroupTest, AReadWaitsForAWriteThatAFollowerHasSeen) {
  rig_.Form(2);
  int calls = 0;
  rig_[0].bridge.on_txn = [&](Payload request) -> Result<Payload> {
    if (++calls == 1) {
      EXPECT_TRUE(SharedEtcd().Call(kTxnMethod, std::move(request)).ok());
    }
    return Status(Code::kDeadlineExceeded, "lost by the test");
  };
  rig_.OpenEpoch(0);
  rig_.committed.push_back(rig_.Propose(0));
  EXPECT_TRUE(rig_.CatchesUp(1));

  std::optional<Index> confirmed_at;
  rig_.member(0).ConfirmLeadership([&](const Status& status) {
    EXPECT_EQ(status, Status::Ok());
    confirmed_at = rig_.member(0).CommitIndex();
  });
  const int before = calls;
  EXPECT_TRUE(rig_.RunUntil([&] { return calls > before + 5; }));
  rig_[0].bridge.on_txn = nullptr;
  ASSERT_TRUE(rig_.RunUntil([&] { return confirmed_at.has_value(); }));
  EXPECT_EQ(confirmed_at, Index(1));
}

// The control API answers without a confirmation while the leader is the only member.
TEST_F(EtcdGroupTest, AJoiningMemberIsListedWhileItsAdmissionIsBeingWritten) {
  rig_.Form(1);
  rig_.Add();
  std::size_t members_at_write = 0;
  rig_[0].bridge.on_txn = [&](const Payload&) -> Result<Payload> {
    members_at_write = rig_.member(0).Members().size();
    return Status(Code::kPermissionDenied, "refused by the test");
  };
  EXPECT_THAT(rig_.Start(1).message(), HasSubstr("refused by the test"));
  rig_[0].bridge.on_txn = nullptr;
  EXPECT_EQ(members_at_write, 2U);
  EXPECT_EQ(rig_.member(0).Members().size(), 1U);
}

TEST_F(EtcdGroupTest, ALateWriteWithAFormerLeaseLeavesAManagerReachable) {
  rig_.Form(1);
  Bridge& bridge = rig_.Add().bridge;
  Payload held;
  std::int64_t former_lease = 0;
  bridge.on_txn = [&](Payload request) -> Result<Payload> {
    if (former_lease != 0) return SharedEtcd().Call(kTxnMethod, std::move(request));
    held = std::move(request);
    former_lease = bridge.last_lease;
    return Status(Code::kDeadlineExceeded, "held by the test");
  };
  EXPECT_EQ(rig_.Start(1), Status::Ok());
  const auto reachable = [&] { return rig_.member(0).Members().back().reachable; };
  EXPECT_TRUE(rig_.RunUntil(reachable));
  bridge.on_txn = nullptr;

  ASSERT_EQ(SharedEtcd().Call(kTxnMethod, held).status(), Status::Ok());
  SharedEtcd().Revoke(former_lease);
  ASSERT_EQ(rig_.Start(0), Status::Ok());
  EXPECT_TRUE(reachable());
}

TEST_F(EtcdGroupTest, AStopOrATransferHandsLeadershipOver) {
  rig_.Form(2);
  rig_.Commit(2);
  ASSERT_EQ(rig_.member(0).TransferLeadership(), Status::Ok());
  // Wait in real time: the watch notifies the other manager in real time, and virtual time would
  // run ahead of it.
  const auto taken_over = [&] {
    rig_.Poll();
    return rig_.Leader() == 1U;
  };
  ASSERT_TRUE(test::Eventually(taken_over, std::chrono::minutes(1)));
  rig_.Commit(2);
  const std::string leader = rig_.Dump()[rig_.layout().leader()];
  rig_.Stop(1);
  EXPECT_NE(rig_.Dump()[rig_.layout().leader()], leader);
  rig_.Commit(2);
  EXPECT_EQ(rig_.Leader(), 0U);
}

TEST_F(EtcdGroupTest, SpaceIsBoundedAndALateFollowerLoadsTheSnapshot) {
  UseSnapshots(20, 5);
  rig_.Form(2);
  rig_.Commit(3);
  ASSERT_TRUE(rig_.CatchesUp(1));
  rig_.CutOff(1);
  rig_.Commit(100, 10'000);
  // The bound allows for 25 entries of 10 kB, and one snapshot of all committed entries.
  const auto bounded = [&] {
    std::size_t bytes = 0;
    for (const auto& [key, value] : rig_.Dump()) bytes += value.size();
    return bytes < 1'300'000;
  };
  EXPECT_TRUE(rig_.RunUntil(bounded));
  rig_[1].bridge.cut_off = false;
  EXPECT_TRUE(rig_.CatchesUp(1));
  EXPECT_EQ(rig_[1].state->restores(), 1);
  for (const auto& [key, value] : rig_.Dump()) {
    EXPECT_EQ(value.find("confidential"), std::string::npos) << key;
    EXPECT_EQ(value.find("node-"), std::string::npos) << key;
  }
}

TEST_F(EtcdGroupTest, ANewLogKeyRevokesTheOldKeyEvenWhileAManagerIsDown) {
  rig_.Form(3);
  rig_.Commit(5);
  rig_.Stop(2);
  const std::string old_key = rig_[1].node.log_key;
  const auto old_data_keys = UnsealerFor(*OpenWith(old_key));
  ASSERT_EQ(UseLogKey(1, std::string(32, 'n')), Status::Ok());
  rig_.Commit(2);

  EXPECT_EQ(OpenWith(old_key).status().code(), Code::kUnauthenticated);
  for (const auto& [key, value] : rig_.Dump()) {
    records::Blob blob;
    const bool batch = key.starts_with(rig_.layout().log()) && blob.ParseFromString(value);
    EXPECT_FALSE(old_data_keys->Unseal(batch ? blob.data() : value).ok()) << key;
  }
  rig_.Stop(1);
  rig_.Stop(0);
  ASSERT_EQ(rig_.Start(2), Status::Ok());
  rig_.Commit(1);
  ASSERT_EQ(rig_.Start(1), Status::Ok());
  EXPECT_TRUE(rig_.CatchesUp(1));
}

TEST_F(EtcdGroupTest, ARemovedManagerCannotReadWhatFollows) {
  rig_.Form(2);
  rig_.Commit(2);
  rig_.Stop(1);
  const auto its_keys = UnsealerFor(*OpenWith(rig_[1].node.log_key));
  std::optional<Status> removed;
  rig_.member(0).RemoveMember(rig_.member(0).Members()[1].raft_id,
                              [&](Status status) { removed = std::move(status); });
  ASSERT_TRUE(rig_.RunUntil([&] { return removed == Status::Ok(); }));
  rig_.Commit(1);
  records::Blob blob;
  ASSERT_TRUE(blob.ParseFromString(rig_.Dump().at(rig_.layout().Batch(3))));
  EXPECT_FALSE(OpenBatch(*its_keys, blob.data()).ok());
  EXPECT_FALSE(OpenWith(rig_[1].node.log_key).ok());

  ASSERT_EQ(rig_.Start(1), Status::Ok());
  bool told = false;
  rig_.member(1).WatchRemoval([&] { told = true; });
  EXPECT_TRUE(rig_.RunUntil([&] { return told; }));
  ASSERT_EQ(rig_.Start(0), Status::Ok());
  EXPECT_TRUE(rig_.CatchesUp(0)) << "the entries with the former key stay readable";
}

TEST_F(EtcdGroupTest, AJoinerThatCannotBeReachedIsRefused) {
  rig_.Form(1);
  rig_.Add().node.advertise_address = "elsewhere:4242";
  EXPECT_THAT(rig_.Start(1).message(), HasSubstr("listen.advertise"));
  EXPECT_EQ(rig_.member(0).Members().size(), 1U);
}

TEST_F(EtcdGroupTest, AnotherClusterOrConsensusIsRefused) {
  rig_.Form(1);
  NodeInfo& node = rig_.Add().node;
  const std::string manager = std::exchange(node.join_address, "");
  node.cluster_id = "second";
  EXPECT_THAT(rig_.Start(1).message(), HasSubstr("holds another cluster (cluster)"));

  node.cluster_id = "cluster";
  VirtualDisk& disk = rig_[1].machine.disk();
  ASSERT_EQ(disk.CreateDirectory("/state/raft/wal-v3-encrypted", 0700), Status::Ok());
  EXPECT_THAT(rig_.Start(1).message(), HasSubstr("another consensus plugin"));
  node.join_address = manager;
  EXPECT_EQ(rig_.Start(1), Status::Ok());
  EXPECT_THAT(*disk.List("/state/raft"), testing::ElementsAre("etcd"));
}

TEST_F(EtcdGroupTest, LostDataIsRefused) {
  rig_.Form(1);
  rig_.Commit(3);
  auto content = rig_.Dump();
  Load({});
  ASSERT_TRUE(rig_.RunUntil([&] { return !rig_[0].fatal.ok(); }));
  EXPECT_THAT(rig_[0].fatal.message(), HasSubstr("does not hold this cluster's log"));
  EXPECT_THAT(rig_.Start(0).message(), HasSubstr("swarmd --restore"));
  EXPECT_THAT(rig_.Dump(), IsEmpty());

  content.erase(rig_.layout().Batch(2));
  Load(content);
  EXPECT_THAT(rig_.Start(0).message(), HasSubstr("entry 2 of the log is missing"));
}

TEST_F(EtcdGroupTest, AnOlderStateIsRefusedUntilOneManagerIsForced) {
  rig_.Form(2);
  rig_.Commit(3);
  const auto older = rig_.Dump();
  rig_.Commit(2);
  ASSERT_TRUE(rig_.CatchesUp(1));
  rig_.Stop(1);
  Load(older);
  rig_.committed.resize(3);
  ASSERT_TRUE(rig_.RunUntil([&] { return !rig_[0].fatal.ok(); }));
  EXPECT_THAT(rig_[0].fatal.message(), HasSubstr("older state"));
  EXPECT_THAT(rig_.Start(1).message(), HasSubstr("--force-new-cluster"));

  rig_[0].node.force_new_cluster = true;
  ASSERT_EQ(rig_.Start(0), Status::Ok());
  rig_.Commit(1);
  EXPECT_EQ(rig_.member(0).Members().size(), 1U);
  ASSERT_EQ(rig_.Start(1), Status::Ok());
  bool told = false;
  rig_.member(1).WatchRemoval([&] { told = true; });
  EXPECT_TRUE(rig_.RunUntil([&] { return told; }));
}

TEST_F(EtcdGroupTest, AManagerWithoutItsLocalFileCanBeForced) {
  rig_.Form(2);
  rig_.Commit(2);
  rig_.Stop(1);
  rig_.Stop(0);
  ASSERT_EQ(rig_[0].machine.disk().Rename("/state/raft/etcd", "/state/raft/etcd.damaged"),
            Status::Ok());
  rig_[0].node.force_new_cluster = true;
  ASSERT_EQ(rig_.Start(0), Status::Ok());
  EXPECT_TRUE(rig_.CatchesUp(0));
  EXPECT_EQ(rig_.member(0).Members().size(), 1U);
}

// This happens when a manager with an expired certificate finds the restored log of its cluster.
TEST_F(EtcdGroupTest, AManagerThatDoesNotKnowItsClusterIsNotToldToDeleteALog) {
  GroupRig::Manager& manager = rig_.Add();
  Context context(manager.machine.runtime(), manager.bridge, rig_.options, {}, Logger());
  State state;
  state.position.revision = 1;
  state.group.revision = 1;
  state.group.value.set_cluster_id("cluster");
  state.group.value.set_log_id("restored");
  const Status refusal = CheckState(context, state, {}, {}).status();
  context.StopLoops();
  EXPECT_THAT(refusal.message(), HasSubstr("this manager's log, but the log of cluster cluster"));
  EXPECT_THAT(refusal.message(), testing::Not(HasSubstr("etcdctl del")));
}

TEST_F(EtcdGroupTest, DamagedValuesAreRefusedOrHarmless) {
  UseSnapshots(4, 1);
  rig_.Form(1);
  rig_.Commit(6, 3000);
  rig_.Stop(0);
  const auto intact = rig_.Dump();
  std::mt19937 random(1);
  int refused = 0;
  for (int round = 0; round < 150; ++round) {
    auto content = intact;
    auto& [key, value] = *std::next(content.begin(), static_cast<int>(random() % content.size()));
    const std::size_t at = random() % value.size();
    value[at] = static_cast<char>(random());
    if (round % 4 == 0) value.resize(at);
    Load(content);
    if (!rig_.Start(0).ok()) {
      ++refused;
    } else if (!rig_.member(0).Members().empty()) {
      EXPECT_EQ(rig_[0].state->Names(), rig_.committed) << key << " at " << at;
    }
    rig_.Stop(0);
  }
  EXPECT_GT(refused, 50);
}

TEST_F(EtcdGroupTest, OnlyCreatingAClusterNeedsTheRightToCompact) {
  rig_.Add().bridge.may_compact = false;
  EXPECT_THAT(rig_.Start(0).message(), HasSubstr("set plugins.consensus.compact to false"));
  EXPECT_THAT(rig_.Dump(), IsEmpty());
  rig_.options.compact = false;
  ASSERT_EQ(rig_.Start(0), Status::Ok());

  rig_.options.compact = true;
  UseSnapshots(2, 1);
  ASSERT_EQ(rig_.Start(0), Status::Ok());
  rig_.Commit(5);
  rig_.Add().bridge.may_compact = false;
  ASSERT_EQ(rig_.Start(1), Status::Ok());
  EXPECT_TRUE(rig_.CatchesUp(1));
}

TEST(EtcdQuotaTest, AFullQuotaRefusesChangesUntilThereIsRoom) {
  const test::EtcdServers servers({.flags = {"--quota-backend-bytes=3000000"}});
  RealEtcd etcd(servers.urls()[0]);
  GroupRig rig(etcd);
  rig.Form(2);
  api::TxnRequest filler;
  AddPut(filler, "/other", std::string(100'000, 'x'));
  ASSERT_TRUE(test::Eventually([&] { return !etcd.Call(kTxnMethod, Payload::Of(filler)).ok(); },
                               std::chrono::minutes(1)));
  rig.OpenEpoch(0);
  rig.Propose(0);
  const conformance::RecordingState& state = *rig[0].state;
  ASSERT_TRUE(rig.RunUntil([&] { return !state.refusals().empty(); }));
  EXPECT_EQ(state.refusals()[0].why.code(), Code::kResourceExhausted);
  EXPECT_THAT(state.refusals()[0].why.message(), HasSubstr("etcdctl alarm disarm"));
  std::optional<Status> confirmed;
  rig.member(0).ConfirmLeadership([&](Status status) { confirmed = std::move(status); });
  EXPECT_TRUE(rig.RunUntil([&] { return confirmed == Status::Ok(); })) << "reads must still work";

  // Follow the steps in the error's hint.
  api::RangeRequest any;
  any.set_key("/other");
  const auto read =
      *etcd.Call("/etcdserverpb.KV/Range", Payload::Of(any))->As<api::RangeResponse>();
  EXPECT_EQ(servers.Ctl({"compact", "--physical", std::to_string(read->header().revision())}).code,
            0);
  EXPECT_EQ(servers.Ctl({"defrag", "--cluster"}).code, 0);
  EXPECT_EQ(servers.Ctl({"alarm", "disarm"}).code, 0);
  rig.Commit(3);
  EXPECT_TRUE(rig.CatchesUp(1));
}

TEST(EtcdCompactionTest, HistoryIsCompactedOnlyIfTheSettingSaysSo) {
  const test::EtcdServers servers;
  RealEtcd etcd(servers.urls()[0]);
  for (const bool compact : {false, true}) {
    GroupRig rig(etcd);
    rig.options.snapshot_interval = 5;
    rig.options.compact = compact;
    rig.Form(1);
    rig.Commit(5);
    ASSERT_TRUE(rig.RunUntil([&] { return rig[0].state->captures() == 1; }));
    // A second snapshot begins only after all steps of the first.
    rig.Commit(5);
    ASSERT_TRUE(rig.RunUntil([&] { return rig[0].state->captures() >= 2; }));
    EXPECT_EQ(servers.Ctl({"get", "--rev=2", "any"}).code != 0, compact);
  }
}

}  // namespace
}  // namespace swarm::etcd
