// Tests that no task stops before its successor can start. Each scenario runs once with one leader,
// and then with a change of leader before and after each of the nodes' reports.
#include <gmock/gmock.h>

#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "components.h"
#include "slots/handover.h"
#include "task_counts/tally.h"
#include "task_counts/verdict.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using SpecEdit = std::function<void(pb::ServiceSpec&)>;
using Order = pb::UpdateConfig::UpdateOrder;

constexpr Order kStopFirst = pb::UpdateConfig::STOP_FIRST;
constexpr Order kStartFirst = pb::UpdateConfig::START_FIRST;

// The service "web" on nodes that take one step every 100 ms. The image "typo" cannot be pulled,
// and the image "sick" fails before it is healthy.
class HandoverCluster {
 public:
  // The leader changes before the nodes' first report if `change` is 1, after it if 2, and so on.
  explicit HandoverCluster(int change) : leader_change_at_(change) {
    world.AddCluster();
    AddNode("n1");
    StartComponents(world);
  }
  void AddNode(const std::string& id) {
    world.AddNode(id, [](pb::Node& node) {
      auto& resources = *node.mutable_description()->mutable_resources();
      resources.set_memory_bytes(100);
      auto& gpu = *resources.add_generic()->mutable_named_resource_spec();
      gpu.set_kind("gpu");
      gpu.set_value("first");
    });
  }
  void Deploy(Order order, const SpecEdit& edit = {}) {
    world.AddService("web", 1, [&](pb::Service& service) {
      service.mutable_spec()->mutable_update()->set_order(order);
      service.mutable_spec()->mutable_update()->set_parallelism(1);
      if (edit) edit(*service.mutable_spec());
    });
    Pass(2s);
    first = Serving();
    ASSERT_NE(first, "");
    watching_ = true;
  }
  void SetImage(const std::string& image) {
    world.UpdateService("web", [&](pb::ServiceSpec& spec) {
      spec.mutable_task()->mutable_container()->set_image(image);
    });
  }
  void Set(const std::string& node_id, pb::NodeSpec::Availability availability) {
    world.EditNode(node_id, [=](pb::Node& n) { n.mutable_spec()->set_availability(availability); });
  }
  void Pass(Duration time = 12s) {
    for (; time > 0s; time -= 100ms) {
      for (const TaskPtr& task : world.Tasks("web")) Report(task->id);
      world.sim().RunFor(100ms);
    }
  }
  // Returns the concatenated IDs of the running tasks that are not being stopped.
  std::string Serving() {
    std::string ids;
    for (const TaskPtr& task : world.Running("web")) ids += task->id;
    return ids;
  }
  // "image@node" of each wanted task.
  std::string Wanted() {
    std::string out;
    for (const TaskPtr& task : world.Wanted("web")) {
      out += (out.empty() ? "" : " ") + task->spec->container().image() + "@" + task->node_id;
    }
    return out;
  }
  pb::UpdateStatus Update() { return world.Service("web")->update_status(); }
  std::string Verdict() {
    const ViewPtr view = world.view();
    task_counts::Tally tally;
    tally.Begin(*view);
    const WallTime now = world.runtime().clock().Now();
    return task_counts::StateName(
        task_counts::Judge(world.Service("web"), tally, *view, now).state);
  }

  fakes::World world;
  std::map<std::string, int> attempts;  // tasks that a node began to prepare, by image
  std::string first;                    // the tasks that served before the scenario began
  std::set<std::string> offline;        // nodes that can get no image
  bool overlapped = false;              // two tasks ran at once
  bool gap = false;                     // at some moment no task served
  bool unprepared = false;              // no task served, and none was ready to start

