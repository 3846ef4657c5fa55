// Tests the client's requests, and how it interprets the answers.
#include "registry/client.h"

#include <gtest/gtest.h>

#include <deque>
#include <optional>
#include <string>

#include "base/encoding.h"
#include "registry/reason.h"
#include "registry/token.h"
#include "swarm/simulation.h"

namespace swarm::registry {
namespace {

const std::string kDigest = "sha256:" + std::string(64, 'a');

// A transport that answers with the test's prepared replies, in order.
struct Script {
  std::deque<Result<http::Reply>> replies;
  std::vector<http::Request> asked;

  std::string Header(std::size_t request, const std::string& name) const {
    for (const auto& [key, value] : asked.at(request).headers) {
      if (key == name) return value;
    }
    return "";
  }
};

class Scripted final : public http::Transport {
 public:
  explicit Scripted(Script& script) : script_(script) {}
  void Send(http::Request request, Function<void(Result<http::Reply>)> done) override {
    script_.asked.push_back(std::move(request));
    ASSERT_FALSE(script_.replies.empty()) << script_.asked.back().url;
    auto reply = std::move(script_.replies.front());
    script_.replies.pop_front();
    done(std::move(reply));
  }

 private:
  Script& script_;
};

http::Reply Found(const std::string& etag = "") {
  return {200, {{"docker-content-digest", kDigest}, {"etag", etag}}, ""};
}
http::Reply Wants(const std::string& challenge) {
  return {401, {{"www-authenticate", challenge}}, ""};
}
http::Reply MovedTo(const std::string& url) { return {307, {}, "", url}; }
const http::Reply kToken{200, {}, R"({"token":"t1","expires_in":300})"};

class ClientTest : public testing::Test {
 protected:
  Result<Pinned> Ask(const std::string& image, Login login = {}, Pinned known = {}) {
    if (!client_) {
      client_.emplace(std::make_unique<Scripted>(script_), machine_.runtime().clock(), options_);
    }
    std::optional<Result<Pinned>> answer;
    client_->Resolve(*ParseReference(image), std::move(login), std::move(known),
                     [&answer](Result<Pinned> result) { answer = std::move(result); });
    if (!answer) return Status(Code::kInternal, "no answer");
    return *answer;
  }

  // The node's password for each host is that host's name.
  void GiveNodeLogins() {
    options_.find_login = [](const std::string& host, Function<void(Result<Login>)> done) {
      done(Login{"node", host, "", ""});
    };
  }
  static std::string NodeLoginFor(const std::string& host) {
    return "Basic " + base::EncodeBase64("node:" + host);
  }

