// Tests that only an update changes what a slot runs, and that it takes no more slots out of
// service than its parallelism allows. Each scenario is repeated with a disturbance at every step
// of the update.
#include <gmock/gmock.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "components.h"
#include "conditions/node_status.h"
#include "conditions/task_status.h"
#include "slots/hostname.h"
#include "slots/standbys.h"

namespace swarm::test {
namespace {

using namespace std::chrono_literals;
using testing::Each;
using testing::ElementsAre;
using UpdateOrder = pb::UpdateConfig::UpdateOrder;

enum class Mishap : std::uint8_t { kNewLeader, kReboot, kDrain, kDeadNode, kSlowReboot };

// The service "shop" has three slots on three nodes, which take one step every 100 ms. The image
// "stuck" never becomes healthy, "crash" fails before it does, "exit" just after it, and "typo"
// cannot be pulled.
class Shop {
 public:
  struct Options {
    UpdateOrder order = pb::UpdateConfig::STOP_FIRST;
    bool global = false;
    std::uint64_t parallelism = 1;
    bool has_data = false;
  };

  explicit Shop(const Options& options) {
    world.AddCluster([](pb::Cluster& cluster) {
      cluster.mutable_spec()->mutable_orchestration()->set_task_history_retention_limit(5);
    });
    for (const char* id : {"n1", "n2", "n3"}) world.AddNode(id);
    StartComponents(world);
    world.AddService("shop", 3, [&](pb::Service& service) {
      pb::ServiceSpec& spec = *service.mutable_spec();
      if (options.global) spec.mutable_global();
      spec.mutable_update()->set_order(options.order);
      spec.mutable_update()->set_parallelism(options.parallelism);
      spec.mutable_task()->mutable_container()->set_image("old");
      if (options.has_data)
        spec.mutable_task()->mutable_container()->add_mounts()->set_type(pb::Mount::VOLUME);
    });
    Pass(1s);
  }

  // Updates the service to `image`, and returns the images that serve 12 s later. The mishap comes
  // just before the first report of a node if `step` is 1, just after it if 2, and so on.
  std::multiset<std::string> Release(const std::string& image, Mishap mishap = {}, int step = 0) {
    mishap_ = mishap;
    steps_left_ = step;
    fewest_serving = 3;
    world.UpdateService("shop", [&](pb::ServiceSpec& spec) {
      spec.mutable_task()->mutable_container()->set_image(image);
    });
    Pass(12s);
    return Serving();
  }
  bool has_had_mishap() const { return steps_left_ == 0; }

  void Pass(Duration time) {
    for (; time > 0s; time -= 100ms) {
      for (const TaskPtr& task : world.Tasks("shop")) Report(task->id);
      world.sim().RunFor(100ms);
      if (!rebooting_.empty() && --reboot_ticks_ == 0)
        SetNodeStatus(std::exchange(rebooting_, ""), pb::NodeStatus::READY, "");
    }
  }
  void Reboot(const std::string& node = "") {
    for (const TaskPtr& task : world.Tasks("shop")) {
      if (task->status.state < pb::STARTING || IsTerminal(task->status.state) ||
          (!node.empty() && task->node_id != node))
        continue;
      world.EditTask(task->id, [](Task& ended) {
        ended.status.state = pb::SHUTDOWN;
        ended.status.message = conditions::TextOf(conditions::TaskReason::kReboot);
      });
    }
  }
  void SetAvailability(const std::string& node, pb::NodeSpec::Availability availability) {
    world.EditNode(node,
                   [=](pb::Node& one) { one.mutable_spec()->set_availability(availability); });
  }
  void Kill(const std::string& node) {
    SetNodeStatus(node, pb::NodeStatus::DOWN, conditions::TextOf(conditions::NodeReason::kSilent));
  }
  void Scale(std::uint64_t replicas) {
    world.UpdateService(
        "shop", [=](pb::ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(replicas); });
    Pass(2s);
  }

  std::multiset<std::string> Serving() {
    std::multiset<std::string> images;
    for (const auto& [slot, task] : ServingTasks()) images.insert(task->spec->container().image());
    return images;
  }
  std::map<std::string, std::string> Hostnames() {
    std::map<std::string, std::string> names;
    for (const auto& [slot, task] : ServingTasks()) names[slot] = slots::HostnameToInherit(*task);
    return names;
  }

  fakes::World world;
  std::string crashing_image = "crash";
  std::size_t fewest_serving = 3;
  std::map<std::string, std::set<std::string>> slots_by_image;  // the slots that ever wanted it
  bool has_overlapped = false;  // two tasks of one slot have run on living nodes

