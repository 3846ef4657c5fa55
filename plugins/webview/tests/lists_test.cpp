#include "lists.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "base/json.h"
#include "fakes/reference_store.h"
#include "support/counting_store.h"
#include "swarm/simulation.h"
#include "volume_cache.h"

namespace swarm::webview {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr std::int64_t kNow = 1'000'000;

class ListsTest : public testing::Test {
 protected:
  ListsTest() {
    simulation_.Settle();
    AddNode("n1", pb::NodeStatus::READY);
    Write([](Transaction& tx) {
      for (const char* name : {"web", "API", "<b>db</b>"}) {
        auto service = std::make_shared<pb::Service>();
        service->set_id(name);
        service->mutable_spec()->mutable_annotations()->set_name(name);
        service->mutable_spec()->mutable_replicated()->set_replicas(3);
        SWARM_RETURN_IF_ERROR(tx.Create(std::move(service)));
      }
      return Status::Ok();
    });
    for (int i = 1; i <= 5; ++i) AddTask("web", i, i < 4 ? pb::RUNNING : pb::PENDING);
  }

  // The tasks are named t1, t2 and so on. `age` is the time since the last change of state, in
  // seconds.
  void AddTask(const std::string& service_id, int slot, pb::TaskState state,
               const std::string& error = "", int age = 0) {
    const auto service = store_.Read()->Get<pb::Service>(service_id);
    auto task = std::make_shared<Task>();
    task->id = "t" + std::to_string(++tasks_);
    task->slot = static_cast<std::uint64_t>(slot);
    task->service_id = service_id;
    task->node_id = state == pb::PENDING ? "" : "n1";
    task->spec = std::make_shared<pb::TaskSpec>(service->spec().task());
    task->service_annotations = std::make_shared<pb::Annotations>(service->spec().annotations());
    task->desired_state = IsTerminal(state) ? pb::SHUTDOWN : pb::RUNNING;
    task->status.state = state;
    task->status.err = error;
    task->status.timestamp = {kNow - age, 0, true};
    if (service->spec().has_replicated_job()) {
      auto extras = std::make_shared<TaskExtras>();
      extras->has_job_iteration = true;
      task->extras = std::move(extras);
      task->desired_state = pb::COMPLETE;
    }
    Write([&](Transaction& tx) { return tx.CreateTask(task); });
  }
  void Edit(const std::string& id, const std::function<void(pb::ServiceSpec&)>& edit) {
    Write([&](Transaction& tx) {
      auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>(id));
      edit(*service->mutable_spec());
      return tx.Update(std::move(service));
    });
  }
  void AddToStack(const std::string& id, const std::string& stack) {
    Edit(id, [&](pb::ServiceSpec& spec) {
      (*spec.mutable_annotations()->mutable_labels())[access::kStackLabel] = stack;
    });
  }
  void AddNode(const std::string& id, pb::NodeStatus::State state) {
    auto node = std::make_shared<pb::Node>();
    node->set_id(id);
    node->mutable_status()->set_state(state);
    Write([&](Transaction& tx) { return tx.Create(node); });
  }
  void Write(TransactionFn fn) {
    bool good = false;
    store_.writer()->Update(std::move(fn), [&](const Result<Index>& done) { good = done.ok(); });
    simulation_.Settle();
    ASSERT_TRUE(good);
  }

  // The snapshot is valid until the next call.
  Snapshot TakeSnapshot() {
    view_ = store_.Read();
    task_counts::Tally tally;
    tally.Begin(*view_);
    census_ = Census::Take(tally, *view_, WallTime(std::chrono::seconds(kNow)));
    return {*view_, census_, caller_, {}, {}, &notices_};
  }
  // Returns a text such as "running" or "failing: REASON".
  std::string HealthOf(const std::string& id) {
    const Snapshot cluster = TakeSnapshot();
    const Json service = Describe(cluster, *FindService(cluster, id));
    const std::string reason = service["reason"];
    return service["health"].get<std::string>() + (reason.empty() ? "" : ": " + reason);
  }

