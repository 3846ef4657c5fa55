// Tests each swarm route through the real server: its calls to the manager, and its response.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <set>

#include "api.h"
#include "api_rig.h"
#include "base/foreign_texts.h"
#include "base/json.h"
#include "fake_engine.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::dockerapi::test {
namespace {

using nlohmann::json;
using testing::AllOf;
using testing::Contains;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::StartsWith;

// Fails the run if any route has not succeeded in at least one test.
class EveryRouteIsTested : public testing::Environment {
 public:
  void Note(const std::string& line) {
    Request request;
    request.method = line.substr(0, line.find(' '));
    if (!http::ReadTarget(line.substr(line.find(' ') + 1), &request)) return;
    StripApiVersion(&request);
    std::string object;
    for (const Routes routes : SwarmRoutes()) {
      for (const Route& route : routes) {
        if (!RouteFits(route, request, &object)) continue;
        reached_.insert(&route);
        return;
      }
    }
  }

  void TearDown() override {
    const testing::UnitTest& run = *testing::UnitTest::GetInstance();
    // A run with a test filter cannot reach all routes.
    if (run.test_to_run_count() < run.total_test_count()) return;
    for (const Routes routes : SwarmRoutes()) {
      for (const Route& route : routes) {
        EXPECT_TRUE(reached_.contains(&route))
            << "no test of " << route.method << " " << route.pattern;
      }
    }
  }

 private:
  std::set<const Route*> reached_;
};
auto* const kCoverage =
    static_cast<EveryRouteIsTested*>(testing::AddGlobalTestEnvironment(new EveryRouteIsTested));

class SwarmRoutesTest : public testing::Test {
 protected:
  explicit SwarmRoutesTest(ApiRig::Engine engine = ApiRig::Engine::kPool) : rig_(engine) {
    rig_.SetEngines(0);
  }

  Response Expect(int status, const std::string& line, const std::string& body = "",
                  const std::string& headers = "") {
    rig_.TakeCalls();
    Response response = rig_.Ask(line, body, headers);
    EXPECT_EQ(response.status, status) << line << ": " << response.body;
    if (response.status / 100 == 2) kCoverage->Note(line);
    return response;
  }
  json Get(const std::string& target) { return base::ParseJson(Expect(200, "GET " + target).body); }
  // Returns the last request's calls that start with `begin`.
  std::vector<std::string> Calls(const char* begin) {
    std::vector<std::string> calls = rig_.TakeCalls();
    std::erase_if(calls, [begin](const std::string& call) { return !call.starts_with(begin); });
    return calls;
  }
  std::string Call(const char* method) {
    const auto calls = Calls(method);
    return calls.size() == 1 ? calls[0] : std::to_string(calls.size()) + " calls";
  }
  std::vector<std::string> Names(const std::string& target) {
    std::vector<std::string> out;
    for (const json& object : Get(target)) out.push_back(object.value("Name", ""));
    return out;
  }
  void Fail(const std::string& method, Code code, const std::string& why, int times = 1000) {
    const auto left = std::make_shared<int>(times);
    rig_.OnCall(method, [=](const Payload&) -> Result<Payload> {
      if ((*left)-- > 0) return Status(code, why, foreign::CauseOfText(code, why));
      return Payload();
    });
  }
  template <class Reply>
  void Answer(const std::string& method, const std::string& text) {
    Reply reply;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &reply));
    rig_.OnCall(method, [reply](const Payload&) { return Payload::Of(reply); });
  }
  void SetCopies(const std::string& text) {
    Answer<swarmd::v1::ListLocalVolumesResponse>("ListLocalVolumes", text);
  }
  // Returns the names of the volumes separated by spaces.
  std::string VolumeNames(const std::string& target) {
    const json answer = Get(target);
    std::string out;
    for (const json& volume : answer.at("Volumes"))
      out += (out.empty() ? "" : " ") + volume.value("Name", "");
    return out;
  }
  std::string Pruned(const std::string& target) {
    return base::WriteJson(base::ParseJson(Expect(200, "POST " + target).body)["VolumesDeleted"]);
  }

  ApiRig rig_;
};

class SwarmAndEngineTest : public SwarmRoutesTest {
 protected:
  SwarmAndEngineTest() : SwarmRoutesTest(ApiRig::Engine::kOwn) {}

  void EngineAnswers(const std::string& call, int status, const std::string& body) {
    rig_.db7().On(call, [status, body](engine::test::FakeConnection& connection, const auto&) {
      connection.Answer(status, body);
    });
  }
};

TEST_F(SwarmRoutesTest, PingAndInfoReportTheNodesStanding) {
  struct Case {
    Standing standing;
    const char* ping;
    const char* state;
    const char* refusal;
  };
  for (const Case& c :
       {Case{Standing::kOutside, "inactive", "inactive", "docker swarm init"},
        Case{Standing::kLocked, "locked", "locked", "docker swarm unlock"},
        Case{Standing::kEntering, "pending", "pending", "is starting"},
        Case{Standing::kWorker, "active/worker", "active", "docker node promote"}}) {
    rig_.SetStanding(c.standing);
    EXPECT_THAT(Expect(200, "GET /_ping").head, HasSubstr(std::string("Swarm: ") + c.ping + "\r"));
    json info = Get("/info");
    EXPECT_EQ(info["Swarm"]["LocalNodeState"], c.state);
    EXPECT_EQ(info["Swarm"]["ControlAvailable"], false);
    EXPECT_GT(info["NCPU"], 0);
    EXPECT_GT(info["MemTotal"], 0);
    EXPECT_THAT(Expect(503, "GET /services").body, HasSubstr(c.refusal));
    Expect(404, "GET /nonsense");
  }
  json swarm = Get("/info")["Swarm"];
  EXPECT_EQ(swarm["NodeAddr"], "10.0.0.2");
  EXPECT_EQ(swarm["RemoteManagers"][0]["Addr"], "10.0.0.1:4242");
}

