// The take-over of engines among five nodes, under seeded faults. A node becomes an engine's *host*
// by writing a *claim*, and then runs the engine's worker. PoolCluster continuously checks that
// each claim has at most one worker, that only an engine's host reports on it, that a host which
// has lost its claim stops the worker, and that an engine keeps its node and its tasks.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <iostream>

#include "labels.h"
#include "pool_cluster.h"

namespace swarm::engine_pool {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;

constexpr std::uint64_t kUsualRuns = 30;
constexpr const char* kFirstEngine = "tcp://10.0.0.1:2375";

std::uint64_t FromEnvironment(const char* name, std::uint64_t otherwise) {
  const char* text = std::getenv(name);
  return text != nullptr ? std::strtoull(text, nullptr, 10) : otherwise;
}

// Expects that every reachable engine eventually gets a worker, and keeps it.
void ExpectToSettle(PoolCluster& cluster) {
  cluster.sim().RunFor(seconds(60));
  EXPECT_EQ(cluster.WhyNotSettled(), "");
}

class FaultyRun {
 public:
  FaultyRun(std::uint64_t seed, PoolCluster::Counters& counters)
      : counters_(counters), cluster_(seed, counters) {}

  void Run() {
    for (int i = 0; i < 4; ++i) AddEngine();
    for (int i = 0; i < 30; ++i) {
      cluster_.sim().RunFor(random_.Between(milliseconds(10), seconds(8)));
      Disturb();
    }
    cluster_.loss_percent = 0;
    Heal();
    // Each engine has two possible hosts or more, so one node may stay away for good.
    if (random_.Below(2) == 0) cluster_.Crash(Pick(cluster_.nodes).second);
    ElectIfNeeded();
    ExpectToSettle(cluster_);
  }

 private:
  template <class Map>
  typename Map::value_type& Pick(Map& all) {
    return *std::next(all.begin(), static_cast<std::ptrdiff_t>(random_.Below(all.size())));
  }
  static bool IsAway(const PoolCluster::Node& node) { return node.partitioned || !node.alive; }

  void AddEngine() {
    const char* hosts[] = {"", "w1,w2", "m1,w1", "m2,m3"};
    ++engines_;
    cluster_.AddEngine("tcp://10.0.0." + std::to_string(engines_) + ":2375", hosts[engines_ % 4]);
  }

  void Heal() {
    for (auto& [id, node] : cluster_.nodes) {
      node.partitioned = false;
      cluster_.Start(node);
    }
  }

  void Elect() {
    ++counters_["elections"];
    cluster_.SetLeader("");
    cluster_.sim().RunFor(random_.Between(milliseconds(100), seconds(5)));
    for (;;) {
      const PoolCluster::Node& node = Pick(cluster_.nodes).second;
      if (node.manager() && !IsAway(node)) return cluster_.SetLeader(node.id);
    }
  }
  void ElectIfNeeded() {
    if (IsAway(cluster_.nodes.at(cluster_.leader()))) Elect();
  }

  void DisturbNode() {
    PoolCluster::Node& node = Pick(cluster_.nodes).second;
    for (const auto& [id, other] : cluster_.nodes) {
      if (node.manager() && other.manager() && IsAway(other)) return;  // keep a majority
    }
    const std::uint64_t fault = random_.Below(3);
    ++counters_[fault == 0 ? "cuts" : fault == 1 ? "crashes" : "stops"];
    if (fault == 0) node.partitioned = true;
    if (fault == 1) cluster_.Crash(node);
    if (fault == 2) cluster_.Stop(node);
    ElectIfNeeded();
  }

  void Disturb() {
    EngineRegistry::All records = cluster_.Records();
    const std::string engine = Pick(records).first;
    switch (random_.Below(12)) {
      case 0:
        return Elect();
      case 1:
        cluster_.loss_percent = cluster_.loss_percent == 0 ? 25 : 0;
        return;
      case 2:
        if (cluster_.unreachable_engines.erase(engine) == 0)
          cluster_.unreachable_engines.insert(engine);
        return;
      case 3:
        return cluster_.ReleaseEngine(engine);
      case 4:
        cluster_.RemoveEngine(engine);
        return AddEngine();
      case 5:
      case 6:
      case 7:
        return Heal();
      default:
        return DisturbNode();
    }
  }