 private:
  pb::TaskState NextState(const Task& task) const {
    const pb::TaskState state = task.status.state;
    if (state < pb::ASSIGNED || IsTerminal(state)) return state;
    if (task.desired_state >= pb::SHUTDOWN) return pb::SHUTDOWN;
    if (state == pb::ASSIGNED) return pb::PREPARING;
    const bool pulls = task.spec->container().image() != "typo" && !offline.contains(task.node_id);
    if (state == pb::PREPARING) return pulls ? pb::READY : pb::REJECTED;
    if (task.desired_state == pb::READY) return state;
    if (state == pb::READY) return pb::STARTING;
    return task.spec->container().image() == "sick" ? pb::FAILED : pb::RUNNING;
  }
  void Report(const std::string& id) {
    const TaskPtr task = world.GetTask(id);
    if (!task || NextState(*task) == task->status.state) return;
    if (task->status.state == pb::ASSIGNED) ++attempts[task->spec->container().image()];
    const bool changes = watching_ && ++reports_ == (leader_change_at_ + 1) / 2;
    if (changes && leader_change_at_ % 2 == 1) world.Stop();
    world.SetState(id, NextState(*task));
    if (changes) {
      world.Stop();
      StartComponents(world);
    }
    if (watching_) RecordAvailability();
  }
  void RecordAvailability() {
    int started = 0;
    bool prepared = false;
    for (const TaskPtr& task : world.Tasks("web")) {
      const pb::TaskState state = task->status.state;
      started += state == pb::STARTING || state == pb::RUNNING ? 1 : 0;
      prepared |= task->desired_state <= pb::RUNNING && state >= pb::READY && state <= pb::RUNNING;
    }
    overlapped |= started > 1;
    gap |= Serving().empty();
    unprepared |= !prepared;
  }

  const int leader_change_at_;
  int reports_ = 0;
  bool watching_ = false;
};

// Runs the scenario without a change of leader, and then with one at each possible point.
void RunWithLeaderChanges(const std::function<void(HandoverCluster&)>& scenario) {
  constexpr int kMostChanges = 14;
  for (int change = 0; change <= kMostChanges && !testing::Test::HasFailure(); ++change) {
    SCOPED_TRACE("change " + std::to_string(change));
    HandoverCluster site(change);
    scenario(site);
  }
}

void UseHostPort(pb::ServiceSpec& spec) {
  auto& port = *spec.mutable_endpoint()->add_ports();
  port.set_publish_mode(pb::PortConfig::HOST);
  port.set_target_port(80);
  port.set_published_port(80);
}

void UseSingleWriterVolume(pb::ServiceSpec& spec) {
  auto& mount = *spec.mutable_task()->mutable_container()->add_mounts();
  mount.set_type(pb::Mount::CLUSTER);
  mount.set_source("data");
  mount.set_target("/data");
}

void AddSingleWriterVolume(HandoverCluster& site) {
  site.world.Write([](Transaction& tx) {
    auto volume = std::make_shared<pb::Volume>();
    volume->set_id("data");
    auto& spec = *volume->mutable_spec();
    spec.mutable_annotations()->set_name("data");
    spec.mutable_driver()->set_name("csi");
    spec.mutable_access_mode()->set_scope(pb::VolumeAccessMode::SINGLE_NODE);
    spec.mutable_access_mode()->set_sharing(pb::VolumeAccessMode::ONE_WRITER);
    volume->mutable_volume_info()->set_volume_id("disk");
    return tx.Create(std::move(volume));
  });
}

// Settings that keep two tasks of the service from running on one node, by name.
const std::map<std::string, SpecEdit> kExclusiveResources = {
    {"HostPort", UseHostPort},
    {"GlobalHostPort",
     [](pb::ServiceSpec& spec) {
       spec.mutable_global();
       UseHostPort(spec);
     }},
    {"Memory",
     [](pb::ServiceSpec& spec) {
       spec.mutable_task()->mutable_resources()->mutable_reservations()->set_memory_bytes(80);
     }},
    {"Gpu",
     [](pb::ServiceSpec& spec) {
       auto& reserved = *spec.mutable_task()->mutable_resources()->mutable_reservations();
       auto& gpu = *reserved.add_generic()->mutable_discrete_resource_spec();
       gpu.set_kind("gpu");
       gpu.set_value(1);
     }},
    {"MaxReplicas",
     [](pb::ServiceSpec& spec) { spec.mutable_task()->mutable_placement()->set_max_replicas(1); }},
    {"Volume", UseSingleWriterVolume},
};

