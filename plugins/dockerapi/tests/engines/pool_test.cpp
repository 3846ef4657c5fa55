// Several engines behind one API. db7 has a TCP address, and db8 a unix socket.
#include <unistd.h>

#include <future>

#include "engines/progress.h"
#include "engines_fixture.h"
#include "swarm/engine_pool.h"

namespace swarm::dockerapi::test {
namespace {

std::string FullId(char digit) { return std::string(64, digit); }

class PoolTest : public EnginesFixture {
 protected:
  PoolTest() {
    for (FakeEngine* engine : both_) {
      json info = base::ParseJson(
          R"({"Containers":2,"Images":1,"NCPU":4,"MemTotal":1000,"ServerVersion":"20.10"})");
      info["ID"] = info["Name"] = engine == &db7_ ? "db7" : "db8";
      SetResponse(*engine, "GET /info", base::WriteJson(info));
      engine->On("HEAD /_ping", [](FakeConnection& connection, const FakeRequest&) {
        connection.Answer(200, "", "Api-Version: 1.41\r\n");
      });
      for (const char* list : {"GET /containers/json", "GET /images/json", "GET /networks"}) {
        SetResponse(*engine, list, "[]");
      }
      SetResponse(*engine, "GET /volumes", R"({"Volumes":null})");
      SetResponse(*engine, "POST /containers/create", R"({"Id":"new","Warnings":[]})", 201);
    }
  }

  // Makes the engine return this container when the name or ID `asked` is inspected.
  void SetContainer(FakeEngine& engine, const std::string& asked, const std::string& id,
                    const std::string& name) {
    SetResponse(engine, "GET /containers/" + asked + "/json",
                R"({"Id":")" + id + R"(","Name":"/)" + name + R"("})");
  }
  // Makes the engine answer a call that is tunnelled to it.
  static void SetTunnelResponse(FakeEngine& engine, const std::string& call, std::string body) {
    engine.On(call, [body = std::move(body)](FakeConnection& connection, const FakeRequest&) {
      connection.Answer(200, body, "Connection: close\r\n");
      connection.CloseAfter();
    });
  }
  void SetState(std::size_t index, PooledEngine::State state) {
    rig_.ChangePool([=](std::vector<PooledEngine>& pool) { pool.at(index).state = state; });
  }
  std::size_t CreateCount(const FakeEngine& engine) {
    return RequestsTo(engine, "POST /containers/create").size();
  }