TEST_F(SwarmRoutesTest, AManagerDescribesItsClusterAlsoWithoutALeader) {
  EXPECT_THAT(Expect(200, "GET /v1.43/_ping").head,
              AllOf(HasSubstr("Swarm: active/manager"), HasSubstr("Api-Version: 1.50")));
  rig_.SetObject("Node", R"(id: "me" status { addr: "10.0.0.9" } manager_status { addr: "m:1" })");
  json info = Get("/info");
  EXPECT_EQ(info["ID"], "me");
  EXPECT_EQ(info["Name"], "host");
  EXPECT_EQ(info["Swarm"]["ControlAvailable"], true);
  EXPECT_EQ(info["Swarm"]["NodeAddr"], "10.0.0.9");
  EXPECT_EQ(info["Swarm"]["Nodes"], 2);
  EXPECT_EQ(info["Swarm"]["Managers"], 1);
  EXPECT_EQ(info["Swarm"]["Cluster"]["ID"], "web");
  for (const char* key : {"DockerRootDir", "SystemTime", "LoggingDriver", "SecurityOptions"}) {
    EXPECT_TRUE(info.contains(key)) << key;
  }
  Fail("ListNodes", Code::kUnavailable, "no leader");
  info = Get("/info");
  EXPECT_EQ(info["Swarm"]["LocalNodeState"], "error");
  EXPECT_EQ(info["Swarm"]["Error"], "no leader");
}

TEST_F(SwarmRoutesTest, TheVersionIsDockersWithSwarmdsAsASuffix) {
  json version = Get("/version");
  const std::string ours = version["Components"][0]["Version"];
  EXPECT_EQ(version["Version"], "28.2.0+swarmd." + ours);
  EXPECT_EQ(version["ApiVersion"], "1.50");
  EXPECT_EQ(Get("/info")["ServerVersion"], version["Version"]);
}

TEST_F(SwarmRoutesTest, WithoutAnEngineThereIsNothingToListOrPrune) {
  for (const Standing standing : {Standing::kManager, Standing::kWorker}) {
    rig_.SetStanding(standing);
    for (const char* list : {"/containers/json", "/images/json", "/plugins"}) {
      EXPECT_EQ(Get(list), json::array()) << list;
    }
    for (const std::string kind : {"containers", "images", "build", "volumes"}) {
      EXPECT_THAT(Expect(200, "POST /" + kind + "/prune").body, HasSubstr(R"("SpaceReclaimed":0)"));
    }
    // The worker of this rig has no agent.
    EXPECT_THAT(Expect(404, "POST /containers/web/start").body,
                HasSubstr(standing == Standing::kManager ? "No such container" : "has no engine"));
  }
  EXPECT_EQ(Get("/networks"), json::array());
  EXPECT_THAT(Expect(404, "GET /volumes/db").body, HasSubstr("A manager answers"));
  Expect(404, "GET /networks/web");
  Expect(501, "POST /networks/create", R"({"Name":"n"})");
  Expect(503, "POST /networks/create", R"({"Name":"n","Driver":"overlay"})");
  rig_.SetStanding(Standing::kEntering);
  Expect(503, "GET /networks");
  Expect(503, "GET /volumes");
  rig_.SetStanding(Standing::kOutside);
  EXPECT_THAT(Expect(503, "GET /volumes").body, HasSubstr("swarmctl init"));
}

TEST_F(SwarmRoutesTest, RequestsThatNeedAnEngineSuggestACommandAndCreateNothing) {
  for (const std::string path : {"/containers/create", "/build", "/commit", "/images/a/push",
                                 "/networks/create", "/volumes/create"}) {
    const Response response = Expect(501, "POST " + path, R"({"Name":"shop_default","Labels":
        {"com.docker.compose.project":"shop","com.docker.compose.version":""}})");
    EXPECT_THAT(response.body, AllOf(HasSubstr("has no engine"), HasSubstr("`swarmctl ")));
    EXPECT_THAT(Calls("Create"), IsEmpty());
  }
  Expect(404, "GET /plugins/a/json");
}

TEST_F(SwarmRoutesTest, AWorkerShowsItsOwnVolumesAndRemovesNone) {
  Answer<swarmd::v1::NodeVolumeResponse>("ListOwnVolumes",
                                         R"(volumes { name: "db" path: "/db" in_use: true }
      volumes { name: "old" labels { key: "a" } } volumes { name: "/srv" kind: FOLDER })");
  Fail("ListLocalVolumes", Code::kUnavailable, "no leader");
  EXPECT_EQ(VolumeNames("/system/df"), "db old");
  rig_.SetStanding(Standing::kWorker);
  EXPECT_EQ(VolumeNames("/volumes"), "db old");
  EXPECT_EQ(VolumeNames(R"(/volumes?filters={"dangling":["1"]})"), "old");
  EXPECT_EQ(Get("/volumes/db")["Mountpoint"], "/db");
  for (const char* line : {"DELETE /volumes/old?force=1", "POST /v1.41/volumes/prune"}) {
    EXPECT_THAT(Expect(503, line).body, HasSubstr("swarmctl volume rm old --node me"));
  }
}

TEST_F(SwarmRoutesTest, TheSwarmShowsItsTokensAndItsKey) {
  rig_.SetObject("Cluster", R"(id: "web" root_ca { join_tokens { worker: "w" manager: "m" } }
                               defaultAddressPool: "10.0.0.0/8")");
  json swarm = Get("/swarm");
  EXPECT_EQ(swarm["JoinTokens"]["Worker"], "w");
  EXPECT_EQ(swarm["JoinTokens"]["Manager"], "m");
  EXPECT_EQ(swarm["DefaultAddrPool"][0], "10.0.0.0/8");
  EXPECT_EQ(swarm["DataPathPort"], 4789);
  EXPECT_EQ(Get("/swarm/unlockkey")["UnlockKey"], "");
  rig_.OnCall("GetUnlockKey",
              [](const Payload&) { return Payload::FromBytes("\x0a\x20" + std::string(32, 'k')); });
  EXPECT_THAT(Expect(200, "GET /swarm/unlockkey").body, HasSubstr("SWMKEY-1-"));
}