TEST(HandoverTest, AWrongTagStopsNothingWhateverTheFailureAction) {
  using Config = pb::UpdateConfig;
  for (const auto action : {Config::PAUSE, Config::ROLLBACK, Config::CONTINUE}) {
    for (const bool global : {false, true}) {
      SCOPED_TRACE(Config::FailureAction_Name(action) + (global ? " global" : ""));
      RunWithLeaderChanges([&](HandoverCluster& site) {
        site.Deploy(kStopFirst, [&](pb::ServiceSpec& spec) {
          spec.mutable_update()->set_failure_action(action);
          if (global) spec.mutable_global();
        });
        site.SetImage("typo");
        site.Pass();
        // Any change of a node makes the orchestrator check the node's global services.
        site.Set("n1", pb::NodeSpec::PAUSE);
        site.Set("n1", pb::NodeSpec::ACTIVE);
        site.Pass(2s);
        EXPECT_EQ(site.Serving(), site.first);
        EXPECT_LE(site.world.Wanted("web").size(), action == Config::ROLLBACK ? 1u : 2u);
        if (action == Config::PAUSE) {
          EXPECT_EQ(site.Update().state(), pb::UpdateStatus::PAUSED);
        }
        site.SetImage("new");
        site.Pass();
        EXPECT_EQ(site.Wanted(), "new@n1");
        EXPECT_EQ(site.Update().state(), pb::UpdateStatus::COMPLETED);
        EXPECT_FALSE(site.unprepared);
        EXPECT_FALSE(site.overlapped);
      });
    }
  }
}

TEST(HandoverTest, AnUpdateThatContinuesTriesABadVersionAsTheRestartPolicySays) {
  struct Case {
    pb::RestartPolicy::RestartCondition condition;
    std::uint64_t max_attempts;
    int least;
    int most;
  };
  // The cases count the attempts within two minutes, with a restart delay of 20 s.
  for (const Case& one :
       {Case{pb::RestartPolicy::ANY, 0, 6, 7}, Case{pb::RestartPolicy::ANY, 2, 3, 3},
        Case{pb::RestartPolicy::NONE, 0, 1, 1}}) {
    for (const std::string image : {"typo", "sick"}) {
      for (const bool global : {false, true}) {
        SCOPED_TRACE(image + (global ? " global " : " ") + std::to_string(one.most));
        HandoverCluster site(0);
        site.Deploy(kStartFirst, [&](pb::ServiceSpec& spec) {
          spec.mutable_update()->set_failure_action(pb::UpdateConfig::CONTINUE);
          auto& restart = *spec.mutable_task()->mutable_restart();
          restart.set_condition(one.condition);
          restart.set_max_attempts(one.max_attempts);
          restart.mutable_delay()->set_seconds(20);
          if (global) spec.mutable_global();
        });
        site.SetImage(image);
        site.Pass(10s);
        for (int round = 0; round < 110; ++round) {
          site.Pass(1s);
          ASSERT_EQ(site.Verdict(), "failing") << round;
        }
        EXPECT_GE(site.attempts[image], one.least);
        EXPECT_LE(site.attempts[image], one.most);
        EXPECT_EQ(site.Serving(), site.first);
        site.SetImage("new");
        site.Pass();
        EXPECT_EQ(site.Wanted(), "new@n1");
        EXPECT_EQ(site.Verdict(), "running");
        EXPECT_FALSE(site.gap);
      }
    }
  }
}

TEST(HandoverTest, ASuccessorThatNeedsTheSameResourcePreparesEarlyAndStartsLast) {
  for (const auto& share : kExclusiveResources) {
    for (const Order order : {kStopFirst, kStartFirst}) {
      SCOPED_TRACE(share.first + " " + pb::UpdateConfig::UpdateOrder_Name(order));
      RunWithLeaderChanges([&](HandoverCluster& site) {
        AddSingleWriterVolume(site);
        site.Deploy(order, share.second);
        site.SetImage("typo");
        site.Pass(1s);
        EXPECT_EQ(site.Serving(), site.first);
        EXPECT_EQ(site.Update().state(), pb::UpdateStatus::PAUSED);
        site.SetImage("new");
        site.Pass();
        EXPECT_EQ(site.Wanted(), "new@n1");
        EXPECT_EQ(site.Update().state(), pb::UpdateStatus::COMPLETED);
        EXPECT_FALSE(site.unprepared);
        EXPECT_FALSE(site.overlapped);
      });
    }
  }
}

TEST(HandoverTest, StartFirstPrefersAnotherNodeToAGap) {
  RunWithLeaderChanges([](HandoverCluster& site) {
    site.Deploy(kStartFirst, UseHostPort);
    site.AddNode("n2");
    site.SetImage("new");
    site.Pass();
    EXPECT_EQ(site.Wanted(), "new@n2");
    EXPECT_FALSE(site.gap);
  });
}

