// Requests that the server hands over to one engine or to several.
#include <gmock/gmock.h>

#include <deque>
#include <future>
#include <mutex>

#include "engines/route_target.h"
#include "fake_engine.h"
#include "kit/http.h"
#include "runtime/production.h"

namespace swarm::dockerapi {
namespace {

class HandOverTest : public testing::Test {
 protected:
  using Fake = engine::test::FakeEngine;
  using Connection = engine::test::FakeConnection;
  using Asked = engine::test::FakeRequest;

  Fake& AddEngine(const std::string& name, Fake::Handler handler,
                  Fake::Kind kind = Fake::Kind::kUnix) {
    Fake& fake = engines_.emplace_back(kind);
    fake.On("POST /load", std::move(handler));
    fake.On("HEAD /_ping", [](Connection& connection, const Asked&) {
      connection.Answer(200, "", "Api-Version: 1.41\r\n");
    });
    const std::lock_guard lock(mutex_);
    target_.engines.push_back({name, {engine::ParseAddress(fake.address()).value(), {}}});
    return fake;
  }
  http::Reply Load(std::string body = "", const std::string& version = "1.50") {
    std::promise<Result<http::Reply>> reply;
    client_->Send({"POST",
                   "http://" + address_ + "/v" + version + "/images",
                   {{"Expect", ""}},
                   std::move(body),
                   "",
                   {},
                   true},
                  [&reply](Result<http::Reply> got) { reply.set_value(std::move(got)); });
    return reply.get_future().get().value();
  }
  static void ReplyWithBodySize(Connection& connection, const Asked& request) {
    connection.Answer(200, R"({"status":")" + std::to_string(request.body.size()) + "\"}\n");
  }
  static void Refuse(Connection& connection, const Asked&) {
    connection.Answer(404, R"({"message":"no such image"})");
  }
  http::Route Route() {
    const std::lock_guard lock(mutex_);
    return ToRoute(target_);
  }

  const std::unique_ptr<Runtime> runtime_ = MakeRuntime({.threads = 1});
  std::deque<Fake> engines_;
  std::mutex mutex_;
  RouteTarget target_{.target = "/load?q=1"};  // guarded by mutex_
  http::Server server_{*runtime_,
                       {.name = "test", .router = [this](auto&, const auto& go) { go(Route()); }}};
  const std::string address_ = server_.Listen("127.0.0.1:0").value();
  const std::unique_ptr<http::Transport> client_ = http::MakeTransport(*runtime_, {});
};

TEST_F(HandOverTest, AnOlderEngineGetsALargeBodyWithTheApiVersionThatItSupports) {
  Fake& fake = AddEngine(
      "a",
      [](Connection& connection, const Asked& request) {
        EXPECT_EQ(request.headers.at("connection"), "close");
        ReplyWithBodySize(connection, request);
      },
      Fake::Kind::kTcp);
  EXPECT_EQ(Load(std::string(5'000'000, 'x')).body, "{\"status\":\"5000000\"}\n");
  EXPECT_EQ(fake.Asked().back(), "POST /v1.41/load?q=1");
}

TEST_F(HandOverTest, AnOldApiVersionIsReplacedOnlyIfTheEngineRefusesIt) {
  Fake& fake = AddEngine("a", [](Connection& connection, const Asked&) {
    connection.Answer(200, "", "Connection: close\r\n");
  });
  fake.On("HEAD /_ping", [](Connection& connection, const Asked& request) {
    connection.Answer(request.target.starts_with("/v1.24/") ? 400 : 200, "",
                      "Api-Version: 1.52\r\n");
  });
  Load("", "1.24");
  EXPECT_EQ(fake.Asked().back(), "POST /v1.50/load?q=1");
  Load("", "1.44");
  EXPECT_EQ(fake.Asked().back(), "POST /v1.44/load?q=1");
}

TEST_F(HandOverTest, TheErrorNamesAnUnreachableEngine) {
  AddEngine("a", ReplyWithBodySize).Stop();
  const http::Reply reply = Load();
  EXPECT_EQ(reply.status, 503);
  EXPECT_THAT(reply.body, testing::ContainsRegex("the engine at /.* does not answer"));
}

TEST_F(HandOverTest, SeveralEnginesGetTheBodyAndAnUnreachableEngineIsSkipped) {
  AddEngine("a", ReplyWithBodySize);
  AddEngine("b", ReplyWithBodySize);
  AddEngine("c", ReplyWithBodySize).Stop();
  const http::Reply reply = Load(std::string(1'000'000, 'x'));
  EXPECT_EQ(reply.status, 200);
  for (const char* part :
       {R"({"id":"a","status":"1000000"})", R"({"id":"b","status":"1000000"})", "c: left out: "}) {
    EXPECT_THAT(reply.body, testing::HasSubstr(part));
  }
  EXPECT_THAT(reply.body, testing::Not(testing::HasSubstr("errorDetail")));
}

TEST_F(HandOverTest, TheHttpStatusIsAnErrorOnlyIfAllEnginesRefuse) {
  AddEngine("a", Refuse);
  AddEngine("b", Refuse);
  const http::Reply all = Load();
  EXPECT_EQ(all.status, 404);
  EXPECT_EQ(all.body, "no such image\n");
  AddEngine("c", ReplyWithBodySize);
  const http::Reply some = Load();
  EXPECT_EQ(some.status, 200);
  EXPECT_THAT(some.body, testing::HasSubstr(R"("errorDetail":{"message":"no such image"})"));
}

}  // namespace
}  // namespace swarm::dockerapi
