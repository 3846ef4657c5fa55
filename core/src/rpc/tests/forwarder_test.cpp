// Tests forwarded calls: the metadata that the leader gets, and the errors that callers get if the
// leader does not answer.
#include "rpc/forwarding/forwarder.h"

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "fake_call.h"
#include "rpc/call_target.h"
#include "simulation/virtual_network.h"
#include "swarm/simulation.h"
#include "swarm/store_errors.h"

namespace swarm::rpc {
namespace {

using namespace std::chrono_literals;

constexpr char kHeartbeat[] = "/docker.swarmkit.v1.Dispatcher/Heartbeat";
constexpr char kListServices[] = "/docker.swarmkit.v1.Control/ListServices";
constexpr char kCreateService[] = "/docker.swarmkit.v1.Control/CreateService";
constexpr char kListInParts[] = "/swarmd.v1.TaskLists/ListTasksInParts";

class ScriptedRoutes final : public RouteFinder {
 public:
  Route Find(const CallContext&) noexcept override { return route; }
  Route route = Route::Later({Code::kUnknown, "an election is under way"});
};

// A leader that echoes each request, and records its metadata.
class Leader final : public CallTarget {
 public:
  void Unary(CallContextPtr context, Payload request, UnaryReply reply) noexcept override {
    metadata = context->metadata();
    ++calls;
    if (frozen) return unanswered.push_back(std::move(reply));
    if (refusal.ok()) return reply(std::move(request));
    reply(refusal);
  }
  void Stream(ServerStreamPtr stream) noexcept override {
    ++calls;
    streams.push_back(std::move(stream));
  }

  Metadata metadata;
  int calls = 0;
  Status refusal;
  bool frozen = false;
  std::vector<UnaryReply> unanswered;
  std::vector<ServerStreamPtr> streams;
};

// The handlers of the manager that forwards.
class Here final : public UnaryHandler, public StreamHandler {
 public:
  void Handle(CallContextPtr, Payload, UnaryReply reply) noexcept override {
    reply(Payload::FromBytes("answered here"));
  }
  void Open(ServerStreamPtr stream) noexcept override { stream->Finish(Status::Ok()); }
};

// Handlers that answer when the test tells them to.
class SlowHere final : public UnaryHandler {
 public:
  void Handle(CallContextPtr, Payload, UnaryReply reply) noexcept override {
    replies.push_back(std::move(reply));
  }
  std::vector<UnaryReply> replies;
};

class CallersStream final : public ServerStream {
 public:
  explicit CallersStream(const FakeCall& call) : context_(call.Context()) {}
  const CallContextPtr& context() const noexcept override { return context_; }
  void Read(Function<void(std::optional<Payload>)> done) noexcept override {
    read = std::move(done);
  }
  void Send(Payload message, Function<void(bool)> done) noexcept override {
    received.push_back(message.Bytes());
    done(true);
  }
  void Finish(Status status) noexcept override {
    if (!end) end = std::move(status);
  }

  Function<void(std::optional<Payload>)> read;
  std::vector<std::string> received;
  std::optional<Status> end;

 private:
  const CallContextPtr context_;
};

class ForwarderTest : public testing::Test {
 protected:
  ForwarderTest() {
    Listen("m2");
    Listen("m3");
    call_.method = kHeartbeat;
    call_.peer = Identity{"worker", "cluster", {"swarm-worker"}};
    call_.address = "10.0.0.9:5555";
  }

  void Listen(const std::string& name) {
    auto listening =
        network_.Listen(simulation_.AddMachine(name), name + ":4242",
                        std::shared_ptr<CallTarget>(std::shared_ptr<void>(), &leaders_[name]));
    ASSERT_TRUE(listening.ok());
    listening_.push_back(*std::move(listening));
  }
  void Elect(const std::string& name) { routes_.route = Route::To(name, name + ":4242"); }

  void Call() { Call(call_.Context()); }
  void Call(CallContextPtr context, std::shared_ptr<UnaryHandler> here = std::make_shared<Here>()) {
    reply_.reset();
    forwarder_.Unary(
        std::move(context), Payload::FromBytes("hello"),
        [this](Result<Payload> reply) { reply_ = std::move(reply); }, std::move(here));
  }
  bool Answered(Duration limit) {
    return simulation_.RunUntil([this] { return reply_.has_value(); }, limit);
  }
  std::string Answer() const {
    if (!reply_) return "no answer";
    return reply_->ok() ? (*reply_)->Bytes() : reply_->status().ToString();
  }

