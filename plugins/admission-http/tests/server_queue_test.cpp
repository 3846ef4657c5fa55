#include "server_queue.h"

#include <gtest/gtest.h>

#include <deque>

#include "fakes/instance_context.h"
#include "swarm/simulation.h"

namespace swarm::admission_http {
namespace {

using namespace std::chrono_literals;

struct SilentServer final : http::Transport {
  void Send(http::Request /*request*/, Function<void(Result<http::Reply>)> done) override {
    requests.push_back(std::move(done));
  }
  std::deque<Function<void(Result<http::Reply>)>> requests;
};

struct ServerQueueTest : testing::Test {
  ServerQueueTest() {
    swarmd::v1::AdmissionServer settings;
    settings.mutable_timeout()->set_seconds(5);
    queue = std::make_shared<ServerQueue>(loop, context.logger(), settings, std::move(transport));
  }
  ~ServerQueueTest() override { loop->Stop(); }

  Simulation simulation{1};
  fakes::FakeContext context{simulation.AddMachine("leader").runtime()};
  const std::shared_ptr<Loop> loop = context.runtime().NewLoop("test", LoopKind::kShared);
  std::unique_ptr<SilentServer> transport = std::make_unique<SilentServer>();
  SilentServer& server = *transport;
  std::shared_ptr<ServerQueue> queue;
};

TEST_F(ServerQueueTest, BoundsTheNumberAndTheTimeOfQuestions) {
  std::vector<admission::Answer> answers;
  for (std::size_t i = 0; i <= kMaxQuestions; ++i) {
    queue->Ask(std::make_shared<admission::Question>(),
               [&answers](admission::Answer answer) { answers.push_back(std::move(answer)); });
  }
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers[0].verdict.code(), Code::kResourceExhausted);
  EXPECT_EQ(server.requests.size(), kMaxRequestsInFlight);

  server.requests[0](http::Reply{200, {}, R"({"allowed":true})"});
  simulation.RunFor(4s);
  ASSERT_EQ(answers.size(), 2U);
  EXPECT_EQ(answers[1].failure, "");
  EXPECT_EQ(queue->server().state(), "ok");
  EXPECT_EQ(server.requests.size(), kMaxRequestsInFlight + 1);

  simulation.RunFor(2s);
  ASSERT_EQ(answers.size(), kMaxQuestions + 1);
  EXPECT_EQ(answers.back().failure, "no answer within 5s");
  // A late answer changes nothing, and questions that have ended are not sent.
  server.requests[1](http::Reply{200, {}, R"({"allowed":true})"});
  simulation.RunFor(1s);
  EXPECT_EQ(queue->server().state(), "failing");
  EXPECT_EQ(server.requests.size(), kMaxRequestsInFlight + 1);
}

TEST_F(ServerQueueTest, ABurstDoesNotCountAsAFailureOfAServerThatAnswers) {
  std::map<Code, std::size_t> outcomes;
  for (std::size_t i = 0; i < 3 * kMaxRequestsInFlight; ++i) {
    queue->Ask(std::make_shared<admission::Question>(),
               [&outcomes](const admission::Answer& answer) {
                 EXPECT_EQ(answer.failure, "");
                 ++outcomes[answer.verdict.code()];
               });
  }
  simulation.RunFor(4s);
  for (std::size_t i = 0; i < kMaxRequestsInFlight; ++i) {
    server.requests[i](http::Reply{200, {}, R"({"allowed":true})"});
  }
  simulation.RunFor(2s);
  EXPECT_EQ(outcomes[Code::kOk], kMaxRequestsInFlight);
  EXPECT_EQ(outcomes[Code::kResourceExhausted], 2 * kMaxRequestsInFlight);
  EXPECT_EQ(queue->server().state(), "ok");
}

}  // namespace
}  // namespace swarm::admission_http