  Simulation simulation_{1};
  Runtime& runtime_ = simulation_.AddMachine("manager").runtime();
  fakes::ReferenceStore store_{runtime_};
  const std::unique_ptr<Loop> loop_ = runtime_.NewLoop("test", LoopKind::kShared);
  Census census_;
  TaskOrder order_{store_, *loop_};
  access::Caller caller_{.role = access::Role::kAdmin};
  ViewPtr view_;
  NoticesByService notices_;
  int tasks_ = 0;
};

TEST_F(ListsTest, AnUpdatedTaskOrderEqualsAFreshlyBuiltOrder) {
  EXPECT_EQ(order_.OfService("web").size(), 5U);
  Write([](Transaction& tx) {
    auto failed = std::make_shared<Task>(*tx.GetTask("t1"));
    failed->status.state = pb::FAILED;
    SWARM_RETURN_IF_ERROR(tx.UpdateTask(std::move(failed)));
    auto stopping = std::make_shared<Task>(*tx.GetTask("t2"));
    stopping->desired_state = pb::SHUTDOWN;
    SWARM_RETURN_IF_ERROR(tx.UpdateTask(std::move(stopping)));
    return tx.Delete(Table::kTask, "t5");
  });
  TaskOrder anew(store_, *loop_);
  for (TaskOrder* order : {&order_, &anew}) {
    std::string ids;
    for (const TaskPtr& task : order->OfService("web")) ids += task->id + " ";
    EXPECT_EQ(ids, "t4 t3 t1 t2 ");
    EXPECT_TRUE(order->OfService("API").empty());
  }
}

TEST_F(ListsTest, ShowsOnePartOfAListAtATime) {
  const Json services = Services(TakeSnapshot(), "", {.search = "", .offset = 1, .limit = 1});
  EXPECT_EQ(services["total"], 3);
  ASSERT_EQ(services["items"].size(), 1U);
  EXPECT_EQ(services["items"][0]["name"], "API");
  const Json first_page = Services(TakeSnapshot(), "", {.search = "", .offset = 0, .limit = 1});
  EXPECT_EQ(first_page["items"][0]["name"], "<b>db</b>");
  const Json found = Services(TakeSnapshot(), "", {.search = "we", .offset = 0, .limit = 9});
  EXPECT_EQ(found["total"], 1);
  EXPECT_EQ(found["items"][0]["running"], 3);
  EXPECT_EQ(found["items"][0]["waiting"], 2);
  const Json beyond =
      TasksOfService(TakeSnapshot(), order_.OfService("web"), {.search = "", .offset = 99});
  EXPECT_EQ(beyond["total"], 5);
  EXPECT_TRUE(beyond["items"].empty());
}

TEST_F(ListsTest, ListsReadNoTasksFromTheStore) {
  AddToStack("web", "shop");
  std::size_t tasks = 0;
  const test::CountingView view(store_.Read(), tasks);
  const Snapshot cluster{view, TakeSnapshot().census, caller_};
  EXPECT_EQ(Overview(cluster)["running"], 3);
  EXPECT_EQ(Stacks(cluster, {})["total"], 1);
  EXPECT_EQ(Services(cluster, "", {})["total"], 3);
  EXPECT_EQ(Nodes(cluster, {})["items"][0]["running"], 3);
  EXPECT_EQ(TasksOfService(cluster, order_.OfService("web"), {})["total"], 5);
  EXPECT_EQ(tasks, 0U);
}