  Simulation sim_{1};
  Machine& machine_ = sim_.AddMachine("manager");
  Script script_;
  ClientOptions options_;
  std::optional<Client> client_;
};

TEST_F(ClientTest, AsksOnlyForTheHeaders) {
  script_.replies = {Found("e1")};
  const auto answer = Ask("h.example/team/app:v1");
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_EQ(answer->digest, kDigest);
  EXPECT_EQ(answer->etag, "e1");
  EXPECT_EQ(script_.asked[0].method, "HEAD");
  EXPECT_EQ(script_.asked[0].url, "https://h.example/v2/team/app/manifests/v1");
  EXPECT_NE(script_.Header(0, "Accept").find("manifest.list"), std::string::npos);
}

TEST_F(ClientTest, ARegistryMaySayThatNothingHasChanged) {
  script_.replies = {Found("e1"), http::Reply{304, {}, ""}};
  const auto first = Ask("h.example/app");
  const auto second = Ask("h.example/app", {}, *first);
  ASSERT_TRUE(second.ok()) << second.status();
  EXPECT_EQ(script_.Header(1, "If-None-Match"), "e1");
  EXPECT_EQ(second->digest, kDigest);
}

TEST_F(ClientTest, WithoutADigestInTheHeadersItHashesTheManifest) {
  script_.replies = {http::Reply{200, {}, ""}, http::Reply{200, {}, "manifest"}};
  EXPECT_EQ(Ask("h.example/app")->digest, DigestOf("manifest"));
  EXPECT_EQ(script_.asked[1].method, "GET");
  script_.replies = {http::Reply{405, {}, ""}, Found()};
  EXPECT_EQ(Ask("h.example/app")->digest, kDigest);
}

TEST_F(ClientTest, FetchesATokenAndUsesItUntilItExpires) {
  const std::string challenge = R"(Bearer realm="https://a.example/t",service="s")";
  script_.replies = {Wants(challenge), kToken, Found(), Found()};
  const Login login{"me", "pass", "", ""};
  ASSERT_TRUE(Ask("h.example/app", login).ok());
  EXPECT_EQ(script_.Header(2, "Authorization"), "Bearer t1");
  ASSERT_TRUE(Ask("h.example/app", login).ok());
  EXPECT_EQ(script_.Header(3, "Authorization"), "Bearer t1");
  script_.replies = {Found()};
  ASSERT_TRUE(Ask("h.example/app").ok());
  EXPECT_EQ(script_.Header(4, "Authorization"), "") << "the token belongs to another login";
  sim_.RunFor(std::chrono::minutes(10));
  script_.replies = {Wants(challenge), kToken, Found()};
  ASSERT_TRUE(Ask("h.example/app", login).ok());
  EXPECT_EQ(script_.Header(5, "Authorization"), "");
}

TEST_F(ClientTest, AWrongLoginIsTriedOnce) {
  script_.replies = {Wants("Basic realm=x"), Wants("Basic realm=x")};
  const Status status = Ask("h.example/app", {"me", "pass", "", ""}).status();
  EXPECT_EQ(status, Status(Code::kUnauthenticated, "h.example: the login is refused"));
  script_.replies = {Wants("Basic realm=x")};
  EXPECT_EQ(Ask("h.example/app").status().code(), Code::kUnauthenticated);
  EXPECT_TRUE(script_.replies.empty());
}

// A registry must not be able to make the client send a password unencrypted, by naming a token
// server without TLS.
TEST_F(ClientTest, SendsNoLoginWithoutTls) {
  const std::string challenge = R"(Bearer realm="http://a.example/t")";
  script_.replies = {Wants(challenge)};
  const Login login{"me", "pass", "", ""};
  EXPECT_EQ(Ask("h.example/app", login).status().code(), Code::kFailedPrecondition);
  script_.replies = {Wants(R"(Bearer realm="file:///etc/passwd")")};
  EXPECT_EQ(Ask("h.example/app", login).status().code(), Code::kUnavailable);
  client_.reset();
  options_.plain_http = {"a.example"};
  script_.replies = {Wants(challenge), kToken, Found()};
  EXPECT_TRUE(Ask("h.example/app", login).ok());
}

TEST_F(ClientTest, ChecksALogin) {
  const std::string wants = R"(Bearer realm="https://auth.example/token",service="r")";
  const auto check = [this](const std::string& password) {
    Client client(std::make_unique<Scripted>(script_), machine_.runtime().clock(), {});
    std::optional<Status> answer;
    client.Check("h.example", {"joe", password, "", ""},
                 [&](const Status& status) { answer = status; });
    return answer.value_or(Status(Code::kInternal, "no answer"));
  };
  script_.replies = {Wants(wants), kToken, http::Reply{200, {}, ""}};
  EXPECT_EQ(check("right"), Status::Ok());
  EXPECT_EQ(script_.asked[0].url, "https://h.example/v2/");
  EXPECT_EQ(script_.asked[1].url, "https://auth.example/token?service=r&account=joe");
  EXPECT_EQ(script_.Header(2, "Authorization"), "Bearer t1");
  script_.replies = {Wants(wants), http::Reply{401, {}, ""}};
  EXPECT_EQ(check("wrong"), Status(Code::kUnauthenticated, "h.example: the login is refused"));
}

TEST_F(ClientTest, MirrorsAreAskedFirstAndWithoutTheRegistrysLogin) {
  options_.mirrors["docker.io"] = {"m1.example", "m2.example:5000"};
  options_.plain_http = {"m2.example:5000"};
  script_.replies = {http::Reply{503, {}, ""}, Wants("Basic realm=x"), Wants("Basic realm=x"),
                     Found()};
  const auto answer = Ask("busybox", {"me", "pass", "", ""});
  ASSERT_TRUE(answer.ok()) << answer.status();
  EXPECT_EQ(answer->host, "docker.io");
  EXPECT_EQ(script_.asked[0].url,
            "https://m1.example/v2/library/busybox/manifests/latest?ns=docker.io");
  EXPECT_EQ(script_.asked[1].url,
            "http://m2.example:5000/v2/library/busybox/manifests/latest?ns=docker.io");
  EXPECT_EQ(script_.asked[2].url,
            "https://registry-1.docker.io/v2/library/busybox/manifests/latest");
  EXPECT_EQ(script_.Header(1, "Authorization"), "");
  EXPECT_NE(script_.Header(3, "Authorization"), "");
}

TEST_F(ClientTest, AMirrorHasAPathAndALoginOfItsOwn) {
  GiveNodeLogins();
  options_.mirrors["h.example"] = {"a.example/cache", "b.example/api/v2"};
  script_.replies = {http::Reply{503, {}, ""}, Wants("Basic realm=x"), Found()};
  ASSERT_TRUE(Ask("h.example/app:1", {"me", "pass", "", ""}).ok());
  EXPECT_EQ(script_.asked[0].url, "https://a.example/v2/cache/app/manifests/1?ns=h.example");
  EXPECT_EQ(script_.asked[1].url, "https://b.example/api/v2/app/manifests/1?ns=h.example");
  EXPECT_EQ(script_.Header(2, "Authorization"), NodeLoginFor("b.example"));
}

TEST_F(ClientTest, AFallbackMirrorResolvesATagOnlyIfTheRegistryFails) {
  options_.fallback_mirrors["h.example"] = {"m.example"};
  script_.replies = {Found(), Status(Code::kUnavailable, "away"), Found()};
  EXPECT_EQ(Ask("h.example/app")->host, "h.example");
  EXPECT_EQ(Ask("h.example/app")->host, "m.example");
}

TEST_F(ClientTest, FallsBackToTheNodesLoginIfTheCallersIsRefused) {
  GiveNodeLogins();
  const Login expired{"me", "old", "", ""};
  const http::Reply wants = Wants("Basic realm=x");
  script_.replies = {wants, wants, wants, Found(), Found()};
  ASSERT_TRUE(Ask("h.example/app", expired).ok());
  ASSERT_TRUE(Ask("h.example/app", expired).ok());
  EXPECT_EQ(script_.Header(4, "Authorization"), NodeLoginFor("h.example"));
  script_.replies.assign(4, wants);
  EXPECT_EQ(Ask("h.example/other", expired).status().message(),
            "h.example: the login is refused; with this node's login: the login is refused");
  // `docker login` must not succeed with the node's login.
  for (const Login& login : {expired, Login()}) {
    script_.replies.assign(2, wants);
    Status checked;
    client_->Check("h.example", login, [&](const Status& status) { checked = status; });
    EXPECT_EQ(checked.code(), Code::kUnauthenticated);
    EXPECT_NE(script_.Header(script_.asked.size() - 1, "Authorization"), NodeLoginFor("h.example"));
  }
}

TEST_F(ClientTest, FallsBackToAnonymousAccessIfTheNodesLoginIsRefused) {
  GiveNodeLogins();
  const http::Reply wants = Wants(R"(Bearer realm="https://a.example/t")");
  script_.replies = {wants, http::Reply{401, {}, ""}, wants, kToken, Found()};
  EXPECT_TRUE(Ask("h.example/app").ok());
  EXPECT_EQ(script_.Header(3, "Authorization"), "");
}

TEST_F(ClientTest, NoCredentialFollowsARedirectToAnotherServer) {
  GiveNodeLogins();
  options_.client_certificates = {{"h.example", "h.pem"}, {"o.example", "o.pem"}};
  const http::Reply moved = MovedTo("https://o.example/x");
  script_.replies = {MovedTo("https://H.example:443/y"),
                     moved,
                     Wants(R"(Bearer realm="https://o.example/t")"),
                     kToken,
                     moved,
                     Found()};
  ASSERT_TRUE(Ask("h.example/app", {"me", "pass", "", "own"}).ok());
  std::vector<std::string> shown(script_.asked.size());
  for (std::size_t i = 0; i < shown.size(); ++i) {
    shown[i] = script_.asked[i].certificate + script_.Header(i, "Authorization");
  }
  const std::string own = "h.pemBearer own";
  EXPECT_EQ(shown, (std::vector<std::string>{own, own, "", "", own, "Bearer t1"}));

  script_.replies = {Wants(R"(Bearer realm="https://h.example/t")"), moved, kToken, Found()};
  ASSERT_TRUE(Ask("h.example/app", {"", "", "refresh", ""}).ok());
  EXPECT_NE(script_.asked[7].body, "");
  EXPECT_EQ(script_.asked[8].body, "");

  script_.replies = {Wants(R"(Bearer realm="https://h.example/t")"), kToken, Found()};
  ASSERT_TRUE(Ask("stranger.example/app").ok());
  EXPECT_EQ(script_.asked[11].certificate, "");
}

TEST_F(ClientTest, RedirectsHaveLimits) {
  for (const char* url : {"http://h.example/", "ftp://h.example/"}) {
    script_.replies = {MovedTo(url)};
    EXPECT_EQ(Ask("h.example/app").status().code(), Code::kUnavailable);
  }
  script_.replies.assign(11, MovedTo("https://h.example/"));
  EXPECT_EQ(Ask("h.example/app").status().message(), "h.example: it redirects too often");
}

TEST_F(ClientTest, ARefusedHeadIsRepeatedAsGetWhichHasTheReason) {
  script_.replies = {http::Reply{404, {}, ""}, Found(), http::Reply{403, {}, ""},
                     http::Reply{403, {}, R"({"errors":[7,{"message":"no\n\u001bquota"}]})"}};
  EXPECT_TRUE(Ask("h.example/app").ok());
  EXPECT_EQ(Ask("h.example/app").status().message(),
            "h.example: it denies access (it says: \"no ?quota\")");
  EXPECT_EQ(QuotedReason({403, {}, "<html>"}, true) + QuotedReason({403, {}, "a page"}), "");
  EXPECT_LT(QuotedReason({403, {}, std::string(5000, 'x')}, true).size(), 500U);
}

TEST_F(ClientTest, AsksForEachScope) {
  const Challenge two{"bearer", {{"realm", "https://a.example/t"}, {"scope", "aa bb"}}};
  EXPECT_EQ(TokenRequest(two, {}, "app").url, "https://a.example/t?scope=aa&scope=bb");
  EXPECT_NE(TokenRequest(two, {"", "", "r", ""}, "app").body.find("&scope=aa%20bb&"),
            std::string::npos);
}

TEST_F(ClientTest, MapsHttpStatusesToErrorCodes) {
  const auto code = [this](int status) {
    script_.replies.assign(2, http::Reply{status, {}, ""});
    return Ask("h.example/app").status().code();
  };
  EXPECT_EQ(code(403), Code::kPermissionDenied);
  EXPECT_EQ(code(404), Code::kNotFound);
  EXPECT_EQ(code(408), Code::kUnavailable);
  EXPECT_EQ(code(412), Code::kFailedPrecondition);
  EXPECT_EQ(code(429), Code::kResourceExhausted);
  EXPECT_EQ(code(500), Code::kUnavailable);
  script_.replies = {Status(Code::kUnavailable, "connection refused")};
  EXPECT_EQ(Ask("h.example/app").status(),
            Status(Code::kUnavailable, "h.example: connection refused"));
}

TEST_F(ClientTest, ATokenServersRefusalIsNotReportedAsUnavailable) {
  const auto code = [this](int status) {
    script_.replies = {Wants(R"(Bearer realm="https://a.example/t")"),
                       http::Reply{status, {}, "", "", std::chrono::seconds(30)}};
    return Ask("h.example/app", {"", "", "expired", ""}).status().code();
  };
  EXPECT_EQ(code(400), Code::kUnauthenticated);
  EXPECT_EQ(code(404), Code::kFailedPrecondition);
  EXPECT_EQ(code(429), Code::kResourceExhausted);
  EXPECT_EQ(client_->RetryAfter("h.example", {}), std::chrono::seconds(30));
}

}  // namespace
}  // namespace swarm::registry
