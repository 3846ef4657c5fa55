// Three managers under load while their processes, connections and disks fail: every answer that
// any client got is explained by one order of all of them, and nothing acknowledged is lost on any
// member. And how long writes stand still when a leader is killed.
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <deque>
#include <iostream>
#include <numeric>

#include "object_load.h"
#include "rpc/network.h"
#include "support/small_disk.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

constexpr int kManagers = 3;
constexpr int kClientsEach = 2;

bool Soak() { return std::getenv("SWARM_SOAK") != nullptr; }

std::uint64_t Seed() {
  const char* given = std::getenv("SWARM_SEED");
  return given != nullptr ? std::stoull(given) : std::random_device()();
}

enum class Fault : unsigned char {
  kKillLeader,
  kKillFollower,
  kFreezeLeader,
  kFreezeFollower,
  kIsolateLeader,
  kIsolateFollower,
  kCutLeader,     // from one of the others
  kCutFollowers,  // from each other
  kFillLeader,    // its disk
  kFillFollower,
};
constexpr std::array<const char*, 10> kFaults = {"kill the leader",
                                                 "kill a follower",
                                                 "freeze the leader",
                                                 "freeze a follower",
                                                 "isolate the leader",
                                                 "isolate a follower",
                                                 "cut the leader from another",
                                                 "cut the followers",
                                                 "fill the leader's disk",
                                                 "fill a follower's disk"};

class ManagerFaultsTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = TestCluster::NoHosts()) GTEST_SKIP() << *why;
    seed_ = Seed();
    std::cout << "seed " << seed_ << " (SWARM_SEED=" << seed_ << " has the same schedule)\n";
    random_.seed(seed_);
    cluster_.MakeLan(kManagers, "10.0.0.");
    std::vector<std::string> sockets;
    for (int at = 0; at < kManagers; ++at) {
      const std::string name = "m" + std::to_string(at + 1);
      const std::string disk = cluster_.folder() / name;
      ASSERT_TRUE(disks_.emplace_back(disk, "32m").mounted()) << "cannot mount " << disk;
      sockets.push_back(cluster_.AddNodeWith(OnSmallDisk(name, disk)).socket());
    }
    ASSERT_TRUE(Form()) << Node(0).log();
    load_ = std::make_unique<ObjectLoad>(*client_, sockets, seed_);
  }
  // The log's files are small, so that a full disk is soon met. Snapshots are frequent, so that a
  // manager that was away gets one.
  static NodeOptions OnSmallDisk(const std::string& name, const std::string& disk) {
    return {.name = name,
            .host = Host::kLan,
            .executor = "{use: sim, default: true}",
            .plugins = {"consensus: {use: raft, segment_bytes: 1000000, zero_ahead_bytes: 0, "
                        "snapshot_interval: 300, log_entries_for_slow_followers: 50}"},
            .state = disk + "/state",
            .ctl_timeout = "3s"};
  }
  bool Form() {
    std::string token;
    if (!Node(0).CreateCluster()) return false;
    if (!Eventually([&] { return !(token = JoinToken(Node(0), "manager")).empty(); })) return false;
    for (int at = 1; at < kManagers; ++at) {
      if (!Node(at).Join(Node(0).address(), token)) return false;
    }
    const auto reachable = [](const NodeRow& row) { return row.manager == "REACHABLE"; };
    return Eventually(
        [&] { return std::ranges::count_if(Nodes(Node(0)), reachable) == kManagers; });
  }
  TestNode& Node(int at) { return cluster_.node(at); }
  // Returns the leader according to the first manager that names one, or -1.
  int Leader() {
    for (int at = 0; at < kManagers; ++at) {
      const std::string name = Node(at).running() ? LeaderSeen(Node(at)).host : "";
      for (int leader = 0; leader < kManagers; ++leader) {
        if (Node(leader).name() == name) return leader;
      }
    }
    return -1;
  }
  bool AwaitLeader() {
    return Eventually([this] { return Leader() >= 0; }, 60s);
  }
  std::uint64_t Below(std::uint64_t n) { return random_() % n; }

  // Of which the fault is, and another one.
  struct Hit {
    int at = 0;
    int other = 0;
  };
  std::optional<Hit> Choose(Fault fault) {
    if (!AwaitLeader()) return std::nullopt;
    const int leader = Leader();
    if (leader < 0) return std::nullopt;
    const int one = (leader + 1 + static_cast<int>(Below(2))) % kManagers;
    const int other = kManagers - leader - one;
    switch (fault) {
      case Fault::kKillLeader:
      case Fault::kFreezeLeader:
      case Fault::kIsolateLeader:
      case Fault::kCutLeader:
      case Fault::kFillLeader:
        return Hit{leader, one};
      default:
        return Hit{one, other};
    }
  }

  void Begin(Fault fault, Hit hit) {
    switch (fault) {
      case Fault::kKillLeader:
      case Fault::kKillFollower:
        return Node(hit.at).Kill();
      case Fault::kFreezeLeader:
      case Fault::kFreezeFollower:
        return Node(hit.at).process().Signal(SIGSTOP);
      case Fault::kIsolateLeader:
      case Fault::kIsolateFollower:
        return cluster_.lan().Isolate(hit.at);
      case Fault::kCutLeader:
      case Fault::kCutFollowers:
        return cluster_.lan().Cut(hit.at, hit.other);
      case Fault::kFillLeader:
      case Fault::kFillFollower:
        return disks_[hit.at].Fill();
    }
  }

  void End(Fault fault, Hit hit) {
    Node(hit.at).process().Signal(SIGCONT);
    cluster_.lan().HealAll();
    disks_[hit.at].Free();
    if (fault == Fault::kKillLeader || fault == Fault::kKillFollower) {
      EXPECT_TRUE(Node(hit.at).Start());
    }
    EXPECT_TRUE(Node(hit.at).running()) << "m" << hit.at + 1 << " has ended";
  }

  void OneFault(Fault fault) {
    const std::optional<Hit> hit = Choose(fault);
    ASSERT_TRUE(hit) << "nobody leads";
    const std::size_t logged = Node(hit->at).log().size();
    const auto begun = ObjectLoad::Clock::now();
    Begin(fault, *hit);
    if (fault == Fault::kFillLeader || fault == Fault::kFillFollower) {
      // It does not matter to anybody before the log needs another file.
      EXPECT_TRUE(Eventually(
          [&] {
            return Node(hit->at).log().find("Cannot write the log", logged) != std::string::npos;
          },
          60s));
    }
    // The others go on, or the one that is cut from another: a majority is there.
    const auto first = load_->FirstWriteAfter(begun, 60s);
    EXPECT_TRUE(first) << "no write within a minute";
    if (first && fault == Fault::kKillLeader) failovers_.push_back(first->count());
    EXPECT_TRUE(load_->AwaitWrites(20 + Below(400), 60s));
    End(fault, *hit);
    EXPECT_TRUE(load_->AwaitEveryManager(60s)) << "writes through all managers";
  }

  // The third member misses a write, so only `next` can be elected when the leader is killed.
  void ReplaceLeader(int leader, int next) {
    const int third = kManagers - leader - next;
    Node(third).Kill();
    ASSERT_TRUE(Eventually([&] { return load_->WriteOnce(leader, 10s); }, 60s));
    Node(leader).Kill();
    ASSERT_TRUE(Node(third).Start());
    ASSERT_TRUE(AwaitLeader());
    ASSERT_TRUE(Node(leader).Start());
  }

  // Every member leads once, answering from its own state.
  void ReadFromEveryMember() {
    int next = 0;
    for (int tries = 0; tries < 60 && next < kManagers; ++tries) {
      ASSERT_TRUE(AwaitLeader());
      const int leader = Leader();
      if (leader == next) {
        if (load_->ReadAll(leader) && Leader() == leader) ++next;
      } else if (leader >= 0) {
        ASSERT_NO_FATAL_FAILURE(ReplaceLeader(leader, next));
      }
    }
    EXPECT_EQ(next, kManagers) << "not every member led";
  }

  void ExpectRight() {
    EXPECT_EQ(load_->Contradictions(), "");
    const ObjectLoad::Counts counts = load_->counts();
    std::cout << "writes acknowledged " << counts.writes << ", unanswered " << counts.unanswered
              << ", turned down " << counts.turned_down << ", refused for their version "
              << counts.refused << ", reads " << counts.reads << ", objects " << load_->objects()
              << "\n";
  }

  // Writes stand still for so long when the leader is killed; clients run or not.
  std::vector<double> KillLeaders(int count, bool idle) {
    std::vector<double> took;
    for (int i = 0; i < count && !HasFailure(); ++i) {
      EXPECT_TRUE(AwaitLeader());
      const int leader = Leader();
      if (leader < 0) continue;
      const auto begun = ObjectLoad::Clock::now();
      Node(leader).Kill();
      if (idle) {
        const int other = (leader + 1 + static_cast<int>(Below(2))) % kManagers;
        EXPECT_TRUE(Eventually([&] { return load_->WriteOnce(other, 10s); }, 60s));
      }
      const auto first = load_->FirstWriteAfter(begun, 60s);
      EXPECT_TRUE(first);
      if (first) took.push_back(first->count());
      EXPECT_TRUE(Node(leader).Start());
      EXPECT_TRUE(idle || load_->AwaitEveryManager(60s));
    }
    return took;
  }

  static void Report(const char* what, std::vector<double> took) {
    ASSERT_FALSE(took.empty());
    std::sort(took.begin(), took.end());
    const double median = took[took.size() / 2];
    const double p99 = took[std::min(took.size() - 1, took.size() * 99 / 100)];
    std::cout << "leader killed to next write accepted, " << what << ": " << took.size()
              << " times, median " << median << " s, p99 " << p99 << " s, most " << took.back()
              << " s\n";
    EXPECT_LT(took.back(), 30) << what;
    if (!Soak()) return;
    EXPECT_LT(median, 1.5) << what;
    EXPECT_LT(p99, 5) << what;
  }

  std::uint64_t seed_ = 0;
  std::mt19937_64 random_;
  std::deque<SmallDisk> disks_;
  TestCluster cluster_{{}, AtEnd::kKill};
  const std::unique_ptr<Network> client_ = rpc::MakeNetwork({});
  std::unique_ptr<ObjectLoad> load_;
  std::vector<double> failovers_;
};

