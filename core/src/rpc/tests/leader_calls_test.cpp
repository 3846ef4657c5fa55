// Tests with a leader and a follower. When a client calls the follower, the leader must see the
// client's true identity. Above all, no client may be mistaken for the forwarding manager.
#include "rpc/forwarding/leader_calls.h"

#include <gtest/gtest.h>

#include <functional>
#include <optional>
#include <string>

#include "fake_call.h"
#include "simulation/virtual_network.h"
#include "swarm/simulation.h"

namespace swarm::rpc {
namespace {

using namespace std::chrono_literals;

constexpr char kIssueCertificate[] = "/docker.swarmkit.v1.NodeCA/IssueNodeCertificate";
constexpr char kSession[] = "/docker.swarmkit.v1.Dispatcher/Session";
constexpr char kLeaderAddress[] = "m2:4242";

const Identity kWorker{"w1", "cluster", {"swarm-worker"}};
const Identity kForwarder{"m1", "cluster", {"swarm-manager"}};

class ToTheLeader final : public RouteFinder {
 public:
  Route Find(const CallContext&) noexcept override { return Route::To("m2", kLeaderAddress); }
};

class LeaderCallsTest : public testing::Test {
 protected:
  // Records the caller as the leader sees it.
  class CallerRecorder final : public UnaryHandler, public StreamHandler {
   public:
    void Handle(CallContextPtr context, Payload request, UnaryReply reply) noexcept override {
      Note(*context);
      reply(std::move(request));
    }
    void Open(ServerStreamPtr stream) noexcept override {
      Note(*stream->context());
      stream->Finish({Code::kAborted, "the end"});
    }
    std::string caller;

   private:
    void Note(const CallContext& context) {
      caller = context.caller() ? context.caller()->node_id : "nobody";
    }
  };

  LeaderCallsTest() {
    leader_.SetSelf({"m2", "cluster", {"swarm-manager"}});
    forwarder_.SetSelf(kForwarder);
    listening_ = *network_.Listen(simulation_.AddMachine("m2"), kLeaderAddress,
                                  std::shared_ptr<CallTarget>(std::shared_ptr<void>(), &leader_));
    issue_ = *leader_.Register(kIssueCertificate, std::shared_ptr<UnaryHandler>(recorder_));
    session_ = *leader_.Register(kSession, std::shared_ptr<StreamHandler>(recorder_));
    calls_.Begin(&routes_);
  }
  ~LeaderCallsTest() override { calls_.End(); }

  // Returns who the leader thinks called.
  std::string CallerOf(FakeCall call, const Payload& request = Payload::FromBytes("csr")) {
    call.method = kIssueCertificate;
    recorder_->caller = "not asked";
    std::optional<Result<Payload>> reply;
    forwarder_.Unary(call.Context(), request, [&](Result<Payload> r) { reply = std::move(r); });
    EXPECT_TRUE(simulation_.RunUntil([&] { return reply.has_value(); }, 10s));
    return recorder_->caller;
  }

  Simulation simulation_{1};
  VirtualNetwork network_{simulation_};
  Machine& here_ = simulation_.AddMachine("m1");
  std::unique_ptr<Network> manager_network_ = network_.Attach(here_, kForwarder);
  RouterImpl leader_;
  RouterImpl forwarder_;
  std::unique_ptr<Registration> listening_;
  const std::shared_ptr<CallerRecorder> recorder_ = std::make_shared<CallerRecorder>();
  std::unique_ptr<Registration> issue_;
  std::unique_ptr<Registration> session_;
  ToTheLeader routes_;
  LeaderCalls calls_{forwarder_, here_.runtime(), *manager_network_};
};

TEST_F(LeaderCallsTest, ARequestWithoutACertificateStaysAnonymous) {
  EXPECT_EQ(CallerOf({}), "nobody");
  EXPECT_EQ(CallerOf({}, Payload()), "nobody") << "an empty request too";
}

TEST_F(LeaderCallsTest, TheLeaderSeesTheWorkerAsCallerOfACall) {
  FakeCall call;
  call.peer = kWorker;
  EXPECT_EQ(CallerOf(call), "w1");
}

TEST_F(LeaderCallsTest, TheLeaderSeesTheWorkerAsCallerOfAStream) {
  FakeCall call;
  call.method = kSession;
  call.peer = kWorker;
  const auto stream = std::make_shared<FakeStream>(call);
  forwarder_.Stream(stream);
  ASSERT_TRUE(simulation_.RunUntil([&] { return stream->end().has_value(); }, 10s));
  EXPECT_EQ(*stream->end(), Status(Code::kAborted, "the end"));
  EXPECT_EQ(recorder_->caller, "w1");
}

TEST_F(LeaderCallsTest, TheLeaderSeesTheFollowerAsCallerOfALocalCall) {
  FakeCall call;
  call.listener = Listener::kLocal;
  call.address = "@";
  EXPECT_EQ(CallerOf(call), "m1");
}

TEST_F(LeaderCallsTest, WithoutAPluginThisManagerAnswers) {
  calls_.End();
  const auto registered =
      forwarder_.Register(kIssueCertificate, std::shared_ptr<UnaryHandler>(recorder_));
  ASSERT_TRUE(registered.ok());
  calls_.Begin(nullptr);
  EXPECT_EQ(CallerOf({}), "nobody");
}

}  // namespace
}  // namespace swarm::rpc
