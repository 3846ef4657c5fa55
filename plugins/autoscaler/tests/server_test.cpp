// Tests the Prometheus client against a fake HTTP server on this machine.
#include <gtest/gtest.h>

#include <chrono>
#include <future>
#include <memory>
#include <string>

#include "fake_engine.h"
#include "prometheus.h"
#include "runtime/production.h"

namespace swarm::autoscaler {
namespace {

using namespace std::chrono_literals;
using engine::test::FakeConnection;
using engine::test::FakeEngine;
using engine::test::FakeRequest;

constexpr const char* kQuery = "GET /api/v1/query";
constexpr const char* kFive =
    R"({"status":"success","data":{"resultType":"scalar","result":[1,"5"]}})";

class ServerTest : public testing::Test {
 protected:
  ServerTest() { Connect(5s); }

  std::string Url() const { return "http://" + server_.address().substr(6); }
  void Connect(Duration timeout) {
    client_ = MakePrometheus(*runtime_, {Url() + "/", timeout, 2min});
  }
  Result<MetricsServer::Answers> Ask(std::vector<std::string> queries) {
    auto promise = std::make_shared<std::promise<Result<MetricsServer::Answers>>>();
    auto answers = promise->get_future();
    client_->Ask(std::move(queries), [promise](Result<MetricsServer::Answers> all) {
      promise->set_value(std::move(all));
    });
    return answers.get();
  }

  std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  FakeEngine server_{FakeEngine::Kind::kTcp};
  std::unique_ptr<MetricsServer> client_;
};

TEST_F(ServerTest, AsksEachQuery) {
  server_.On(kQuery, [](FakeConnection& connection, const FakeRequest& request) {
    const bool good = request.target.contains("query=sum%28a%7Bb%3D%22c%22%7D%29");
    connection.Answer(good ? 200 : 400,
                      good ? kFive : R"({"status":"error","errorType":"bad_data","error":"no"})");
  });
  auto answers = Ask({"sum(a{b=\"c\"})", "sum("});
  ASSERT_TRUE(answers.ok()) << answers.status();
  ASSERT_EQ(answers->size(), 2u);
  ASSERT_TRUE((*answers)[0].ok()) << (*answers)[0].status();
  EXPECT_EQ((*answers)[0]->samples.at(0).value, 5);
  EXPECT_EQ((*answers)[1].status().message(), "Prometheus refuses the query: bad_data: no");
  EXPECT_NE(server_.Asked().at(0).find("lookback_delta=120s"), std::string::npos);
  EXPECT_NE(server_.Asked().at(0).find("&timeout=5000ms"), std::string::npos);
}

TEST_F(ServerTest, AServerThatDoesNotAnswerIsAskedOnce) {
  server_.Stop();
  auto answers = Ask({"a", "b", "c"});
  EXPECT_EQ(answers.status().code(), Code::kUnavailable);
  EXPECT_TRUE(answers.status().message().starts_with("no answer from " + Url() + "/: ") ||
              answers.status().message().starts_with("no answer from " + Url() + ": "))
      << answers.status();
}

TEST_F(ServerTest, ASlowQueryTimesOutAndTheRestAreSkipped) {
  Connect(100ms);
  server_.On(kQuery,
             [](FakeConnection& connection, const FakeRequest&) { connection.WaitForClose(); });
  EXPECT_EQ(Ask({"a", "b"}).status().code(), Code::kUnavailable);
  EXPECT_EQ(server_.Asked().size(), 1u);
}

TEST_F(ServerTest, AnEndlessAnswerIsCutOff) {
  server_.On(kQuery, [](FakeConnection& connection, const FakeRequest&) {
    connection.BeginChunked();
    const std::string much(1 << 20, ' ');
    for (int i = 0; i < 64 && connection.Chunk(much); ++i) {
    }
    connection.CloseAfter();
  });
  EXPECT_EQ(Ask({"a"}).status().code(), Code::kUnavailable);
}

TEST_F(ServerTest, DestructionCancelsAPendingQuery) {
  std::promise<void> asked;
  server_.On(kQuery, [&asked](FakeConnection& connection, const FakeRequest&) {
    asked.set_value();
    connection.WaitForClose();
  });
  bool called = false;
  client_->Ask({"a"}, [&called](const Result<MetricsServer::Answers>&) { called = true; });
  asked.get_future().wait();
  const auto begun = std::chrono::steady_clock::now();
  client_.reset();
  EXPECT_LT(std::chrono::steady_clock::now() - begun, 2s);
  EXPECT_FALSE(called);
}

}  // namespace
}  // namespace swarm::autoscaler