TEST(HandoverTest, AnUpdateThatFitsNowhereStopsNoTask) {
  RunWithLeaderChanges([](HandoverCluster& site) {
    site.Deploy(kStopFirst);
    site.world.UpdateService("web", [](pb::ServiceSpec& spec) {
      spec.mutable_task()->mutable_placement()->add_constraints("node.hostname==n2");
    });
    site.Pass();
    EXPECT_EQ(site.Serving(), site.first);
    EXPECT_THAT(site.Update().message(), HasSubstr("waiting for a node for web.1"));
    site.AddNode("n2");
    site.Pass();
    EXPECT_EQ(site.Wanted(), "image@n2");
    EXPECT_FALSE(site.overlapped);
  });
}

TEST(HandoverTest, OnAFullNetworkTheOldTaskGivesUpItsAddress) {
  RunWithLeaderChanges([](HandoverCluster& site) {
    site.world.Write([](Transaction& tx) {
      auto network = std::make_shared<pb::Network>();
      network->set_id("tiny");
      network->mutable_spec()->mutable_annotations()->set_name("tiny");
      network->mutable_spec()->mutable_ipam()->add_configs()->set_subnet("10.1.0.0/29");
      return tx.Create(std::move(network));
    });
    // The gateway, the node and the virtual IP have the other three addresses.
    site.Deploy(kStopFirst, [](pb::ServiceSpec& spec) {
      spec.mutable_replicated()->set_replicas(3);
      spec.mutable_task()->add_networks()->set_target("tiny");
    });
    site.SetImage("new");
    site.Pass(30s);
    EXPECT_EQ(site.Wanted(), "new@n1 new@n1 new@n1");
  });
}

TEST(HandoverTest, AnUpdateKeepsTheTasksSpread) {
  for (const int parallelism : {0, 1, 2}) {
    HandoverCluster site(0);
    for (const char* id : {"n2", "n3", "n4"}) site.AddNode(id);
    site.Deploy(kStopFirst, [&](pb::ServiceSpec& spec) {
      spec.mutable_replicated()->set_replicas(8);
      spec.mutable_update()->set_parallelism(parallelism);
    });
    for (const char* image : {"a", "b", "c"}) {
      site.SetImage(image);
      site.Pass();
      std::map<std::string, int> counts;
      for (const TaskPtr& task : site.world.Running("web")) ++counts[task->node_id];
      EXPECT_THAT(counts, testing::Each(testing::Pair(testing::_, 2))) << parallelism;
      EXPECT_EQ(site.Update().state(), pb::UpdateStatus::COMPLETED);
    }
  }
}

TEST(HandoverTest, ADrainFollowsTheUpdateOrder) {
  for (const Order order : {kStopFirst, kStartFirst}) {
    RunWithLeaderChanges([&](HandoverCluster& site) {
      site.Deploy(order, UseHostPort);
      site.AddNode("n2");
      site.Set("n1", pb::NodeSpec::DRAIN);
      site.Pass();
      EXPECT_EQ(site.Wanted(), "image@n2");
      EXPECT_EQ(site.world.Tasks("web").size(), 2u) << "one successor is enough";
      EXPECT_EQ(site.gap, order == kStopFirst);
      EXPECT_EQ(site.overlapped, order == kStartFirst);
      EXPECT_FALSE(site.unprepared);
      EXPECT_FALSE(site.world.Service("web")->has_update_status());
    });
  }
}

TEST(HandoverTest, ADrainKeepsTheLastReplicaServingIfASecondTaskDoesNoHarm) {
  const SpecEdit one_replica = [](auto& spec) { spec.mutable_replicated()->set_replicas(1); };
  const SpecEdit own_order = [](auto& spec) { spec.mutable_update()->set_order(kStopFirst); };
  const SpecEdit data = [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_container()->add_mounts()->set_source("/srv/data");
  };
  using Case = std::tuple<SpecEdit, bool>;
  for (const Case& each :
       {Case({}, false), Case(one_replica, true), Case(own_order, true), Case(data, true)}) {
    RunWithLeaderChanges([&](HandoverCluster& site) {
      site.Deploy(kStopFirst, [&each](pb::ServiceSpec& spec) {
        spec.clear_update();
        spec.mutable_replicated()->set_replicas(2);
        if (std::get<0>(each)) std::get<0>(each)(spec);
      });
      site.AddNode("n2");
      site.Set("n1", pb::NodeSpec::DRAIN);
      site.Pass();
      EXPECT_THAT(site.Wanted(), testing::MatchesRegex("image@n2( image@n2)?"));
      EXPECT_EQ(site.gap, std::get<1>(each));
    });
  }
}

