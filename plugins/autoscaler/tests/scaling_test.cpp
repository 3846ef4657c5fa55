// Tests the autoscaler in a simulated cluster, with a fake metrics server.
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "autoscaler.h"
#include "fakes/world.h"
#include "swarm/admission.h"

namespace swarm::autoscaler {
namespace {

using namespace std::chrono_literals;

// The data of the fake servers. It outlives them.
struct Numbers {
  std::map<std::string, double> by_query;
  Status outage;
  bool old = false;
  int questions = 0;
  // The pending callbacks of the query "slow", which the test answers.
  std::vector<Function<void(Result<MetricsServer::Answers>)>> waiting;
};

class FakeServer final : public MetricsServer {
 public:
  FakeServer(Numbers& numbers, const Clock& clock) : numbers_(numbers), clock_(clock) {}

  void Ask(std::vector<std::string> queries, Function<void(Result<Answers>)> done) override {
    ++numbers_.questions;
    if (queries.at(0) == "slow") return numbers_.waiting.push_back(std::move(done));
    if (!numbers_.outage.ok()) return done(numbers_.outage);
    Answers answers;
    for (const std::string& query : queries) {
      Answer answer;
      answer.time = clock_.Now() - (numbers_.old ? 10min : 0min);
      const auto found = numbers_.by_query.find(query);
      if (found != numbers_.by_query.end()) answer.samples.push_back({"", found->second});
      answers.emplace_back(std::move(answer));
    }
    done(std::move(answers));
  }

 private:
  Numbers& numbers_;
  const Clock& clock_;
};

class AutoscalerTest : public testing::Test {
 protected:
  AutoscalerTest() {
    Lead();
    world_.AddService("web", 2, [](pb::Service& service) {
      auto& labels = *service.mutable_spec()->mutable_annotations()->mutable_labels();
      labels["swarm.autoscale.min"] = "1";
      labels["swarm.autoscale.max"] = "10";
      labels["swarm.autoscale.query"] = "queue";
      labels["swarm.autoscale.target"] = "5";
    });
    numbers_.by_query["queue"] = 10;
    world_.sim().RunFor(1min);
  }

  void Lead() {
    world_.Start({"autoscaler", {Table::kService}}, [this](ComponentContext& context) {
      const Options options{15s, 1min, 0.1, {5min, 2min, ""}};
      return std::make_unique<Autoscaler>(
          context, options, std::make_unique<FakeServer>(numbers_, world_.runtime().clock()),
          nullptr, automation::Author(world_.context(), "autoscaler"));
    });
  }
  std::uint64_t Replicas() { return world_.Service("web")->spec().replicated().replicas(); }
  std::uint64_t ReplicasAfter(Duration time) {
    world_.sim().RunFor(time);
    return Replicas();
  }
  void SetUpdate(pb::UpdateStatus::UpdateState state) {
    world_.Write([&](Transaction& tx) {
      auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("web"));
      service->mutable_update_status()->set_state(state);
      return tx.Update(std::move(service));
    });
  }

