// The log of one member on a disk that loses its power, fills up, fails, and changes its key.
#include "member_disk.h"

#include <gmock/gmock.h>

#include <limits>
#include <optional>

#include "swarm/simulation.h"

namespace swarm::raft {
namespace {

using testing::HasSubstr;

constexpr Term kTerm(2);
constexpr std::size_t kEntryBytes = 1500;
constexpr char kLogFile[] = "/state/raft/wal-v3-encrypted/0000000000000000-0000000000000000.wal";

// A store whose index the test sets.
class FakeStore final : public ReplicatedState {
 public:
  void OnCommitted(std::vector<CommittedEntry>) noexcept override {}
  void OnRestore(StoreImage) noexcept override {}
  void OnLeader(LeaderEpoch, Index) noexcept override {}
  void OnFollower() noexcept override {}
  void OnRefused(ProposalEpoch, Sequence, Status) noexcept override {}
  void Capture(Function<void(Result<StoreImage>)> done) noexcept override {
    done(StoreImage{at, "the store at " + std::to_string(at.value()) + padding});
  }

  Index at;
  std::string padding;
};

// A member without a Raft state machine. The test creates the entries, and they count as committed
// once they are written.
class TestMember final : public MemberDisk::Owner {
 public:
  explicit TestMember(std::uint64_t seed = 1)
      : simulation_(seed), machine_(simulation_.AddMachine("m")) {
    options.storage.directory = "/state/raft";
    options.storage.key = "old";
    options.storage.segment_bytes = 16 << 10;
    options.storage.zero_ahead_bytes = 4 << 10;
    options.node_id = "node-1";
    options.snapshot_interval = 0;
    options.log_entries_for_slow_followers = 2;
    EXPECT_EQ(files().CreateDirectory("/state", 0700), Status::Ok());
    EXPECT_EQ(files().SyncDirectory("/"), Status::Ok());
  }
  ~TestMember() { Stop(); }

  // Stops the member if it runs, and starts it from the disk's content.
  Status Start() {
    Stop();
    files().OnSync(nullptr);
    crashed = false;
    loop_ = machine_.runtime().NewLoop("owner", LoopKind::kShared);
    disk_ = std::make_unique<MemberDisk>(machine_.runtime(), options, Logger(), loop_, *this);
    std::optional<Status> outcome;
    disk_->Open(store_, [&](Result<consensus::OpenedMember> opened) {
      outcome = opened.ok() ? Status::Ok() : opened.status();
      if (opened.ok()) found = *std::move(opened);
    });
    simulation_.Settle();
    if (!outcome) return {Code::kDeadlineExceeded, "the folder was not opened"};
    if (!outcome->ok()) return *outcome;
    last_ = disk().entries().LastIndex();
    applied_ = found.base();
    Apply();
    return Status::Ok();
  }
  void Stop() {
    if (disk_ == nullptr) return;
    loop_->Stop();
    disk_->Stop({kTerm, RaftId(7), written});
    disk_.reset();
  }

  void Add(int count) {
    Ready batch;
    batch.hard_state = {kTerm, RaftId(7), written};
    batch.must_sync = true;
    for (; count > 0; --count) {
      last_ = last_ + 1;
      batch.entries.push_back({kTerm, last_, EntryType::kNormal, MakePayload(DataOf(last_))});
    }
    disk().Add(std::move(batch));
    disk().WriteNext();
  }
  // Installs a snapshot from the leader.
  void Install(Index index) {
    const std::string store = "the leader's store";
    Ready batch;
    batch.hard_state = {kTerm, RaftId(7), index};
    batch.snapshot = std::make_shared<const Snapshot>(
        Snapshot{{index, kTerm},
                 {.voters = {RaftId(7)}},
                 MakePayload(consensus::SnapshotHead({}, store.size()) + store)});
    last_ = index;
    disk().Add(std::move(batch));
    disk().WriteNext();
  }
  void CrashAtSync(std::uint64_t number) {
    const std::uint64_t at = files().sync_count() + number;
    files().OnSync([this, at](std::uint64_t sync, std::string_view) {
      if (sync == at) {
        crashed = true;
        machine_.Crash();
      }
      return true;
    });
  }
  void GrowStoreBy(std::size_t bytes) { store_.padding.append(bytes, ' '); }
  // Runs all work that is due soon.
  void Settle() { simulation_.RunFor(std::chrono::seconds(1)); }
  bool RunUntil(const std::function<bool()>& condition) {
    return simulation_.RunUntil(condition, std::chrono::minutes(1));
  }