  const std::vector<FakeEngine*> both_ = {&db7_, &db8_};
};

TEST_F(PoolTest, AListHasTheContainersOfAllEnginesTheNewestFirst) {
  SetResponse(
      db8_, "GET /containers/json",
      R"([{"Id":"a","Names":["/web"],"Created":5},{"Id":"b","Names":["/same"],"Created":2}])");
  SetResponse(
      db7_, "GET /containers/json",
      R"([{"Id":"c","Names":["/same"],"Created":4,"Ports":[{"IP":"0.0.0.0","PublicPort":80}]}])");
  json all = AskJson(R"(GET /v1.41/containers/json?filters={"label":{"a":true}})");
  ASSERT_EQ(all.size(), 3U) << all;
  EXPECT_EQ(all[0]["Names"], json::array({"/web", "/db8/web"}));
  EXPECT_EQ(all[1]["Names"], json::array({"/db7/same"}));
  EXPECT_EQ(all[1]["Ports"][0]["IP"], "127.0.0.1") << "the engine's IP replaces 0.0.0.0";
  EXPECT_EQ(all[2]["Names"], json::array({"/db8/same"}));
  EXPECT_THAT(db7_.Asked(), Contains(HasSubstr("label"))) << "the filter is passed to the engines";
  EXPECT_EQ(AskJson("GET /containers/json?limit=1").size(), 1U);
  json of_one = AskJson(R"(GET /containers/json?filters={"node":["db7"]})");
  ASSERT_EQ(of_one.size(), 1U);
  EXPECT_EQ(of_one[0]["Id"], "c");
  EXPECT_EQ(AskJson(R"(GET /containers/json?filters={"node":["db9"]})"), json::array());
}

TEST_F(PoolTest, SinceComparesTheContainersOfOtherEnginesByAge) {
  SetContainer(db7_, "mark", "m", "mark");
  SetResponse(db7_, "GET /containers/json", R"([{"Id":"m","Created":5}])");
  SetResponse(db8_, "GET /containers/json",
              R"([{"Id":"young","Created":6},{"Id":"old","Created":4}])");
  const std::string line = R"(GET /containers/json?filters={"since":{"mark":true}})";
  EXPECT_THAT(rig_.Ask(line).body, AllOf(HasSubstr("young"), Not(HasSubstr("old"))));
  EXPECT_THAT(RequestsTo(db7_, "GET /containers/json").back().target,
              HasSubstr("since%22%3A%7B%22m%22%3Atrue"))
      << "the filter stays a map, because engines refuse a mix of lists and maps";
  EXPECT_THAT(RequestsTo(db8_, "GET /containers/json").back().target, Not(HasSubstr("since")));
  EXPECT_THAT(rig_.Ask(R"(GET /containers/json?filters={"before":["mark"]})").body,
              AllOf(HasSubstr("old"), Not(HasSubstr("young"))));
}

TEST_F(PoolTest, AnEngineThatHangsIsLeftOutAndNamed) {
  SetResponse(db8_, "GET /containers/json", R"([{"Id":"a","Names":["/web"],"Created":5}])");
  db7_.On("GET /info",
          [](FakeConnection& connection, const FakeRequest&) { connection.WaitForClose(); });
  EXPECT_EQ(AskJson("GET /containers/json").size(), 1U);
  json info = AskJson("GET /info");
  EXPECT_EQ(info["Containers"], 2);
  EXPECT_THAT(base::WriteJson(info["Warnings"]),
              HasSubstr("is left out, because it does not answer"));
  EXPECT_THAT(rig_.Ask("GET /containers/none/json").body,
              HasSubstr("No such container: none (127.0.0.1 does not answer)"));
}

TEST_F(PoolTest, ANotFoundErrorNamesTheLostEngines) {
  SetState(1, PooledEngine::State::kLost);
  EXPECT_THAT(rig_.Ask("POST /containers/none/exec").body,
              HasSubstr("No such container: none (" + db8_.address() + " does not answer)"));
}

TEST_F(PoolTest, AListIsAnErrorIfAllEnginesAreLost) {
  SetState(0, PooledEngine::State::kLost);
  SetState(1, PooledEngine::State::kLost);
  for (const std::string list : {"/containers/json", "/images/json", "/system/df"}) {
    const auto response = rig_.Ask("GET " + list);
    EXPECT_EQ(response.status, 503) << list;
    EXPECT_THAT(response.body, HasSubstr(db8_.address() + ": it does not answer"));
  }
  for (const char* line : {"POST /build", "POST /images/load", "POST /containers/create"}) {
    EXPECT_THAT(rig_.Ask(line).body, HasSubstr(db8_.address() + " do not answer")) << line;
  }
}

TEST_F(PoolTest, RequestsGoToTheEngineOfTheNamedContainer) {
  // A name wins over an ID prefix.
  SetContainer(db7_, "con", FullId('a'), "con");
  SetContainer(db8_, "con", "con" + FullId('b').substr(3), "other");
  EXPECT_EQ(AskJson("GET /containers/con/json")["Node"]["Name"], "db7");
  // The same name on two engines is ambiguous.
  SetContainer(db7_, "web", FullId('c'), "web");
  SetContainer(db8_, "web", FullId('d'), "web");
  const auto both = rig_.Ask("GET /containers/web/json");
  EXPECT_EQ(both.status, 400);
  EXPECT_THAT(both.body, HasSubstr("web is on several engines: db7/web, db8/web"));
  EXPECT_EQ(AskJson("GET /containers/db8/web/json")["Id"], FullId('d'));
  EXPECT_EQ(rig_.Ask("GET /containers/nothing/json").status, 404);
  EXPECT_EQ(rig_.Ask("GET /containers/db9/web/json").status, 404);

  // Other requests are tunnelled to the container's engine.
  SetTunnelResponse(db8_, "GET /containers/" + FullId('d') + "/logs", "the logs");
  EXPECT_EQ(rig_.Ask("GET /v1.43/containers/db8/web/logs?tail=5").body, "the logs");
  EXPECT_THAT(db8_.Asked(), Contains("GET /v1.41/containers/" + FullId('d') + "/logs?tail=5"))
      << "the API version is lowered to the engine's";
  EXPECT_EQ(rig_.Ask("POST /containers/nothing/stop").status, 404);
  SetTunnelResponse(db8_, "DELETE /containers/" + FullId('d'), "removed");
  EXPECT_EQ(rig_.Ask("DELETE /containers/db8/web").body, "removed");
  SetTunnelResponse(db8_, "POST /commit", "committed");
  EXPECT_EQ(rig_.Ask("POST /commit?container=db8/web").body, "committed");
  EXPECT_THAT(db8_.Asked(), Contains("POST /commit?container=" + FullId('d')));
  SetResponse(db8_, "GET /exec/e1/json", R"({"ID":"e1"})");
  SetTunnelResponse(db8_, "POST /exec/e1/start", "inside");
  EXPECT_EQ(rig_.Ask("POST /exec/e1/start").body, "inside");
}

TEST_F(PoolTest, AFullIdDoesNotWaitForOtherEngines) {
  const std::string call = "GET /containers/" + FullId('a') + "/json";
  SetContainer(db8_, FullId('a'), FullId('a'), "one");
  db7_.On(call, [](FakeConnection& connection, const FakeRequest&) { connection.WaitForClose(); });
  EXPECT_EQ(AskJson(call)["Node"]["Name"], "db8");
}

TEST_F(PoolTest, ARenameFailsIfTheNameIsTakenOnAnotherEngine) {
  SetContainer(db7_, "one", "1", "one");
  SetContainer(db8_, "two", "2", "two");
  SetResponse(db7_, "POST /containers/1/rename", "", 204);
  EXPECT_EQ(rig_.Ask("POST /containers/one/rename?name=two").status, 409);
  EXPECT_THAT(RequestsTo(db7_, "POST /containers/1/rename"), IsEmpty());
  EXPECT_EQ(rig_.Ask("POST /containers/one/rename?name=three").status, 204);
  EXPECT_THAT(db7_.Asked(), Contains("POST /v1.41/containers/1/rename?name=three"));
}

TEST_F(PoolTest, ANewContainerFollowsItsPlacementExpressions) {
  SetResponse(db7_, "GET /containers/json", R"([{"Id":"a","Names":["/web"],"State":"running"}])");
  EXPECT_EQ(rig_.Ask("POST /containers/create", R"({"Image":"i"})").status, 201);
  EXPECT_EQ(CreateCount(db8_), 1U) << "db8 has fewer containers";
  const auto pinned = rig_.Ask(
      "POST /containers/create?name=db",
      R"({"Image":"i","Env":["A=1","constraint:node==db7","reschedule:on-node-failure"]})");
  EXPECT_EQ(pinned.status, 201) << pinned.body;
  EXPECT_THAT(pinned.body, HasSubstr("reschedule:on-node-failure has no effect"));
  EXPECT_EQ(CreateCount(db7_), 1U);
  json body = LastBody(db7_, "POST /containers/create");
  EXPECT_EQ(body["Env"], json::array({"A=1"}));
  EXPECT_EQ(body["Labels"]["com.docker.swarm.constraints"], R"(["node==db7"])");

  EXPECT_THAT(rig_.Ask("POST /containers/create", R"({"Env":["constraint:node=db7"]})").body,
              HasSubstr("One of operator ==, != is expected"));
  EXPECT_THAT(rig_.Ask("POST /containers/create", R"({"Env":["constraint:node==db9"]})").body,
              HasSubstr("constraint node==db9 is not satisfied on 2 engines"));
  const auto taken = rig_.Ask("POST /containers/create?name=web", "{}");
  EXPECT_EQ(taken.status, 409);
  EXPECT_THAT(taken.body, HasSubstr("is already in use"));
}

TEST_F(PoolTest, ANewContainerFollowsItsVolumesAndCountsTheLimitsOfOthers) {
  SetResponse(db8_, "GET /containers/json", R"([{"Id":"a","State":"running"}])");
  SetResponse(db8_, "GET /containers/a/json", R"({"Id":"a","HostConfig":{"Memory":900}})");
  SetResponse(db8_, "GET /volumes", R"({"Volumes":[{"Name":"data"}]})");
  AskJson("POST /containers/create", R"({"HostConfig":{"Binds":["data:/d"],"Memory":100}})");
  AskJson("POST /containers/create", R"({"HostConfig":{"Binds":["db8/new:/d"]}})");
  EXPECT_EQ(CreateCount(db8_), 2U);
  EXPECT_EQ(LastBody(db8_, "POST /containers/create")["HostConfig"]["Binds"][0], "new:/d");
  EXPECT_THAT(
      rig_.Ask("POST /containers/create", R"({"HostConfig":{"Binds":["data:/d"],"Memory":200}})")
          .body,
      HasSubstr("not enough memory on 1 engine; volume data is not on 1 engine"));
}

TEST_F(PoolTest, APendingCreateReservesItsNameAndPorts) {
  const auto arrived = std::make_shared<std::promise<void>>();
  db7_.On("POST /containers/create", [arrived](FakeConnection& connection, const FakeRequest&) {
    arrived->set_value();
    connection.WaitForClose();
  });
  const std::string body = R"({"HostConfig":{"PortBindings":{"80/tcp":[{"HostPort":"80"}]}}})";
  const int first = rig_.Send("POST /containers/create?name=first", body);
  ASSERT_EQ(arrived->get_future().wait_for(std::chrono::minutes(1)), std::future_status::ready);
  EXPECT_EQ(rig_.Ask("POST /containers/create?name=first", "{}").status, 409);
  SetResponse(db8_, "GET /containers/json", R"([{"Id":"a"},{"Id":"b"}])");
  EXPECT_EQ(rig_.Ask("POST /containers/create", body).status, 201);
  EXPECT_EQ(CreateCount(db8_), 1U);
  close(first);
}

TEST_F(PoolTest, AnImageIsPulledToTheChosenEngineUnlessOnlyAnotherEngineKnowsIt) {
  SetResponse(db7_, "POST /containers/create", R"({"message":"No such image: app:1"})", 404);
  SetResponse(db8_, "GET /images/app%3A1/json", R"({"Id":"a","RepoDigests":[]})");
  SetResponse(db7_, "POST /images/create", R"({"error":"denied"})");
  EXPECT_EQ(rig_.Ask("POST /containers/create", R"({"Image":"app:1"})").status, 201);
  EXPECT_EQ(CreateCount(db8_), 1U);
  EXPECT_THAT(RequestsTo(db7_, "POST /images/create"), IsEmpty());
  // The client gets the engine's refusal, and can then pull with the user's login.
  EXPECT_EQ(rig_.Ask("POST /containers/create", R"({"Image":"secret"})").status, 404);
  db7_.On("POST /images/create", [this](FakeConnection& connection, const FakeRequest&) {
    SetResponse(db7_, "POST /containers/create", R"({"Id":"pulled"})", 201);
    connection.Answer(200, R"({"status":"Done"})");
  });
  EXPECT_EQ(AskJson("POST /containers/create", R"({"Image":"public:2"})")["Id"], "pulled");
  EXPECT_THAT(db7_.Asked(), Contains(HasSubstr("library%2Fpublic&tag=2")));
}

TEST_F(PoolTest, ImagesAreListedOnceAndChangedWhereverTheyAre) {
  SetResponse(db7_, "GET /images/json", R"([{"Id":"a","Created":1,"RepoTags":["app:1"]}])");
  SetResponse(db8_, "GET /images/json",
              R"([{"Id":"a","RepoTags":["app:1","app:2"]},{"Id":"b","Created":2}])");
  json all = AskJson("GET /images/json");
  ASSERT_EQ(all.size(), 2U) << all;
  EXPECT_EQ(all[1]["RepoTags"], json::array({"app:1", "app:2"}));
  for (FakeEngine* engine : both_) {
    SetResponse(*engine, "GET /images/team/app/json", R"({"Id":"a"})");
    SetResponse(*engine, "POST /images/team/app/tag", "", 201);
    SetResponse(*engine, "DELETE /images/team/app", R"([{"Untagged":"team/app"}])");
  }
  EXPECT_EQ(rig_.Ask("POST /images/team/app/tag?repo=new").status, 201);
  EXPECT_EQ(AskJson("DELETE /images/team/app").size(), 1U);
  for (FakeEngine* engine : both_) {
    EXPECT_EQ(RequestsTo(*engine, "POST /images/team/app/tag").size(), 1U);
    EXPECT_EQ(RequestsTo(*engine, "DELETE /images/team/app").size(), 1U);
  }
  SetResponse(db8_, "DELETE /images/team/app", R"({"message":"it is in use"})", 409);
  EXPECT_THAT(rig_.Ask("DELETE /images/team/app").body, HasSubstr("db8: it is in use"));
  EXPECT_EQ(rig_.Ask("DELETE /images/none").status, 404);
}

TEST_F(PoolTest, ImagesAreReadFromAnEngineThatHasThemAll) {
  for (FakeEngine* engine : both_) SetResponse(*engine, "GET /images/both/json", R"({"Id":"a"})");
  SetResponse(db7_, "GET /images/seven/json", R"({"Id":"b"})");
  SetResponse(db8_, "GET /images/eight/json", R"({"Id":"c"})");
  SetTunnelResponse(db8_, "GET /images/get", "archive");
  SetTunnelResponse(db8_, "POST /images/eight/push", "pushed");
  EXPECT_EQ(rig_.Ask("GET /images/get?names=both&names=eight").body, "archive");
  EXPECT_EQ(rig_.Ask("POST /images/eight/push").body, "pushed");
  EXPECT_EQ(AskJson("GET /images/eight/json")["Id"], "c");
  EXPECT_THAT(rig_.Ask("GET /images/get?names=seven&names=eight").body,
              HasSubstr("no engine has all of them"));
}

TEST_F(PoolTest, BuildsStayOnTheEngineThatWasEmptiest) {
  SetTunnelResponse(db7_, "POST /build", "on db7");
  SetTunnelResponse(db8_, "POST /build", "on db8");
  SetTunnelResponse(db8_, "POST /session", "on db8");
  SetResponse(db8_, "GET /info", R"({"Name":"db8","Containers":1})");
  EXPECT_EQ(rig_.Ask("POST /build").body, "on db8");
  SetResponse(db8_, "GET /info", R"({"Name":"db8","Containers":9})");
  AskJson("GET /info");
  EXPECT_EQ(rig_.Ask("POST /session").body, "on db8");
  SetState(1, PooledEngine::State::kLost);
  EXPECT_EQ(rig_.Ask("POST /build").body, "on db7");
}

TEST_F(PoolTest, PrunesAndDiskUsageAreSummed) {
  for (const std::string call : {"POST /containers/prune", "POST /images/prune",
                                 "POST /build/prune", "POST /volumes/prune", "GET /system/df"}) {
    SetResponse(db7_, call, R"({"Some":["a"],"SpaceReclaimed":1})");
    SetResponse(db8_, call, R"({"Some":["b"],"SpaceReclaimed":2})");
    json sum = AskJson(call);
    EXPECT_EQ(sum["Some"], json::array({"a", "b"})) << call;
    EXPECT_EQ(sum["SpaceReclaimed"], 3) << call;
  }
  rig_.SetEngines(0);
  EXPECT_EQ(AskJson("GET /system/df")["Images"], json::array());
}

TEST_F(PoolTest, PluginsBelongToOneEngine) {
  SetResponse(db7_, "GET /plugins", R"([{"Id":"a"}])");
  SetResponse(db8_, "GET /plugins", R"([{"Id":"b"}])");
  EXPECT_EQ(AskJson("GET /plugins").size(), 2U);
  EXPECT_EQ(rig_.Ask("GET /plugins/a/json").status, 404);
  EXPECT_THAT(rig_.Ask("POST /plugins/pull").body, HasSubstr("ask it at its own address"));
}

TEST_F(PoolTest, NetworksAndVolumesOfOneNameAreToldApartByTheirEngines) {
  for (FakeEngine* engine : both_) {
    const std::string network = R"({"Id":"n","Name":"back","Scope":"local"})";
    SetResponse(*engine, "GET /networks",
                R"([{"Id":"b","Name":"bridge","Scope":"local"},)" + network + "]");
    SetResponse(*engine, "GET /networks/back", network);
    SetResponse(*engine, "GET /volumes", R"({"Volumes":[{"Name":"data"}]})");
    SetResponse(*engine, "GET /volumes/data", R"({"Name":"data"})");
  }
  EXPECT_THAT(NamesIn(AskJson("GET /networks")),
              testing::UnorderedElementsAre("web", "bridge", "db7/back", "db8/back"));
  EXPECT_THAT(NamesIn(AskJson(R"(GET /networks?filters={"type":["builtin"]})")),
              testing::IsSupersetOf({"db7/bridge", "db8/bridge"}));
  EXPECT_THAT(NamesIn(AskJson("GET /volumes")["Volumes"]),
              testing::UnorderedElementsAre("web", "db7/data", "db8/data"));
  EXPECT_THAT(rig_.Ask("GET /networks/back").body, HasSubstr("db7/back, db8/back"));
  SetResponse(db8_, "DELETE /networks/n", "", 204);
  SetResponse(db8_, "DELETE /volumes/data", "", 204);
  EXPECT_EQ(rig_.Ask("DELETE /networks/db8/back").status, 204);
  EXPECT_EQ(rig_.Ask("DELETE /volumes/db8/data").status, 204);
  EXPECT_EQ(AskJson("GET /volumes/db7/data")["Name"], "data");
}

TEST_F(PoolTest, NetworksAndVolumesGoToTheirProjectOrToTheNamedEngine) {
  SetResponse(db8_, "GET /containers/json",
              R"([{"Id":"a","Labels":{"com.docker.compose.project":"shop"}}])");
  for (const std::string call : {"POST /networks/create", "POST /volumes/create"}) {
    SetResponse(db8_, call, "{}", 201);
    AskJson(call, R"({"Name":"a","Labels":{"com.docker.compose.project":"shop"}})");
    AskJson(call, R"({"Name":"db8/b"})");
    EXPECT_EQ(LastBody(db8_, call)["Name"], "b");
    EXPECT_THAT(rig_.Ask(call, R"({"Name":"db9/b"})").body, HasSubstr("no engine is called db9"));
  }
}

TEST_F(PoolTest, AContainerIsConnectedOnItsOwnEngine) {
  SetContainer(db8_, "one", "1", "one");
  for (const std::string action : {"connect", "disconnect"}) {
    SetResponse(db8_, "POST /networks/back/" + action, "");
    EXPECT_EQ(rig_.Ask("POST /networks/db8/back/" + action, R"({"Container":"one"})").status, 200);
    EXPECT_EQ(LastBody(db8_, "POST /networks/back/" + action)["Container"], "1");
  }
}

TEST_F(PoolTest, AllEnginesPullAndProgressLinesNameTheEngine) {
  const auto pull = [](const std::string& lines) {
    return [lines](FakeConnection& connection, const FakeRequest&) {
      connection.BeginChunked("Content-Type: application/json\r\n");
      connection.Chunk(lines);
      connection.EndChunked();
    };
  };
  const std::string line = "POST /images/create?fromImage=i&tag=1";
  db7_.On("POST /images/create",
          pull("{\"status\":\"Pulling\"}\r\n{\"status\":\"Done\",\"id\":\"l1\"}\r\n"));
  db8_.On("POST /images/create", pull("{\"status\":\"Pulling\"}\r\n"));
  const auto good = rig_.Ask(line);
  EXPECT_EQ(good.status, 200);
  for (const char* progress :
       {R"({"id":"db7","status":"Pulling"})", R"({"id":"db7 l1","status":"Done"})",
        R"({"id":"db8","status":"Pulling"})"}) {
    EXPECT_THAT(good.body, HasSubstr(progress));
  }
  EXPECT_THAT(good.body, Not(HasSubstr("error")));
  // One engine's failure is reported at the end, and the other engines continue.
  db8_.On("POST /images/create", pull("{\"error\":\"no space left\"}\r\n"));
  EXPECT_THAT(rig_.Ask(line).body,
              AllOf(HasSubstr("Done"), HasSubstr(R"("error":"no space left")")));
  for (FakeEngine* engine : both_) {
    SetResponse(*engine, "POST /images/create", R"({"message":"access denied"})", 404);
  }
  const auto bad = rig_.Ask(line);
  EXPECT_EQ(bad.status, 404);
  EXPECT_EQ(bad.body, "{\"message\":\"access denied\"}\n");
}

TEST_F(PoolTest, LoadedImagesGoToAllEngines) {
  for (FakeEngine* engine : both_)
    SetResponse(*engine, "POST /images/load", "{\"stream\":\"Loaded\"}\n");
  // This is larger than any body that the manager itself would accept.
  const std::string archive(6 << 20, 'x');
  const auto response = rig_.Ask("POST /images/load", archive);
  EXPECT_EQ(response.status, 200) << response.body;
  EXPECT_THAT(response.body, HasSubstr("db8"));
  for (FakeEngine* engine : both_) {
    const auto loaded = RequestsTo(*engine, "POST /images/load");
    ASSERT_EQ(loaded.size(), 1U);
    EXPECT_TRUE(loaded.front().body == archive);
  }
}

TEST_F(PoolTest, AUnixSocketOfAnotherNodeIsNotUsed) {
  EXPECT_EQ(AskJson("GET /info")["Containers"], 4);
  rig_.ChangePool([](std::vector<PooledEngine>& pool) { pool.at(1).host = "other"; });
  json info = AskJson("GET /info");
  EXPECT_THAT(base::WriteJson(info["Warnings"]), HasSubstr("ask node other"));
  EXPECT_EQ(info["Containers"], 2);
}

TEST(ProgressTest, IdenticalErrorsAreMerged) {
  EXPECT_EQ(FormatRefusals({{"a", 500, "full"}, {"b", 500, "full"}}), "full");
  EXPECT_EQ(FormatRefusals({{"a", 500, "full"}, {"b", 404, "gone"}}), "a: full; b: gone");
  std::string error;
  EXPECT_EQ(PrefixWithEngineName("", "a", &error), "");
  EXPECT_EQ(PrefixWithEngineName("{\"error\":\"x\"}", "a", &error), "");
  EXPECT_EQ(error, "x");
}

}  // namespace
}  // namespace swarm::dockerapi::test