TEST(HandoverTest, ADrainDuringAPausedUpdateKeepsTheLastReplicaServing) {
  RunWithLeaderChanges([](HandoverCluster& site) {
    site.Deploy(kStopFirst, [](pb::ServiceSpec& spec) {
      spec.clear_update();
      spec.mutable_replicated()->set_replicas(2);
    });
    site.SetImage("sick");
    site.Pass();
    ASSERT_EQ(site.Update().state(), pb::UpdateStatus::PAUSED);
    site.AddNode("n2");
    site.Set("n1", pb::NodeSpec::DRAIN);
    site.Pass();
    EXPECT_THAT(site.Wanted(), testing::AllOf(HasSubstr("image@n2"), Not(HasSubstr("@n1"))));
    EXPECT_FALSE(site.gap);
  });
}

TEST(HandoverTest, ADrainFirstStopsTheWriterOfAVolumeThatHasToMove) {
  RunWithLeaderChanges([](HandoverCluster& site) {
    AddSingleWriterVolume(site);
    site.Deploy(kStartFirst, UseSingleWriterVolume);
    site.Set("n1", pb::NodeSpec::DRAIN);
    site.Pass();
    EXPECT_EQ(site.Serving(), site.first);
    site.AddNode("n2");
    site.Pass();
    EXPECT_EQ(site.Wanted(), "image@n2");
    EXPECT_FALSE(site.overlapped);
  });
}

enum class Obstacle { kNoNode, kNoImage, kNoImageAndOneAttempt };

class BlockedDrainTest : public testing::TestWithParam<std::tuple<Order, Obstacle>> {
 protected:
  static void Drain(HandoverCluster& site) {
    const Obstacle obstacle = std::get<1>(GetParam());
    site.Deploy(std::get<0>(GetParam()), [obstacle](pb::ServiceSpec& spec) {
      auto& restart = *spec.mutable_task()->mutable_restart();
      restart.set_condition(pb::RestartPolicy::ANY);
      if (obstacle == Obstacle::kNoImageAndOneAttempt) restart.set_max_attempts(1);
    });
    site.AddNode("n2");
    site.offline = {"n2"};
    if (obstacle == Obstacle::kNoNode) site.Set("n2", pb::NodeSpec::PAUSE);
    site.Set("n1", pb::NodeSpec::DRAIN);
    site.Pass();
  }
};

INSTANTIATE_TEST_SUITE_P(, BlockedDrainTest,
                         testing::Combine(testing::Values(kStopFirst, kStartFirst),
                                          testing::Values(Obstacle::kNoNode, Obstacle::kNoImage,
                                                          Obstacle::kNoImageAndOneAttempt)));

TEST_P(BlockedDrainTest, GoesOnWhenASuccessorCanStart) {
  RunWithLeaderChanges([](HandoverCluster& site) {
    Drain(site);
    EXPECT_EQ(site.Serving(), site.first);
    site.offline.clear();
    site.Set("n2", pb::NodeSpec::ACTIVE);
    site.Pass();
    EXPECT_EQ(site.Wanted(), "image@n2");
    EXPECT_FALSE(site.unprepared);
  });
}

TEST_P(BlockedDrainTest, LeavesTheTaskAloneWhenTheNodeIsActiveAgain) {
  RunWithLeaderChanges([](HandoverCluster& site) {
    Drain(site);
    site.Set("n1", pb::NodeSpec::ACTIVE);
    site.Pass();
    EXPECT_EQ(site.Wanted(), "image@n1");
    EXPECT_EQ(site.Serving(), site.first);
  });
}

TEST_P(BlockedDrainTest, EndsByForce) {
  RunWithLeaderChanges([](HandoverCluster& site) {
    Drain(site);
    site.world.EditNode("n1", [](pb::Node& node) {
      (*node.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.drain"] = "force";
    });
    site.Pass(1s);
    EXPECT_EQ(site.Serving(), "");
    EXPECT_LE(site.world.Wanted("web").size(), 1u);
    site.Set("n1", pb::NodeSpec::ACTIVE);
    EXPECT_FALSE(slots::IsDrainForced(*site.world.view()->Get<pb::Node>("n1")));
  });
}

}  // namespace
}  // namespace swarm::test