TEST_F(ListsTest, TheOverviewSaysHowTheManagersPluginsDiffer) {
  for (const std::string id : {"m1", "m2"}) {
    auto node = std::make_shared<pb::Node>();
    node->set_id(id);
    node->set_role(pb::MANAGER);
    auto& labels = *node->mutable_description()->mutable_engine()->mutable_labels();
    labels["swarm.agent-version"] = "0.3.0";
    labels["swarm.plugins"] = id == "m1" ? "raft,rules@1.2;" : "raft;";
    Write([&](Transaction& tx) { return tx.Create(node); });
    EXPECT_EQ(Describe(TakeSnapshot(), *node)["plugins"].back(), id == "m1" ? "rules 1.2" : "raft");
  }
  EXPECT_EQ(Overview(TakeSnapshot())["pluginDifferences"],
            Json::array({"rules: m2 lacks it; m1 has 1.2"}));
}

TEST_F(ListsTest, WrongNumbersAreRefused) {
  http::ServerRequest request;
  request.query = {{"limit", "ten"}};
  EXPECT_EQ(RangeOf(request).status().message(), "limit is not a number");
  request.query = {{"offset", std::string(30, '9')}};
  EXPECT_EQ(RangeOf(request).status().message(), "offset is not a number");
  request.query = {{"limit", "999999"}};
  EXPECT_LE(RangeOf(request)->limit, 200U);
}

TEST_F(ListsTest, AFailingServiceComesFirstWithItsReason) {
  EXPECT_EQ(HealthOf("API"), "starting");
  AddTask("API", 1, pb::REJECTED, "no such image", 3600);
  AddTask("API", 1, pb::READY);
  EXPECT_EQ(HealthOf("API"), "failing: no such image");
  EXPECT_EQ(Services(TakeSnapshot(), "", {})["items"][0]["name"], "API");
  EXPECT_EQ(Overview(TakeSnapshot())["failing"], 1);

  Edit("API", [](auto& spec) { spec.mutable_task()->mutable_container()->set_image("mended"); });
  EXPECT_EQ(HealthOf("API"), "starting");
  AddTask("API", 2, pb::PENDING, "insufficient resources");
  EXPECT_EQ(HealthOf("API"), "failing: insufficient resources");
}

TEST_F(ListsTest, AFailureNamesItsTaskAndTheNextCommands) {
  const auto cause = [this] {
    return Services(TakeSnapshot(), "", {.search = "api"})["items"][0]["cause"];
  };
  EXPECT_TRUE(cause().is_null());
  AddTask("API", 1, pb::REJECTED, "no such image", 10);
  EXPECT_EQ(base::WriteJson(cause()), R"({"commands":["swarmctl service ps --all API"]})");
  AddTask("API", 2, pb::FAILED, "exit 3");
  Write([](Transaction& tx) {
    auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("API"));
    service->mutable_previous_spec();
    service->mutable_update_status()->set_state(pb::UpdateStatus::PAUSED);
    return tx.Update(std::move(service));
  });
  EXPECT_EQ(cause()["task"], "t7");
  EXPECT_EQ(base::WriteJson(cause()["commands"]),
            R"(["swarmctl service logs API","swarmctl service rollback API"])");
  caller_.role = access::Role::kViewer;
  EXPECT_EQ(cause()["commands"].size(), 1U);
}

TEST_F(ListsTest, AReplacedFailedTaskDoesNotMakeTheServiceFailing) {
  AddTask("API", 1, pb::FAILED, "exit 1", 30);
  AddTask("API", 1, pb::RUNNING);
  AddTask("API", 2, pb::FAILED, "exit 1", 30);
  AddTask("API", 2, pb::RUNNING);
  EXPECT_EQ(HealthOf("API"), "starting");
  AddTask("API", 3, pb::RUNNING);
  EXPECT_EQ(HealthOf("API"), "running");
}

TEST_F(ListsTest, ACrashLoopIsShownEvenWhileAllTasksRun) {
  AddTask("web", 1, pb::FAILED, "old", 500);
  AddTask("web", 1, pb::FAILED, "old", 400);
  EXPECT_EQ(HealthOf("web"), "running");
  AddTask("web", 1, pb::COMPLETE, "", 10);
  EXPECT_EQ(HealthOf("web"),
            "failing: keeps crashing: its command exits with code 0 instead of staying up");
}