TEST_F(SwarmRoutesTest, ASwarmUpdateKeepsTheSettingsThatItLeavesOut) {
  rig_.SetObject("Cluster", R"(id: "web" spec {
      raft { snapshot_interval: 9 keep_old_snapshots: 2 election_tick: 10 heartbeat_tick: 1 }
      orchestration { task_history_retention_limit: 5 } dispatcher { heartbeat_period { seconds: 5 } }
      ca_config { node_cert_expiry { seconds: 7200 } } })");
  Expect(
      200, "POST /swarm/update?version=3&rotateWorkerToken=True&rotateManagerToken=False",
      R"({"Raft":{"SnapshotInterval":5000,"ElectionTick":0},"Dispatcher":{"HeartbeatPeriod":0}})");
  EXPECT_THAT(Call("UpdateCluster"),
              AllOf(HasSubstr("cluster_version { index: 3 }"), HasSubstr(R"(name: "default")"),
                    HasSubstr("rotation { worker_join_token: true }")));
  json spec = Get("/swarm")["Spec"];
  EXPECT_EQ(spec["Raft"], base::ParseJson(R"({"SnapshotInterval":5000,"KeepOldSnapshots":2,
                                              "ElectionTick":10,"HeartbeatTick":1})"));
  EXPECT_EQ(spec["Orchestration"]["TaskHistoryRetentionLimit"], 5);
  EXPECT_EQ(spec["Dispatcher"]["HeartbeatPeriod"], 5'000'000'000);
  EXPECT_EQ(spec["CAConfig"]["NodeCertExpiry"], 7'200'000'000'000);
  Expect(200, "POST /swarm/update?version=4",
         R"({"Raft":{"KeepOldSnapshots":0},"Orchestration":{"TaskHistoryRetentionLimit":0}})");
  spec = Get("/swarm")["Spec"];
  EXPECT_EQ(spec["Raft"]["KeepOldSnapshots"], 0);
  EXPECT_EQ(spec["Orchestration"]["TaskHistoryRetentionLimit"], 0);
  Expect(400, "POST /swarm/update", "{}");
}

TEST_F(SwarmRoutesTest, NodesAreListedChangedAndRemoved) {
  EXPECT_EQ(Get(R"(/nodes?filters={"role":["manager"],"name":["w"]})").size(), 1U);
  EXPECT_THAT(Call("ListNodes"), AllOf(HasSubstr("MANAGER"), HasSubstr(R"(name_prefixes: "w")")));
  EXPECT_THAT(Expect(400, R"(GET /nodes?filters={"role":["boss"]})").body, HasSubstr("'boss'"));
  Expect(200, "POST /nodes/web/update?version=7", R"({"Role":"manager","Availability":"drain"})");
  EXPECT_THAT(Call("UpdateNode"), HasSubstr("node_version { index: 7 }"));
  EXPECT_EQ(Get("/nodes/web")["Spec"],
            base::ParseJson(R"({"Labels":{},"Role":"manager","Availability":"drain"})"));
  Expect(200, "DELETE /nodes/web?force=1");
  EXPECT_EQ(Call("RemoveNode"), R"(RemoveNode node_id: "web" force: true)");
}

TEST_F(SwarmRoutesTest, AnObjectIsFoundByIdThenNameThenPrefix) {
  rig_.SetObject("Service", R"(id: "wet1" spec { annotations { name: "web" } })");
  rig_.SetObject("Service", R"(id: "x1" spec { annotations { name: "wet" } })");
  EXPECT_EQ(Get("/services/web")["ID"], "web");
  EXPECT_EQ(Get("/services/wet")["ID"], "x1");
  EXPECT_EQ(Get("/services/x")["ID"], "x1");
  EXPECT_THAT(Expect(400, "GET /services/we").body,
              HasSubstr("service we is ambiguous (2 matches"));
  EXPECT_THAT(Expect(404, "GET /services/y").body, HasSubstr("service y not found"));
  Fail("GetService", Code::kUnavailable, "no leader");
  Expect(503, "GET /services/web");
}

constexpr const char* kAppService =
    R"({"Name":"app","TaskTemplate":{"ContainerSpec":{"Image":"registry.invalid/app:1"}}})";

TEST_F(SwarmRoutesTest, AServiceIsCreatedWithDockersDefaultsAndTheIdsOfItsNetworks) {
  rig_.SetObject("Network", R"(id: "n1" spec { annotations { name: "front" } })");
  const Response created = Expect(
      201, "POST /services/create",
      R"({"TaskTemplate":{"ContainerSpec":{"Image":"i"}},"Networks":[{"Target":"front","Aliases":["a"]}]})",
      "X-Registry-Auth: e30=\r\n");
  EXPECT_EQ(created.body, "{\"ID\":\"web\"}\n");
  EXPECT_THAT(Call("CreateService"), HasSubstr(R"(registry_auth: "e30=")"));
  json spec = Get("/services/web")["Spec"];
  EXPECT_THAT(spec["Name"].get<std::string>(), HasSubstr("_"));
  EXPECT_EQ(spec["Mode"]["Replicated"]["Replicas"], 1);
  EXPECT_EQ(spec["TaskTemplate"]["Networks"],
            base::ParseJson(R"([{"Target":"n1","Aliases":["a"]}])"));
  EXPECT_THAT(base::WriteJson(spec), Not(HasSubstr("e30=")));
  Expect(404, "POST /services/create", R"({"Networks":[{"Target":"none"}]})");
  Expect(400, "POST /services/create", R"({"Mode":{"Global":{},"Replicated":{}}})");
  Expect(501, "POST /services/create", R"({"TaskTemplate":{"Runtime":"plugin"}})");
}

TEST_F(SwarmRoutesTest, ImagesArePinnedOnlyForClientsBeforeApi130) {
  rig_.SilenceRegistries();
  Expect(201, "POST /v1.30/services/create", kAppService);
  EXPECT_THAT(rig_.TakeCalls(), ElementsAre(HasSubstr(R"(image: "registry.invalid/app:1")")));
  Expect(200, "POST /services/web/update?version=1", kAppService);
  const int old_client = rig_.Send("POST /v1.29/services/create", kAppService);
  rig_.AwaitRegistryRequests(1);
  close(old_client);
}