  PoolCluster::Counters& counters_;
  PoolCluster cluster_;
  Random& random_ = cluster_.sim().random();
  int engines_ = 0;
};

TEST(PoolSimulationTest, EnginesKeepOneHostThroughFaults) {
  const std::uint64_t only = FromEnvironment("SWARM_SEED", 0);
  const std::uint64_t runs =
      FromEnvironment("SWARM_RUNS", std::getenv("SWARM_SOAK") != nullptr ? 1000 : kUsualRuns);
  PoolCluster::Counters counters;
  for (std::uint64_t seed = only != 0 ? only : 1; seed <= (only != 0 ? only : runs); ++seed) {
    FaultyRun(seed, counters).Run();
    ASSERT_FALSE(HasFailure()) << "SWARM_SEED=" << seed;
  }
  for (const auto& [name, count] : counters) std::cout << name << ": " << count << "\n";
  if (only != 0 || runs < kUsualRuns) return;
  for (const char* name :
       {"crashes", "cuts", "stops", "elections", "lost requests", "lost answers", "failed probes",
        "refused writes", "removed nodes", "workers that removed their tasks",
        "ticks of cut-off workers without a claim", "take-overs from a manager by a manager",
        "take-overs from a manager by a worker", "take-overs from a worker by a manager",
        "take-overs from a worker by a worker"}) {
    EXPECT_GT(counters[name], 0) << name;
  }
}

// Tests ManagerRegistry and WorkerRegistry with one message lost or late. The parameter is the
// engine's only host.
class RegistryTest : public testing::TestWithParam<std::string> {
 protected:
  bool manager() const { return GetParam().starts_with('m'); }
  // The next call of the method is lost, or its answer gets this delay.
  void DisturbNext(const std::string& wanted, std::optional<Duration> delay) {
    cluster_.script = [this, wanted, delay](const std::string& method) -> std::optional<Duration> {
      return method == wanted && !std::exchange(disturbed_, true) ? delay : milliseconds(1);
    };
  }

  PoolCluster::Counters counters_;
  PoolCluster cluster_{1, counters_};
  bool disturbed_ = false;
};

TEST_P(RegistryTest, ALostClaimIsRepeated) {
  DisturbNext(manager() ? "UpdateResource" : "ClaimEngine", std::nullopt);
  cluster_.AddEngine(kFirstEngine, GetParam());
  ExpectToSettle(cluster_);
  EXPECT_TRUE(disturbed_);
}

TEST_P(RegistryTest, ALostReportIsRepeated) {
  cluster_.unreachable_engines.insert(kFirstEngine);
  cluster_.AddEngine(kFirstEngine, GetParam());
  ExpectToSettle(cluster_);
  DisturbNext(manager() ? "UpdateResource" : "ReportEngine", std::nullopt);
  cluster_.unreachable_engines.clear();
  ExpectToSettle(cluster_);
  EXPECT_TRUE(disturbed_);
}

TEST_P(RegistryTest, FailedReportsDuringASlowListingRemoveNoEngine) {
  cluster_.AddEngine(kFirstEngine, GetParam());
  ExpectToSettle(cluster_);
  cluster_.script = [](const std::string& method) -> std::optional<Duration> {
    if (method == "ReportEngine" || method == "UpdateResource") return std::nullopt;
    return milliseconds(1900);
  };
  for (int i = 0; i < 10; ++i) {
    cluster_.unreachable_engines.insert(kFirstEngine);
    cluster_.sim().RunFor(milliseconds(3700));
    cluster_.unreachable_engines.clear();
    cluster_.sim().RunFor(seconds(15));
  }
  cluster_.script = nullptr;
  ExpectToSettle(cluster_);
  EXPECT_EQ(counters_["workers that removed their tasks"], 0);
}

TEST_P(RegistryTest, AListThatComesLateRemovesNoEngine) {
  for (auto& [id, node] : cluster_.nodes) cluster_.Crash(node);
  // The first list is empty, and arrives only after the node's own engine has a worker.
  DisturbNext(manager() ? "ListResources" : "Attend", milliseconds(1900));
  PoolCluster::Node& host = cluster_.nodes.at(GetParam());
  cluster_.Start(host,
                 manager() ? std::vector<std::string>() : std::vector<std::string>{kFirstEngine});
  cluster_.sim().RunFor(milliseconds(300));
  if (manager()) cluster_.AddEngine(kFirstEngine, GetParam());
  ExpectToSettle(cluster_);
  EXPECT_TRUE(disturbed_);
  EXPECT_EQ(counters_["workers that removed their tasks"], 0);
}

TEST_P(RegistryTest, RecordsFollowTheHostsConfiguredList) {
  PoolCluster::Node& host = cluster_.nodes.at(GetParam());
  for (const char* address : {kFirstEngine, "tcp://10.0.0.2:2375"}) {
    cluster_.Stop(host);
    cluster_.Start(host, {address});
    ExpectToSettle(cluster_);
    const EngineRegistry::All records = cluster_.Records();
    ASSERT_EQ(records.size(), 1U);
    EXPECT_EQ(LabelOf(records.at(address), kHost), host.id);
  }
}

INSTANTIATE_TEST_SUITE_P(Hosts, RegistryTest, testing::Values("m2", "w1"),
                         [](const auto& one) { return one.param; });

}  // namespace
}  // namespace swarm::engine_pool
