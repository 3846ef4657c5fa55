// Tests the plugin behind a real RPC router, with fake nodes, in virtual time.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cmath>
#include <map>
#include <string>

#include "collector.h"
#include "fakes/world.h"
#include "query.h"
#include "rpc/loopback.h"
#include "rpc/router.h"
#include "support/counting_store.h"
#include "swarm/rpc_typed.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_usage;

namespace swarm::usage {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

using TaskCpus = std::multimap<std::string, double>;

// Each task has 100 bytes of memory.
api::UsageReport ReportOf(const TaskCpus& tasks) {
  api::UsageReport report;
  for (const auto& [id, cpus] : tasks) {
    auto* task = report.add_tasks();
    task->set_id(id);
    task->mutable_usage()->set_cpus(cpus);
    task->mutable_usage()->set_memory_bytes(100);
  }
  return report;
}

// Fake metrics. A gauge counts as published only while the plugin holds it.
class KeptMetrics final : public Metrics {
 public:
  std::shared_ptr<Gauge> GetGauge(MetricName name) noexcept override {
    auto gauge = std::make_shared<Gauge>();
    gauges_[name.name + (name.labels.empty() ? "" : " " + name.labels.back().second)] = gauge;
    return gauge;
  }
  std::shared_ptr<Counter> GetCounter(MetricName) noexcept override { return failures; }
  // Returns the gauge's value, or -1 if the gauge is not published.
  double operator[](const std::string& name) {
    const auto gauge = gauges_[name].lock();
    return gauge ? gauge->value() : -1;
  }

  const std::shared_ptr<Counter> failures = std::make_shared<Counter>();

 private:
  std::map<std::string, std::weak_ptr<Gauge>> gauges_;
};

class UsageTest : public testing::Test {
 protected:
  UsageTest() {
    router_.SetSelf({"leader", "cluster", {"swarm-manager"}});
    world_.context().router_part = &router_;
    world_.AddNode("a");
    world_.AddNode("b");
    world_.AddService("web", 2, [](pb::Service& service) {
      auto& labels = *service.mutable_spec()->mutable_annotations()->mutable_labels();
      labels["com.docker.stack.namespace"] = "shop";
    });
    world_.AddService("off", 0);
    AddRunning("w1", "a", 1);
    AddRunning("w2", "b", 2);
  }
  ~UsageTest() override {
    world_.Stop();
    world_.sim().Settle();
  }

  void AddRunning(const std::string& id, const std::string& node, std::uint64_t slot) {
    world_.AddTask(id, "web", [&](Task& task) {
      task.node_id = node;
      task.slot = slot;
      task.status.state = pb::RUNNING;
    });
  }
  void Connect(const std::string& node) {
    channels_[node] = loopback_.NewChannel(
        {Listener::kRemote, Identity{node, "cluster", {"swarm-worker"}}, "10.0.0.1:1"});
    streams_[node] = channels_[node]->Open("/swarmd.v1.UsageReports/Report", {});
  }
  void Report(const std::string& node, const TaskCpus& tasks) {
    if (!streams_.contains(node)) Connect(node);
    streams_[node]->Send(Payload::Of(ReportOf(tasks)), [](bool) {});
    world_.sim().Settle();
  }
  // Returns the interval in the node's next schedule, or 0 if no schedule arrives.
  std::uint32_t NextInterval(const std::string& node) {
    const auto interval = std::make_shared<std::uint32_t>(0);
    streams_[node]->Read([interval](const Result<std::optional<Payload>>& read) {
      if (read.ok() && *read) {
        *interval = (*read)->As<api::UsageSchedule>().value()->interval_milliseconds();
      }
    });
    world_.sim().Settle();
    return *interval;
  }
  api::GetUsageResponse Get(api::GetUsageRequest request = {}) {
    request.set_services(true);
    request.set_tasks(true);
    request.set_nodes(true);
    request.set_history(true);
    api::GetUsageResponse out;
    const auto channel = loopback_.NewChannel({});
    CallUnary<api::GetUsageResponse>(*channel, "/swarmd.v1.Usage/GetUsage", {}, std::move(request),
                                     [&out](const auto& answer) { out = *answer.value(); });
    world_.sim().Settle();
    return out;
  }
  api::ServiceUsage Web() { return Get().services(1); }

