// Three managers under load on three etcd members, while processes and connections of both fail.
// All answers to clients must be linearizable, and no acknowledged write may be lost.
#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <iostream>
#include <optional>
#include <random>

#include "etcd_servers.h"
#include "object_load.h"
#include "rpc/network.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

// The managers are on the first three hosts, and the members of etcd on the next three.
constexpr int kGroupSize = 3;

struct Fault {
  const char* name;
  std::function<void()> begin;
  bool soak_only = false;
};

class EtcdFaultsTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = TestCluster::NoHosts()) GTEST_SKIP() << *why;
    const char* given = std::getenv("SWARM_SEED");
    const std::uint64_t seed = given != nullptr ? std::stoull(given) : std::random_device()();
    std::cout << "seed " << seed << " (SWARM_SEED=" << seed << " has the same schedule)\n";
    random_.seed(seed);
    etcd_.emplace(EtcdOptions{.members = kGroupSize,
                              .flags = {"--heartbeat-interval=50", "--election-timeout=500"},
                              .lan = &cluster_.MakeLan(2 * kGroupSize, "10.0.0."),
                              .first_host = kGroupSize});
    // Snapshots are frequent and have many pieces, so that faults hit them.
    cluster_.defaults() = {.host = Host::kLan,
                           .executor = "{use: sim, default: true}",
                           .plugins = {etcd_->Consensus(
                               "lease_ttl: 2s, snapshot_interval: 200, max_request_bytes: 16KiB, "
                               "log_entries_for_slow_followers: 50")},
                           .ctl_timeout = "10s"};
    std::vector<std::string> sockets;
    for (int at = 0; at < kGroupSize; ++at) {
      ASSERT_TRUE(cluster_.StartNode("m" + std::to_string(at + 1)));
      sockets.push_back(cluster_.node(at).socket());
      ASSERT_TRUE(cluster_.AwaitManagers(at + 1));
    }
    load_.emplace(*client_, sockets, seed);
  }

  // These functions wait for a leader of the managers, or of etcd.
  int Leader() {
    const Member* leader = cluster_.Leader();
    EXPECT_NE(leader, nullptr);
    return leader != nullptr ? leader->name().back() - '1' : 0;
  }
  int EtcdLeader() {
    int leader = -1;
    EXPECT_TRUE(Eventually(
        [&] {
          leader = etcd_->Leader();
          return leader >= 0;
        },
        60s));
    return std::max(leader, 0);
  }
  int AnyIndex() { return static_cast<int>(random_() % kGroupSize); }
  int Follower() { return (Leader() + 1 + static_cast<int>(random_() % 2)) % kGroupSize; }

  void CutFromItsPeers(int member) {
    for (int step = 1; step < kGroupSize; ++step) {
      cluster_.lan().Cut(kGroupSize + member, kGroupSize + (member + step) % kGroupSize);
    }
  }
  void RestartEtcd() {
    for (int member = 0; member < kGroupSize; ++member) etcd_->Kill(member);
    for (int member = 0; member < kGroupSize; ++member) etcd_->Start(member);
  }

  std::vector<Fault> Faults() {
    CutNetwork& lan = cluster_.lan();
    return {
        {"kill the leader", [this] { cluster_.node(Leader()).Kill(); }},
        {"freeze the leader", [this] { cluster_.node(Leader()).process().Signal(SIGSTOP); }},
        {"isolate the leader", [this, &lan] { lan.Isolate(Leader()); }},
        {"kill etcd's leader", [this] { etcd_->Kill(EtcdLeader()); }},
        {"freeze etcd's leader", [this] { etcd_->process(EtcdLeader()).Signal(SIGSTOP); }},
        {"cut etcd's leader from its peers", [this] { CutFromItsPeers(EtcdLeader()); }},
        {"kill a follower", [this] { cluster_.node(Follower()).Kill(); }, true},
        {"freeze a follower", [this] { cluster_.node(Follower()).process().Signal(SIGSTOP); },
         true},
        {"freeze a member of etcd", [this] { etcd_->process(AnyIndex()).Signal(SIGSTOP); }, true},
        {"isolate a member of etcd", [this, &lan] { lan.Isolate(kGroupSize + AnyIndex()); }, true},
        {"cut a member of etcd from its peers", [this] { CutFromItsPeers(AnyIndex()); }, true},
        {"kill and start all of etcd", [this] { RestartEtcd(); }, true},
        {"kill all managers but one, and etcd's leader",
         [this] {
           const int survivor = Follower();
           for (int step = 1; step < kGroupSize; ++step)
             cluster_.node((survivor + step) % kGroupSize).Kill();
           etcd_->Kill(EtcdLeader());
         },
         true},
    };
  }

  void InjectAndHeal(const Fault& fault) {
    for (int at = 0; at < kGroupSize; ++at)
      ASSERT_TRUE(cluster_.node(at).running()) << "m" << at + 1;
    fault.begin();
    const auto pause = load_->FirstWriteAfter(ObjectLoad::Clock::now(), 60s);
    ASSERT_TRUE(pause) << "no write within a minute";
    std::cout << fault.name << ": next write after " << pause->count() << " s\n" << std::flush;
    ASSERT_TRUE(load_->AwaitWrites(20 + random_() % 200, 60s));

    cluster_.lan().HealAll();
    for (int at = 0; at < kGroupSize; ++at) {
      etcd_->process(at).running() ? etcd_->process(at).Signal(SIGCONT) : etcd_->Start(at);
    }
    for (int at = 0; at < kGroupSize; ++at) {
      TestNode& node = cluster_.node(at);
      if (node.running()) {
        node.process().Signal(SIGCONT);
        continue;
      }
      ASSERT_EQ(node.process().Wait(), 128 + SIGKILL) << node.name() << " has ended by itself";
      ASSERT_TRUE(node.Start());
    }
    ASSERT_TRUE(etcd_->AwaitHealth());
    ASSERT_TRUE(load_->AwaitEveryManager(60s)) << "writes through all managers";
  }

  // Reads all objects from the leader, stops it, and repeats. So each manager's own store is read.
  void ReadFromEveryManager() {
    for (int round = 0; round < kGroupSize; ++round) {
      const int leader = Leader();
      ASSERT_TRUE(Eventually([&] { return load_->ReadAll(leader); }, 60s));
      ASSERT_TRUE(cluster_.node(leader).Stop());
    }
  }

  std::mt19937_64 random_{std::random_device()()};
  TestCluster cluster_{{}, AtEnd::kKill};
  std::optional<EtcdServers> etcd_;
  const std::unique_ptr<Network> client_ = rpc::MakeNetwork({});
  std::optional<ObjectLoad> load_;
};

