// Several engines behind one API: stand-ins that answer as told, and a client on a real socket.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <filesystem>
#include <future>

#include "api.h"
#include "fake_engine.h"
#include "guide.h"
#include "http/transport.h"
#include "progress.h"
#include "runtime/production.h"
#include "server.h"

namespace swarm::dockerapi {
namespace {

using engine::test::FakeConnection;
using engine::test::FakeEngine;
using engine::test::FakeRequest;
using testing::HasSubstr;
using testing::Not;

class FakePool final : public EnginePool {
 public:
  std::vector<PooledEngine> Engines() const noexcept override { return engines; }
  std::unique_ptr<Registration> Watch(Function<void(const PooledEngine&)>) noexcept override {
    return nullptr;
  }
  std::vector<PooledEngine> engines;
};

std::string Id(char digit) { return std::string(64, digit); }

class PoolTest : public testing::Test {
 protected:
  PoolTest() {
    int number = 0;
    for (FakeEngine* engine : {&db7_, &db8_}) {
      const std::string name = number == 0 ? "db7" : "db8";
      Say(*engine, "GET /info",
          Json{{"ID", "i" + name},
               {"Name", name},
               {"Containers", 2},
               {"Images", 1},
               {"NCPU", 4},
               {"MemTotal", 1000},
               {"ServerVersion", "20.10"}}
              .dump());
      engine->On("HEAD /_ping", [](FakeConnection& connection, const FakeRequest&) {
        connection.Answer(200, "", "Api-Version: 1.41\r\n");
      });
      for (const char* list : {"containers", "images"}) {
        Say(*engine, std::string("GET /") + list + "/json", "[]");
      }
      PooledEngine pooled;
      pooled.address = engine->address();
      pooled.state = PooledEngine::State::kReady;
      pooled.node_id = "node" + std::to_string(++number);
      pooled.host = "me";
      pool_.engines.push_back(pooled);
    }
    api_ = std::make_unique<Api>(
        *runtime_, nullptr, NodeInfo{},
        Engines::Open(*runtime_, {std::nullopt, "me", &pool_, Logger()}).value(),
        std::make_unique<Registries>(*runtime_, RegistryOptions()));
    guide_ = std::make_unique<PoolGuide>(*api_->engines);
    char name[] = "/tmp/dockerapi-pool.XXXXXX";
    folder_ = mkdtemp(name);
    server_ = std::make_unique<Server>(
        *runtime_, [this](const std::shared_ptr<Exchange>& exchange) { Serve(*api_, exchange); },
        [this](const Request& request, std::function<void(Destination)> go) {
          guide_->Show(request, std::move(go));
        });
    const int listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    sockaddr_un address{};
    address.sun_family = AF_UNIX;
    Path().copy(address.sun_path, sizeof address.sun_path - 1);
    EXPECT_EQ(bind(listener, reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
    EXPECT_EQ(listen(listener, SOMAXCONN), 0);
    server_->Listen(listener);
  }
  ~PoolTest() override {
    api_->Close();
    server_->Stop();
    std::filesystem::remove_all(folder_);
  }

  std::string Path() const { return folder_ + "/s.sock"; }

  static void Say(FakeEngine& engine, const std::string& call, const std::string& answer,
                  int status = 200) {
    engine.On(call, [answer, status](FakeConnection& connection, const FakeRequest&) {
      connection.Answer(status, answer);
    });
  }
  // A container that the engine finds by `asked`.
  static void Have(FakeEngine& engine, const std::string& asked, const std::string& id,
                   const std::string& name) {
    Say(engine, "GET /containers/" + asked + "/json",
        R"({"Id":")" + id + R"(","Name":"/)" + name + R"("})");
  }
  http::Reply Ask(const std::string& method, const std::string& target,
                  const std::string& body = "") {
    std::promise<Result<http::Reply>> promise;
    http::Request request{method, "http://x" + target, {}, body, Path()};
    if (!body.empty()) request.headers.emplace_back("Content-Type", "application/json");
    client_->Send(std::move(request),
                  [&promise](Result<http::Reply> reply) { promise.set_value(std::move(reply)); });
    const auto reply = promise.get_future().get();
    EXPECT_TRUE(reply.ok()) << reply.status();
    return reply.ok() ? *reply : http::Reply();
  }
  Json AskJson(const std::string& target) {
    return Json::parse(Ask("GET", target).body, nullptr, false);
  }

  FakeEngine db7_;
  FakeEngine db8_{FakeEngine::Kind::kTcp};
  FakePool pool_;
  std::string folder_;
  std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  std::unique_ptr<Api> api_;
  std::unique_ptr<PoolGuide> guide_;
  std::unique_ptr<Server> server_;
  std::unique_ptr<http::Transport> client_ = http::MakeTransport(*runtime_, {});
};

TEST_F(PoolTest, AListHasTheContainersOfAllEnginesTheNewestFirst) {
  Say(db7_, "GET /containers/json",
      R"([{"Id":"a","Names":["/web"],"Created":5},{"Id":"b","Names":["/same"],"Created":2}])");
  Say(db8_, "GET /containers/json",
      R"([{"Id":"c","Names":["/same"],"Created":4,"Ports":[{"IP":"0.0.0.0","PublicPort":80}]}])");
  const Json all = AskJson("/v1.41/containers/json?filters={\"label\":{\"a\":true}}");
  ASSERT_EQ(all.size(), 3U) << all;
  EXPECT_EQ(all[0]["Names"], (Json{"/web", "/db7/web"}));
  EXPECT_EQ(all[1]["Names"], (Json{"/db8/same"}));
  EXPECT_EQ(all[1]["Ports"][0]["IP"], "127.0.0.1") << "where others reach it";
  EXPECT_EQ(all[2]["Names"], (Json{"/db7/same"}));
  EXPECT_THAT(db8_.Asked(), testing::Contains(HasSubstr("label"))) << "engines filter";
  EXPECT_EQ(AskJson("/containers/json?limit=1").size(), 1U);
  const Json of_one = AskJson("/containers/json?filters={\"node\":[\"db8\"]}");
  ASSERT_EQ(of_one.size(), 1U);
  EXPECT_EQ(of_one[0]["Id"], "c");
}

TEST_F(PoolTest, AnEngineThatHangsIsLeftOutAndNamed) {
  Say(db7_, "GET /containers/json", R"([{"Id":"a","Names":["/web"],"Created":5}])");
  db8_.On("GET /info",
          [](FakeConnection& connection, const FakeRequest&) { connection.WaitForClose(); });
  EXPECT_EQ(AskJson("/containers/json").size(), 1U);
  const Json info = AskJson("/info");
  EXPECT_EQ(info["Containers"], 2);
  EXPECT_THAT(info["Warnings"].dump(), HasSubstr("is left out, because it does not answer"));
  EXPECT_THAT(Ask("GET", "/containers/none/json").body,
              HasSubstr("No such container: none (127.0.0.1 does not answer)"));
}

TEST_F(PoolTest, ALostEngineIsNamedWhereAContainerIsNotFound) {
  pool_.engines.back().state = PooledEngine::State::kLost;
  EXPECT_THAT(Ask("POST", "/containers/web/exec").body,
              HasSubstr("No such container: web (" + db8_.address() + " does not answer)"));
}

TEST_F(PoolTest, AListIsAnErrorIfAllEnginesAreLost) {
  for (PooledEngine& engine : pool_.engines) engine.state = PooledEngine::State::kLost;
  for (const char* list : {"/containers/json", "/images/json", "/system/df"}) {
    const http::Reply reply = Ask("GET", list);
    EXPECT_EQ(reply.status, 503) << list;
    EXPECT_THAT(reply.body, HasSubstr(db8_.address() + ": it does not answer"));
  }
}

TEST_F(PoolTest, NamesLeadToTheirEngines) {
  // A name is better than the beginning of an ID.
  Have(db7_, "con", Id('a'), "con");
  Have(db8_, "con", "con" + Id('b').substr(3), "other");
  EXPECT_EQ(AskJson("/containers/con/json")["Node"]["Name"], "db7");
  // Two names are as good as each other.
  Have(db7_, "web", Id('c'), "web");
  Have(db8_, "web", Id('d'), "web");
  const http::Reply both = Ask("GET", "/containers/web/json");
  EXPECT_EQ(both.status, 400);
  EXPECT_THAT(both.body, HasSubstr("web is on several engines: db7/web, db8/web"));
  EXPECT_EQ(AskJson("/containers/db8/web/json")["Id"], Id('d'));
  EXPECT_EQ(Ask("GET", "/containers/nothing/json").status, 404);
  EXPECT_EQ(Ask("GET", "/containers/db9/web/json").status, 404);

  // What follows is between client and engine.
  db8_.On("GET /containers/" + Id('d') + "/logs",
          [](FakeConnection& connection, const FakeRequest&) {
            connection.Answer(200, "the logs", "Connection: close\r\n");
            connection.CloseAfter();
          });
  EXPECT_EQ(Ask("GET", "/v1.43/containers/db8/web/logs?tail=5").body, "the logs");
  EXPECT_THAT(db8_.Asked(), testing::Contains("GET /v1.41/containers/" + Id('d') + "/logs?tail=5"))
      << "in a version that the engine has";
  EXPECT_EQ(Ask("POST", "/containers/nothing/stop").status, 404);
}

TEST_F(PoolTest, ANewContainerGoesWhereItsExpressionsSay) {
  Say(db7_, "GET /containers/json", R"([{"Id":"a","Names":["/web"],"State":"running"}])");
  std::string created;
  for (FakeEngine* engine : {&db7_, &db8_}) {
    engine->On("POST /containers/create",
               [&created](FakeConnection& connection, const FakeRequest& request) {
                 created = request.body;
                 connection.Answer(201, R"({"Id":"new","Warnings":[]})");
               });
  }
  const auto asked = [](FakeEngine& engine) {
    const auto all = engine.Asked();
    return std::count_if(all.begin(), all.end(), [](const std::string& call) {
      return call.find("/containers/create") != call.npos;
    });
  };
  EXPECT_EQ(Ask("POST", "/containers/create", R"({"Image":"i"})").status, 201);
  EXPECT_EQ(asked(db8_), 1) << "it has fewer containers";
  const http::Reply pinned =
      Ask("POST", "/containers/create?name=db",
          R"({"Image":"i","Env":["A=1","constraint:node==db7","reschedule:on-node-failure"]})");
  EXPECT_EQ(pinned.status, 201) << pinned.body;
  EXPECT_THAT(pinned.body, HasSubstr("reschedule:on-node-failure has no effect"));
  EXPECT_EQ(asked(db7_), 1);
  const Json body = Json::parse(created);
  EXPECT_EQ(body["Env"], Json{"A=1"});
  EXPECT_EQ(body["Labels"]["com.docker.swarm.constraints"], R"(["node==db7"])");

  EXPECT_THAT(Ask("POST", "/containers/create", R"({"Env":["constraint:node=db7"]})").body,
              HasSubstr("One of operator ==, != is expected"));
  EXPECT_THAT(Ask("POST", "/containers/create", R"({"Env":["constraint:node==db9"]})").body,
              HasSubstr("constraint node==db9 does not hold on 2 engines"));
  const http::Reply taken = Ask("POST", "/containers/create?name=web", "{}");
  EXPECT_EQ(taken.status, 409);
  EXPECT_THAT(taken.body, HasSubstr("is already in use"));
}

TEST_F(PoolTest, AllEnginesPullAndSayWhoTheyAre) {
  const auto pull = [](const std::string& lines) {
    return [lines](FakeConnection& connection, const FakeRequest&) {
      connection.BeginChunked("Content-Type: application/json\r\n");
      connection.Chunk(lines);
      connection.EndChunked();
    };
  };
  db7_.On("POST /images/create",
          pull("{\"status\":\"Pulling\"}\r\n{\"status\":\"Done\",\"id\":\"l1\"}\r\n"));
  db8_.On("POST /images/create", pull("{\"status\":\"Pulling\"}\r\n"));
  const http::Reply good = Ask("POST", "/images/create?fromImage=i&tag=1");
  EXPECT_EQ(good.status, 200);
  for (const char* line :
       {R"({"id":"db7","status":"Pulling"})", R"({"id":"db7 l1","status":"Done"})",
        R"({"id":"db8","status":"Pulling"})"}) {
    EXPECT_THAT(good.body, HasSubstr(line));
  }
  EXPECT_THAT(good.body, Not(HasSubstr("error")));
  // What one could not do is said at the end, and the others go on.
  db8_.On("POST /images/create", pull("{\"error\":\"no space left\"}\r\n"));
  const http::Reply half = Ask("POST", "/images/create?fromImage=i&tag=1");
  EXPECT_THAT(half.body, HasSubstr("Done"));
  EXPECT_THAT(half.body, HasSubstr(R"("error":"no space left")"));
  for (FakeEngine* engine : {&db7_, &db8_}) {
    Say(*engine, "POST /images/create", R"({"message":"access denied"})", 404);
  }
  const http::Reply bad = Ask("POST", "/images/create?fromImage=i&tag=1");
  EXPECT_EQ(bad.status, 404);
  EXPECT_EQ(bad.body, "{\"message\":\"access denied\"}\n");
}

TEST_F(PoolTest, WhatIsLoadedGoesToAllEngines) {
  std::mutex mutex;
  std::vector<std::string> loaded;
  for (FakeEngine* engine : {&db7_, &db8_}) {
    engine->On("POST /images/load", [&](FakeConnection& connection, const FakeRequest& request) {
      {
        const std::lock_guard lock(mutex);
        loaded.push_back(request.body);
      }
      connection.Answer(200, "{\"stream\":\"Loaded\"}\n", "Content-Type: application/json\r\n");
    });
  }
  // Larger than what the manager itself would take.
  const std::string archive(6 << 20, 'x');
  const http::Reply reply = Ask("POST", "/images/load", archive);
  EXPECT_EQ(reply.status, 200) << reply.body;
  EXPECT_THAT(reply.body, HasSubstr("db8"));
  EXPECT_EQ(loaded, (std::vector<std::string>{archive, archive}));
}

TEST_F(PoolTest, ASocketElsewhereIsNotUsed) {
  pool_.engines[0].host = "other";
  const Json info = AskJson("/info");
  EXPECT_THAT(info["Warnings"].dump(), HasSubstr("ask node other"));
  EXPECT_EQ(info["Containers"], 2);
}

TEST(ProgressTest, ErrorsAreSaidOnce) {
  EXPECT_EQ(WordsOf({{"a", 500, "full"}, {"b", 500, "full"}}), "full");
  EXPECT_EQ(WordsOf({{"a", 500, "full"}, {"b", 404, "gone"}}), "a: full; b: gone");
  std::string error;
  EXPECT_EQ(NamedLine("", "a", &error), "");
  EXPECT_EQ(NamedLine("{\"error\":\"x\"}", "a", &error), "");
  EXPECT_EQ(error, "x");
}

}  // namespace
}  // namespace swarm::dockerapi