  fakes::World world_;
  Numbers numbers_;
};

TEST_F(AutoscalerTest, FollowsTheLoad) {
  EXPECT_EQ(Replicas(), 2u);
  numbers_.by_query["queue"] = 21;
  EXPECT_EQ(ReplicasAfter(16s), 5u);
  numbers_.by_query["queue"] = 3;
  EXPECT_EQ(ReplicasAfter(4min), 5u);
  EXPECT_EQ(ReplicasAfter(2min), 1u);
}

// The spec version must stay, so that the orchestrator replaces no existing task, and a rollback
// leads to the user's last version.
TEST_F(AutoscalerTest, ChangesOnlyTheReplicaCount) {
  world_.UpdateService("web", [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_container()->set_image("new");
  });
  SetUpdate(pb::UpdateStatus::COMPLETED);
  pb::Service before = *world_.Service("web");
  numbers_.by_query["queue"] = 50;
  ASSERT_EQ(ReplicasAfter(16s), 10u);
  pb::Service after = *world_.Service("web");
  before.mutable_spec()->mutable_replicated()->set_replicas(10);
  before.clear_meta();
  after.clear_meta();
  EXPECT_EQ(after.DebugString(), before.DebugString());
}

TEST_F(AutoscalerTest, WaitsForTheEndOfAnUpdate) {
  for (const auto state :
       {pb::UpdateStatus::UPDATING, pb::UpdateStatus::PAUSED, pb::UpdateStatus::ROLLBACK_STARTED}) {
    SetUpdate(state);
    numbers_.by_query["queue"] = 50;
    EXPECT_EQ(ReplicasAfter(5min), 2u);
  }
  SetUpdate(pb::UpdateStatus::COMPLETED);
  EXPECT_EQ(ReplicasAfter(16s), 10u);
}

TEST_F(AutoscalerTest, ChangesNothingWithoutRecentSamples) {
  numbers_.by_query.clear();
  EXPECT_EQ(ReplicasAfter(20min), 2u);
  numbers_.by_query["queue"] = 0;
  numbers_.old = true;
  EXPECT_EQ(ReplicasAfter(20min), 2u);
  numbers_.old = false;
  numbers_.outage = Status(Code::kUnavailable, "no answer");
  const int asked = numbers_.questions;
  EXPECT_EQ(ReplicasAfter(20min), 2u);
  EXPECT_GT(numbers_.questions, asked + 50);
  numbers_.outage = Status::Ok();
  EXPECT_EQ(ReplicasAfter(6min), 1u);
}

// A new leader does not know the earlier load, so the cool-down starts again.
TEST_F(AutoscalerTest, ANewLeaderKeepsScalingButRestartsTheCooldown) {
  numbers_.by_query["queue"] = 1;
  EXPECT_EQ(ReplicasAfter(4min), 2u);
  world_.Stop();
  Lead();
  EXPECT_EQ(ReplicasAfter(4min), 2u);
  EXPECT_EQ(ReplicasAfter(2min), 1u);
  world_.Stop();
  numbers_.by_query["queue"] = 50;
  Lead();
  EXPECT_EQ(ReplicasAfter(16s), 10u);
}

TEST_F(AutoscalerTest, LeavesAServiceAloneThatAUserHasStopped) {
  world_.UpdateService("web",
                       [](pb::ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(0); });
  numbers_.by_query["queue"] = 50;
  EXPECT_EQ(ReplicasAfter(10min), 0u);
}

TEST_F(AutoscalerTest, AnInvalidLabelDoesNotAffectOtherServices) {
  world_.AddService("bad", 3, [](pb::Service& service) {
    (*service.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.autoscale.min"] = "x";
  });
  numbers_.by_query["queue"] = 50;
  EXPECT_EQ(ReplicasAfter(16s), 10u);
  EXPECT_EQ(world_.Service("bad")->spec().replicated().replicas(), 3u);
}

TEST_F(AutoscalerTest, SlowQueriesDoNotDelayOtherServices) {
  for (int i = 0; i < 10; ++i) {
    world_.AddService("heavy" + std::to_string(i), 3, [this](pb::Service& service) {
      auto& labels = *service.mutable_spec()->mutable_annotations()->mutable_labels();
      labels = world_.Service("web")->spec().annotations().labels();
      labels["swarm.autoscale.query"] = "slow";
    });
  }
  const auto time_out = [this] {
    for (auto& done : std::exchange(numbers_.waiting, {}))
      done(Status(Code::kUnavailable, "timed out"));
  };
  world_.sim().RunFor(1min);
  numbers_.by_query["queue"] = 50;
  EXPECT_EQ(ReplicasAfter(16s), 10u);
  EXPECT_EQ(numbers_.waiting.size(), 10u) << "each service has at most one pending query";
  time_out();
  world_.sim().RunFor(1min);
  EXPECT_EQ(numbers_.waiting.size(), 2u) << "at most two slow queries run at once";
  world_.UpdateService("heavy9", [](pb::ServiceSpec& spec) {
    (*spec.mutable_annotations()->mutable_labels())["swarm.autoscale.query"] = "queue";
  });
  for (int i = 0; i < 10; ++i) {
    time_out();
    world_.sim().RunFor(16s);
  }
  EXPECT_EQ(world_.Service("heavy9")->spec().replicated().replicas(), 10u)
      << "every slow service is queried eventually";
  EXPECT_EQ(world_.Service("heavy0")->spec().replicated().replicas(), 3u);
}

TEST_F(AutoscalerTest, AdmissionOverridesTheLabelsAndIsRetriedOnceAMinute) {
  struct FiveAtMost final : Admission {
    Status Check(const ServiceRequest& request) noexcept override {
      ++asked;
      if (request.spec.replicated().replicas() <= 5) return Status::Ok();
      return {Code::kInvalidArgument, "5 at most"};
    }
    int asked = 0;
  } rule;
  world_.Stop();
  world_.context().Provide<Admission>(Admission::kRole, rule);
  Lead();
  const auto set_least = [this](const char* least) {
    world_.UpdateService("web", [least](pb::ServiceSpec& spec) {
      (*spec.mutable_annotations()->mutable_labels())["swarm.autoscale.min"] = least;
      (*spec.mutable_annotations()->mutable_labels())["swarm.autoscale.max"] = "30";
    });
  };
  set_least("4");
  EXPECT_EQ(ReplicasAfter(1min), 4U);
  set_least("20");
  EXPECT_EQ(ReplicasAfter(10min), 4U);
  EXPECT_GE(rule.asked, 5);
  EXPECT_LE(rule.asked, 12);
  world_.UpdateService("web", [](pb::ServiceSpec& spec) {
    spec.mutable_replicated()->set_replicas(2);
    (*spec.mutable_annotations()->mutable_labels())["swarm.autoscale.min"] = "5";
  });
  EXPECT_EQ(ReplicasAfter(1min), 5U);
  world_.Stop();
}

}  // namespace
}  // namespace swarm::autoscaler