TEST_F(SwarmRoutesTest, AnUpdateThatChangesNothingIsStoredUnlessItWouldRunAJobAgain) {
  Expect(201, "POST /services/create", kAppService);
  Expect(200, "POST /services/web/update?version=4", kAppService);
  EXPECT_THAT(Call("UpdateService"), HasSubstr("service_version { index: 4 }"));
  const std::string job = R"({"Name":"job","Mode":{"ReplicatedJob":{}}})";
  Expect(201, "POST /services/create", job);
  Expect(200, "POST /services/web/update?version=4", job);
  EXPECT_THAT(Calls("UpdateService"), IsEmpty());
  Expect(200, "POST /services/web/update?version=4&rollback=previous", job);
  EXPECT_THAT(Call("UpdateService"), HasSubstr("rollback: PREVIOUS"));
}

TEST_F(SwarmRoutesTest, AnUpdateWithoutALoginKeepsTheStoredOne) {
  for (const std::string from : {"spec", "previous-spec"}) {
    rig_.SetObject("Service", R"(id: "web"
        spec { task { container { pull_options { registry_auth: "spec" } } } }
        previous_spec { task { container { pull_options { registry_auth: "previous-spec" } } } })");
    Expect(200, "POST /services/web/update?version=1&registryAuthFrom=" + from, kAppService);
    EXPECT_THAT(Call("UpdateService"), HasSubstr("registry_auth: \"" + from + '"'));
  }
}

TEST_F(SwarmRoutesTest, ServicesAreListedInspectedAndRemoved) {
  rig_.OnCall("ListServiceStatuses", [](const Payload&) {
    pb::ListServiceStatusesResponse listed;
    listed.add_statuses()->set_service_id("web");
    listed.mutable_statuses(0)->set_running_tasks(3);
    return Payload::Of(std::move(listed));
  });
  EXPECT_FALSE(Get("/services")[0].contains("ServiceStatus"));
  EXPECT_THAT(rig_.TakeCalls(), ElementsAre(HasSubstr(R"(runtimes: "container")")));
  EXPECT_EQ(Get("/services?status=true")[0]["ServiceStatus"]["RunningTasks"], 3);
  EXPECT_EQ(Get(R"(/services?filters={"mode":["global"]})"), json::array());
  EXPECT_EQ(Get("/services/web?insertDefaults=1")["Endpoint"], base::ParseJson(R"({"Spec":{}})"));
  EXPECT_THAT(Calls("GetService"), Contains(HasSubstr("insert_defaults: true")));
  Expect(200, "DELETE /services/we");
  EXPECT_EQ(Call("RemoveService"), R"(RemoveService service_id: "web")");
}

TEST_F(SwarmRoutesTest, TasksAreListedAndInspectedAlike) {
  rig_.SetObject("Task", R"(id: "t2" slot: 2 desired_state: RUNNING
      meta { created_at { seconds: 1 nanos: 5 } }
      status { state: FAILED container { exit_code: -1 } } spec { container { pidsLimit: -1 } })");
  json tasks = Get(R"(/tasks?filters={"service":["we"],"node":["w"],"desired-state":["running"]})");
  EXPECT_THAT(Call("ListTasks"), AllOf(HasSubstr(R"(service_ids: "web")"),
                                       HasSubstr(R"(node_ids: "web")"), HasSubstr("RUNNING")));
  ASSERT_EQ(tasks.size(), 2U);
  EXPECT_EQ(tasks[1]["CreatedAt"], "1970-01-01T00:00:01.000000005Z");
  EXPECT_EQ(tasks[1]["Status"]["State"], "failed");
  EXPECT_EQ(tasks[1]["Status"]["ContainerStatus"]["ExitCode"], -1);
  EXPECT_EQ(tasks[1]["Spec"]["Resources"]["Limits"]["Pids"], -1);
  EXPECT_EQ(Get("/tasks/t2"), tasks[1]);
  Expect(404, R"(GET /tasks?filters={"service":["none"]})");
  Expect(400, R"(GET /tasks?filters={"desired-state":["happy"]})");
}

TEST_F(SwarmRoutesTest, ALongTaskListIsStreamedAndAbortedIfTheLeaderFails) {
  // With image names this long, the list has 10 MB.
  static const std::string kImage(5000, 'i');
  const auto serve = [this](int parts, const Status& end) {
    rig_.OnCall("ListTasksInParts",
                [sent = std::make_shared<int>(0), parts, end](const Payload&) -> Result<Payload> {
                  if (*sent == parts * 100) return end.ok() ? Result<Payload>(Payload()) : end;
                  pb::ListTasksResponse part;
                  while (part.tasks_size() < 100) {
                    pb::Task* task = part.add_tasks();
                    task->set_slot(static_cast<std::uint64_t>(++*sent));
                    task->mutable_spec()->mutable_container()->set_image(kImage +
                                                                         std::to_string(*sent % 3));
                  }
                  return Payload::Of(std::move(part));
                });
  };
  serve(20, Status::Ok());
  const Response whole = Expect(200, "GET /tasks");
  ASSERT_TRUE(whole.ended_cleanly());
  const json tasks = json::parse(whole.Unchunked());
  ASSERT_EQ(tasks.size(), 2000U);
  for (std::size_t i = 0; i < tasks.size(); ++i) {
    ASSERT_EQ(tasks[i]["Slot"], i + 1);
    ASSERT_EQ(tasks[i]["Spec"]["ContainerSpec"]["Image"], kImage + std::to_string((i + 1) % 3));
  }
  serve(20, {Code::kUnavailable, "the leader is gone"});
  EXPECT_FALSE(Expect(200, "GET /tasks").ended_cleanly());
  serve(1, {Code::kUnavailable, "the leader is gone"});
  Expect(503, "GET /tasks");
  serve(10, Status::Ok());
  EXPECT_THAT(Expect(200, "GET /tasks").head, HasSubstr("Content-Length"));
  serve(0, Status::Ok());
  EXPECT_EQ(Expect(200, "GET /tasks").body, "[]\n");
}