TEST_F(ListsTest, AServiceThatIsDoneHasNotFailed) {
  Edit("API", [](pb::ServiceSpec& spec) {
    spec.mutable_replicated()->set_replicas(1);
    (*spec.mutable_annotations()->mutable_labels())["swarm.may-complete"] = "true";
  });
  AddTask("API", 1, pb::COMPLETE);
  EXPECT_EQ(HealthOf("API"), "complete");
}

TEST_F(ListsTest, AJobCountsItsCompletedTasks) {
  Edit("API", [](auto& spec) { spec.mutable_replicated_job()->set_total_completions(2); });
  AddTask("API", 1, pb::COMPLETE);
  AddTask("API", 2, pb::FAILED, "exit 3");
  EXPECT_EQ(HealthOf("API"), "failing: exit 3");
  AddTask("API", 2, pb::COMPLETE);
  EXPECT_EQ(HealthOf("API"), "complete");
  EXPECT_EQ(Services(TakeSnapshot(), "", {.search = "api"})["items"][0]["completed"], 2);
  Edit("<b>db</b>", [](auto& spec) { spec.mutable_replicated()->set_replicas(0); });
  EXPECT_EQ(HealthOf("<b>db</b>"), "stopped");
}

TEST_F(ListsTest, AGrantSeesAndCountsOnlyItsStacks) {
  AddToStack("API", "shop");
  AddToStack("<b>db</b>", "bank");
  AddTask("API", 1, pb::RUNNING);
  AddTask("<b>db</b>", 1, pb::FAILED, "exit 1");
  const Json stacks = Stacks(TakeSnapshot(), {});
  EXPECT_EQ(stacks["total"], 2);
  EXPECT_EQ(stacks["items"][0]["reason"], "<b>db</b>: exit 1");

  caller_ = {.role = access::Role::kDeployer, .stacks = {"sh*"}};
  const Snapshot cluster = TakeSnapshot();
  const Json overview = Overview(cluster);
  EXPECT_EQ(overview["services"], 1);
  EXPECT_EQ(overview["failing"], 0);
  EXPECT_EQ(base::WriteJson(overview["tasks"]), R"({"running":1})");
  EXPECT_EQ(Stacks(cluster, {})["total"], 1);
  EXPECT_EQ(Services(cluster, "", {})["total"], 1);
  EXPECT_EQ(Services(cluster, "bank", {})["total"], 0);
  EXPECT_EQ(TasksOfNode(cluster, "n1", {})["total"], 1);
  const Json node = Nodes(cluster, {})["items"][0];
  EXPECT_EQ(node["running"], 1);
  EXPECT_EQ(node["mayChange"], false);
  EXPECT_EQ(FindService(cluster, "web"), nullptr);
  EXPECT_EQ(FindTask(cluster, "t1"), nullptr);
}

TEST_F(ListsTest, TasksFollowTheirServiceToAnotherStackAndItsOldDefinitionDoesNot) {
  AddToStack("API", "bank");
  AddTask("API", 1, pb::RUNNING);
  Write([](Transaction& tx) {
    auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("API"));
    *service->mutable_previous_spec() = service->spec();
    service->mutable_previous_spec()->mutable_task()->mutable_container()->add_env("PIN=1234");
    return tx.Update(std::move(service));
  });
  AddToStack("API", "shop");

  caller_ = {.role = access::Role::kDeployer, .stacks = {"bank"}};
  EXPECT_EQ(FindTask(TakeSnapshot(), "t6"), nullptr);
  EXPECT_EQ(TasksOfNode(TakeSnapshot(), "n1", {})["total"], 0);
  EXPECT_EQ(Nodes(TakeSnapshot(), {})["items"][0]["running"], 0);

  caller_.stacks = {"shop"};
  const Snapshot cluster = TakeSnapshot();
  const auto service = FindService(cluster, "API");
  EXPECT_NE(FindTask(cluster, "t6"), nullptr);
  EXPECT_EQ(TasksOfNode(cluster, "n1", {})["total"], 1);
  EXPECT_EQ(Describe(cluster, *service)["hasPrevious"], false);
  EXPECT_THAT(base::WriteJson(Definition(cluster, *service)), Not(HasSubstr("PIN")));
  caller_.stacks = {"shop", "bank"};
  EXPECT_THAT(base::WriteJson(Definition(cluster, *service)), HasSubstr("PIN=1234"));
}