  fakes::World world_;
  rpc::RouterImpl router_;
  rpc::Loopback loopback_{world_.runtime(), router_};
  std::map<std::string, std::shared_ptr<Channel>> channels_;
  std::map<std::string, std::shared_ptr<ClientStream>> streams_;
};

TEST_F(UsageTest, SumsWhatIsKnownAndLeavesTheRestUnknown) {
  world_.Start(swarm_plugin_usage);
  EXPECT_FALSE(Web().usage().has_cpus());
  EXPECT_TRUE(Get().services(0).usage().has_cpus()) << "a service without tasks uses nothing";
  Report("a", {{"w1", 0.5}});
  EXPECT_EQ(Web().running_tasks(), 2U);
  EXPECT_EQ(Web().measured_tasks(), 1U);
  EXPECT_FALSE(Get().tasks(1).usage().has_memory_bytes());
  EXPECT_FALSE(Get().nodes(1).tasks().has_cpus());
  Report("b", {{"w2", 0.25}});
  EXPECT_EQ(Web().usage().cpus(), 0.75);
  EXPECT_EQ(Web().usage().memory_bytes(), 200U);
  EXPECT_EQ(Web().stack(), "shop");
  EXPECT_EQ(Get().tasks(1).name(), "web.2");
  EXPECT_EQ(Get().tasks(1).stack(), "shop");
  EXPECT_FALSE(Get().nodes(0).machine().has_cpus());
}

TEST_F(UsageTest, ANodeReportsOnlyPlausibleFiguresOfItsOwnTasks) {
  world_.Start(swarm_plugin_usage);
  Report("a", {{"w1", std::nan("")}, {"w2", 9}, {"nothing", 9}});
  Report("stranger", {{"w2", 9}});
  EXPECT_EQ(Web().measured_tasks(), 1U);
  EXPECT_FALSE(Web().usage().has_cpus());
  Report("a", {{"w1", 1}});
  EXPECT_FALSE(Web().usage().has_cpus()) << "a report that comes too soon is dropped";
}

TEST_F(UsageTest, FiguresOfASilentOrLostNodeAreDropped) {
  world_.Start(swarm_plugin_usage);
  Report("a", {{"w1", 0.5}});
  Report("b", {{"w2", 0.5}});
  world_.EditNode("b",
                  [](pb::Node& node) { node.mutable_status()->set_state(pb::NodeStatus::DOWN); });
  EXPECT_EQ(Web().running_tasks(), 1U);
  EXPECT_EQ(Web().usage().cpus(), 0.5);
  world_.sim().RunFor(30s);
  EXPECT_FALSE(Web().usage().has_cpus());
  EXPECT_THAT(Web().history().cpus(), ElementsAre(0.5, 0.5, 0.5, -1, -1, -1));
  world_.sim().RunFor(10min);
  EXPECT_FALSE(Web().has_history());
}

TEST_F(UsageTest, TheFiguresOfATaskThatEndsLeaveTheSums) {
  AddRunning("w3", "a", 3);
  world_.Start(swarm_plugin_usage);
  Report("a", {{"w1", 0.1}, {"w3", 0.2}});
  world_.SetState("w3", pb::FAILED);
  EXPECT_EQ(Web().running_tasks(), 2U);
  EXPECT_EQ(Web().measured_tasks(), 1U);
  EXPECT_EQ(Web().usage().cpus(), 0.1);
  EXPECT_EQ(Get().nodes(0).tasks().memory_bytes(), 100U);
}

TEST_F(UsageTest, EachReportReplacesTheLastAndCountsATaskOnce) {
  AddRunning("w3", "a", 3);
  world_.Start(swarm_plugin_usage);
  const auto cpus_after = [this](const TaskCpus& tasks) {
    world_.sim().RunFor(5s);
    Report("a", tasks);
    return Web().usage().cpus();
  };
  EXPECT_EQ(cpus_after({{"w1", 1}}), 1);
  EXPECT_EQ(cpus_after({{"w1", 2}, {"w3", 4}, {"w1", 2}}), 6);
  EXPECT_EQ(cpus_after({{"w3", 8}}), 8);
  EXPECT_EQ(cpus_after({}), 0);
  EXPECT_EQ(cpus_after({{"w3", 16}}), 16);
}

TEST_F(UsageTest, SumsAndMetricsReadNoTaskFromTheStore) {
  KeptMetrics metrics;
  Reports reports;
  reports.Begin(*world_.view());
  reports.Take(*world_.view(), "a", ReportOf({{"w1", 0.5}}), world_.sim().Now(), {});
  UsageMetrics published(metrics, 10);
  std::size_t tasks = 0;
  const test::CountingView view(world_.view(), tasks);
  api::GetUsageRequest request;
  request.set_services(true);
  request.set_nodes(true);
  EXPECT_EQ(Query(view, reports).Answer(request, 1s).services(1).running_tasks(), 2U);
  reports.ExtendHistories(view, {});
  published.Publish(view, reports);
  EXPECT_EQ(metrics["swarm_service_cpus web"], 0.5);
  EXPECT_EQ(tasks, 0U);
}

TEST_F(UsageTest, TheHistoryKeepsTheNewestValues) {
  world_.Start(swarm_plugin_usage);
  for (int i = 1; i <= 100; ++i) {
    Report("a", {{"w1", i}});
    world_.sim().RunFor(5s);
  }
  for (const api::UsageHistory& history : {Web().history(), Get().nodes(0).history()}) {
    ASSERT_EQ(history.cpus_size(), 60);
    EXPECT_EQ(history.cpus(0), 41);
    EXPECT_EQ(history.cpus(59), 100);
    EXPECT_EQ(history.step_milliseconds(), 5000U);
  }
}

TEST_F(UsageTest, ARequestNarrowsTheAnswer) {
  world_.Start(swarm_plugin_usage);
  api::GetUsageRequest request;
  request.set_stack("other");
  EXPECT_EQ(Get(request).services_size() + Get(request).tasks_size(), 0);
  request.Clear();
  request.add_service_ids("web");
  request.add_service_ids("web");
  request.add_node_ids("b");
  const api::GetUsageResponse answer = Get(request);
  EXPECT_EQ(answer.services_size(), 1);
  EXPECT_EQ(answer.nodes_size(), 1);
  ASSERT_EQ(answer.tasks_size(), 1);
  EXPECT_EQ(answer.tasks(0).task_id(), "w2");
}

// A grant's permissions depend on the task's `stack` field.
TEST_F(UsageTest, ATaskIsInTheStackThatItsServiceIsInNow) {
  world_.Start(swarm_plugin_usage);
  world_.UpdateService("web", [](pb::ServiceSpec& spec) {
    (*spec.mutable_annotations()->mutable_labels())["com.docker.stack.namespace"] = "bank";
  });
  EXPECT_EQ(Get().tasks(0).stack(), "bank");
}

TEST_F(UsageTest, NodesReportLessOftenWhenThereAreTooManyTasks) {
  world_.Start(swarm_plugin_usage, {{"interval", "1s"}, {"tasks_per_second", "1"}});
  Report("a", {{"w1", 1}});
  EXPECT_EQ(NextInterval("a"), 1000U);
  Report("b", {{"w2", 1}});
  world_.sim().RunFor(1s);
  EXPECT_EQ(NextInterval("a"), 2000U);
  world_.sim().RunFor(1min);
  EXPECT_EQ(NextInterval("a"), 1000U);
}

TEST_F(UsageTest, NodesAreToldOfANewIntervalAFewAtATime) {
  world_.Start(swarm_plugin_usage, {{"interval", "1s"}, {"tasks_per_second", "1"}});
  Report("a", {{"w1", 1}});
  Report("b", {{"w2", 1}});
  while (streams_.size() < 100) Connect("n" + std::to_string(streams_.size()));
  const auto told = std::make_shared<int>(0);
  for (const auto& [node, stream] : streams_) {
    ASSERT_EQ(NextInterval(node), 1000U);
    stream->Read([told](const auto&) { ++*told; });
  }
  world_.sim().RunFor(1010ms);
  EXPECT_EQ(*told, 10);
  world_.sim().RunFor(200ms);
  EXPECT_EQ(*told, 100);
}

TEST_F(UsageTest, ConditionsNeedNoWriteToTheStoreAndAreBounded) {
  KeptMetrics metrics;
  Reports reports;
  reports.Begin(*world_.view());
  api::UsageReport report;
  report.mutable_disk()->set_size_bytes(10);
  report.mutable_disk()->set_free_bytes(11);
  (*report.mutable_conditions())["disk-stalled"] = std::string(5000, 'x');
  (*report.mutable_conditions())["invented"] = "x";
  reports.Take(*world_.view(), "a", report, world_.sim().Now(), {});
  EXPECT_FALSE(reports.OfNode("a")->disk.has_value());
  EXPECT_THAT(reports.ConditionsOf(*world_.view()->Get<pb::Node>("a")),
              ElementsAre(testing::Pair("disk-stalled", std::string(300, 'x'))));
  UsageMetrics published(metrics, 0);
  published.Publish(*world_.view(), reports);
  EXPECT_EQ(metrics["swarm_nodes_with_condition disk-stalled"], 1);
  EXPECT_EQ(metrics["swarm_nodes_with_condition cloned"], 0);
}

TEST_F(UsageTest, MetricsTellOfMissingTasksAndOfFailureLoops) {
  KeptMetrics metrics;
  Reports reports;
  reports.Begin(*world_.view());
  UsageMetrics published(metrics, 10);
  const auto monitor = task_counts::MakeMonitor(world_.store(), world_.runtime());
  const auto verdicts =
      monitor->Watch([&](const task_counts::Changes& changes) { published.OnVerdicts(changes); });
  const auto loop = world_.runtime().NewLoop("test", LoopKind::kShared);
  const auto watch = world_.store().Watch({}, *loop, [&](const CommitPtr& commit) {
    reports.OnCommit(*commit);
    published.OnCommit(*commit);
  });
  const auto now = [&](const std::string& name) {
    world_.sim().RunFor(1s);
    published.Publish(*world_.view(), reports);
    return metrics[name];
  };
  EXPECT_EQ(now("swarm_services_lacking_tasks"), 0);
  EXPECT_EQ(now("swarm_service_cpus web"), -1) << "unknown is not 0";
  reports.Take(*world_.view(), "a", ReportOf({{"w1", 0.5}}), world_.sim().Now(), {});
  EXPECT_EQ(now("swarm_service_cpus web"), 0.5);

  swarmd::v1::ListVolumeNoticesResponse notices;
  notices.add_notices()->set_service_id("web");
  notices.mutable_notices(0)->set_kind(swarmd::v1::VolumeNotice::LEFT_BEHIND);
  published.OnNotices(notices);
  EXPECT_EQ(now("swarm_services_degraded"), 1);
  published.OnNotices({});
  EXPECT_EQ(now("swarm_services_degraded"), 0);

  world_.SetState("w2", pb::FAILED);
  EXPECT_EQ(now("swarm_tasks_missing"), 1);
  EXPECT_EQ(now("swarm_services_failing"), 1);
  for (const char* id : {"w3", "w4"}) {
    AddRunning(id, "b", 2);
    EXPECT_EQ(now("swarm_services_lacking_tasks"), 0);
    world_.SetState(id, pb::FAILED);
  }
  AddRunning("w5", "b", 2);
  world_.SetState("w5", pb::RUNNING);
  EXPECT_EQ(now("swarm_service_failing web"), 1) << "a crash loop counts even while a task runs";
  EXPECT_EQ(metrics.failures->value(), 3U);
  world_.sim().RunFor(11min);
  EXPECT_EQ(now("swarm_services_failing"), 0);
  world_.RemoveService("web");
  EXPECT_EQ(now("swarm_services_lacking_tasks"), 0);
  EXPECT_EQ(now("swarm_service_failing web"), -1);
  loop->Stop();
}

}  // namespace
}  // namespace swarm::usage