TEST_F(SwarmRoutesTest, AContainerIsFoundWithoutAListOfAllTasks) {
  pb::ListTasksResponse found;
  pb::Task* task = found.add_tasks();
  task->set_id("t1");
  task->mutable_spec()->mutable_container()->set_image("i");
  task->mutable_status()->mutable_container()->set_container_id("abcdef01");
  rig_.OnCall("ListTasksOfContainer", [found](const Payload&) { return Payload::Of(found); });
  EXPECT_EQ(json::parse(Expect(200, "GET /containers/abcd/json").body)["Id"], "abcdef01");
  EXPECT_THAT(rig_.TakeCalls(), Not(Contains(StartsWith("ListTasks "))));
}

TEST_F(SwarmRoutesTest, LogsHaveFramesUnlessTheTaskHasATerminal) {
  const Response framed = Expect(200, "GET /services/web/logs?stdout=1&tail=5&follow=1");
  EXPECT_EQ(framed.Unchunked(), std::string("\1\0\0\0\0\0\0\4out\n", 12));
  EXPECT_TRUE(framed.ended_cleanly());
  EXPECT_THAT(Call("SubscribeLogs"), AllOf(HasSubstr(R"(service_ids: "web")"),
                                           HasSubstr("follow: true"), HasSubstr("tail: -6")));
  rig_.SetObject("Task", R"(id: "web" spec { container { tty: true } })");
  EXPECT_EQ(Expect(200, "GET /tasks/web/logs?stderr=1&timestamps=1&details=1").Unchunked(),
            "1970-01-01T00:00:00.000000000Z com.docker.swarm.node.id=,com.docker.swarm.service.id=,"
            "com.docker.swarm.task.id= out\n");
  Expect(400, "GET /tasks/web/logs");
}

TEST_F(SwarmRoutesTest, StreamsEndWithTheirClientAndWithTheServer) {
  rig_.KeepStreamsOpen();
  const int logs = rig_.Send("GET /services/web/logs?stdout=1&follow=1");
  const int events = rig_.Send("GET /events");
  rig_.AwaitOpenStreams(2);
  close(logs);
  rig_.AwaitOpenStreams(1);
  rig_.Stop();
  rig_.AwaitOpenStreams(0);
  EXPECT_FALSE(ApiRig::Receive(events).ended_cleanly());
}

TEST_F(SwarmRoutesTest, SecretsAndConfigsAreWrittenAndOnlyConfigsShowTheirData) {
  for (const std::string kind : {"/secrets", "/configs"}) {
    EXPECT_THAT(Expect(201, "POST " + kind + "/create", R"({"Name":"pw","Data":"aGk="})").body,
                HasSubstr(R"("ID":"web")"));
    EXPECT_THAT(Call("Create"), HasSubstr(R"(data: "hi")"));
    EXPECT_EQ(Get(kind + "/pw")["Spec"].contains("Data"), kind == "/configs");
    Expect(200, "POST " + kind + "/pw/update?version=2", R"({"Name":"pw","Labels":{"a":"b"}})");
    EXPECT_THAT(Call("Update"), HasSubstr("version { index: 2 }"));
    EXPECT_EQ(Get(kind + R"(?filters={"label":["a=b"]})").size(), 1U);
    Expect(204, "DELETE " + kind + "/pw");
    EXPECT_THAT(Call("Remove"), HasSubstr(R"(_id: "web")"));
  }
}