  // Describes the first entry up to `index` that is missing or changed. Returns "" if all are
  // intact.
  std::string Check(Index index) {
    const MemoryStorage& kept = disk().entries();
    if (kept.LastIndex() < index) {
      return "ends at " + std::to_string(kept.LastIndex().value()) + " instead of " +
             std::to_string(index.value());
    }
    std::vector<Entry> entries;
    kept.Read(kept.FirstIndex(), kept.LastIndex() + 1, kUnlimited, entries);
    for (const Entry& entry : entries) {
      if (entry.type == EntryType::kNormal && *entry.data != DataOf(entry.index)) {
        return "another entry at " + std::to_string(entry.index.value());
      }
    }
    return "";
  }

  MemberDisk& disk() { return *disk_; }
  VirtualDisk& files() { return machine_.disk(); }

  consensus::Options options;
  consensus::OpenedMember found;
  Index written;  // the last index reported as written
  int times_full = 0;
  bool drops = false;  // drop the batches that a full disk refuses
  bool crashed = false;
  std::vector<Status> broken;

 private:
  static std::string DataOf(Index index) {
    return std::string(kEntryBytes, static_cast<char>('a' + index.value() % 26));
  }

  void OnWritten(std::vector<Ready> batches) override {
    for (const Ready& batch : batches) {
      if (batch.snapshot != nullptr) applied_ = batch.snapshot->position.index;
      written = disk().entries().LastIndex();
    }
    Apply();
    disk().WriteNext();
  }
  void OnDiskFull(const Status& why) override {
    EXPECT_EQ(why.code(), Code::kResourceExhausted);
    ++times_full;
    if (!drops) return;
    disk().DropUnwritten();
    last_ = written;
  }
  void OnDiskBroken(const Status& why) override { broken.push_back(why); }

  void Apply() {
    const MemoryStorage& kept = disk().entries();
    std::vector<Entry> entries;
    kept.Read(applied_ + 1, kept.LastIndex() + 1, kUnlimited, entries);
    for (const Entry& entry : entries) disk().Applied(entry, found.membership);
    applied_ = written = store_.at = kept.LastIndex();
    disk().TidyUp(false);
  }