  Simulation simulation_{1};
  VirtualNetwork network_{simulation_};
  Machine& here_ = simulation_.AddMachine("m1");
  std::unique_ptr<Network> manager_network_ =
      network_.Attach(here_, Identity{"m1", "cluster", {"swarm-manager"}});
  std::map<std::string, Leader> leaders_;
  std::vector<std::unique_ptr<Registration>> listening_;
  ScriptedRoutes routes_;
  Forwarder forwarder_{here_.runtime(), *manager_network_, routes_};
  FakeCall call_;
  std::optional<Result<Payload>> reply_;
};

TEST_F(ForwarderTest, TellsTheLeaderWhoCalls) {
  Elect("m2");
  Call();
  ASSERT_TRUE(Answered(5s));
  EXPECT_EQ(Answer(), "hello");
  const Metadata expected = {{"redirect", "10.0.0.9:5555"},
                             {"forwarded_cert", "true"},
                             {"forwarded_cert_cn", "worker"},
                             {"forwarded_cert_org", "cluster"},
                             {"forwarded_cert_ou", "swarm-worker"},
                             {"remote_addr", "10.0.0.9:5555"},
                             {"swarm-filtered", "true"}};
  EXPECT_EQ(leaders_["m2"].metadata, expected);
}

TEST_F(ForwarderTest, ALocalCallIsForwardedWithoutACertificate) {
  Elect("m2");
  call_.listener = Listener::kLocal;
  call_.address = "@";
  Call();
  ASSERT_TRUE(Answered(5s));
  EXPECT_EQ(leaders_["m2"].metadata, (Metadata{{"redirect", "@"}, {"swarm-filtered", "true"}}));
}

TEST_F(ForwarderTest, OnlyALocalCallNamesItsOwnCaller) {
  Elect("m2");
  call_.metadata = {{"swarm-caller-name", "ci"}};
  Call();
  ASSERT_TRUE(Answered(5s));
  EXPECT_FALSE(leaders_["m2"].metadata.contains("swarm-caller-name"));
  call_.listener = Listener::kLocal;
  Call();
  ASSERT_TRUE(Answered(5s));
  EXPECT_TRUE(leaders_["m2"].metadata.contains("swarm-caller-name"));
}

TEST_F(ForwarderTest, AForwardedCallIsNotForwardedAgain) {
  Elect("m2");
  for (const char* key : {"redirect", "forwarded_cert"}) {
    call_.metadata = {{key, "10.0.0.1:7"}};
    Call();
    ASSERT_TRUE(Answered(5s));
    EXPECT_EQ(reply_->status().code(), Code::kResourceExhausted);
    EXPECT_TRUE(reply_->status().message().starts_with("more than one redirect to leader from: ["));
  }
  EXPECT_EQ(leaders_["m2"].calls, 0);
}

// Another manager already regards this manager as the leader, a moment before this manager knows
// that it leads.
TEST_F(ForwarderTest, AForwardedCallWaitsUntilThisManagerLeads) {
  call_.metadata = {{"redirect", "10.0.0.1:7"}};
  Call();
  EXPECT_FALSE(Answered(500ms));
  routes_.route = Route::Here();
  ASSERT_TRUE(Answered(1s));
  EXPECT_EQ(Answer(), "answered here");
}

// With Docker's managers an election may take 20 s.
TEST_F(ForwarderTest, ACallWithoutADeadlineOutlastsAnElection) {
  Call();
  EXPECT_FALSE(Answered(25s));
  Elect("m3");
  ASSERT_TRUE(Answered(1s));
  EXPECT_EQ(Answer(), "hello");
}

TEST_F(ForwarderTest, ACallFailsAtOnceIfNoLeaderCanBeElected) {
  routes_.route = Route::Nowhere({Code::kUnknown, "2 of 3 managers are missing"});
  Call();
  ASSERT_TRUE(Answered(10ms));
  EXPECT_EQ(Answer(), "Unknown: 2 of 3 managers are missing");
}

TEST_F(ForwarderTest, RefusesWithTheReasonBeforeTheDeadline) {
  call_.deadline = simulation_.Now() + 2s;
  Call();
  ASSERT_TRUE(Answered(2s));
  EXPECT_EQ(Answer(), "Unknown: an election is under way");
}

TEST_F(ForwarderTest, ACallRefusedByAFormerLeaderIsRetried) {
  leaders_["m2"].refusal = {Code::kResourceExhausted,
                            "more than one redirect to leader from: [10.0.0.9:5555]",
                            Cause::kNotServedNow};
  Elect("m2");
  Call();
  EXPECT_FALSE(Answered(1s)) << "the call is retried while the route names m2";
  Elect("m3");
  ASSERT_TRUE(Answered(1s));
  EXPECT_EQ(Answer(), "hello");
  EXPECT_EQ(leaders_["m3"].calls, 1);
}

TEST_F(ForwarderTest, AWriteWithAnUnknownOutcomeIsNotRetried) {
  leaders_["m2"].refusal = {Code::kUnavailable,
                            "raft: failed to process the request: node lost leader status"};
  Elect("m2");
  Call();
  ASSERT_TRUE(Answered(5s));
  EXPECT_EQ(reply_->status(), leaders_["m2"].refusal);
  EXPECT_EQ(leaders_["m2"].calls, 1);
}

TEST_F(ForwarderTest, AReadIsRepeated) {
  leaders_["m2"].refusal = {Code::kUnavailable, "Socket closed"};
  Elect("m2");
  call_.method = kListServices;
  Call();
  EXPECT_FALSE(Answered(1s)) << "the call is retried while the route names m2";
  EXPECT_LT(leaders_["m2"].calls, 10) << "retries back off";
  Elect("m3");
  ASSERT_TRUE(Answered(1s));
  EXPECT_EQ(Answer(), "hello");
}

TEST_F(ForwarderTest, AReadThatALeaderNeverAnswersGoesToTheNext) {
  leaders_["m2"].frozen = true;
  Elect("m2");
  call_.method = kListServices;
  Call();
  EXPECT_FALSE(Answered(60s)) << "m2 may still answer while it leads";
  Elect("m3");
  ASSERT_TRUE(Answered(5s));
  EXPECT_EQ(Answer(), "hello");
  EXPECT_EQ(leaders_["m3"].calls, 1);
}

TEST_F(ForwarderTest, AnUnansweredWriteReportsAnUnknownOutcome) {
  leaders_["m2"].frozen = true;
  Elect("m2");
  call_.method = kCreateService;
  Call();
  EXPECT_FALSE(Answered(1s));
  Elect("m3");
  ASSERT_TRUE(Answered(5s));
  EXPECT_EQ(reply_->status(),
            Status(Code::kUnavailable,
                   "node m2 received this call as the leader, but no longer responds; node m3 is "
                   "now the leader\n"
                   "the call may have been carried out: check before you repeat it"));
  EXPECT_EQ(leaders_["m3"].calls, 0);
}

TEST_F(ForwarderTest, ADeposedLeaderMayStillAnswer) {
  leaders_["m2"].frozen = true;
  Elect("m2");
  Call();
  EXPECT_FALSE(Answered(1s));
  Elect("m3");
  EXPECT_FALSE(Answered(1s));
  leaders_["m2"].unanswered.front()(Payload::FromBytes("late"));
  ASSERT_TRUE(Answered(1s));
  EXPECT_EQ(Answer(), "late");
}

TEST_F(ForwarderTest, AStreamPassesMessagesInBothDirections) {
  Elect("m2");
  const auto stream = std::make_shared<CallersStream>(call_);
  forwarder_.Stream(stream, std::make_shared<Here>());
  auto& streams = leaders_["m2"].streams;
  ASSERT_TRUE(simulation_.RunUntil([&] { return !streams.empty(); }, 5s));
  std::string sent;
  streams[0]->Read([&](std::optional<Payload> message) { sent = message->Bytes(); });
  stream->read(Payload::FromBytes("to the leader"));
  ASSERT_TRUE(simulation_.RunUntil([&] { return !sent.empty(); }, 5s));
  EXPECT_EQ(sent, "to the leader");
  streams[0]->Send(Payload::FromBytes("to the caller"), [](bool) {});
  streams[0]->Finish({Code::kAborted, "the end"});
  ASSERT_TRUE(simulation_.RunUntil([&] { return stream->end.has_value(); }, 5s));
  EXPECT_EQ(stream->received, std::vector<std::string>{"to the caller"});
  EXPECT_EQ(*stream->end, Status(Code::kAborted, "the end"));
  stream->read = nullptr;
}

TEST_F(ForwarderTest, AStreamToAnUnresponsiveFormerLeaderEnds) {
  Elect("m2");
  const auto stream = std::make_shared<CallersStream>(call_);
  forwarder_.Stream(stream, std::make_shared<Here>());
  EXPECT_FALSE(simulation_.RunUntil([&] { return stream->end.has_value(); }, 10s));
  routes_.route = Route::Here();
  ASSERT_TRUE(simulation_.RunUntil([&] { return stream->end.has_value(); }, 5s));
  EXPECT_EQ(stream->end->code(), Code::kUnavailable);
  stream->read = nullptr;
}

TEST_F(ForwarderTest, AListInPartsIsRepeatedOnlyBeforeItsFirstPart) {
  Elect("m2");
  call_.method = kListInParts;
  const auto stream = std::make_shared<CallersStream>(call_);
  forwarder_.Stream(stream, std::make_shared<Here>());
  std::exchange(stream->read, nullptr)(Payload::FromBytes("all tasks"));
  ASSERT_TRUE(simulation_.RunUntil([&] { return !leaders_["m2"].streams.empty(); }, 5s));
  leaders_["m2"].streams[0]->Finish({Code::kUnavailable, "Socket closed"});
  Elect("m3");
  auto& streams = leaders_["m3"].streams;
  ASSERT_TRUE(simulation_.RunUntil([&] { return !streams.empty(); }, 5s));
  std::string asked;
  streams[0]->Read(
      [&](const std::optional<Payload>& message) { asked = message ? message->Bytes() : ""; });
  ASSERT_TRUE(simulation_.RunUntil([&] { return asked == "all tasks"; }, 5s));
  EXPECT_FALSE(forwarder_.idle());
  streams[0]->Send(Payload::FromBytes("a part"), [](bool) {});
  streams[0]->Finish({Code::kUnavailable, "Socket closed"});
  ASSERT_TRUE(simulation_.RunUntil([&] { return stream->end && forwarder_.idle(); }, 5s));
  EXPECT_EQ(stream->received, std::vector<std::string>{"a part"});
  EXPECT_EQ(streams.size(), 1U);
}

TEST_F(ForwarderTest, OnlyAReadIsRepeatedAfterThisManagerHasLostLeadership) {
  const Status lost = store_errors::Make(store_errors::kLostLeader);
  for (const auto& [method, answer] : {std::pair<const char*, std::string>(kListServices, "hello"),
                                       {kCreateService, lost.ToString()}}) {
    routes_.route = Route::Here();
    call_.method = method;
    const auto here = std::make_shared<SlowHere>();
    Call(call_.Context(), here);
    Elect("m2");
    std::exchange(here->replies, {}).at(0)(lost);
    ASSERT_TRUE(Answered(1s));
    EXPECT_EQ(Answer(), answer);
  }
}

TEST_F(ForwarderTest, CallsWaitForANewLeadersStoreAndComponents) {
  routes_.route = Route::Here();
  forwarder_.SetStage(Stage::kHolding);
  call_.method = kCreateService;
  Call();
  EXPECT_FALSE(Answered(5s));
  forwarder_.SetStage(Stage::kStarting);
  ASSERT_TRUE(Answered(1ms)) << "the control API needs no component";
  call_.method = kHeartbeat;
  Call();
  EXPECT_FALSE(Answered(500ms));
  forwarder_.SetStage(Stage::kServing);
  ASSERT_TRUE(Answered(1ms));
  EXPECT_EQ(Answer(), "answered here");
}

TEST_F(ForwarderTest, AHeldCallTimesOutWithTheReason) {
  routes_.route = Route::Here();
  forwarder_.SetStage(Stage::kHolding);
  Call();
  ASSERT_TRUE(Answered(31s));
  EXPECT_EQ(Answer(), "Unavailable: the leader is changing; try again");
}

TEST_F(ForwarderTest, ALeavingLeaderFinishesItsCallsAndForwardsNewCalls) {
  routes_.route = Route::Here();
  const auto here = std::make_shared<SlowHere>();
  Call(call_.Context(), here);
  forwarder_.SetStage(Stage::kLeaving);
  EXPECT_TRUE(forwarder_.answering());
  std::exchange(here->replies, {}).at(0)(Payload::FromBytes("begun before"));
  EXPECT_EQ(Answer(), "begun before");
  Call();
  EXPECT_FALSE(Answered(1s));
  EXPECT_FALSE(forwarder_.answering());
  Elect("m2");
  forwarder_.Drain();
  EXPECT_FALSE(forwarder_.idle());
  ASSERT_TRUE(Answered(1s));
  EXPECT_EQ(Answer(), "hello");
  EXPECT_TRUE(forwarder_.idle());
  Call();
  EXPECT_EQ(Answer(), "Unavailable: this manager is stopping; use another manager");
}

TEST_F(ForwarderTest, ALeavingLeaderRefusesForwardedCallsWithARetryableError) {
  routes_.route = Route::Here();
  forwarder_.SetStage(Stage::kLeaving);
  call_.metadata = {{"redirect", "@"}};
  Call();
  Elect("m2");
  ASSERT_TRUE(Answered(1s));
  EXPECT_EQ(Answer(),
            "ResourceExhausted: more than one redirect to leader from: [@]; the former leader is "
            "closing");
}

TEST_F(ForwarderTest, StopRefusesAWaitingCall) {
  Call();
  simulation_.RunFor(100ms);
  forwarder_.Stop();
  ASSERT_TRUE(Answered(1ms));
  EXPECT_EQ(reply_->status().code(), Code::kUnavailable);
}

TEST_F(ForwarderTest, ACancelledCallIsCancelledAtTheLeader) {
  leaders_["m2"].frozen = true;
  Elect("m2");
  const auto context = call_.Context();
  Call(context);
  EXPECT_FALSE(Answered(1s));
  context->Cancel();
  ASSERT_TRUE(Answered(1s));
  EXPECT_EQ(reply_->status().code(), Code::kCancelled);
}

}  // namespace
}  // namespace swarm::rpc
