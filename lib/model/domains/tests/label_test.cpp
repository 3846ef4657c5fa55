#include "domains/label.h"

#include <gmock/gmock.h>

#include <string>
#include <utility>

namespace swarm::domains {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

TEST(DomainLabelTest, RoutesAreNormalisedAndDeduplicated) {
  const auto routes = Parse(
      "Shop.Example.com.:8000, https://shop.example.com:9000/Api/\nlocalhost/a/b:1,"
      "shop.example.com:8000/");
  ASSERT_TRUE(routes.ok()) << routes.status();
  EXPECT_THAT(*routes,
              ElementsAre(Route{"shop.example.com", "", 8000},
                          Route{"shop.example.com", "/Api", 9000}, Route{"localhost", "/a/b", 1}));
  EXPECT_EQ(UrlOf(routes->at(1)), "https://shop.example.com/Api");
  EXPECT_TRUE(Parse(" ")->empty());
}

TEST(DomainLabelTest, ARefusalSaysWhatIsWrong) {
  for (const auto& [value, why] : {std::pair("a.example", "has no port"),
                                   {"a.example:0", "no valid port"},
                                   {"a.example:65536", "no valid port"},
                                   {"a.example:80:81", "no valid port"},
                                   {"a.example:/api", "no valid port"},
                                   {"http://a.example:80", "names a protocol"},
                                   {"*.example:80", "wildcard"},
                                   {"b\xc3\xbc.example:80", "xn--"},
                                   {"10.0.0.1:80", "no valid domain"},
                                   {":80", "no valid domain"},
                                   {"fix_login.example:80", "has an underscore"},
                                   {"a..example:80", "no valid domain"},
                                   {"-a.example:80", "no valid domain"},
                                   {"a.example:80/../x", "no valid path"},
                                   {"a.example:80//x", "no valid path"},
                                   {"a.example:80/%[src]", "no valid path"},
                                   {"a.example:80,a.example:81", "a second port"}}) {
    EXPECT_THAT(Parse(value).status().message(), HasSubstr(why)) << value;
  }
}

TEST(DomainLabelTest, HasLimits) {
  std::string many;
  for (std::size_t i = 0; i < kMostRoutes; ++i) many += "a" + std::to_string(i) + ".example:80,";
  EXPECT_TRUE(Parse(many).ok());
  EXPECT_THAT(Parse(many + "b.example:80").status().message(), HasSubstr("more than 100"));
  EXPECT_FALSE(Parse(std::string(64, 'a') + ".example:80").ok());
  EXPECT_FALSE(Parse("a.example:80/" + std::string(200, 'a')).ok());
}

TEST(DomainLabelTest, TheServiceLabelOverridesTheContainerLabelEvenIfInvalid) {
  pb::ServiceSpec spec;
  (*spec.mutable_task()->mutable_container()->mutable_labels())["swarm.domain"] = "a.example:80";
  EXPECT_THAT(RoutesOf(spec), ElementsAre(Route{"a.example", "", 80}));
  std::string& own = (*spec.mutable_annotations()->mutable_labels())["swarm.domain"];
  own = "b.example:80,wrong";
  EXPECT_TRUE(RoutesOf(spec).empty());
  own = "b.example:80";
  EXPECT_THAT(RoutesOf(spec), ElementsAre(Route{"b.example", "", 80}));
  spec.mutable_replicated_job();
  EXPECT_TRUE(RoutesOf(spec).empty());
}

}  // namespace
}  // namespace swarm::domains
