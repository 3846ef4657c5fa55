// Tests that stored objects do no harm if they exceed the control API's limits. An earlier release
// or a Docker Engine may have accepted them, so these tests bypass the control API.
#include <gtest/gtest.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <limits>
#include <memory>
#include <string>
#include <vector>

#include "cluster.h"
#include "extremes/extremes.h"
#include "memory.h"
#include "service/limits.h"
#include "swarm/store_errors.h"

namespace swarm::test {
namespace {

constexpr std::uint8_t kManagerHeap = 1;
constexpr std::int64_t kMiB = 1 << 20;
// A service with a text of this length just fits into a log entry, but its task does not.
constexpr std::int64_t kNearlyAnEntry = kMaxEntryBytes - 300;

class StoredExtremesTest : public testing::Test {
 protected:
  Cluster& cluster() {
    if (!cluster_) {
      heap_before_ = MemoryOf(kManagerHeap);
      cluster_ = std::make_unique<Cluster>(ClusterOptions{.seed = ExtremesSeed() + clusters_++});
    }
    return *cluster_;
  }

  std::shared_ptr<pb::Service> NewService() {
    auto service = std::make_shared<pb::Service>();
    service->set_id("s" + std::to_string(++names_));
    service->mutable_spec_version();
    pb::ServiceSpec& spec = *service->mutable_spec();
    spec.mutable_annotations()->set_name(service->id());
    spec.mutable_task()->mutable_container()->set_image("image");
    spec.mutable_task()
        ->mutable_placement()
        ->add_preferences()
        ->mutable_spread()
        ->set_spread_descriptor("node.labels.a");
    spec.mutable_replicated()->set_replicas(1);
    return service;
  }
  template <class Object>
  Status Store(const std::shared_ptr<Object>& object) {
    return cluster().Update([object](Transaction& tx) { return tx.Create(object); });
  }
  std::size_t CountTasksOf(const std::string& service_id, pb::TaskState least = pb::NEW) {
    std::size_t count = 0;
    (void)cluster().store().Read()->FindTasks(By::Service(service_id), [&](const TaskPtr& task) {
      count += task->status.state >= least && !IsTerminal(task->status.state) ? 1 : 0;
      return true;
    });
    return count;
  }

  void ExpectSmallServiceToRun() {
    const std::string id = cluster().CreateService("small" + std::to_string(++names_), 1);
    EXPECT_TRUE(cluster().simulation().RunUntil([&] { return CountTasksOf(id, pb::RUNNING) == 1; },
                                                std::chrono::seconds(30)))
        << "a small service does not run";
  }
  void ExpectToSurvive(std::int64_t most_bytes) {
    ExpectSmallServiceToRun();
    EXPECT_LT(MemoryOf(kManagerHeap) - heap_before_, most_bytes);
    cluster().CrashManager();
    ExpectSmallServiceToRun();
    cluster_.reset();
  }

