// The cause of an error reaches the caller over real connections, also through a follower.
#include <gtest/gtest.h>

#include "base/foreign_texts.h"
#include "rpc/call_target.h"
#include "rpc/forwarding/forwarder.h"
#include "transport_fixture.h"

namespace swarm::rpc {
namespace {

// Ends every call with one error.
class RefusingTarget final : public CallTarget {
 public:
  explicit RefusingTarget(Status error) : error_(std::move(error)) {}
  void Unary(CallContextPtr, Payload, UnaryReply reply) noexcept override { reply(error_); }
  void Stream(ServerStreamPtr stream) noexcept override { stream->Finish(error_); }

 private:
  const Status error_;
};

// Forwards every call to one leader.
class FollowerTarget final : public CallTarget, RouteFinder {
 public:
  FollowerTarget(Runtime& runtime, Network& network, std::string leader)
      : leader_(std::move(leader)), forwarder_(runtime, network, *this) {}
  void Unary(CallContextPtr context, Payload request, UnaryReply reply) noexcept override {
    forwarder_.Unary(std::move(context), std::move(request), std::move(reply), nullptr);
  }
  void Stream(ServerStreamPtr stream) noexcept override {
    forwarder_.Stream(std::move(stream), nullptr);
  }

 private:
  Route Find(const CallContext&) noexcept override { return Route::To("leader", leader_); }

  const std::string leader_;
  Forwarder forwarder_;
};

class CausesTest : public TransportTest {
 protected:
  // Checks a unary call and a stream, each directly and through a follower.
  void ExpectToArrive(const Status& error, Cause cause) {
    const auto start = [](RpcServer& server) { return server.Start().value(); };
    const auto options = [this](CallTarget& target) {
      RpcServerOptions out = TcpOptions();
      out.target = &target;
      return out;
    };
    RefusingTarget refusing(error);
    RpcServer leader(options(refusing));
    const std::string leader_address = start(leader);
    const auto network =
        MakeNetwork({io_, Logger(), [own = ca_.Issue("m2", "swarm-manager")] { return own; }});
    FollowerTarget forwarding(*runtime_, *network, leader_address);
    RpcServer follower(options(forwarding));
    const Status expected(error.code(), error.message(), cause);
    for (const std::string& address : {leader_address, start(follower)}) {
      const auto channel = Dial(address, As("m3"));
      Arriving<Result<std::optional<Payload>>> end;
      const auto stream = channel->Open(kSession, {});
      stream->Send(Payload(), [](bool) {});
      stream->CloseSend();
      stream->Read(end.Taker());
      for (const Status& got : {Call(*channel, kHeartbeat).status(), end.Get().status()}) {
        EXPECT_EQ(got, expected);
        EXPECT_EQ(got.cause(), cause) << error;
      }
    }
  }
};

TEST_F(CausesTest, ACauseArrivesWhateverTheMessageSays) {
  ExpectToArrive({Code::kFailedPrecondition, "in any words", Cause::kWrongKey}, Cause::kWrongKey);
}

TEST_F(CausesTest, APhraseInAUsersTextGivesNoCause) {
  const Status error(Code::kNotFound, "service \"a was removed from swarm\" not found");
  EXPECT_EQ(error.cause(), Cause::kOther);
  ExpectToArrive(error, Cause::kOther);
  // For a peer that sends no cause, guessing from the text is the only option.
  EXPECT_EQ(foreign::CauseOfText(error.code(), error.message()), Cause::kNodeRemoved);
}

TEST_F(CausesTest, AFollowerDoesNotRepeatACallBecauseOfItsText) {
  ExpectToArrive({Code::kUnavailable, "failed to connect: connection refused"}, Cause::kOther);
}

TEST_F(CausesTest, LocalCausesAreNotPassedToTheCaller) {
  ExpectToArrive({Code::kResourceExhausted, "full", Cause::kDiskFull}, Cause::kOther);
  ExpectToArrive({Code::kUnavailable, "no", Cause::kUnknownAuthority}, Cause::kPeerUnreachable);
}

}  // namespace
}  // namespace swarm::rpc