TEST_F(ListsTest, HidesVariablesFromViewersAndRegistryLoginsFromEveryone) {
  Write([](Transaction& tx) {
    auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("web"));
    pb::ContainerSpec& container = *service->mutable_spec()->mutable_task()->mutable_container();
    container.add_env("PASSWORD=swordfish");
    container.mutable_pull_options()->set_registry_auth("login");
    *service->mutable_previous_spec() = service->spec();
    return tx.Update(std::move(service));
  });
  const auto definition = [this] {
    const Snapshot cluster = TakeSnapshot();
    return base::WriteJson(Definition(cluster, *FindService(cluster, "web")));
  };
  EXPECT_THAT(definition(), HasSubstr("PASSWORD=swordfish"));
  EXPECT_THAT(definition(), Not(HasSubstr("login")));
  caller_.role = access::Role::kViewer;
  EXPECT_THAT(definition(), HasSubstr("PASSWORD="));
  EXPECT_THAT(definition(), Not(HasSubstr("swordfish")));
}

TEST_F(ListsTest, AViewerSeesNoValuesInErrors) {
  AddToStack("API", "shop");
  Edit("API", [](auto& spec) { spec.mutable_task()->mutable_container()->add_env("PIN=1234"); });
  AddTask("API", 1, pb::REJECTED, "invalid variable PIN=1234");
  EXPECT_EQ(TasksOfService(TakeSnapshot(), order_.OfService("API"), {})["items"][0]["error"],
            "invalid variable PIN=1234");
  caller_.role = access::Role::kViewer;
  const std::string hidden = "invalid variable PIN=<hidden>";
  EXPECT_EQ(HealthOf("API"), "failing: " + hidden);
  EXPECT_EQ(Stacks(TakeSnapshot(), {})["items"][0]["reason"], "API: " + hidden);
  EXPECT_EQ(TasksOfService(TakeSnapshot(), order_.OfService("API"), {})["items"][0]["error"],
            hidden);
}

TEST_F(ListsTest, ReportsUnreachableManagersAndALostQuorum) {
  AddNode("m1", pb::NodeStatus::READY);
  AddNode("m2", pb::NodeStatus::READY);
  AddNode("m3", pb::NodeStatus::DOWN);
  Snapshot cluster = TakeSnapshot();
  cluster.managers.resize(3);
  for (std::size_t i = 0; i < 3; ++i) cluster.managers[i].node_id = "m" + std::to_string(i + 1);
  cluster.managers[0].self = cluster.managers[0].reachable = true;
  // A follower does not talk to m3, so it believes the leader.
  cluster.managers[2].reachable = true;
  cluster.leader.node_id = "m2";
  EXPECT_EQ(base::WriteJson(Overview(cluster)["unreachable"]), R"(["m3"])");
  EXPECT_EQ(Overview(cluster)["leader"], "m2");

  cluster.managers[2].reachable = false;
  cluster.leader = {false, "", "", 500};
  EXPECT_EQ(Overview(cluster)["leaderless"], false);
  cluster.leader.leaderless_ms = 5000;
  const Json overview = Overview(cluster);
  EXPECT_EQ(overview["leaderless"], true);
  EXPECT_EQ(base::WriteJson(overview["unreachable"]), R"(["m2","m3"])");
  EXPECT_EQ(overview["ready"], 2);
}

