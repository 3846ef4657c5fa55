// The client against a registry on loopback.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <future>
#include <memory>
#include <string>

#include "registry/client.h"
#include "registry/transport.h"
#include "registry_server.h"
#include "runtime/production.h"

namespace swarm::registry {
namespace {

using test::RegistryServer;

class HttpsTest : public testing::Test {
 protected:
  HttpsTest() {
    // A proxy from the environment must not be used for loopback.
    setenv("no_proxy", "127.0.0.1", 1);
  }

  // The options are empty, because the client falls back to plain HTTP on loopback.
  Client NewClient() {
    return {registry::MakeTransport(*runtime_, std::chrono::minutes(1), authorities_),
            runtime_->clock(),
            {}};
  }

  Result<Description> Describe(const RegistryServer& server, const std::string& image) {
    std::promise<Result<Description>> answer;
    Client client = NewClient();
    client.Describe(*ParseReference(server.host() + "/" + image), {},
                    [&answer](Result<Description> result) { answer.set_value(std::move(result)); });
    return answer.get_future().get();
  }

  // Runs the client on the transport's thread.
  Result<Pinned> Ask(const RegistryServer& server, const std::string& image,
                     const Login& login = {}, const Pinned& known = {}) {
    Client client = NewClient();
    std::promise<Result<Pinned>> answer;
    client.Resolve(*ParseReference(server.host() + "/" + image), login, known,
                   [&answer](Result<Pinned> result) { answer.set_value(std::move(result)); });
    return answer.get_future().get();
  }