TEST_F(EtcdFaultsTest, AnswersStayLinearizableUnderAllFaults) {
  const bool soak = std::getenv("SWARM_SOAK") != nullptr;
  std::vector<Fault> faults = Faults();
  if (!soak) std::erase_if(faults, [](const Fault& fault) { return fault.soak_only; });
  load_->Start(2);
  ASSERT_TRUE(load_->AwaitEveryManager(60s));
  const std::size_t rounds = soak ? 16 : 1;
  for (std::size_t round = 0; round < rounds; ++round) {
    std::shuffle(faults.begin(), faults.end(), random_);
    for (const Fault& fault : faults) ASSERT_NO_FATAL_FAILURE(InjectAndHeal(fault)) << fault.name;
    load_->Stop();
    ASSERT_EQ(load_->Contradictions(), "");
    if (round + 1 < rounds) load_->Start(2);
  }
  ASSERT_NO_FATAL_FAILURE(ReadFromEveryManager());
  EXPECT_EQ(load_->Contradictions(), "");
  const ObjectLoad::Counts counts = load_->counts();
  std::cout << rounds * faults.size() << " faults; writes acknowledged " << counts.writes
            << ", unanswered " << counts.unanswered << ", turned down " << counts.turned_down
            << ", refused for their version " << counts.refused << ", reads " << counts.reads
            << "\n";
  EXPECT_GT(counts.reads, faults.size());
  EXPECT_GT(counts.refused, 0U);
  EXPECT_GT(counts.unanswered + counts.turned_down, 0U) << "no fault has interrupted a write";
}

}  // namespace
}  // namespace swarm::test