TEST_F(ListsTest, AServiceWithoutItsDataIsDegradedOrFailing) {
  using swarmd::v1::VolumeNotice;
  const auto health_with = [this](VolumeNotice::Kind kind, const std::string& text) {
    VolumeNotice& notice = notices_["web"].emplace_back();
    notice.set_kind(kind);
    notice.set_text(text);
    return HealthOf("web");
  };
  AddToStack("web", "shop");
  EXPECT_EQ(health_with(VolumeNotice::HOME, "on n1"), "running");
  EXPECT_EQ(health_with(VolumeNotice::TWO_WRITERS, "two"), "running");
  EXPECT_EQ(health_with(VolumeNotice::LEFT_BEHIND, "stayed"), "degraded: stayed");
  EXPECT_EQ(Stacks(TakeSnapshot(), {})["items"][0]["reason"], "web: stayed");
  EXPECT_EQ(base::WriteJson(Services(TakeSnapshot(), "", {})["items"][0]["notices"]),
            R"([{"kind":"two_writers","text":"two"}])");
  EXPECT_EQ(health_with(VolumeNotice::WAITING, "waits"), "failing: waits");
}

TEST_F(ListsTest, AnUnreachableLeaderDelaysPagesBrieflyAndItsNoticesStay) {
  struct Leader final : Channel {
    std::shared_ptr<PendingCall> Call(std::string_view, CallOptions, Payload,
                                      Function<void(Result<Payload>)> done) noexcept override {
      calls.push_back(std::move(done));
      return nullptr;
    }
    std::shared_ptr<ClientStream> Open(std::string_view, CallOptions) noexcept override {
      return nullptr;
    }
    std::vector<Function<void(Result<Payload>)>> calls;
  } leader;
  const std::shared_ptr<Loop> loop = runtime_.NewLoop("cache", LoopKind::kShared);
  AsyncScope scope(loop, Logger());
  VolumeCache cache(scope);
  int answered = 0;
  const auto ask = [&] {
    loop->Post([&] { cache.RefreshNotices(leader, [&answered] { ++answered; }); });
    simulation_.Settle();
  };
  ask();
  ask();
  EXPECT_EQ(answered, 0);
  swarmd::v1::ListVolumeNoticesResponse response;
  response.add_notices()->set_service_id("web");
  leader.calls.at(0)(Payload::Of(response));
  ask();
  EXPECT_EQ(answered, 3);
  simulation_.RunFor(std::chrono::seconds(3));
  ask();
  simulation_.RunFor(std::chrono::seconds(1));
  ask();
  EXPECT_EQ(answered, 5);
  ASSERT_EQ(leader.calls.size(), 2U);
  leader.calls[1](Status(Code::kUnavailable, "no leader"));
  simulation_.Settle();
  EXPECT_TRUE(cache.notices().contains("web"));
  loop->Stop();
}

TEST(VolumeListTest, TenThousandVolumesArePaginatedWithProblemsFirst) {
  const auto part = std::make_shared<swarmd::v1::ListLocalVolumesResponse>();
  for (int i = 0; i < 10'000; ++i) {
    swarmd::v1::LocalVolume* copy = part->add_volumes();
    copy->mutable_volume()->set_name("v" + std::to_string(i));
    copy->set_node_id("n" + std::to_string(i % 10));
    copy->add_services("s" + std::to_string(i / 2));
  }
  part->mutable_volumes(777)->set_node_state(swarmd::v1::LocalVolume::DOWN);
  const Json all = Volumes({part}, "", "", {});
  EXPECT_EQ(all["total"], 10'000);
  EXPECT_EQ(all["items"].size(), 50U);
  EXPECT_EQ(all["items"][0]["state"], "node_down");
  EXPECT_EQ(Volumes({part}, "s7", "", {})["total"], 2);
  EXPECT_EQ(Volumes({part}, "", "n7", {})["total"], 1000);
  EXPECT_EQ(Volumes({part}, "", "", {"v999"})["total"], 11);
}

}  // namespace
}  // namespace swarm::webview
