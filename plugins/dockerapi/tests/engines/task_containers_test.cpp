// Tests that a manager shows the tasks of all nodes as containers, together with the containers of
// its Docker Engines.
#include <array>

#include "engines_fixture.h"

namespace swarm::dockerapi::test {
namespace {

using testing::UnorderedElementsAre;

// db7 is the rig's fake Docker Engine. The parameter says whether it is in the engine pool or is
// the node's own engine.
class TaskContainersTest : public EnginesFixture,
                           public testing::WithParamInterface<ApiRig::Engine> {
 protected:
  TaskContainersTest() : EnginesFixture(GetParam()) {
    rig_.SetObject(
        "Node",
        R"(id: "far" description { hostname: "n2" } status { state: READY addr: "10.0.0.9" })");
    rig_.SetObject("Node", R"(id: "off" description { hostname: "n3" } status { state: DOWN })");
    AddTask(running_, "far", running_,
            "state: RUNNING port_status { ports { target_port: 80 published_port: 8080 } }", 9);
    AddTask(ended_, "far", engine_id_, "state: FAILED", 3);
    AddTask(lost_, "off", lost_, "state: RUNNING", 4);
    const bool own = GetParam() == ApiRig::Engine::kOwn;
    AddTask(std::string(25, 'z'), own ? "me" : "node0", on_db7_, "state: RUNNING", 6);
  }

  void AddTask(const std::string& id, const std::string& node, const std::string& container,
               const std::string& status, int created) {
    rig_.SetObject(
        "Task", "id: '" + id + "' node_id: '" + node + "' slot: 1 meta { created_at { seconds: " +
                    std::to_string(created) + " } } status { " + status +
                    " container { exit_code: 3 container_id: '" + container + "' } }" + R"(
        service_annotations { name: "api" }
        spec { container { image: "app:latest@sha256:0" labels { key: "tier" value: "back" }
                           mounts { type: VOLUME source: "data" target: "/data" } } }
        networks { network { id: "net" spec { annotations { name: "back" } } } addresses: "10.0.1.7/24" })");
  }

  std::vector<std::string> Listed(const std::string& query) {
    std::vector<std::string> ids;
    for (const json& one : AskJson("GET /containers/json" + query))
      ids.push_back(one.value("Id", ""));
    return ids;
  }

  const std::string running_ = std::string(25, 'r');
  const std::string ended_ = std::string(25, 'x');
  const std::string lost_ = std::string(25, 'l');
  const std::string engine_id_ = std::string(64, 'e');
  const std::string on_db7_ = std::string(64, 'f');
};

TEST_P(TaskContainersTest, AreListedByAgeWithThoseOfEngines) {
  EXPECT_THAT(Listed(""), ElementsAre(running_, "web", "old"));
  EXPECT_THAT(Listed("?all=1"), ElementsAre(running_, "web", lost_, engine_id_, "old"));
  EXPECT_THAT(Listed("?limit=2"), ElementsAre(running_, "web"));
  EXPECT_THAT(Listed(R"(?all=1&filters={"before":["llll"]})"), ElementsAre(engine_id_, "old"));
  EXPECT_THAT(Listed(R"(?filters={"node":["n2"]})"), ElementsAre(running_));
  rig_.OnCall("ListTasks", [](const Payload&) { return Status(Code::kUnavailable, "no leader"); });
  EXPECT_THAT(Listed(""), ElementsAre("web", "old"));
}

TEST_P(TaskContainersTest, AreSelectedByDockersFilters) {
  rig_.SetAnswer("GET /containers/json", "[]");
  const auto filtered = [this](const std::string& key, const std::string& value) {
    return Listed(R"(?all=1&filters={")" + key + R"(":[")" + value + R"("]})");
  };
  for (const auto& [key, fitting, other] : std::vector<std::array<std::string, 3>>{
           {"name", "^/api.1.", "^pi"},
           {"label", "com.docker.swarm.service.name=api", "tier=front"},
           {"ancestor", "app", "app:2"},
           {"network", "back", "front"},
           {"volume", "/data", "logs"},
           {"health", "none", "healthy"},
           {"is-task", "true", "false"}}) {
    EXPECT_THAT(filtered(key, fitting), UnorderedElementsAre(running_, engine_id_, lost_)) << key;
    EXPECT_THAT(filtered(key, other), IsEmpty()) << key;
  }
  EXPECT_THAT(filtered("id", "eee"), ElementsAre(engine_id_));
  EXPECT_THAT(filtered("exited", "3"), ElementsAre(engine_id_));
  EXPECT_THAT(filtered("status", "dead"), ElementsAre(lost_));
  EXPECT_THAT(filtered("publish", "8000-8090/tcp"), ElementsAre(running_));
  EXPECT_THAT(filtered("expose", "80"), ElementsAre(running_));
  EXPECT_THAT(filtered("expose", "80/udp"), IsEmpty());
}

TEST_P(TaskContainersTest, AreFoundByIdPrefixAndName) {
  for (const std::string& name : {running_, running_.substr(0, 4), "api.1." + running_}) {
    json about = AskJson("GET /containers/" + name + "/json");
    EXPECT_EQ(about["Name"], "/api.1." + running_);
    EXPECT_EQ(about["State"]["Running"], true);
    EXPECT_EQ(about["NetworkSettings"]["Networks"]["back"]["IPAddress"], "10.0.1.7");
    EXPECT_EQ(about["NetworkSettings"]["Ports"]["80/tcp"][0]["HostIp"], "10.0.0.9");
    EXPECT_EQ(about["Status"]["ContainerStatus"]["ContainerID"], running_)
        << "the task's own fields are included";
  }
  EXPECT_EQ(AskJson("GET /containers/eeeeee/json")["State"]["ExitCode"], 3);
  // `ended_` is a task ID but not a container ID. `on_db7_` is a container that its engine no
  // longer has.
  for (const std::string& name : {std::string("rrr"), "db.1." + running_, ended_, on_db7_}) {
    EXPECT_EQ(rig_.Ask("GET /containers/" + name + "/json").status, 404) << name;
  }
}

TEST_P(TaskContainersTest, UnsupportedRequestsAreRefusedWithAReason) {
  const auto expect = [this](const std::string& line, int status, const std::string& words) {
    const auto response = rig_.Ask(line, R"({"Cmd":["sh"]})");
    EXPECT_EQ(response.status, status) << line;
    EXPECT_THAT(response.body, HasSubstr(words)) << line;
  };
  expect("DELETE /containers/rrrr?force=1", 409, "docker service rm api");
  expect("POST /containers/rrrr/kill", 409, "is a task on node n2");
  expect("GET /containers/rrrr/top", 501, "docker inspect");
  expect("POST /containers/eeee/exec", 409, "is not running");
  for (const char* line :
       {"POST /containers/llll/exec", "GET /containers/llll/logs", "GET /containers/llll/stats"}) {
    expect(line, 503, "node n3, which is down");
  }
}

INSTANTIATE_TEST_SUITE_P(Engines, TaskContainersTest,
                         testing::Values(ApiRig::Engine::kOwn, ApiRig::Engine::kPool),
                         [](const auto& place) {
                           return place.param == ApiRig::Engine::kOwn ? "Own" : "Pooled";
                         });

}  // namespace
}  // namespace swarm::dockerapi::test
