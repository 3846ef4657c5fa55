#include "kit/http.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <mutex>
#include <thread>

#include "http/server.h"
#include "runtime/production.h"

namespace swarm::http {
namespace {

class TransportTest : public testing::Test {
 protected:
  ~TransportTest() override {
    client_.reset();
    const std::lock_guard lock(mutex_);
    ending_ = true;
    held_.clear();
  }

  std::future<Result<Reply>> Send(Request request) {
    std::promise<Result<Reply>> promise;
    auto reply = promise.get_future();
    request.direct = true;
    client_->Send(std::move(request), [promise = std::move(promise)](Result<Reply> got) mutable {
      promise.set_value(std::move(got));
    });
    return reply;
  }
  void WaitForHeld(std::size_t count) {
    for (;; std::this_thread::yield()) {
      const std::lock_guard lock(mutex_);
      if (held_.size() >= count) return;
    }
  }

  void Handle(const std::shared_ptr<Exchange>& exchange) {
    const ServerRequest& request = exchange->request();
    if (request.path == "/moved")
      return exchange->Reply({302, "", "", {{"Location", other_ + "/a"}}});
    if (request.path == "/large") return exchange->Reply({200, std::string(5 << 20, 'x')});
    if (request.path != "/silent") {
      return exchange->Reply({200, request.method + std::string(request.Header("authorization"))});
    }
    const std::lock_guard lock(mutex_);
    if (!ending_) held_.push_back(exchange);
  }

  const std::unique_ptr<Runtime> runtime_ = MakeRuntime({.threads = 1});
  std::mutex mutex_;
  std::vector<std::shared_ptr<Exchange>> held_;  // guarded by mutex_
  bool ending_ = false;                          // guarded by mutex_
  Server server_{*runtime_, {.name = "test", .handler = [this](const auto& e) { Handle(e); }}};
  const std::string one_ = "http://" + server_.Listen("127.0.0.1:0").value();
  const std::string other_ = "http://" + server_.Listen("127.0.0.1:0").value();
  std::unique_ptr<Transport> client_ = MakeTransport(
      *runtime_, {.authorities = "", .timeout = std::chrono::hours(1), .most_at_once = 2});
};

TEST_F(TransportTest, ASilentServerDelaysOnlyItsOwnRequests) {
  std::vector<std::future<Result<Reply>>> waiting(3);
  for (auto& reply : waiting) reply = Send({"GET", one_ + "/silent", {}, ""});
  WaitForHeld(2);
  EXPECT_EQ(Send({"GET", other_ + "/a", {}, ""}).get()->body, "GET");
  {
    const std::lock_guard lock(mutex_);
    ASSERT_EQ(held_.size(), 2U);
    held_[0]->Reply({});
  }
  WaitForHeld(3);
}

TEST_F(TransportTest, ARedirectToAnotherServerDropsTheAuthorizationHeader) {
  const HeaderList login = {{"Authorization", "secret"}};
  EXPECT_EQ(Send({"GET", one_ + "/a", login, ""}).get()->body, "GETsecret");
  const auto reply = Send({"POST", one_ + "/moved", login, "body"}).get();
  EXPECT_EQ(reply->body, "GET");
  Request unfollowed{"GET", one_ + "/moved", login, ""};
  unfollowed.follow_redirects = false;
  EXPECT_EQ(Send(unfollowed).get()->redirected_to, other_ + "/a");
}

TEST_F(TransportTest, OnlyAReceiverTakesALargeBody) {
  struct Counter final : Receiver {
    bool Take(const Reply&, std::string_view bytes) override {
      taken += bytes.size();
      return true;
    }
    bool Wanted() override { return wanted; }
    std::size_t taken = 0;
    std::atomic<bool> wanted = true;
  };
  EXPECT_EQ(Send({"GET", one_ + "/large", {}, ""}).get().status().message(),
            "its answer is too long");
  const auto counter = std::make_shared<Counter>();
  EXPECT_TRUE(Send({"GET", one_ + "/large", {}, "", "", counter}).get().ok());
  EXPECT_EQ(counter->taken, 5U << 20);
  // The receiver can give up while nothing arrives.
  counter->wanted = false;
  EXPECT_EQ(Send({"GET", one_ + "/silent", {}, "", "", counter}).get().status().code(),
            Code::kUnavailable);
}

TEST_F(TransportTest, ASlowStartOutlastsTheTimeout) {
  struct Discarder final : Receiver {
    bool Take(const Reply&, std::string_view) override { return true; }
    bool Wanted() override { return true; }
  };
  client_ = MakeTransport(
      *runtime_, {.authorities = "", .timeout = std::chrono::seconds(1), .most_at_once = 2});
  const Request usual{"GET", one_ + "/silent", {}, "", "", std::make_shared<Discarder>()};
  Request patient = usual;
  patient.slow_start = true;
  const SteadyTime start = runtime_->clock().SteadyNow();
  auto reply = Send(patient);
  WaitForHeld(1);
  EXPECT_EQ(Send(usual).get().status().code(), Code::kDeadlineExceeded);
  {
    const std::lock_guard lock(mutex_);
    held_[0]->Reply({200, ""});
  }
  // An overloaded machine may use up the longer limit too.
  EXPECT_TRUE(reply.get().ok() || runtime_->clock().SteadyNow() - start > std::chrono::seconds(9));
}

TEST_F(TransportTest, ARequestEndsAfterItsTimeout) {
  client_ = MakeTransport(*runtime_, {.authorities = "", .timeout = std::chrono::milliseconds(50)});
  EXPECT_EQ(Send({"GET", one_ + "/silent", {}, ""}).get().status().code(), Code::kDeadlineExceeded);
}

}  // namespace
}  // namespace swarm::http