  const std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  std::string authorities_;  // in PEM
};

TEST_F(HttpsTest, ResolvesATagToItsDigest) {
  RegistryServer server;
  server.Push("team/app:v1", "one");
  const auto first = Ask(server, "team/app:v1");
  ASSERT_TRUE(first.ok()) << first.status();
  EXPECT_EQ(first->digest, DigestOf("one"));
  EXPECT_TRUE(Ask(server, "team/app:v1", {}, *first).ok());
  server.Push("team/app:v1", "two");
  EXPECT_EQ(Ask(server, "team/app:v1", {}, *first)->digest, DigestOf("two"));
  EXPECT_EQ(Ask(server, "team/app:v2").status().code(), Code::kNotFound);
  EXPECT_EQ(server.requests().size(), 5U) << "four HEADs, and one GET for the reason of the 404";
}

TEST_F(HttpsTest, ReportsThePlatformsOfAnIndexOrOfASingleImage) {
  RegistryServer server;
  const std::string configuration = R"({"os":"linux","architecture":"arm","variant":"v7"})";
  const std::string single = R"({"config":{"digest":")" + DigestOf(configuration) + R"("}})";
  server.PushBlob(configuration);
  server.Push("app:single", single);
  server.Push("app:index",
              R"({"manifests":[{"platform":{"os":"linux","architecture":"amd64"}},{},7,)"
              R"({"platform":{"os":"windows","architecture":"arm64"}}]})");
  for (const std::string& image : {std::string("app:single"), "app@" + DigestOf(single)}) {
    const auto described = Describe(server, image);
    ASSERT_TRUE(described.ok()) << described.status();
    EXPECT_EQ(described->digest, DigestOf(single));
    EXPECT_EQ(described->size, single.size());
    EXPECT_EQ(described->platforms, (std::vector<Platform>{{"linux", "arm", "v7"}}));
  }
  EXPECT_EQ(Describe(server, "app:index")->platforms,
            (std::vector<Platform>{{"linux", "amd64", ""}, {"windows", "arm64", ""}}));
  EXPECT_EQ(Describe(server, "app:none").status().code(), Code::kNotFound);
  EXPECT_EQ(Describe(server, "app@" + DigestOf("none")).status().code(), Code::kNotFound);
}

TEST_F(HttpsTest, TheDigestIsReportedAlsoIfThePlatformsAreUnknown) {
  RegistryServer server;
  for (const char* manifest : {"no json", "[]", R"({"manifests":3,"config":{"digest":"../x"}})"}) {
    server.Push("app:v1", manifest);
    const auto described = Describe(server, "app:v1");
    ASSERT_TRUE(described.ok()) << described.status();
    EXPECT_EQ(described->digest, DigestOf(manifest));
    EXPECT_TRUE(described->platforms.empty());
  }
  server.Push("app:v1", "limited");
  server.Intercept([](const RegistryServer::Request& request) -> std::string {
    return request.method == "GET" ? "HTTP/1.1 429 Later\r\nContent-Length: 0\r\n\r\n" : "";
  });
  EXPECT_EQ(Describe(server, "app:v1")->digest, DigestOf("limited"));
}

TEST_F(HttpsTest, LogsInAsTheRegistryWantsIt) {
  for (const bool tokens : {false, true}) {
    RegistryServer server({.login = "me:pass", .tokens = tokens});
    server.Push("app:v1", "one");
    EXPECT_EQ(Ask(server, "app:v1").status().code(), Code::kUnauthenticated);
    EXPECT_EQ(Ask(server, "app:v1", {"me", "wrong", "", ""}).status().code(),
              Code::kUnauthenticated);
    const auto answer = Ask(server, "app:v1", {"me", "pass", "", ""});
    EXPECT_TRUE(answer.ok()) << answer.status();
  }
}

TEST_F(HttpsTest, TrustsOnlyKnownAuthorities) {
  RegistryServer server({.tls = true});
  server.Push("app:v1", "one");
  const Status stranger = Ask(server, "app:v1").status();
  EXPECT_EQ(stranger.code(), Code::kUnavailable);
  EXPECT_NE(stranger.message().find("certificate"), std::string::npos) << stranger;
  EXPECT_TRUE(server.requests().empty());
  const std::string file = testing::TempDir() + "/registry-authority.pem";
  std::ofstream(file) << server.certificate_pem();
  authorities_ = ReadAuthorities(runtime_->files(), file, Logger());
  const auto answer = Ask(server, "app:v1");
  EXPECT_TRUE(answer.ok()) << answer.status();
  std::remove(file.c_str());
  EXPECT_EQ(ReadAuthorities(runtime_->files(), file, Logger()), "");
}

TEST_F(HttpsTest, ARegistryWithoutTlsMayRedirectToOneWithTlsAndTokens) {
  RegistryServer real({.tls = true, .tokens = true});
  real.Push("app:v1", "one");
  authorities_ = real.certificate_pem();
  RegistryServer front;
  front.Intercept([&real](const RegistryServer::Request& request) {
    return "HTTP/1.1 307 X\r\nConnection: close\r\nContent-Length: 0\r\nLocation: https://" +
           real.host() + request.path + "\r\n\r\n";
  });
  const auto described = Describe(front, "app:v1");
  ASSERT_TRUE(described.ok()) << described.status();
  EXPECT_EQ(described->size, 3U);
}

TEST_F(HttpsTest, ManifestsHaveALimit) {
  RegistryServer server({.says_digests = false});
  server.Push("app:small", "one");
  server.Push("app:large", std::string(5 << 20, 'x'));
  EXPECT_EQ(Ask(server, "app:small")->digest, DigestOf("one"));
  const Status status = Ask(server, "app:large").status();
  EXPECT_NE(status.message().find("too long"), std::string::npos) << status;
}

TEST_F(HttpsTest, ADeadRegistryIsUnavailable) {
  auto server = std::make_unique<RegistryServer>();
  const std::string host = server->host();
  server.reset();
  ClientOptions options;
  options.plain_http = {host};
  Client client(http::MakeTransport(*runtime_, {}), runtime_->clock(), options);
  std::promise<Result<Pinned>> answer;
  client.Resolve(*ParseReference(host + "/app"), {}, {},
                 [&answer](Result<Pinned> result) { answer.set_value(std::move(result)); });
  EXPECT_EQ(answer.get_future().get().status().code(), Code::kUnavailable);
}

// The server answers only after the transport has ended, so a destructor that waited for the
// request would hang.
TEST_F(HttpsTest, DestroyingTheTransportDoesNotWaitForRequests) {
  constexpr auto kNever = std::chrono::minutes(1);
  std::promise<void> asked;
  std::promise<void> may_answer;
  RegistryServer server;
  server.Intercept([&](const RegistryServer::Request&) {
    asked.set_value();
    may_answer.get_future().wait();
    return std::string();
  });
  http::Options options;
  options.timeout = std::chrono::hours(1);
  options.most_at_once = 1;
  auto transport = http::MakeTransport(*runtime_, options);
  const auto calls = std::make_shared<std::atomic<int>>(0);
  // The second request waits behind the first.
  for (int i = 0; i < 2; ++i) {
    transport->Send({"GET", "http://" + server.host() + "/v2/", {}, ""},
                    [calls](const Result<http::Reply>&) { ++*calls; });
  }
  EXPECT_EQ(asked.get_future().wait_for(kNever), std::future_status::ready);

  const auto ended = std::async(std::launch::async, [&transport] { transport.reset(); });
  EXPECT_EQ(ended.wait_for(kNever), std::future_status::ready);
  EXPECT_EQ(*calls, 0);
  EXPECT_EQ(calls.use_count(), 1) << "a callback still exists, so it could run later";
  may_answer.set_value();
}

}  // namespace
}  // namespace swarm::registry
