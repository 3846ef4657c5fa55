// The transport between managers over real sockets, with certificates that are replaced meanwhile
// and with certificates of another cluster.
#include <gmock/gmock.h>

#include <future>
#include <mutex>

#include "health_check.h"
#include "joining.h"
#include "peer.h"
#include "rpc/network.h"
#include "rpc/router.h"
#include "rpc/server.h"
#include "runtime/production.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/health.pb.h"
#include "test_pki.h"

namespace swarm::raft::testing {
namespace {

namespace pb = ::docker::swarmkit::v1;
using CredentialsPtr = std::shared_ptr<const Credentials>;

class RotationTest : public ::testing::Test {
 protected:
  RotationTest() {
    router_.SetSelf({"m2", "cluster", {"swarm-manager"}});
    auto health = router_.Register("/docker.swarmkit.v1.Health/Check",
                                   MakeUnaryHandler<pb::HealthCheckRequest>(
                                       [](const CallContextPtr&, const auto&, UnaryReply reply) {
                                         pb::HealthCheckResponse response;
                                         response.set_status(pb::HealthCheckResponse::SERVING);
                                         reply(::swarm::Payload::Of(std::move(response)));
                                       }));
    EXPECT_TRUE(health.ok()) << health.status();
    health_ = *std::move(health);
  }

  void Serve(CredentialsPtr credentials) {
    rpc::RpcServerOptions options;
    options.io = io_;
    options.target = &router_;
    options.clock = &runtime_->clock();
    options.credentials = std::move(credentials);
    options.tcp_address = "127.0.0.1:0";
    server_ = std::make_unique<rpc::RpcServer>(std::move(options));
    const Result<std::string> address = server_->Start();
    ASSERT_TRUE(address.ok()) << address.status();
    address_ = *address;
  }
  void SetOwnCredentials(CredentialsPtr credentials) {
    const std::lock_guard lock(mutex_);
    own_ = std::move(credentials);
  }
  Status Ask(const std::shared_ptr<Channel>& channel) {
    std::promise<Status> outcome;
    CheckHealth(channel, std::chrono::seconds(5),
                [&outcome](Status health) { outcome.set_value(std::move(health)); });
    return outcome.get_future().get();
  }

  std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  std::shared_ptr<tls::IoThread> io_ = rpc::MakeIoThread();
  rpc::RouterImpl router_;
  std::unique_ptr<Registration> health_;
  std::unique_ptr<rpc::RpcServer> server_;
  std::string address_;
  std::mutex mutex_;  // guards own_
  CredentialsPtr own_;
  std::unique_ptr<Network> network_ = rpc::MakeNetwork({io_, Logger(), [this] {
                                                          const std::lock_guard lock(mutex_);
                                                          return own_;
                                                        }});
};

// Managers reconnect after a network outage, even if their certificates or the root CA were
// replaced since they started.
TEST_F(RotationTest, AChannelToAManagerOutlivesCertificateRotation) {
  const tls::TestCa before("before");
  const tls::TestCa after("after");
  SetOwnCredentials(before.Issue("m1", "swarm-manager"));
  ASSERT_NO_FATAL_FAILURE(Serve(before.Issue("m2", "swarm-manager")));
  const Result<std::shared_ptr<Channel>> manager_channel =
      DialManager(*network_, address_, kAnyManager);
  ASSERT_TRUE(manager_channel.ok()) << manager_channel.status();
  ASSERT_EQ(Ask(*manager_channel), Status::Ok());

  SetOwnCredentials(after.Issue("m1", "swarm-manager"));
  ASSERT_TRUE(server_->SetCredentials(*after.Issue("m2", "swarm-manager")).ok());
  server_->CloseConnectionsOf("m1");
  Status outcome;
  for (int tries = 0; tries < 5; ++tries) {
    outcome = Ask(*manager_channel);
    if (outcome.ok()) break;
  }
  EXPECT_EQ(outcome, Status::Ok());
}

TEST_F(RotationTest, AnotherManagerAtAMembersAddressIsNotThatMember) {
  const tls::TestCa ca("ours");
  SetOwnCredentials(ca.Issue("m1", "swarm-manager"));
  ASSERT_NO_FATAL_FAILURE(Serve(ca.Issue("m4", "swarm-manager")));
  EXPECT_EQ(Ask(*DialManager(*network_, address_, "m4")), Status::Ok());
  const Status outcome = Ask(*DialManager(*network_, address_, "m3"));
  EXPECT_EQ(outcome.cause(), Cause::kHandshakeFailed);
  EXPECT_THAT(outcome.message(), ::testing::HasSubstr("not valid for the name m3"));
}

// Waiting does not help, so the manager gets an error with a remedy at once.
TEST_F(RotationTest, AManagerWithCertificatesOfAnotherClusterIsToldSo) {
  const tls::TestCa ours("ours");
  const tls::TestCa other("other");
  SetOwnCredentials(other.Issue("m1", "swarm-manager"));
  ASSERT_NO_FATAL_FAILURE(Serve(ours.Issue("m2", "swarm-manager")));
  Result<std::shared_ptr<Channel>> manager_channel = DialManager(*network_, address_, kAnyManager);
  ASSERT_TRUE(manager_channel.ok()) << manager_channel.status();
  const auto joining = std::make_shared<Joining>();
  std::promise<Status> outcome;
  const Status asked = joining->Begin(
      nullptr, *std::move(manager_channel), "127.0.0.1:1",
      [&outcome](const Result<pb::JoinResponse>& joined) { outcome.set_value(joined.status()); });
  ASSERT_EQ(asked, Status::Ok());
  std::future<Status> answer = outcome.get_future();
  ASSERT_EQ(answer.wait_for(kJoinTimeout / 2), std::future_status::ready);
  const Status why = answer.get();
  joining->End();
  EXPECT_FALSE(IsRetryable(why)) << why;
  const Status explained = ExplainJoin(why, address_);
  EXPECT_THAT(explained.message(),
              ::testing::HasSubstr("joining the managers through " + address_));
  EXPECT_THAT(explained.message(),
              ::testing::HasSubstr("hint: the certificates of this node and of "
                                   "that manager belong to different clusters"));
}

}  // namespace
}  // namespace swarm::raft::testing
