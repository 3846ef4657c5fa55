// Tests the parsers for image names, logins, challenges and tokens.
#include <gtest/gtest.h>

#include <string>

#include "base/encoding.h"
#include "registry/challenge.h"
#include "registry/login.h"
#include "registry/reference.h"
#include "registry/token.h"

namespace swarm::registry {
namespace {

const std::string kDigest = "sha256:" + std::string(64, 'a');

std::string Parts(const std::string& image) {
  const auto parsed = ParseReference(image);
  if (!parsed.ok()) return "";
  return parsed->registry + " " + parsed->repository + " " + parsed->tag + " " + parsed->digest;
}

TEST(Login, BelongsToOneRegistry) {
  const auto login = [](const std::string& address) {
    return base::EncodeBase64(R"({"username":"u","ServerAddress":")" + address + R"("})");
  };
  const auto serves = [&](const std::string& address, const char* image) {
    return !LoginFor(login(address), image).empty();
  };
  EXPECT_TRUE(serves("https://index.docker.io/v1/", "nginx"));
  EXPECT_TRUE(serves("registry-1.docker.io", "docker.io/team/app:1"));
  EXPECT_TRUE(serves("https://R.test:443/v2/", "r.test/app"));
  EXPECT_TRUE(serves("", "r.test/app"));
  EXPECT_FALSE(serves("r.test", "r.test:5000/app"));
  EXPECT_FALSE(serves("r.test", "r.test.example/app"));
  EXPECT_FALSE(serves("r.test", "team/r.test"));
  EXPECT_FALSE(serves("https://index.docker.io/v1/", "r.test/app"));

  EXPECT_TRUE(LoginFollows(login(""), "r.test/app:1", "r.test/other:2"));
  EXPECT_FALSE(LoginFollows(login(""), "r.test/app", "s.test/app"));
  EXPECT_FALSE(LoginFollows(login(""), "r.test/app", "NO IMAGE"));
  EXPECT_FALSE(LoginFollows(login("r.test"), "s.test/app", "s.test/app:2"));
  EXPECT_TRUE(LoginFollows(login("r.test"), "s.test/app", "r.test/app"));
}

TEST(Reference, HasTheDefaultsOfDocker) {
  EXPECT_EQ(Parts("busybox"), "docker.io library/busybox latest ");
  EXPECT_EQ(Parts("team/app:v2"), "docker.io team/app v2 ");
  EXPECT_EQ(Parts("docker.io/busybox"), "docker.io library/busybox latest ");
  EXPECT_EQ(Parts("registry.example/app"), "registry.example app latest ");
  EXPECT_EQ(Parts("localhost/app:1"), "localhost app 1 ");
  EXPECT_EQ(Parts("[::1]:5000/a/b/c:1.0_x@" + kDigest), "[::1]:5000 a/b/c 1.0_x " + kDigest);
  EXPECT_EQ(Parts("app@" + kDigest), "docker.io library/app  " + kDigest);
}

TEST(Reference, NamesThatAreUnsafeInAUrlAreRefused) {
  for (const std::string& image :
       {std::string(), std::string("App"), std::string("a/../b"), std::string("h.example/a?b"),
        std::string("u@h.example/a"), std::string("h.example/"), std::string("a:b:c/d"),
        std::string("a:.b"), std::string("a b"), "a:" + std::string(200, 'x'),
        std::string("a@sha256:12"), std::string("h.example//a"), std::string("a:%2e")}) {
    EXPECT_EQ(Parts(image), "") << image;
  }
}

// Stored services have the names that released managers accepted, so this grammar must not change.
// Earlier releases had three parsers: in the managers, in the executor docker and in this library.
// The groups below compare the grammar with them.
TEST(Reference, KeepsTheReleasedSpellings) {
  const std::string sha512 = "sha512:" + std::string(128, 'b');
  const std::string longest(255, 'z');
  const std::pair<std::string, std::string> accepted[] = {
      // All three parsers accepted these. The second text is the name and the tag that are pulled.
      {"busybox", "busybox latest"},
      {"busybox:latest", "busybox latest"},
      {"library/busybox", "busybox latest"},
      {"docker.io/library/busybox:1", "busybox 1"},
      {"index.docker.io/team/app", "team/app latest"},
      {"docker.io/library/a/b", "library/a/b latest"},
      {"a__b/c.d-e", "a__b/c.d-e latest"},
      {"a---b", "a---b latest"},
      {"localhost/x", "localhost/x latest"},
      {"host:5000/app", "host:5000/app latest"},
      {"host:5000/a/b:v1.2", "host:5000/a/b v1.2"},
      {"example.com/x_y:_A", "example.com/x_y _A"},
      {"[::1]:5000/x", "[::1]:5000/x latest"},
      {"[fd00::A]/x", "[fd00::A]/x latest"},
      {"app:v2@" + kDigest, "app " + kDigest},
      {"a:" + std::string(128, 't'), "a " + std::string(128, 't')},
      // This library's released parser refused these.
      {"Host/app", "Host/app latest"},
      {"a_b.c/app", "a_b.c/app latest"},
      {"app@" + sha512, "app " + sha512},
      {"app@sha384:" + std::string(96, 'c'), "app sha384:" + std::string(96, 'c')},
      {longest, longest + " latest"}};
  for (const auto& [image, pulled] : accepted) {
    const auto parsed = ParseReference(image);
    ASSERT_TRUE(parsed.ok()) << image;
    EXPECT_EQ(parsed->FamiliarName() + " " + parsed->digest_or_tag(), pulled);
    EXPECT_TRUE(ParseReference(WithDigest(image, kDigest)).ok()) << image;
    EXPECT_FALSE(IsImageId(image)) << image;
  }
  const std::string refused[] = {
      "", "busybox###", "Busybox", "library/Busybox", "a:", "a:-x", "a b", "a//b", "/a", "a/",
      "a..b", "a@sha256:abc", "a@md5:00", "host:port/a", "a:b:c", "[::1/a", "[]/a",
      "a:" + std::string(129, 't'), longest + "z",
      // This library's released parser accepted these, but no service could have them.
      "a___b", "-a", "a-", "a._b", "h..example/a", "-h.example/a", std::string(64, 'a')};
  for (const std::string& image : refused) EXPECT_FALSE(ParseReference(image).ok()) << image;
  // The executor docker pulls neither of these IDs. Managers read the first as a name with a tag.
  EXPECT_TRUE(IsImageId(kDigest) && ParseReference(kDigest).ok());
  EXPECT_TRUE(IsImageId(std::string(64, 'a')));
}

TEST(Reference, IsPinnedAsByDockersClient) {
  EXPECT_EQ(WithDigest("app", kDigest), "app:latest@" + kDigest);
  EXPECT_EQ(WithDigest("host:5000/app", kDigest), "host:5000/app:latest@" + kDigest);
  EXPECT_EQ(WithDigest("app:v1@sha256:old", kDigest), "app:v1@" + kDigest);
  EXPECT_EQ(DigestOf(""),
            "sha256:e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855");
  EXPECT_TRUE(IsDigest(DigestOf("x")));
}

TEST(Logins, AreReadAsDockersClientWritesThem) {
  const auto service = [](const std::string& json) {
    return ParseServiceLogin(base::EncodeBase64(json));
  };
  EXPECT_EQ(*service(R"({"username":"me","password":"pass"})"), (Login{"me", "pass", "", ""}));
  EXPECT_EQ(*service(R"({"identitytoken":"t"})"), (Login{"", "", "t", ""}));
  EXPECT_EQ(*service(R"({"auth":")" + base::EncodeBase64("me:pa:ss") + R"("})"),
            (Login{"me", "pa:ss", "", ""}));
  EXPECT_EQ(*service(R"({"Username":"me","PASSWORD":"pass","IdentityToken":"t"})"),
            (Login{"me", "pass", "t", ""}));
  EXPECT_TRUE(service("{}")->empty());
  EXPECT_FALSE(service(R"({"registrytoken":"t\r\nHost: other"})").ok());
  EXPECT_TRUE(ParseServiceLogin("")->empty());
  // This is base64url without padding.
  EXPECT_EQ(ParseServiceLogin("eyJ1c2VybmFtZSI6Ij8_Pz4-PiJ9")->username,
            std::string(3, '?') + ">>>");
  for (const char* bad : {"!", "AAAAA", "bm8ganNvbg=="}) {
    EXPECT_EQ(ParseServiceLogin(bad).status().code(), Code::kInvalidArgument) << bad;
  }
  EXPECT_FALSE(ParseNameAndPassword("me").ok());
}

TEST(Challenges, AreReadInAllTheirForms) {
  auto all = ParseChallenges(
      R"(Bearer realm="https://a.example/t?x=1,2",service="a \"b\"" , scope=x,Basic realm="r")");
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].scheme, "bearer");
  EXPECT_EQ(all[0].values["realm"], "https://a.example/t?x=1,2");
  EXPECT_EQ(all[0].values["service"], "a \"b\"");
  EXPECT_EQ(all[0].values["scope"], "x");
  EXPECT_EQ(all[1].scheme, "basic");
  for (const char* strange :
       {"", "=", "\"", "=\"", "a=b", ",,,", "Bearer realm=\"x", "\\", "a b c"})
    (void)ParseChallenges(strange);
  EXPECT_LE(ParseChallenges(std::string(10000, 'a') + std::string(1000, ',')).size(), 1U);
}

TEST(Tokens, AreAskedForWhereTheChallengeSays) {
  const Challenge challenge{"bearer", {{"realm", "https://a.example/t"}, {"service", "a b"}}};
  http::Request request = TokenRequest(challenge, {"me", "pass", "", ""}, "team/app");
  EXPECT_EQ(request.method, "GET");
  EXPECT_EQ(request.url,
            "https://a.example/t?scope=repository%3Ateam%2Fapp%3Apull&service=a%20b&account=me");
  ASSERT_EQ(request.headers.size(), 1U);
  EXPECT_EQ(request.headers[0].second, "Basic " + base::EncodeBase64("me:pass"));
  request = TokenRequest(challenge, {"", "", "refresh", ""}, "team/app");
  EXPECT_EQ(request.method, "POST");
  EXPECT_NE(request.body.find("&refresh_token=refresh"), std::string::npos);
  EXPECT_TRUE(TokenRequest(challenge, {}, "team/app").headers.empty());
}

TEST(Tokens, MalformedTokenAnswersAreRefused) {
  const auto read = [](int status, const std::string& body) {
    return ReadToken(http::Reply{status, {}, body});
  };
  EXPECT_EQ(read(200, R"({"access_token":"t","expires_in":300})")->token, "t");
  EXPECT_EQ(read(200, R"({"token":"t","expires_in":-1})")->lifetime, std::chrono::seconds(60));
  EXPECT_EQ(read(401, "{}").status().code(), Code::kUnauthenticated);
  EXPECT_EQ(read(500, "{}").status().code(), Code::kUnavailable);
  for (const char* bad : {"", "[]", "{}", "{\"token\":7}", "{\"token\":\"a\\r\\nB: c\"}"})
    EXPECT_EQ(read(200, bad).status().code(), Code::kUnavailable) << bad;
  EXPECT_FALSE(read(200, R"({"token":"t","expires_in":1e999})").ok());
  EXPECT_FALSE(read(200, std::string(1 << 20, '[')).ok());
  for (const std::string odd : {"18446744073709551615", "null", "\"300\"", "[]"}) {
    EXPECT_EQ(read(200, R"({"token":"t","expires_in":)" + odd + "}")->lifetime,
              std::chrono::seconds(60));
  }
}

TEST(Origins, RefuseUrlsWithALoginOrAnotherScheme) {
  EXPECT_EQ(OriginOf("https://a.example:1/x")->host, "a.example:1");
  EXPECT_FALSE(OriginOf("http://a.example")->tls);
  for (const char* bad : {"", "ftp://a", "https://", "http://good@evil.example/", "file:///etc"})
    EXPECT_FALSE(OriginOf(bad).ok()) << bad;
}

}  // namespace
}  // namespace swarm::registry
