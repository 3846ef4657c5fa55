// Tests the client against Pebble, an ACME test CA. A test server answers the challenges as the
// proxies do.
#include <gmock/gmock.h>

#include <atomic>
#include <filesystem>
#include <future>
#include <mutex>

#include "acme_client.h"
#include "bundle.h"
#include "http/server.h"
#include "pki/web_server.h"
#include "runtime/production.h"
#include "support/pebble.h"
#include "support/ports.h"

namespace swarm::gateway {
namespace {

using namespace std::chrono_literals;
using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;

class AcmeTest : public testing::Test {
 protected:
  AcmeTest() {
    account_.set_account_key(account_key_.Pkcs8Pem());
    settings().set_directory(pebble_.directory());
    settings().set_email("ops@example.com");
    settings().set_server_roots(test::ReadText(pebble_.server_roots_file()));
  }

  api::GatewaySettings& settings() { return *account_.mutable_settings(); }
  void Listen() { ASSERT_TRUE(proxy_.Listen("127.0.0.1:" + std::to_string(port_)).ok()); }
  void Answer(const std::shared_ptr<http::Exchange>& exchange) {
    asked_ = true;
    const std::lock_guard wait(answering_);
    const std::string& path = exchange->request().path;
    const std::string token = path.substr(path.rfind('/') + 1);
    exchange->Reply({200, token + "." + (wrong_ ? "other" : *pki::JwkThumbprint(account_key_))});
  }

  struct Run {
    std::future<OrderOutcome> outcome;
    std::unique_ptr<Subscription> handle;
  };
  Run Begin(const std::string& host) {
    std::promise<OrderOutcome> promise;
    auto outcome = promise.get_future();
    auto done = [promise = std::move(promise)](OrderOutcome got) mutable {
      promise.set_value(std::move(got));
    };
    return {std::move(outcome),
            client_->Order(account_, host, *pki::MakeServerCsr(key_, host), std::move(done))};
  }
  Result<std::string> Terms() {
    std::promise<Result<std::string>> promise;
    const auto read = client_->ReadDirectory(
        settings(), [&promise](Result<std::string> got) { promise.set_value(std::move(got)); });
    return promise.get_future().get();
  }

  const int port_ = test::FreePort();
  test::Pebble pebble_{{.http_port = port_}};
  const pki::PrivateKey account_key_ = *pki::PrivateKey::Generate();
  const pki::PrivateKey key_ = *pki::PrivateKey::Generate();
  api::StoredGatewaySettings account_;
  std::atomic<bool> wrong_ = false;
  std::atomic<bool> asked_ = false;
  std::mutex answering_;
  std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  http::Server proxy_{
      *runtime_, {.name = "proxy", .handler = [this](const auto& exchange) { Answer(exchange); }}};
  std::unique_ptr<AcmeClient> client_ = MakeAcmeClient(*runtime_);
};

TEST_F(AcmeTest, ConcurrentOrdersShareANewAccount) {
  Listen();

  const std::vector<std::string> hosts = {"a.example.com", "b.test",
                                          std::string(60, 'c') + ".example.com"};
  std::vector<Run> runs;
  runs.reserve(hosts.size());
  for (const std::string& host : hosts) runs.push_back(Begin(host));
  for (std::size_t i = 0; i < hosts.size(); ++i) {
    const OrderOutcome outcome = runs[i].outcome.get();
    ASSERT_EQ(outcome.error, "") << pebble_.log();
    const auto bundle = ReadBundle(key_.Pkcs8Pem() + outcome.chain);
    ASSERT_TRUE(bundle.ok()) << bundle.status().message();
    EXPECT_THAT(bundle->names, ElementsAre(hosts[i]));
    EXPECT_NEAR(bundle->ends_at - bundle->begins_at, kHour, kSecond);
  }
  EXPECT_EQ(pebble_.orders(), 3);
  EXPECT_EQ(pebble_.certificates(), 3);
}

TEST_F(AcmeTest, AFailureSaysWhatToCheck) {
  EXPECT_THAT(Begin("a.test").outcome.get().error,
              AllOf(HasSubstr("port 80 is open"), HasSubstr("connection refused")));
  Listen();
  wrong_ = true;
  EXPECT_THAT(Begin("a.test").outcome.get().error, HasSubstr("got a wrong answer"));
}

TEST_F(AcmeTest, AnUntrustedAcmeServerGetsNoOrder) {
  EXPECT_THAT(*Terms(), HasSubstr("data:text/plain"));
  const std::string directory = settings().directory();
  settings().set_directory(directory + "x");
  EXPECT_THAT(Terms().status().message(), HasSubstr("not an ACME directory"));
  settings().set_directory(directory);
  settings().clear_server_roots();
  EXPECT_THAT(Terms().status().message(), HasSubstr("--acme-ca"));
  EXPECT_THAT(Begin("a.test").outcome.get().error, HasSubstr("cannot reach the CA"));
  EXPECT_EQ(pebble_.orders(), 0);
}

TEST_F(AcmeTest, AnOrderCanBeCancelled) {
  Listen();
  // The lock delays the answer to the challenge until this function returns, so the order stays
  // open.
  const std::lock_guard hold(answering_);
  Run run = Begin("a.test");
  ASSERT_TRUE(test::Eventually([&] { return asked_.load(); }));
  run.handle.reset();
  EXPECT_THAT(run.outcome.get().error, HasSubstr("was cancelled"));
}

}  // namespace
}  // namespace swarm::gateway