 private:
  static std::string SlotName(const Task& task) {
    return task.slot != 0 ? std::to_string(task.slot) : task.node_id;
  }
  bool IsUp(const std::string& node_id) {
    const auto node = world.view()->Get<pb::Node>(node_id);
    return node && node->status().state() == pb::NodeStatus::READY;
  }
  std::map<std::string, TaskPtr> ServingTasks() {
    std::map<std::string, TaskPtr> tasks;
    for (const TaskPtr& task : world.Running("shop")) {
      if (IsUp(task->node_id)) tasks[SlotName(*task)] = task;
    }
    return tasks;
  }
  void SetNodeStatus(const std::string& node, pb::NodeStatus::State state,
                     const std::string& message) {
    world.EditNode(node, [&](pb::Node& one) {
      one.mutable_status()->set_state(state);
      one.mutable_status()->set_message(message);
    });
  }

  pb::TaskState NextState(const Task& task) const {
    const pb::TaskState state = task.status.state;
    const std::string& image = task.spec->container().image();
    if (state < pb::ASSIGNED || IsTerminal(state)) return state;
    if (task.desired_state >= pb::SHUTDOWN) return pb::SHUTDOWN;
    if (state == pb::ASSIGNED) return image == "typo" ? pb::REJECTED : pb::READY;
    if (task.desired_state == pb::READY) return state;
    if (state == pb::READY || image == "stuck") return pb::STARTING;
    if (state == pb::RUNNING && image == "exit") return pb::FAILED;
    return image == crashing_image ? pb::FAILED : pb::RUNNING;
  }
  void Report(const std::string& id) {
    TaskPtr task = world.GetTask(id);
    if (!task || !IsUp(task->node_id) || NextState(*task) == task->status.state) return;
    CountDownToMishap(task->node_id);
    task = world.GetTask(id);
    if (task && IsUp(task->node_id)) world.SetState(id, NextState(*task));
    RecordAvailability();
    if (task) CountDownToMishap(task->node_id);
  }
  // Counts one step, and triggers the mishap once no steps are left. Every mishap includes a change
  // of leader. `node` is the node on which the update is in progress.
  void CountDownToMishap(const std::string& node) {
    if (steps_left_ == 0) return;
    if (--steps_left_ > 0) return;
    world.Stop();
    if (mishap_ == Mishap::kReboot) Reboot();
    StartComponents(world);
    if (mishap_ == Mishap::kDrain) SetAvailability(node, pb::NodeSpec::DRAIN);
    if (mishap_ == Mishap::kSlowReboot) {
      Reboot(node);
      rebooting_ = node;
    }
    if (mishap_ == Mishap::kDeadNode || mishap_ == Mishap::kSlowReboot) Kill(node);
  }
  void RecordAvailability() {
    fewest_serving = std::min(fewest_serving, ServingTasks().size());
    std::set<std::string> started;
    for (const TaskPtr& task : world.Tasks("shop")) {
      slots_by_image[task->spec->container().image()].insert(SlotName(*task));
      const pb::TaskState state = task->status.state;
      if ((state == pb::STARTING || state == pb::RUNNING) && IsUp(task->node_id))
        has_overlapped |= !started.insert(SlotName(*task)).second;
    }
  }

  Mishap mishap_ = {};
  int steps_left_ = 0;
  std::string rebooting_;
  int reboot_ticks_ = 20;
};

class SlotsTest : public testing::TestWithParam<std::tuple<UpdateOrder, bool>> {
 protected:
  using Check = std::function<void(Shop&, const std::multiset<std::string>& serving)>;

  static UpdateOrder order() { return std::get<0>(GetParam()); }
  static bool global() { return std::get<1>(GetParam()); }