TEST_F(SwarmRoutesTest, NewContentOfAStacksSecretAddsAVersionAndRemovesUnusedVersions) {
  const std::string deploy =
      R"({"Name":"web","Labels":{"com.docker.stack.namespace":"s"},"Data":"aGk="})";
  const auto add_version = [this](const std::string& id, const std::string& deployed) {
    rig_.SetObject("Secret", "id: '" + id + "' spec { annotations { name: 'web-" + id +
                                 "' labels { key: 'swarm.version-of' value: 'web' } labels { key: "
                                 "'swarm.version-deployed' value: '" +
                                 deployed + "' } } }");
  };
  add_version("old", "1");
  add_version("last", "2");
  json current = Get(R"(/secrets?filters={"name":["web"]})");
  ASSERT_EQ(current.size(), 1U);
  EXPECT_EQ(current[0]["ID"], "last");
  EXPECT_EQ(current[0]["Spec"]["Name"], "web");
  Expect(
      201, "POST /services/create",
      R"({"TaskTemplate":{"ContainerSpec":{"Secrets":[{"SecretID":"old","SecretName":"web"}]}}})");
  EXPECT_THAT(Call("CreateService"), HasSubstr(R"(secret_name: "web-old")"));

  Fail("UpdateSecret", Code::kInvalidArgument, "only updates to Labels are allowed");
  Expect(400, "POST /secrets/web/update?version=0", R"({"Name":"web","Data":"aGk="})");
  Expect(200, "POST /secrets/web/update?version=0", deploy);
  const auto calls = rig_.TakeCalls();
  EXPECT_THAT(calls, Contains(StartsWith(R"(CreateSecret spec { annotations { name: "web-)")));
  EXPECT_THAT(calls, Contains(StartsWith("RemoveSecret")).Times(1));
  EXPECT_THAT(calls, Contains(R"(RemoveSecret secret_id: "web")"));
}

TEST_F(SwarmRoutesTest, NetworksOfTheClusterAreCreatedListedAndRemoved) {
  Expect(201, "POST /networks/create",
         R"({"Name":"front","Attachable":true,"IPAM":{"Config":[{"Subnet":"10.1.0.0/24"}]}})");
  json network = Get("/networks/front");
  EXPECT_EQ(network["Driver"], "overlay");
  EXPECT_EQ(network["Attachable"], true);
  EXPECT_EQ(network["IPAM"]["Config"][0]["Subnet"], "10.1.0.0/24");
  Expect(200, "GET /networks/front?scope=swarm");
  Expect(404, "GET /networks/front?scope=local");
  rig_.SetObject("Network", R"(id: "n2" spec { annotations { name: "back" } })");
  rig_.SetObject("Service", R"(id: "web" spec { task { networks { target: "n2" } } })");
  EXPECT_THAT(Names(R"(/networks?filters={"name":["ron"]})"), ElementsAre("front"));
  EXPECT_THAT(Names(R"(/networks?filters={"dangling":["true"]})"), ElementsAre("front"));
  EXPECT_THAT(Names(R"(/networks?filters={"dangling":["0"]})"), ElementsAre("back"));
  EXPECT_THAT(Names(R"(/networks?filters={"scope":["local"]})"), IsEmpty());
  Expect(400, "POST /networks/create", R"({"Name":"b","Driver":"bridge"})");
  Fail("CreateNetwork", Code::kUnknown, "name conflicts with an existing object");
  EXPECT_THAT(Expect(409, "POST /networks/create", R"({"Name":"back"})").body,
              HasSubstr("network with name back already exists"));
  Fail("RemoveNetwork", Code::kFailedPrecondition, "network n2 is in use by service s");
  Expect(400, "DELETE /networks/back");
  EXPECT_EQ(Calls("RemoveNetwork").size(), 1U);
  Fail("RemoveNetwork", Code::kFailedPrecondition, "network n2 is in use by task t", 1);
  Expect(204, "DELETE /networks/back");
  EXPECT_EQ(Calls("RemoveNetwork").size(), 2U);
}

TEST_F(SwarmRoutesTest, PruningNetworksTakesUntilAndBothLabelFilters) {
  rig_.SetObject("Network", R"(id: "n2" meta { created_at { seconds: 4000000000 } }
                               spec { annotations { name: "young" } })");
  rig_.SetObject("Network", R"(id: "n3" spec { annotations { name: "ingress" } ingress: true })");
  const auto pruned = [this](const std::string& filters) {
    const Response response = Expect(200, "POST /networks/prune?filters=" + filters);
    return base::WriteJson(base::ParseJson(response.body)["NetworksDeleted"]);
  };
  EXPECT_EQ(pruned("{}"), R"(["web","young"])");
  for (const std::string until : {"24h", "1000.5", "2020-01-31T12:00:00Z", "2020-01-31"}) {
    EXPECT_EQ(pruned(R"({"until":[")" + until + R"("]})"), R"(["web"])") << until;
  }
  EXPECT_EQ(pruned(R"({"label":["stack"]})"), R"(["web"])");
  EXPECT_EQ(pruned(R"({"label!":["stack=shop"]})"), R"(["young"])");
  Expect(400, R"(POST /networks/prune?filters={"until":["soon"]})");
  EXPECT_THAT(Calls("RemoveNetwork"), IsEmpty());
  Fail("RemoveNetwork", Code::kFailedPrecondition, "in use");
  EXPECT_EQ(pruned("{}"), "[]");
}

TEST_F(SwarmRoutesTest, VolumesOfTheClusterAreWrittenAndRemoved) {
  Expect(400, "POST /volumes/create", R"({"Name":"v","Driver":"csi"})");
  Expect(201, "POST /volumes/create",
         R"({"Name":"v","Driver":"csi","ClusterVolumeSpec":{"AccessMode":{"Scope":"multi"}}})");
  EXPECT_THAT(Call("CreateVolume"), HasSubstr("MULTI_NODE"));
  Expect(200, "PUT /volumes/v?version=1", R"({"Spec":{"Availability":"drain"}})");
  json volume = Get("/volumes/v");
  EXPECT_EQ(volume["Driver"], "csi");
  EXPECT_EQ(volume["ClusterVolume"]["Spec"]["Availability"], "drain");
  EXPECT_EQ(Get("/volumes")["Volumes"][0], volume);
  EXPECT_EQ(Get(R"(/volumes?filters={"dangling":["false"]})")["Volumes"], json::array());
  Expect(204, "DELETE /volumes/v?force=1");
  EXPECT_EQ(Call("RemoveVolume"), R"(RemoveVolume volume_id: "web" force: true)");
}

constexpr char kCopies[] = R"(
    volumes { volume { name: "/srv" kind: FOLDER } node_id: "me" }
    volumes { volume { name: "anon" labels { key: "com.docker.volume.anonymous" } } node_id: "me" }
    volumes { volume { name: "db" size { disk_bytes: 7 } } node_id: "id2" hostname: "n2"
              stack: "shop" services: "shop_db" tasks: "shop_db.1" }
    volumes { volume { name: "idle" } node_id: "me" services: "scaled-to-0" }
    volumes { volume { name: "nfs" options { key: "type" value: "nfs" } } node_id: "me" }
    volumes { volume { name: "old" labels { key: "a" } } node_id: "me" hostname: "host" }
    volumes { volume { name: "old" size { } } node_id: "id2" hostname: "n2" })";

TEST_F(SwarmRoutesTest, AManagerShowsTheLocalVolumesOfAllNodes) {
  SetCopies(kCopies);
  EXPECT_EQ(VolumeNames("/volumes"), "web anon db idle nfs host/old n2/old");
  EXPECT_EQ(VolumeNames("/system/df"), "anon db idle nfs host/old n2/old");
  EXPECT_EQ(VolumeNames("/system/df?type=image"), "");
  EXPECT_EQ(VolumeNames(R"(/volumes?filters={"dangling":["1"]})"), "web anon nfs host/old");
  EXPECT_EQ(VolumeNames(R"(/volumes?filters={"dangling":["0"],"name":["^d"]})"), "db");
  EXPECT_EQ(VolumeNames(R"(/volumes?filters={"label":["com.docker.stack.namespace=shop"]})"), "db");
  json volume = Get("/volumes/db");
  EXPECT_EQ(volume["Status"]["Node"], "n2");
  EXPECT_EQ(volume["Status"]["Tasks"][0], "shop_db.1");
  EXPECT_EQ(base::WriteJson(volume["UsageData"]), R"({"RefCount":1,"Size":7})");
  EXPECT_THAT(Expect(400, "GET /volumes/old").body, HasSubstr("host/old, n2/old"));
  Expect(404, "GET /volumes/n3/old");
  Fail("ListLocalVolumes", Code::kUnavailable, "no leader");
  Expect(503, "GET /volumes");
}

TEST_F(SwarmRoutesTest, LocalVolumesAreCreatedAndRemoved) {
  Expect(201, "POST /volumes/create", R"({"Name":"v","DriverOpts":{"type":"tmpfs"}})");
  EXPECT_THAT(Call("CreateLocalVolume"), AllOf(HasSubstr(R"(name: "v")"), HasSubstr("tmpfs")));
  Expect(201, "POST /volumes/create");
  EXPECT_THAT(Call("CreateLocalVolume"), testing::ContainsRegex("\"[0-9a-f]{64}\".*anonymous"));
  SetCopies(kCopies);
  Fail("CreateLocalVolume", Code::kAlreadyExists, "exists");
  Expect(201, "POST /volumes/create", R"({"Name":"anon"})");
  Expect(400, "DELETE /volumes/old");
  Expect(204, "DELETE /volumes/n2/old");
  EXPECT_THAT(Call("RemoveLocalVolume"), HasSubstr("id2"));
  EXPECT_THAT(Expect(409, "DELETE /volumes/db?force=1").body, HasSubstr("service shop_db"));
  Expect(409, "DELETE /volumes/idle");
  SetCopies(R"(volumes { volume { name: "far" size { entries: 1 } } node_id: "id2" }
               volumes { volume { name: "left" } node_id: "me" claims { service: "removed" } })");
  EXPECT_THAT(Expect(409, "DELETE /volumes/far").body, HasSubstr("volume rm far --node id2"));
  EXPECT_EQ(Pruned("/v1.41/volumes/prune"), "[]");
  Expect(204, "DELETE /volumes/left");
  Fail("RemoveLocalVolume", Code::kFailedPrecondition, "in use");
  Expect(409, "DELETE /volumes/left");
}

TEST_F(SwarmRoutesTest, APruneRemovesOnlyThisNodesUnneededVolumes) {
  SetCopies(kCopies);
  EXPECT_EQ(Pruned("/v1.42/volumes/prune"), R"(["anon"])");
  EXPECT_EQ(Pruned("/v1.41/volumes/prune"), R"(["anon","old"])");
  EXPECT_THAT(Calls("RemoveLocalVolume"), Not(Contains(HasSubstr("id2"))));
  const std::string all = R"(/volumes/prune?filters={"all":["true"],)";
  EXPECT_EQ(Pruned(all + R"("label":["a"]})"), R"(["old"])");
  EXPECT_EQ(Pruned(all + R"("label!":["a"]})"), R"(["anon"])");
  Expect(400, "POST " + all + R"("until":["1h"]})");
  Expect(400, R"(POST /volumes/prune?filters={"all":["perhaps"]})");
}

TEST_F(SwarmRoutesTest, OnlyAServiceWithVolumesGetsVolumeWarnings) {
  const std::string spec = R"({"Name":"web","TaskTemplate":{"ContainerSpec":{"Image":"a")";
  const std::string mounts =
      spec + R"(,"Mounts":[{"Type":"volume","Source":"v","Target":"/v"}]}}})";
  for (const std::string line : {"POST /services/create", "POST /services/web/update?version=1"}) {
    const int status = line.ends_with("create") ? 201 : 200;
    Answer<swarmd::v1::ListVolumeNoticesResponse>(
        "ListVolumeNotices", "notices { text: 'home' } notices { kind: TWO_WRITERS text: 'two' }");
    Expect(status, line, spec + "}}}");
    EXPECT_THAT(Calls("ListVolumeNotices"), IsEmpty());
    EXPECT_THAT(Expect(status, line, mounts).body, HasSubstr(R"("Warnings":["service web: two"])"));
    Fail("ListVolumeNotices", Code::kUnimplemented, "unknown service");
    EXPECT_THAT(Expect(status, line, mounts).body, HasSubstr("does not keep tasks"));
  }
}

TEST_F(SwarmRoutesTest, EventsObeyTheirFilters) {
  const auto gets_event = [this](const std::string& filters) {
    const Response response = Expect(200, "GET /events?until=9000000000&filters=" + filters);
    return response.body.contains(R"("Type":"service","Action":"create")");
  };
  rig_.SetEndOfEvents({Code::kCancelled, "the end"});
  EXPECT_TRUE(gets_event(R"({"type":["service"],"service":["web"]})"));
  EXPECT_FALSE(gets_event(R"({"label":["watched"]})"));
  EXPECT_FALSE(gets_event(R"({"event":["remove"]})"));
  EXPECT_FALSE(gets_event(R"({"container":["web"]})"));
  Expect(400, "GET /events?since=yesterday");
}

TEST_F(SwarmRoutesTest, AnOpenEventStreamGetsClusterEventsAfterAPromotion) {
  rig_.SetStanding(Standing::kWorker);
  EXPECT_TRUE(Expect(200, "GET /events?until=1").ended_cleanly());
  const int events = rig_.Send("GET /events");
  char first = 0;
  ASSERT_EQ(read(events, &first, 1), 1);
  rig_.KeepStreamsOpen();
  rig_.SetStanding(Standing::kManager);
  rig_.AwaitOpenStreams(1);
  EXPECT_THAT(Call("Watch"), HasSubstr(R"(kind: "service")"));
  close(events);
}

TEST_F(SwarmAndEngineTest, LocalNetworksAndVolumesAnswerOnEveryNode) {
  EngineAnswers("POST /networks/create", 201, R"({"Id":"bridged"})");
  EngineAnswers("POST /volumes/create", 201, R"({"Name":"new"})");
  for (const Standing standing : {Standing::kManager, Standing::kWorker, Standing::kOutside}) {
    rig_.SetStanding(standing);
    const bool manager = standing == Standing::kManager;
    EXPECT_EQ(Names("/networks").size(), manager ? 2U : 1U);
    EXPECT_EQ(Get("/volumes")["Volumes"].size(), manager ? 2U : 1U);
    EXPECT_EQ(Get("/networks/local")["Scope"], "local");
    EXPECT_EQ(Get("/volumes/local")["Name"], "local");
    EXPECT_EQ(Get("/info")["NCPU"], 4);
    EXPECT_THAT(Expect(201, "POST /networks/create", R"({"Name":"n"})").body, HasSubstr("bridged"));
    EXPECT_THAT(Expect(201, "POST /volumes/create", R"({"Name":"new"})").body, HasSubstr("new"));
    Expect(manager ? 201 : 503, "POST /networks/create", R"({"Name":"web","Driver":"overlay"})");
    EXPECT_THAT(Expect(200, "POST /networks/prune").body, HasSubstr(R"("n")"));
    EXPECT_THAT(Expect(200, "GET /events?until=1").body, HasSubstr(R"("from":"web")"));
  }
}

TEST_F(SwarmAndEngineTest, ALocalNetworkWinsOverAClusterIdPrefixOrPlaceholder) {
  rig_.SetObject("Network", R"(id: "local7" spec { annotations { name: "other" } })");
  rig_.SetObject("Network", R"(id: "b1" spec { annotations { name: "bridge"
                               labels { key: "com.docker.swarm.predefined" value: "true" } } })");
  EngineAnswers("GET /networks/bridge", 200, R"({"Id":"e1","Name":"bridge","Scope":"local"})");
  EngineAnswers("DELETE /networks/local", 204, "");
  EXPECT_EQ(Get("/networks/bridge")["Id"], "e1");
  EXPECT_EQ(Get("/networks/bridge?scope=swarm")["Id"], "b1");
  EXPECT_EQ(Get("/networks/loca")["Id"], "local7");
  Expect(204, "DELETE /networks/local");
  EXPECT_THAT(Calls("RemoveNetwork"), IsEmpty());
  Fail("GetNetwork", Code::kUnavailable, "no leader");
  EXPECT_EQ(Get("/networks/local")["Scope"], "local");
  Expect(503, "GET /networks/other");
}