  // Tries each extreme value of each field of `type`, alone and in combinations. `store` writes an
  // object with the given extremes, and returns its size.
  void Walk(const google::protobuf::Descriptor& type,
            const std::function<std::size_t(const std::vector<Extreme>&)>& store) {
    std::vector<Extreme> all = ExtremesOf(type, kNearlyAnEntry);
    Simulation choices(ExtremesSeed());
    const bool soak = std::getenv("SWARM_SOAK") != nullptr;
    // Long texts take most of the time and behave alike, so test only a random quarter of them.
    std::erase_if(all, [&](const Extreme& extreme) {
      return !soak && extreme.amount == kNearlyAnEntry && choices.random().Below(4) != 0;
    });
    std::vector<std::vector<Extreme>> cases;
    cases.reserve(all.size());
    for (const Extreme& extreme : all) cases.push_back({extreme});
    // For combined extremes, the texts and lists must be shorter, or no object would fit into the
    // log.
    for (Extreme& extreme : all) extreme.amount /= extreme.kind == Extreme::Kind::kValue ? 1 : 4;
    const std::size_t together = all.size() / (soak ? 1 : 16);
    while (cases.size() < all.size() + together) {
      cases.push_back(
          Choose(all, 2 + static_cast<int>(choices.random().Below(7)), choices.random()));
    }
    std::vector<std::string> held;
    std::size_t bytes = 0;
    for (const std::vector<Extreme>& extremes : cases) {
      held.push_back(Describe(extremes));
      bytes += store(extremes);
      // Check and start over after 16 MiB, because the simulated disk is in memory.
      if (bytes < 16 * kMiB && &extremes != &cases.back()) continue;
      SCOPED_TRACE("seed " + std::to_string(ExtremesSeed()) + ": " + testing::PrintToString(held));
      ExpectToSurvive(512 * kMiB);
      if (HasFailure()) return;
      held.clear();
      bytes = 0;
    }
    std::printf("%zu objects, %d restarts\n", cases.size(), clusters_);
  }

  // Returns the stored size, or 0. An object that is too large for the log is skipped, because no
  // release can have stored it.
  template <class Object>
  std::size_t StoreIfItFits(const std::shared_ptr<Object>& object) {
    const Status stored = Store(object);
    EXPECT_TRUE(stored.ok() || store_errors::Is(stored, store_errors::kTooLarge) ||
                store_errors::Is(stored, store_errors::kNameConflict))
        << stored;
    return stored.ok() ? object->ByteSizeLong() : 0;
  }

 private:
  std::unique_ptr<Cluster> cluster_;
  std::int64_t heap_before_ = 0;
  int clusters_ = 0;
  int names_ = 0;
};

TEST_F(StoredExtremesTest, Services) {
  Walk(*pb::ServiceSpec::descriptor(), [this](const std::vector<Extreme>& extremes) {
    const auto service = NewService();
    for (const Extreme& extreme : extremes) extreme.ApplyTo(*service->mutable_spec());
    // Skip services with many tasks: each takes many seconds, and the next test covers them.
    const pb::ServiceSpec& spec = service->spec();
    const bool many = services::WantedTasks(spec) > 1 &&
                      (spec.has_replicated() || spec.replicated_job().max_concurrent() > 1);
    return many ? 0 : StoreIfItFits(service);
  });
}

TEST_F(StoredExtremesTest, AServiceWithTheLargestNumberOfReplicasGetsNoMoreThanTheLimit) {
  const auto service = NewService();
  service->mutable_spec()->mutable_replicated()->set_replicas(
      std::numeric_limits<std::uint64_t>::max());
  // Keep the tasks unscheduled, because the simulated nodes would take longer than the manager.
  service->mutable_spec()->mutable_task()->mutable_placement()->add_constraints("node.id == none");
  ASSERT_TRUE(Store(service).ok());
  ExpectSmallServiceToRun();
  EXPECT_LT(CountTasksOf(service->id()), services::kMaxTasks)
      << "the small service had to wait for all tasks of the large one";
  cluster().simulation().RunFor(std::chrono::minutes(1));
  EXPECT_EQ(CountTasksOf(service->id()), services::kMaxTasks);
  ExpectToSurvive(512 * kMiB);
}

TEST_F(StoredExtremesTest, Networks) {
  Walk(*pb::NetworkSpec::descriptor(), [this](const std::vector<Extreme>& extremes) {
    const auto service = NewService();
    const auto network = std::make_shared<pb::Network>();
    network->set_id("network-" + service->id());
    network->mutable_spec()->mutable_annotations()->set_name(network->id());
    for (const Extreme& extreme : extremes) extreme.ApplyTo(*network->mutable_spec());
    service->mutable_spec()->mutable_task()->add_networks()->set_target(network->id());
    return StoreIfItFits(network) + StoreIfItFits(service);
  });
}

}  // namespace
}  // namespace swarm::test