  Simulation simulation_;
  Machine& machine_;
  FakeStore store_;
  std::shared_ptr<Loop> loop_;
  std::unique_ptr<MemberDisk> disk_;
  Index last_;  // the last index that was added
  Index applied_;
};

TEST(MemberDiskTest, BatchesAddedBeforeAWriteBeginsShareItsSync) {
  TestMember member;
  ASSERT_EQ(member.Start(), Status::Ok());
  const std::uint64_t before = member.files().sync_count();
  for (int i = 0; i < 5; ++i) member.Add(1);
  EXPECT_EQ(member.written, Index(1)) << "no entry is reported before it is written";
  ASSERT_TRUE(member.RunUntil([&] { return member.written == Index(6); }));
  EXPECT_EQ(member.files().sync_count() - before, 1U);
}

TEST(MemberDiskTest, BatchesAddedDuringAWriteShareTheNextSync) {
  TestMember member;
  ASSERT_EQ(member.Start(), Status::Ok());
  const std::uint64_t before = member.files().sync_count();
  member.files().OnSync([&](std::uint64_t sync, std::string_view) {
    for (int i = 0; sync == before && i < 4; ++i) member.Add(1);
    return true;
  });
  member.Add(1);
  ASSERT_TRUE(member.RunUntil([&] { return member.written == Index(6); }));
  EXPECT_EQ(member.files().sync_count() - before, 2U);
}

TEST(MemberDiskTest, AnEntryReportedAsWrittenOutlivesPowerCuts) {
  std::uint64_t torn = 0;
  int snapshots = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    TestMember member(seed);
    member.options.snapshot_interval = 4;
    ASSERT_EQ(member.Start(), Status::Ok());
    for (std::uint64_t life = 0; life < 4; ++life) {
      member.CrashAtSync((seed + life * 7) % 20);
      while (!member.crashed) {
        const Index before = member.written;
        member.Add(2);
        member.Add(1);
        ASSERT_TRUE(member.RunUntil([&] { return member.crashed || member.written > before; }));
      }
      const Index reported = member.written;
      ASSERT_EQ(member.Start(), Status::Ok()) << "seed " << seed;
      ASSERT_EQ(member.Check(reported), "") << "seed " << seed;
      if (member.found.storage.snapshot) ++snapshots;
    }
    torn += member.files().torn_writes();
  }
  EXPECT_GT(torn, 0U);
  EXPECT_GT(snapshots, 0);
}

TEST(MemberDiskTest, ATornTailIsCutOffAndKept) {
  TestMember member;
  ASSERT_EQ(member.Start(), Status::Ok());
  member.Add(2);
  member.Settle();
  const std::size_t whole = ReadFile(member.files(), kLogFile)->find_last_not_of('\0');
  const char* position_file = "/state/raft/wal-v3-encrypted/synced-position";
  const std::string position = *ReadFile(member.files(), position_file);
  member.Add(1);
  member.Settle();
  member.Stop();
  ASSERT_EQ(member.files().Corrupt(position_file, 0, position), Status::Ok());
  // Zero the sectors that the last write had not reached when the power failed.
  const std::size_t size = ReadFile(member.files(), kLogFile)->size();
  const std::size_t reached = (whole / 512 + 2) * 512;
  ASSERT_EQ(member.files().Corrupt(kLogFile, reached, std::string(size - reached, '\0')),
            Status::Ok());

  ASSERT_EQ(member.Start(), Status::Ok());
  EXPECT_EQ(member.disk().entries().LastIndex(), Index(3));
  EXPECT_EQ(member.Check(Index(3)), "");
  EXPECT_TRUE(member.files().Exists(member.found.storage.contents.broken_copy));
  member.Add(1);
  member.Settle();
  ASSERT_EQ(member.Start(), Status::Ok());
  EXPECT_EQ(member.Check(Index(4)), "") << "the log continues where the torn tail was cut off";
}

TEST(MemberDiskTest, AFullDiskIsTriedAgain) {
  TestMember member;
  ASSERT_EQ(member.Start(), Status::Ok());
  member.files().SetCapacity(0);
  member.Add(20);
  ASSERT_TRUE(member.RunUntil([&] { return member.times_full == 2; }));
  EXPECT_TRUE(member.disk().full());
  EXPECT_EQ(member.written, Index(1));
  EXPECT_EQ(member.disk().entries().LastIndex(), Index(1));
  member.files().SetCapacity(std::numeric_limits<std::uint64_t>::max());
  ASSERT_TRUE(member.RunUntil([&] { return member.written == Index(21); }));
  EXPECT_FALSE(member.disk().full());
  ASSERT_EQ(member.Start(), Status::Ok());
  EXPECT_EQ(member.Check(Index(21)), "");
}

TEST(MemberDiskTest, BatchesThatAFullDiskRefusedCanBeDropped) {
  TestMember member;
  member.drops = true;
  ASSERT_EQ(member.Start(), Status::Ok());
  member.files().SetCapacity(20 << 10);
  member.Add(20);
  ASSERT_TRUE(member.RunUntil([&] { return member.times_full == 1; }));
  EXPECT_FALSE(member.disk().full());
  member.Add(1);
  ASSERT_TRUE(member.RunUntil([&] { return member.written == Index(2); }))
      << "a smaller batch still fits";
  ASSERT_EQ(member.Start(), Status::Ok());
  EXPECT_EQ(member.disk().entries().LastIndex(), Index(2));
  EXPECT_EQ(member.Check(Index(2)), "");
}

TEST(MemberDiskTest, AfterAFailedSyncNoWriteIsReported) {
  TestMember member;
  ASSERT_EQ(member.Start(), Status::Ok());
  member.Add(2);
  member.Settle();
  member.files().FailSyncs(1);
  member.Add(1);
  member.Settle();
  member.Add(1);
  member.Settle();
  EXPECT_EQ(member.written, Index(3));
  ASSERT_FALSE(member.broken.empty());
  EXPECT_EQ(member.broken[0].code(), Code::kDataLoss);
  EXPECT_THAT(member.broken[0].message(), HasSubstr("check the disk, then start this manager"));
  ASSERT_EQ(member.Start(), Status::Ok());
  EXPECT_EQ(member.disk().entries().LastIndex(), Index(3));
  EXPECT_EQ(member.Check(Index(3)), "");
}

// Whichever of the three installation steps a power cut interrupts, one complete log remains.
TEST(MemberDiskTest, InstallingTheLeadersSnapshotIsAtomic) {
  constexpr Index kInstalled(100);
  int kept = 0;
  int replaced = 0;
  bool crashed = true;
  for (std::uint64_t sync = 0; crashed; ++sync) {
    TestMember member(sync + 1);
    ASSERT_EQ(member.Start(), Status::Ok());
    member.Add(3);
    member.Settle();
    member.CrashAtSync(sync);
    member.Install(kInstalled);
    member.Settle();
    const Index reported = member.written;
    crashed = member.crashed;
    ASSERT_EQ(member.Start(), Status::Ok()) << "sync " << sync;
    ASSERT_EQ(member.Check(reported), "") << "sync " << sync;
    const Index last = member.disk().entries().LastIndex();
    if (member.found.base() == kInstalled) {
      EXPECT_EQ(last, kInstalled);
      ++replaced;
    } else {
      EXPECT_EQ(last, Index(4));
      ++kept;
    }
  }
  EXPECT_GT(kept, 0);
  EXPECT_GT(replaced, 0);
}

// The snapshot that is being written still has the old key, so the rotation waits for the next
// snapshot.
TEST(MemberDiskTest, AKeyThatChangesDuringASnapshotTakesOverWithTheNextOne) {
  TestMember member;
  member.options.snapshot_interval = 4;
  ASSERT_EQ(member.Start(), Status::Ok());
  std::optional<Status> rotated;
  bool asked = false;
  member.files().OnSync([&](std::uint64_t, std::string_view path) {
    if (path.ends_with(".snap") && !std::exchange(asked, true)) {
      member.disk().UseKey("new", [&](Status outcome) { rotated = std::move(outcome); });
    }
    return true;
  });
  member.Add(4);
  member.Settle();
  ASSERT_TRUE(asked);
  EXPECT_EQ(rotated, std::nullopt);
  member.Add(1);
  member.Settle();
  EXPECT_EQ(rotated, Status::Ok());
  member.options.storage.key = "new";
  ASSERT_EQ(member.Start(), Status::Ok());
  EXPECT_EQ(member.Check(Index(6)), "");
}

TEST(MemberDiskTest, AKeyRotationContinuesAfterAPowerCut) {
  int unfinished = 0;
  bool crashed = true;
  for (std::uint64_t sync = 0; crashed; ++sync) {
    TestMember member(sync + 1);
    ASSERT_EQ(member.Start(), Status::Ok());
    member.Add(3);
    member.Settle();
    member.CrashAtSync(sync);
    member.disk().UseKey("new", [](const Status&) {});
    member.Add(2);
    member.Settle();
    const Index reported = member.written;
    crashed = member.crashed;
    member.options.storage.pending_key = "new";
    ASSERT_EQ(member.Start(), Status::Ok()) << "sync " << sync;
    ASSERT_EQ(member.Check(reported), "") << "sync " << sync;
    if (member.found.storage.needs_old_key) ++unfinished;
    member.Add(1);
    member.Settle();
    member.options.storage.key = std::exchange(member.options.storage.pending_key, "");
    ASSERT_EQ(member.Start(), Status::Ok()) << "sync " << sync;
    ASSERT_EQ(member.Check(reported + 1), "") << "sync " << sync;
  }
  EXPECT_GT(unfinished, 0);
}

TEST(MemberDiskTest, LargeEntriesMakeASnapshotDueBeforeTheInterval) {
  TestMember member;
  member.options.snapshot_interval = 10'000;
  ASSERT_EQ(member.Start(), Status::Ok());
  const auto apply_and_write = [&member](int mebibytes) {
    const Entry large{kTerm, member.written, EntryType::kNormal,
                      MakePayload(std::string(1 << 20, 'x'))};
    for (int i = 0; i < mebibytes; ++i) member.disk().Applied(large, member.found.membership);
    member.Add(10);
    member.Settle();
  };
  apply_and_write(127);
  EXPECT_EQ(member.disk().entries().FirstIndex(), Index(1));
  apply_and_write(1);
  const Index first = member.disk().entries().FirstIndex();
  EXPECT_GT(first, Index(10));
  apply_and_write(100);
  EXPECT_EQ(member.disk().entries().FirstIndex(), first);
}

TEST(MemberDiskTest, ASnapshotWaitsForEntriesOfHalfTheStoresSizeAlsoAfterARestart) {
  TestMember member;
  member.options.snapshot_interval = 10;
  member.GrowStoreBy(6 << 20);
  ASSERT_EQ(member.Start(), Status::Ok());
  const auto snapshot_after = [&member](int mebibytes) {
    const Entry large{kTerm, member.written, EntryType::kNormal,
                      MakePayload(std::string(1 << 20, 'x'))};
    for (int i = 0; i < mebibytes; ++i) member.disk().Applied(large, member.found.membership);
    member.Add(20);
    member.Settle();
    return member.disk().entries().LatestSnapshot()->position.index;
  };
  const Index first = snapshot_after(0);
  EXPECT_EQ(snapshot_after(2), first);
  const Index second = snapshot_after(1);
  EXPECT_GT(second, first);
  ASSERT_EQ(member.Start(), Status::Ok());
  EXPECT_EQ(snapshot_after(0), second);
}

}  // namespace
}  // namespace swarm::raft