TEST_F(SwarmAndEngineTest, AManagerListsItsNetworksOnceAndWhileItsEngineIsDown) {
  rig_.SetAnswer("GET /networks", R"([{"Id":"e","Name":"web","Scope":"local",
                                       "Labels":{"com.docker.swarm.network.id":"web"}}])");
  EXPECT_THAT(Names("/networks"), ElementsAre("web"));
  rig_.db7().Stop();
  EXPECT_THAT(Names("/networks"), ElementsAre("web"));
  rig_.SetStanding(Standing::kWorker);
  Expect(503, "GET /networks");
}

TEST_F(SwarmAndEngineTest, UnqualifiedVolumeNamesReferToTheEngine) {
  SetCopies(R"(
    volumes { volume { name: "compose" executor: "docker" } node_id: "id2" hostname: "n2" }
    volumes { volume { name: "db" executor: "docker" } node_id: "id2" hostname: "n2" stack: "a" }
    volumes { volume { name: "gone" executor: "docker" } node_id: "me" hostname: "host" }
    volumes { volume { name: "local" executor: "docker" } node_id: "me" hostname: "host" }
    volumes { volume { name: "rows" executor: "oci" } node_id: "me" hostname: "host" })");
  EXPECT_EQ(VolumeNames("/volumes"), "web local n2/db host/rows");
  EXPECT_EQ(Get("/volumes")["Volumes"][1]["Status"]["Node"], "host");
  EXPECT_EQ(Get("/volumes/local")["Status"]["Node"], "host");
  EXPECT_EQ(Get("/volumes/n2/db")["Status"]["Node"], "n2");
  Expect(404, "DELETE /volumes/db");
  EXPECT_THAT(Expect(409, "DELETE /volumes/n2/db").body, HasSubstr("volume rm db --node id2"));
  Expect(204, "DELETE /volumes/host/rows");
  EngineAnswers("DELETE /volumes/local", 204, "");
  Expect(204, "DELETE /volumes/local");
  EXPECT_THAT(Call("RemoveLocalVolume"), HasSubstr("local"));
  Fail("ListLocalVolumes", Code::kUnavailable, "no leader");
  EXPECT_EQ(VolumeNames("/volumes"), "web local");
  EXPECT_EQ(Get("/volumes/local")["Name"], "local");
  EXPECT_EQ(Get("/system/df")["LayersSize"], 1);
}

