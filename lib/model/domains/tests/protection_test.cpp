#include "domains/protection.h"

#include <gmock/gmock.h>

#include <map>
#include <string>

#include "base/strings.h"

namespace swarm::domains {
namespace {

using Rules = std::map<std::string, std::string>;

pb::ServiceSpec SpecWith(const Rules& rules) {
  pb::ServiceSpec spec;
  spec.mutable_annotations()->set_name("web");
  auto& labels = *spec.mutable_annotations()->mutable_labels();
  labels["swarm.domain"] = "shop.test:80";
  for (const auto& [name, value] : rules) labels["swarm.domain." + name] = value;
  return spec;
}

std::string WarningsFor(const Rules& before, const Rules& after) {
  return base::Join(ProtectionWarnings(SpecWith(before), SpecWith(after)), "\n");
}

TEST(ProtectionTest, APrefixCoversItsPathsAndSuffixes) {
  const Protection protection = Protection::FromText("password+allow /admin,/a/b");
  EXPECT_EQ(protection.Text(), "password+allow /admin,/a/b");
  for (const char* path : {"/admin", "/admin/users", "/admin.json", "/a/b.c/d"})
    EXPECT_TRUE(protection.CoversPath(path)) << path;
  for (const char* path : {"", "/administrator", "/a", "/b/admin"})
    EXPECT_FALSE(protection.CoversPath(path)) << path;
  EXPECT_TRUE(Protection::FromText("").IsOpen());
  EXPECT_EQ(ProtectionOf(SpecWith({{"allow", "::1"}, {"protect", "/a, /"}})).Text(), "allow");
}

TEST(ProtectionTest, EachWeakeningIsNamed) {
  using testing::EndsWith;
  const Rules::value_type password = {"password", "staff"};
  const Rules::value_type office = {"allow", "10.1.0.0/16"};
  EXPECT_EQ(
      WarningsFor({password}, {}),
      "service web: https://shop.test no longer asks for a password, and is open to everybody");
  EXPECT_THAT(WarningsFor({password, office}, {password}), EndsWith("checks client addresses"));
  EXPECT_THAT(WarningsFor({office}, {{"allow", "10.1.2.3,10.0.0.0/8,::1"}}),
              EndsWith("from 10.0.0.0/8, ::1"));
  EXPECT_THAT(WarningsFor({password}, {password, {"protect", "/a"}}), EndsWith("except for /a"));
  EXPECT_THAT(WarningsFor({password, {"protect", "/a,/b"}}, {password, {"protect", "/a"}}),
              EndsWith("no longer protects /b"));
  pb::ServiceSpec published;
  EXPECT_THAT(ProtectionWarnings(SpecWith({password}), published), testing::IsEmpty());
  published.mutable_endpoint()->add_ports();
  EXPECT_THAT(ProtectionWarnings(SpecWith({password}), published), testing::SizeIs(1));
}

TEST(ProtectionTest, ALongerPathOfAnotherServiceBypassesTheProtection) {
  const auto bypassed = [](const Rules& outer, const std::string& domain, const Rules& inner) {
    pb::ServiceSpec other = SpecWith(inner);
    (*other.mutable_annotations()->mutable_labels())["swarm.domain"] = domain;
    return base::Join(BypassedUrls(SpecWith(outer), other), " ");
  };
  const Rules::value_type password = {"password", "staff"};
  EXPECT_EQ(bypassed({password}, "shop.test:80/api", {}), "https://shop.test/api");
  EXPECT_EQ(bypassed({password}, "shop.test:80/api", {{"allow", "::1"}}), "https://shop.test/api");
  EXPECT_EQ(bypassed({password, {"protect", "/api/keys,/apiary"}}, "shop.test:80/api", {}),
            "https://shop.test/api/keys");
  EXPECT_EQ(bypassed({password}, "shop.test:80/api", {password}), "");
  EXPECT_EQ(bypassed({password}, "blog.test:80/api", {}), "");
  EXPECT_EQ(bypassed({}, "shop.test:80/api", {}), "");
}

TEST(ProtectionTest, MoreProtectionNeedsNoWarning) {
  EXPECT_EQ(WarningsFor({}, {{"allow", "::1"}, {"protect", "/a"}}), "");
  EXPECT_EQ(WarningsFor({{"allow", "10.0.0.0/8"}, {"protect", "/a/b"}},
                        {{"allow", "10.1.0.0/16"}, {"password", "staff"}, {"protect", "/a"}}),
            "");
}

}  // namespace
}  // namespace swarm::domains
