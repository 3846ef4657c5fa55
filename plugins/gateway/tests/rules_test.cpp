// Tests the `swarm.domain.*` labels, and the parsing of the proxy's log.
#include <gmock/gmock.h>

#include <random>

#include "request_log.h"
#include "rule_labels.h"

namespace swarm::gateway {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

Result<RuleLabels> ReadRule(const std::string& name, const std::string& value, bool strict = true) {
  pb::ServiceSpec spec;
  auto& labels = *spec.mutable_annotations()->mutable_labels();
  labels["swarm.domain"] = "shop.test:80,www.shop.test:80";
  labels["swarm.domain." + name] = value;
  return ReadRuleLabels(spec, strict);
}

std::string Mutated(std::string text, std::mt19937& random) {
  const std::size_t at = random() % text.size();
  return text.replace(at, random() % 3, random() % 3, static_cast<char>(random()));
}

TEST(RuleLabelsTest, EachInvalidLabelGetsAHint) {
  for (const auto& [name, value, hint] :
       {std::tuple{"password", "users", "one of the service's `secrets`"},
        {"allow", "10.0.0.0/33", "10.0.0.0/8"},
        {"allow", ",", "list 1 to 200"},
        {"protect", "/admin", "add swarm.domain.password"},
        {"redirect", "www", "FROM=TO"},
        {"redirect", "old.test=shop.test", "add old.test:80 to swarm.domain"},
        {"redirect", "shop.test=shop.test/en", "not redirected itself"},
        {"strip-prefix", "true", "name the prefix"},
        {"rate-limit", "0/s", "20/s"},
        {"header.a b", "c", "letters, digits"},
        {"header.Content-Length", "0", "leave it out"},
        {"header.a", "b\nc", "one line"},
        {"pasword", "users", "pasword"}})
    EXPECT_THAT(ReadRule(name, value).status().message(), HasSubstr(hint));
  EXPECT_TRUE(ReadRule("note", "of an earlier release", false).ok());
}

TEST(RuleLabelsTest, TheServicesLabelPrecedesThatOfItsContainers) {
  pb::ServiceSpec spec;
  auto& own = *spec.mutable_annotations()->mutable_labels();
  auto& inner = *spec.mutable_task()->mutable_container()->mutable_labels();
  own["swarm.domain"] = "";
  EXPECT_TRUE(ReadRuleLabels(spec, true).ok());
  inner["swarm.domain.rate-limit"] = "5/s";
  EXPECT_THAT(ReadRuleLabels(spec, false).status().message(), HasSubstr("need the label"));
  own["swarm.domain"] = "shop.test:80";
  EXPECT_EQ(ReadRuleLabels(spec, true)->common.rate_limit(), 5U);
  own["swarm.domain.rate-limit"] = "7/s";
  EXPECT_EQ(ReadRuleLabels(spec, true)->common.rate_limit(), 7U);
}

TEST(RuleLabelsTest, AValueIsRefusedOrAddsNoSeparatorToHaproxysMap) {
  std::mt19937 random(1);
  for (int i = 0; i < 1000; ++i) {
    for (const auto& [name, value] : {std::pair{"allow", "10.1.0.0/17, ::1"},
                                      {"redirect", "www.shop.test/a=https://shop.test/b"},
                                      {"rate-limit", "20/s"},
                                      {"header.x-a", "b; %[src] 'c'"}}) {
      const auto labels =
          ReadRule(i % 4 == 0 ? Mutated(name, random) : name, Mutated(value, random));
      if (!labels.ok()) continue;
      WantedSites wanted;
      api::RouteRules& rules = *wanted.by_host["shop.test"].add_routes()->mutable_rules();
      rules = labels->common;
      for (const auto& redirect : labels->redirects) rules.set_redirect(redirect.target);
      for (const auto& [key, entry] : EntriesOf(wanted))
        ASSERT_EQ((key + entry).find_first_of(" \t\r\n;\\"), std::string::npos) << key << entry;
    }
  }
}

constexpr const char* kLogLines =
    "1 200 -- 3 70 192.0.2.1 web GET shop.test /a\n"
    "192.0.2.1:5 [02/Jan/2030:03:04:05.678] sites/2: SSL handshake failure\n"
    "2 503 SC 0 90 192.0.2.1 blog GET a.blog.test /b?c\n";

TEST(RequestLogTest, AQueryReturnsOnlyMatchingRequests) {
  const auto paths = [](const auto& change) {
    api::RequestQuery query;
    query.mutable_request()->set_limit(9);
    change(query);
    const api::ListRequestsResponse answer = AnswerQuery(query, kLogLines);
    std::string out;
    for (const api::LoggedRequest& request : answer.requests()) out += request.path();
    return out;
  };
  EXPECT_EQ(paths([](auto&) {}), "/b/a");
  EXPECT_EQ(paths([](auto& query) { query.set_after(1); }), "/b");
  EXPECT_EQ(paths([](auto& query) { query.set_restricted(true); }), "");
  EXPECT_EQ(paths([](auto& query) { query.mutable_request()->set_limit(1); }), "/b");
  EXPECT_EQ(paths([](auto& query) { query.mutable_request()->set_host("*.blog.test"); }), "/b");
}

TEST(RequestLogTest, ACorruptLineStillGivesAValidResponse) {
  std::mt19937 random(1);
  api::RequestQuery query;
  query.mutable_request()->set_limit(9);
  for (int i = 0; i < 3000; ++i) {
    const std::string lines = Mutated(kLogLines, random);
    ASSERT_TRUE(
        api::ListRequestsResponse().ParseFromString(AnswerQuery(query, lines).SerializeAsString()))
        << lines;
  }
}

TEST(FailingHostsTest, MostRequestsMustFailForAMinute) {
  FailingHosts hosts;
  SteadyTime now;
  for (int i = 0; i <= 12; ++i, now += 5s) {
    EXPECT_THAT(hosts.List(now), IsEmpty());
    hosts.Add("down.test", {10, 9}, now);
    hosts.Add("busy.test", {1000, 100}, now);
  }
  EXPECT_THAT(hosts.List(now), ElementsAre("down.test"));
  for (int i = 0; i < 3; ++i) hosts.Add("down.test", {10, 0}, now);
  EXPECT_THAT(hosts.List(now), IsEmpty());
}

TEST(FailingHostsTest, OneGoodRequestAfterHalfAMinuteIsARecovery) {
  FailingHosts hosts;
  SteadyTime now;
  for (int i = 0; i <= 12; ++i, now += 5s) hosts.Add("down.test", {100, 100}, now);
  hosts.Add("down.test", {1, 0}, now);
  EXPECT_THAT(hosts.List(now), ElementsAre("down.test"));
  hosts.Add("down.test", {1, 0}, now + 30s);
  EXPECT_THAT(hosts.List(now + 30s), IsEmpty());
}

TEST(RequestLogTest, ABrokenPathIsNotBlamedOnTheApplication) {
  api::RequestQuery query;
  query.mutable_request()->set_limit(10);
  const auto failure_at = [&query](const std::string& start, const std::string& service) {
    const std::deque<BrokenPaths> broken = {
        {WallTime(std::chrono::seconds(5)), WallTime(std::chrono::seconds(9)), false, {"web"}}};
    const std::string line = start + " 1 98 192.0.2.7 " + service + " GET shop.test /\n";
    return AnswerQuery(query, line, broken).requests(0).failure();
  };
  EXPECT_THAT(failure_at("7000000 503 sC", "web"),
              testing::StartsWith("this node could not reach"));
  EXPECT_THAT(failure_at("7000000 503 SC", "other"), testing::ContainsRegex("^no task.*meanwhile"));
  EXPECT_THAT(failure_at("7000000 500 --", "web"),
              testing::ContainsRegex("^the application.*meanwhile"));
  EXPECT_THAT(failure_at("10000000 503 SC", "web"), testing::EndsWith("cannot reach them"));
  EXPECT_EQ(failure_at("7000000 200 --", "web"), "");
}

}  // namespace
}  // namespace swarm::gateway