TEST_F(SwarmAndEngineTest, APruneSparesAnEnginesVolumeThatAServiceNames) {
  SetCopies(R"(volumes { volume { name: "db" executor: "docker" } node_id: "me" services: "db" })");
  rig_.SetAnswer("GET /volumes", R"({"Volumes":[{"Name":"db","Driver":"local"},
                                                {"Name":"old","Driver":"local"}]})");
  EngineAnswers("POST /volumes/prune", 200, R"({"VolumesDeleted":["by the engine"]})");
  EngineAnswers("DELETE /volumes/db", 204, "");
  EngineAnswers("DELETE /volumes/old", 204, "");
  EXPECT_EQ(Pruned("/v1.41/volumes/prune"), R"(["old"])");
  SetCopies(R"(volumes { volume { name: "db" executor: "docker" } node_id: "me" stack: "gone" })");
  EXPECT_EQ(Pruned("/v1.41/volumes/prune"), R"(["old"])");
  EXPECT_EQ(Pruned(R"(/volumes/prune?filters={"all":["true"]})"), R"(["by the engine"])");
  Fail("ListLocalVolumes", Code::kUnavailable, "no leader");
  Expect(503, "POST /v1.41/volumes/prune");
  EXPECT_EQ(Pruned("/volumes/prune"), R"(["by the engine"])");
}

}  // namespace
}  // namespace swarm::dockerapi::test
