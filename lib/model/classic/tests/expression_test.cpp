#include "classic/expression.h"

#include <gtest/gtest.h>

#include "classic/wishes.h"

namespace swarm::classic {
namespace {

std::string ErrorOf(std::string_view text) {
  const auto parsed = ParseExpression(text);
  return parsed.ok() ? "" : parsed.status().message();
}

// The expected behaviour is that of the classic Docker Swarm.
TEST(ExpressionTest, RefusesWhatCannotBeRead) {
  EXPECT_EQ(ErrorOf("image=nginx"), "One of operator ==, != is expected: image=nginx");
  EXPECT_EQ(ErrorOf("image=!nginx"), "One of operator ==, != is expected: image=!nginx");
  EXPECT_EQ(ErrorOf("1node==a"), "Key '1node' is invalid: 1node==a");
  EXPECT_EQ(ErrorOf("node ==a"), "Key 'node ' is invalid: node ==a");
  EXPECT_EQ(ErrorOf("no*de==a"), "Key 'no*de' is invalid: no*de==a");
  EXPECT_EQ(ErrorOf("no$de==a"), "Key 'no$de' is invalid: no$de==a");
  EXPECT_EQ(ErrorOf("n==a"), "Key 'n' is invalid: n==a");
  EXPECT_EQ(ErrorOf("node=="), "Value '' is invalid: node==");
  EXPECT_EQ(ErrorOf("node==~"), "Value '' is invalid: node==~");
  EXPECT_EQ(ErrorOf("node==a,b"), "Value 'a,b' is invalid: node==a,b");
  EXPECT_TRUE(ErrorOf("node==/(a/").starts_with("Value '/(a/' is invalid: node==/(a/: "));
  EXPECT_NE(ErrorOf("node==" + std::string(2'000, 'a')), "");
}

// The expected behaviour is that of the classic Docker Swarm.
TEST(ExpressionTest, Accepts) {
  for (const char* text : {"node==node1", "NODE==Node1", "_n.o-d_e==a.b", "node==node*",
                           "node== a b ", "node==/(?i)^[a-b]+c*(n|b)$/", "node!=~/node1/",
                           "image==~image-1:tag3", "image==nginx@sha256:0123", "node==/"}) {
    EXPECT_EQ(ErrorOf(text), "") << text;
  }
}

TEST(ExpressionTest, ParsesKeyOperatorPreferenceAndValue) {
  const auto parsed = ParseExpression("zone!=~eu");
  ASSERT_TRUE(parsed.ok());
  EXPECT_EQ(parsed->key, "zone");
  EXPECT_FALSE(parsed->equal);
  EXPECT_TRUE(parsed->wish);
  EXPECT_TRUE(parsed->value.Matches("eu"));
}

TEST(ExpressionTest, ValuesArePatterns) {
  struct Case {
    const char* pattern;
    const char* text;
    bool matches;
  };
  for (const Case& c : {
           Case{"web", "web", true},
           Case{"web", "web1", false},
           Case{"web", "Web", false},
           Case{"web*", "web1", true},
           Case{"web*", "my-web", false},
           Case{"*web*", "my-web-1", true},
           Case{"we*b", "we\nb", true},
           Case{"w.b*", "web", false},
           Case{"w+*", "ww", false},
           Case{"/web/", "my-web-1", true},
           Case{"/^web[0-9]$/", "web1", true},
           Case{"/^web[0-9]$/", "web10", false},
           Case{"/(?i)WEB/", "web", true},
           Case{"/", "/", true},
           Case{"//", "anything", true},
       }) {
    const auto pattern = Pattern::Parse(c.pattern);
    ASSERT_TRUE(pattern.ok()) << c.pattern;
    EXPECT_EQ(pattern->Matches(c.text), c.matches) << c.pattern << " " << c.text;
  }
}

TEST(ExpressionTest, ARegularExpressionThatGrowsTooLargeIsRefused) {
  EXPECT_FALSE(Pattern::Parse("/((a{1,99}){1,99}){1,99}/").ok());
}

class WishesTest : public testing::Test {
 protected:
  void Label(const std::string& key, const std::string& value) {
    (*service_.mutable_labels())["com.docker.swarm." + key] = value;
  }
  std::string Error() {
    const auto wishes = WishesOf(service_, container_);
    return wishes.ok() ? "" : wishes.status().message();
  }

  pb::Annotations service_;
  pb::ContainerSpec container_;
};

TEST_F(WishesTest, ComeFromLabelsAndTheEnvironment) {
  Label("affinities", R"(["image==nginx*","container!=db"])");
  Label("constraints", R"(["disk==ssd"])");
  (*container_.mutable_labels())["com.docker.swarm.whitelists"] = R"(["node==n1|n2"])";
  for (const char* entry :
       {"affinity:zone==~eu", "PATH=/bin", "constraint:node!=n3", "A=affinity:"})
    container_.add_env(entry);
  const auto wishes = WishesOf(service_, container_);
  ASSERT_TRUE(wishes.ok()) << wishes.status();
  ASSERT_EQ(wishes->affinities.size(), 3U);
  EXPECT_EQ(wishes->affinities[2].text, "zone==~eu");
  ASSERT_EQ(wishes->constraints.size(), 2U);
  EXPECT_EQ(wishes->constraints[1].text, "node!=n3");
  EXPECT_EQ(wishes->whitelists, (std::vector<std::vector<std::string>>{{"n1", "n2"}}));
}

TEST_F(WishesTest, InvalidOrTooManyExpressionsAreErrors) {
  for (const char* text : {"", "image==nginx", "[1]", "{}", "[\"image==nginx\""}) {
    Label("affinities", text);
    EXPECT_EQ(Error(),
              "label com.docker.swarm.affinities must be a JSON list of expressions, such as "
              "[\"image==nginx*\"]")
        << text;
  }
  Label("affinities", R"(["image"])");
  EXPECT_EQ(Error(), "One of operator ==, != is expected: image");
  Label("affinities", "[]");
  EXPECT_EQ(Error(), "");
  for (int i = 0; i < 101; ++i) container_.add_env("affinity:container!=c" + std::to_string(i));
  EXPECT_EQ(Error(), "there may be at most 100 affinities, constraints and whitelists");
}

TEST(CheckWishesTest, RefusesInvalidExpressionsUnlessAlreadyStored) {
  pb::ServiceSpec stored;
  EXPECT_TRUE(CheckWishes(stored, nullptr).ok());
  stored.mutable_task()->mutable_container()->add_env("affinity:image=nginx");
  const Status refused = CheckWishes(stored, nullptr);
  EXPECT_EQ(refused.code(), Code::kInvalidArgument);
  EXPECT_EQ(refused.message(), "One of operator ==, != is expected: image=nginx");
  // The service was stored before the plugin was loaded, and is only scaled.
  pb::ServiceSpec scaled = stored;
  scaled.mutable_replicated()->set_replicas(3);
  EXPECT_TRUE(CheckWishes(scaled, &stored).ok());
  *scaled.mutable_task()->mutable_container()->mutable_env(0) = "affinity:image=redis";
  EXPECT_FALSE(CheckWishes(scaled, &stored).ok());
}

}  // namespace
}  // namespace swarm::classic
