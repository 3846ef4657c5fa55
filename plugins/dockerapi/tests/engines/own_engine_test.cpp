// Tests that a node with its own engine, db7, answers for that engine whatever the node's role is.
#include <poll.h>
#include <unistd.h>

#include <array>

#include "engines_fixture.h"
#include "swarm/membership.h"

namespace swarm::dockerapi::test {
namespace {

class OwnEngineTest : public EnginesFixture {
 protected:
  OwnEngineTest() : EnginesFixture(ApiRig::Engine::kOwn) {}

  void SetApiVersion(const std::string& version) {
    db7_.On("GET /_ping", [version](FakeConnection& connection, const FakeRequest&) {
      connection.Answer(200, "OK", "Api-Version: " + version + "\r\n");
    });
  }
};

class EveryNodeTest : public OwnEngineTest, public testing::WithParamInterface<Standing> {
 protected:
  EveryNodeTest() { rig_.SetStanding(GetParam()); }
};

INSTANTIATE_TEST_SUITE_P(Roles, EveryNodeTest,
                         testing::Values(Standing::kManager, Standing::kWorker,
                                         Standing::kOutside));

TEST_P(EveryNodeTest, NonSwarmNetworksAreCreatedOnTheEngine) {
  SetResponse(db7_, "POST /networks/create", R"({"Id":"n1"})", 201);
  EXPECT_EQ(AskJson("POST /networks/create", R"({"Name":"shop_default"})")["Id"], "n1");
  EXPECT_EQ(AskJson("POST /networks/create", R"({"Name":"a","Driver":"macvlan"})")["Id"], "n1");
  for (const char* body : {R"({"Name":"b","Driver":"overlay"})",
                           R"({"Name":"c","Driver":"bridge","Scope":"swarm"})"}) {
    EXPECT_EQ(rig_.Ask("POST /networks/create", body).status,
              GetParam() == Standing::kManager ? 201 : 503);
  }
  EXPECT_EQ(RequestsTo(db7_, "POST /networks/create").size(), 2U);
  SetResponse(db7_, "POST /networks/create", R"({"message":"only one is allowed"})", 403);
  const auto refused = rig_.Ask("POST /networks/create", R"({"Name":"d","Driver":"host"})");
  EXPECT_EQ(refused.status, 403);
  EXPECT_THAT(refused.body, HasSubstr("only one is allowed"));
}

TEST_P(EveryNodeTest, LocalNetworksAreListedInspectedAndRemoved) {
  const std::string network = R"({"Id":"n1","Name":"a b","Scope":"local"})";
  SetResponse(db7_, "GET /networks",
              R"([{"Id":"n0","Name":"bridge","Scope":"local"},)" + network + "]");
  EXPECT_THAT(NamesIn(AskJson("GET /networks")), testing::IsSupersetOf({"bridge", "a b"}));
  SetResponse(db7_, "GET /networks/a%20b", network);
  SetResponse(db7_, "DELETE /networks/a%20b", "", 204);
  SetResponse(db7_, "POST /networks/prune", R"({"NetworksDeleted":["old"]})");
  EXPECT_EQ(AskJson("GET /networks/a%20b?scope=local")["Id"], "n1");
  EXPECT_THAT(db7_.Asked(), Contains("GET /v1.41/networks/a%20b?scope=local"));
  EXPECT_EQ(rig_.Ask("GET /networks/none").status, 404);
  EXPECT_EQ(rig_.Ask("DELETE /networks/a%20b").status, 204);
  EXPECT_THAT(rig_.Ask("POST /networks/prune").body, HasSubstr(R"("old")"));
  for (const std::string call : {"POST /networks/n1/connect", "POST /networks/n1/disconnect"}) {
    SetResponse(db7_, call, "");
    EXPECT_EQ(rig_.Ask(call, R"({"Container":"web"})").status, 200);
    EXPECT_EQ(LastBody(db7_, call)["Container"], "web");
  }
}

TEST_P(EveryNodeTest, VolumesAndDiskUsageComeFromTheEngine) {
  SetResponse(db7_, "POST /volumes/create", R"({"Name":"local"})", 201);
  SetResponse(db7_, "DELETE /volumes/local", "", 204);
  SetResponse(db7_, "POST /volumes/prune", R"({"VolumesDeleted":["old"],"SpaceReclaimed":7})");
  EXPECT_EQ(AskJson("POST /volumes/create", R"({"Name":"local"})")["Name"], "local");
  EXPECT_THAT(NamesIn(AskJson("GET /volumes")["Volumes"]), Contains("local"));
  EXPECT_EQ(AskJson("GET /volumes/local")["Name"], "local");
  EXPECT_EQ(rig_.Ask("DELETE /volumes/local").status, 204);
  EXPECT_EQ(AskJson("POST /volumes/prune")["SpaceReclaimed"], 7);
  EXPECT_EQ(AskJson("GET /system/df")["LayersSize"], 1);
}

TEST_P(EveryNodeTest, InfoComesFromTheEngineExceptForSwarm) {
  SetResponse(
      db7_, "GET /info",
      R"({"Name":"db7","Images":3,"NCPU":77,"DockerRootDir":"/data","SecurityOptions":["a"],)"
      R"("Swarm":{"LocalNodeState":"of the engine"}})");
  json info = AskJson("GET /info");
  EXPECT_EQ(info["Images"], 3);
  EXPECT_EQ(info["NCPU"], 77);
  EXPECT_EQ(info["DockerRootDir"], "/data");
  EXPECT_EQ(info["SecurityOptions"], json::array({"a"}));
  EXPECT_EQ(info["Swarm"]["LocalNodeState"],
            GetParam() == Standing::kOutside ? "inactive" : "active");
}

TEST_P(EveryNodeTest, EventsOfTheEngineArePassedOn) {
  const auto events = rig_.Ask("GET /events?until=1");
  EXPECT_THAT(events.body, AllOf(HasSubstr(R"("from":"web")"), Not(HasSubstr("node.name"))));
  EXPECT_TRUE(events.ended_cleanly());
}

TEST_P(EveryNodeTest, ErrorsNameAnEngineThatIsDown) {
  db7_.Stop();
  EXPECT_THAT(base::WriteJson(AskJson("GET /info")["Warnings"]), HasSubstr(db7_.address()));
  EXPECT_THAT(base::WriteJson(AskJson("GET /volumes")["Warnings"]), HasSubstr(db7_.address()));
  // A manager still deploys stacks, for which clients list the networks.
  EXPECT_EQ(rig_.Ask("GET /networks").status, GetParam() == Standing::kManager ? 200 : 503);
  const auto create = rig_.Ask("POST /networks/create", R"({"Name":"a"})");
  EXPECT_EQ(create.status, 503);
  EXPECT_THAT(create.body, HasSubstr(db7_.address()));
  db7_.Start();
  EXPECT_EQ(AskJson("POST /networks/prune")["NetworksDeleted"][0], "n");
}

TEST_F(OwnEngineTest, EventsResumeAfterTheLastEventWhenAnEngineReconnects) {
  rig_.SetStanding(Standing::kWorker);
  db7_.On("GET /events", [](FakeConnection& connection, const FakeRequest& request) {
    const bool resumed = request.target.ends_with("since=1760000000.000000006");
    connection.Answer(200, resumed ? R"({"id":"second"})" : R"({"timeNano":1760000000000000005})");
  });
  pollfd client{rig_.Send("GET /events"), POLLIN, 0};
  std::string events;
  std::array<char, 4096> bytes{};
  while (events.find("second") == events.npos && poll(&client, 1, 60'000) > 0) {
    const ssize_t size = read(client.fd, bytes.data(), bytes.size());
    if (size <= 0) break;
    events.append(bytes.data(), static_cast<std::size_t>(size));
  }
  close(client.fd);
  EXPECT_THAT(events, AllOf(HasSubstr("events-lost"), HasSubstr("second")));
}

TEST_F(OwnEngineTest, RequestsKeepTheVersionOfTheClientIfTheEngineHasIt) {
  SetApiVersion("1.47");
  for (const auto& [asked, sent] : {std::pair("30", "30"), std::pair("50", "47")}) {
    AskJson("GET /v1." + std::string(asked) + "/volumes/local");
    EXPECT_THAT(db7_.Asked(), Contains("GET /v1." + std::string(sent) + "/volumes/local"));
  }
  db7_.On("GET /volumes/local", [](FakeConnection& connection, const FakeRequest& request) {
    if (request.target.starts_with("/v1.47/")) return (void)connection.Answer(200, "{}");
    connection.Answer(400,
                      R"({"message":"client version 1.30 is too old. Minimum supported )"
                      R"(API version is 1.44, please upgrade your client to a newer version"})");
  });
  AskJson("GET /v1.30/volumes/local");
}

TEST_F(OwnEngineTest, AnOldEngineKeepsNamedVolumesIfANewClientPrunes) {
  const std::string call = "POST /volumes/prune";
  SetResponse(db7_, call, "{}");
  const auto sent = [&](const std::string& line) {
    AskJson(line);
    return RequestsTo(db7_, call).back().target;
  };
  EXPECT_THAT(sent(R"(POST /v1.42/volumes/prune?filters={"label":{"mine":true}})"),
              AllOf(HasSubstr("com.docker.volume.anonymous"), HasSubstr("mine")));
  EXPECT_EQ(sent(R"(POST /v1.42/volumes/prune?filters={"all":{"true":true}})"),
            "/v1.41/volumes/prune?filters=%7B%7D");
  EXPECT_EQ(sent("POST /v1.41/volumes/prune"), "/v1.41/volumes/prune");
}

TEST_F(OwnEngineTest, AnOldEngineRefusesASecondNetworkOfOneName) {
  SetResponse(db7_, "POST /networks/create", "{}", 201);
  AskJson("POST /v1.44/networks/create", R"({"Name":"a"})");
  EXPECT_EQ(LastBody(db7_, "POST /networks/create")["CheckDuplicate"], true);
}

TEST_F(OwnEngineTest, AnOldEngineConnectsFurtherNetworksAfterTheCreation) {
  db7_.On("POST /containers/create", [](FakeConnection& connection, const FakeRequest& request) {
    const bool both = request.body.contains("alias");
    connection.Answer(both ? 400 : 201,
                      both ? R"({"message":"Container cannot be connected to network endpoints"})"
                           : R"({"Id":"new"})");
  });
  const std::string body = R"({"HostConfig":{"NetworkMode":"front"},"NetworkingConfig":)"
                           R"({"EndpointsConfig":{"back":{"Aliases":["alias"]},"front":{}}}})";
  SetResponse(db7_, "POST /networks/back/connect", "");
  SetResponse(db7_, "DELETE /containers/new", "", 204);
  EXPECT_EQ(rig_.Ask("POST /v1.43/containers/create", body).status, 400);
  EXPECT_EQ(AskJson("POST /v1.44/containers/create", body)["Id"], "new");
  EXPECT_EQ(LastBody(db7_, "POST /networks/back/connect"),
            base::ParseJson(R"({"Container":"new","EndpointConfig":{"Aliases":["alias"]}})"));
  EXPECT_THAT(RequestsTo(db7_, "DELETE /containers/new"), IsEmpty());
  SetResponse(db7_, "POST /networks/back/connect", R"({"message":"network back not found"})", 404);
  EXPECT_EQ(rig_.Ask("POST /v1.44/containers/create", body).status, 404);
  EXPECT_EQ(RequestsTo(db7_, "DELETE /containers/new").size(), 1U);
}

}  // namespace
}  // namespace swarm::dockerapi::test