TEST_F(ManagerFaultsTest, EveryAnswerIsRightWhateverFails) {
  load_->Start(kClientsEach);
  ASSERT_TRUE(load_->AwaitEveryManager(60s));
  const std::size_t count = Soak() ? 200 : kFaults.size();
  std::array<std::size_t, kFaults.size()> order;
  std::iota(order.begin(), order.end(), 0);
  for (std::size_t i = 0; i < count && !HasFailure(); ++i) {
    const std::size_t turn = i % kFaults.size();
    // Each kind once in a round, in an order of the round's own.
    if (turn == 0) std::shuffle(order.begin(), order.end(), random_);
    std::cout << "fault " << i + 1 << ": " << kFaults[order[turn]] << std::endl;
    ASSERT_NO_FATAL_FAILURE(OneFault(static_cast<Fault>(order[turn])));
  }
  load_->Stop();
  ASSERT_NO_FATAL_FAILURE(ReadFromEveryMember());
  ExpectRight();
  const ObjectLoad::Counts counts = load_->counts();
  EXPECT_GT(counts.writes, count * 20);
  EXPECT_GT(counts.reads, count);
  EXPECT_GT(counts.refused, 0U);
  EXPECT_GT(counts.unanswered + counts.turned_down, 0U) << "no fault met a write";
}

TEST_F(ManagerFaultsTest, FailOverIsQuick) {
  const int count = Soak() ? 100 : 3;
  const std::vector<double> idle = KillLeaders(count, true);
  load_->Start(kClientsEach);
  ASSERT_TRUE(load_->AwaitEveryManager(60s));
  const std::vector<double> loaded = KillLeaders(count, false);
  load_->Stop();
  Report("idle", idle);
  Report("under load", loaded);
  ASSERT_NO_FATAL_FAILURE(ReadFromEveryMember());
  ExpectRight();
}

}  // namespace
}  // namespace swarm::test