  static void AtEveryStep(const std::string& image, Mishap mishap, const Check& check,
                          std::uint64_t parallelism = 1) {
    // A failing image is retried for ever. 12 steps cover two attempts.
    const int last_step = image == "new" ? 100 : 12;
    int step = 1;
    for (; step <= last_step && !HasFailure(); ++step) {
      SCOPED_TRACE(image + ", mishap " + std::to_string(static_cast<int>(mishap)) + " at step " +
                   std::to_string(step));
      Shop shop({.order = order(), .global = global(), .parallelism = parallelism});
      const std::multiset<std::string> serving = shop.Release(image, mishap, step);
      if (!shop.has_had_mishap()) break;
      EXPECT_FALSE(order() == pb::UpdateConfig::STOP_FIRST && shop.has_overlapped);
      check(shop, serving);
    }
    EXPECT_TRUE(step > 4 || HasFailure());
  }
};

TEST_P(SlotsTest, ANewLeaderTakesNoFurtherReplicaOutOfService) {
  for (const std::uint64_t parallelism : {1, 2}) {
    const std::size_t least = order() == pb::UpdateConfig::START_FIRST ? 3 : 3 - parallelism;
    for (const std::string image : {"new", "stuck", "crash"}) {
      const auto check = [&](Shop& shop, const std::multiset<std::string>& serving) {
        EXPECT_GE(shop.fewest_serving, least);
        if (image == "new") {
          EXPECT_THAT(serving, ElementsAre("new", "new", "new"));
        } else {
          EXPECT_EQ(shop.slots_by_image[image].size(), parallelism);
        }
      };
      AtEveryStep(image, Mishap::kNewLeader, check, parallelism);
    }
  }
}

TEST_P(SlotsTest, ABrokenVersionStaysInItsSlotWhateverHappensToMachines) {
  for (const Mishap mishap :
       {Mishap::kReboot, Mishap::kSlowReboot, Mishap::kDeadNode, Mishap::kDrain}) {
    // Skip this case: a drain removes a global service's slot, so the update moves on to the next
    // slot.
    if (global() && mishap == Mishap::kDrain) continue;
    for (const std::string image : {"stuck", "crash", "typo"}) {
      AtEveryStep(image, mishap, [&](Shop& shop, const std::multiset<std::string>& serving) {
        EXPECT_GE(serving.count("old"), 2U);
        const bool old_stays = order() == pb::UpdateConfig::START_FIRST || image == "typo";
        // The update of a global service skips a node that returns with its old task.
        if (!global() || !old_stays) EXPECT_EQ(shop.slots_by_image[image].size(), 1U);
        if (old_stays && mishap == Mishap::kReboot) EXPECT_EQ(serving.count("old"), 3U);
      });
    }
  }
}

TEST_P(SlotsTest, AGoodVersionReachesAllSlotsWhateverHappensToMachines) {
  for (const Mishap mishap : {Mishap::kReboot, Mishap::kSlowReboot, Mishap::kDrain}) {
    AtEveryStep("new", mishap, [&](Shop& shop, const std::multiset<std::string>&) {
      shop.Pass(6s);
      EXPECT_EQ(shop.Serving().count("new"), global() && mishap == Mishap::kDrain ? 2U : 3U);
      EXPECT_EQ(shop.world.Wanted("shop").size(), shop.Serving().size());
    });
  }
}

TEST_P(SlotsTest, TheSlotsThatAPausedUpdateHasNotReachedKeepTheirVersionAndHostname) {
  for (const std::string image : {"crash", "typo"}) {
    SCOPED_TRACE(image);
    Shop shop({.order = order(), .global = global()});
    const std::multiset<std::string> before = shop.Release(image);
    ASSERT_EQ(shop.world.Service("shop")->update_status().state(), pb::UpdateStatus::PAUSED);
    const auto hostnames = shop.Hostnames();
    const auto expect_the_same = [&](const char* after) {
      shop.Pass(7s);
      EXPECT_EQ(shop.Serving(), before) << after;
      EXPECT_EQ(shop.Hostnames(), hostnames) << after;
    };
    shop.Reboot();
    expect_the_same("a reboot");
    for (const TaskPtr& task : shop.world.Running("shop"))
      shop.world.SetState(task->id, pb::FAILED);
    expect_the_same("crashes");
    for (const char* node : {"n1", "n2", "n3"}) {
      shop.SetAvailability(node, pb::NodeSpec::DRAIN);
      shop.Pass(2s);
      shop.SetAvailability(node, pb::NodeSpec::ACTIVE);
      expect_the_same("a drain");
    }
    if (global()) continue;
    shop.Kill(shop.world.Running("shop").front()->node_id);
    expect_the_same("a failover");
  }
}

TEST_P(SlotsTest, TheNextBrokenVersionGoesToTheSlotThatIsDownAlready) {
  Shop shop({.order = order(), .global = global()});
  shop.Release("new");
  shop.world.SetState(shop.world.Running("shop").back()->id, pb::FAILED);
  EXPECT_GE(shop.Release("crash").count("new"), 2U);
  EXPECT_GE(shop.Release("stuck").count("new"), 2U);
  EXPECT_GE(shop.fewest_serving, 2U);
  EXPECT_THAT(shop.slots_by_image["stuck"], testing::SizeIs(1));
  EXPECT_THAT(shop.Release("fixed"), ElementsAre("fixed", "fixed", "fixed"));
}

INSTANTIATE_TEST_SUITE_P(OrdersAndModes, SlotsTest,
                         testing::Combine(testing::Values(pb::UpdateConfig::STOP_FIRST,
                                                          pb::UpdateConfig::START_FIRST),
                                          testing::Bool()));

TEST(SlotVersionsTest, AVersionThatExitsRightAfterItsStartTakesOneSlot) {
  Shop shop({});
  EXPECT_THAT(shop.Release("exit"), testing::Contains("old").Times(2));
  EXPECT_THAT(shop.slots_by_image["exit"], testing::SizeIs(1));
}

TEST(SlotVersionsTest, AnUpdatedSlotWhoseRestartsFailPausesTheUpdate) {
  Shop shop({});
  shop.world.UpdateService("shop", [](pb::ServiceSpec& spec) {
    spec.mutable_update()->mutable_delay()->set_seconds(20);
  });
  ASSERT_THAT(shop.Release("new"), ElementsAre("new", "old", "old"));
  shop.crashing_image = "new";
  for (const TaskPtr& task : shop.world.Running("shop")) {
    if (task->spec->container().image() == "new") shop.world.SetState(task->id, pb::FAILED);
  }
  shop.Pass(20s);
  EXPECT_EQ(shop.world.Service("shop")->update_status().state(), pb::UpdateStatus::PAUSED);
  EXPECT_THAT(shop.Serving(), ElementsAre("old", "old"));
}

TEST(SlotVersionsTest, ASlotKeepsItsVersionAfterAToleratedFailure) {
  Shop shop({.order = pb::UpdateConfig::START_FIRST});
  shop.world.UpdateService("shop", [](pb::ServiceSpec& spec) {
    spec.mutable_update()->set_failure_action(pb::UpdateConfig::CONTINUE);
    spec.mutable_task()->mutable_restart()->set_condition(pb::RestartPolicy::ANY);
    spec.mutable_task()->mutable_restart()->set_max_attempts(1);
  });
  shop.Pass(12s);
  shop.Release("crash");
  shop.Pass(20s);
  ASSERT_EQ(shop.world.Service("shop")->update_status().state(), pb::UpdateStatus::COMPLETED);
  ASSERT_THAT(shop.Serving(), ElementsAre("old", "old", "old"));
  shop.Reboot();
  shop.Pass(12s);
  EXPECT_THAT(shop.Serving(), ElementsAre("old", "old", "old"));
}

TEST(SlotVersionsTest, ANodeThatHasMissedSeveralUpdatesRevivesNoOldVersion) {
  Shop shop({.global = true});
  shop.SetAvailability("n3", pb::NodeSpec::DRAIN);
  shop.Pass(2s);
  shop.Release("new");
  shop.Release("crash");
  shop.SetAvailability("n3", pb::NodeSpec::ACTIVE);
  shop.Pass(2s);
  EXPECT_THAT(shop.Serving(), ElementsAre("new"));
}

TEST(SlotHostnamesTest, OnlyASlotWithDataKeepsItsHostnameThroughUpdatesAndScaling) {
  for (const bool has_data : {false, true}) {
    Shop shop({.has_data = has_data});
    const auto first = shop.Hostnames();
    ASSERT_EQ(first.size(), 3U);
    shop.Release("new");
    EXPECT_EQ(shop.Hostnames() == first, has_data);
    shop.Scale(0);
    shop.Scale(3);
    EXPECT_EQ(shop.Hostnames() == first, has_data);
    shop.world.RemoveService("shop");
    EXPECT_EQ(shop.world.view()->Count(Table::kResource), 0U);
  }
}

TEST(SlotHostnamesTest, TheIdOfAnEnginesContainerIsKeptAndNoOtherReportedName) {
  Task task;
  task.id = "0123456789abcdefghijklmno";
  task.status.state = pb::RUNNING;
  task.status.container = std::make_shared<TaskContainerStatus>(std::string(64, 'f'));
  EXPECT_EQ(slots::HostnameToInherit(task), "ffffffffffff");
  task.status.container = std::make_shared<TaskContainerStatus>("db");
  EXPECT_EQ(slots::HostnameToInherit(task), "0123456789ab");
}

}  // namespace
}  // namespace swarm::test
