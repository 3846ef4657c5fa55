// Odd requests, odd answers of engines, and streams that lose events, through the real routes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include "api_rig.h"
#include "base/json.h"

namespace swarm::dockerapi::test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class RoutesTest : public testing::Test {
 protected:
  nlohmann::json List(const std::string& target) {
    const Response response = rig_.Ask("GET " + target);
    EXPECT_EQ(response.status, 200) << target << response.body;
    return base::ParseJson(response.body);
  }

  ApiRig rig_;
};

TEST_F(RoutesTest, OddBodiesAreRefused) {
  for (const auto& [line, body] : std::vector<std::pair<std::string, std::string>>{
           {"POST /services/create", R"({"Mode":{"Replicated":{"Replicas":1e999}}})"},
           {"POST /services/create", R"({"UpdateConfig":{"MaxFailureRatio":1e300}})"},
           {"POST /swarm/init", R"({"Spec":[]})"},
           {"POST /auth", R"({"a":)" + std::string(100, '[') + std::string(100, ']') + "}"}}) {
    EXPECT_EQ(rig_.Ask(line, body).status, 400) << body;
  }
}

TEST_F(RoutesTest, OddEntriesOfAnEngineAreSkipped) {
  for (const std::string list : {"/images/json", "/containers/json"}) {
    rig_.SetAnswer(
        "GET " + list,
        R"([{"Id":"a","Created":null},7,{"Id":"b","Created":"x"},{"Id":"c","Created":1}])");
    const auto all = List(list);
    ASSERT_EQ(all.size(), 3U) << all;
    EXPECT_EQ(all[0]["Id"], "c");
    EXPECT_EQ(all[2]["Created"], 0);
  }
  rig_.SetAnswer("GET /events", R"({"Actor":"x","timeNano":-5}{"Actor":{"Attributes":1}})");
  const Response events = rig_.Ask("GET /events?until=1");
  EXPECT_THAT(events.body, AllOf(HasSubstr(R"("node.name":"db7")"), Not(HasSubstr("events-lost"))));
  EXPECT_TRUE(events.ended_cleanly());
}

TEST_F(RoutesTest, TheOnlyEngineIsNamedIfItAnswersNonsenseOrNothing) {
  for (const char* answer : {"<html>", "[1]", "HTTP"}) {
    for (const char* call :
         {"GET /images/json", "GET /containers/json", "POST /containers/prune", "GET /system/df"}) {
      rig_.SetEngines(2);
      rig_.SetAnswer(call, answer);
      EXPECT_EQ(rig_.Ask(call).status, 200) << "the other engine answers " << call;
      rig_.SetEngines(1);
      const Response alone = rig_.Ask(call);
      EXPECT_EQ(alone.status, 503) << call << " " << answer;
      EXPECT_THAT(alone.body, HasSubstr(rig_.EngineAddress()));
    }
  }
  rig_.SetAnswer("GET /containers/web/json", "{}");
  EXPECT_THAT(rig_.Ask("DELETE /containers/web").body, HasSubstr("not that of a Docker Engine"));
  rig_.SetAnswer("GET /volumes", "5");
  const auto volumes = List("/volumes");
  EXPECT_EQ(volumes["Volumes"].size(), 1U) << "only the cluster volume is listed";
  EXPECT_THAT(base::WriteJson(volumes["Warnings"]), HasSubstr(rig_.EngineAddress()));
}

TEST_F(RoutesTest, InspectKeepsTheFieldOrderAndAddsTheEnginesAddress) {
  for (const std::string query : {"", "?size=1"}) {
    const std::string text = rig_.Ask("GET /containers/web/json" + query).body;
    EXPECT_LT(text.find(R"("Id")"), text.find(R"("HostConfig")"));
    auto about = base::ParseJson(text);
    ASSERT_TRUE(about.is_object()) << text;
    EXPECT_EQ(about["Node"]["Name"], "db7");
    EXPECT_EQ(about["NetworkSettings"]["Ports"]["80/tcp"][0]["HostIp"], "127.0.0.1");
    EXPECT_EQ(about["HostConfig"]["PortBindings"]["80/tcp"][0]["HostIp"], "0.0.0.0");
  }
}

TEST_F(RoutesTest, BlankFiltersAreRefused) {
  for (const std::string line : {"GET /services", "GET /tasks", "GET /containers/json",
                                 "POST /containers/prune", "POST /networks/prune", "GET /events"}) {
    for (const char* filters : {R"({"label":[""]})", R"({"name":{"web":true," ":true}})"}) {
      const Response response = rig_.Ask(line + "?filters=" + filters);
      EXPECT_EQ(response.status, 400) << line << filters;
      EXPECT_THAT(response.body, HasSubstr("its value is empty"));
    }
  }
  EXPECT_EQ(rig_.Ask(R"(POST /networks/prune?filters={"label":{"a":false}})").status, 400);
  EXPECT_EQ(rig_.Ask("POST /services/create", R"({"Networks":[{"Target":""}]})").status, 400);
  // Clients send these for no filter.
  for (const std::string none : {"", "{}", R"({"label":[]})"}) {
    EXPECT_EQ(List("/services?filters=" + none).size(), 1U) << none;
  }
}

TEST_F(RoutesTest, ALabelWithAnEmptyValueFitsNoOtherValue) {
  rig_.SetEngines(0);
  for (const std::string kind : {"/services", "/tasks", "/secrets", "/configs", "/networks"}) {
    EXPECT_EQ(List(kind + R"(?filters={"label":["stack"]})").size(), 1U) << kind;
    EXPECT_EQ(List(kind + R"(?filters={"label":["stack=shop"]})").size(), 1U) << kind;
    EXPECT_EQ(List(kind + R"(?filters={"label":["stack="]})").size(), 0U) << kind;
  }
  EXPECT_EQ(List(R"(/nodes?filters={"node.label":["stack="]})").size(), 0U);
  EXPECT_EQ(List(R"(/volumes?filters={"label":["stack="]})")["Volumes"].size(), 0U);
}

TEST_F(RoutesTest, EventsThatTheClusterDropsBreakTheStream) {
  for (const std::size_t engines : {0U, 2U}) {
    rig_.SetEngines(engines);
    rig_.SetEndOfEvents({Code::kResourceExhausted, "the client reads too slowly"});
    const Response events = rig_.Ask("GET /events");
    EXPECT_THAT(events.body, AllOf(HasSubstr(R"("Action":"create")"), HasSubstr("events-lost"),
                                   HasSubstr("too slowly")));
    EXPECT_FALSE(events.ended_cleanly());
  }
}

TEST_F(RoutesTest, EventsThatAnEngineLosesAreReported) {
  rig_.Ask("GET /info");  // so that the engines have names
  rig_.SetAnswer("GET /events", R"({"id":"first"}nonsense{"id":"second"})");
  EXPECT_THAT(rig_.Ask("GET /events?until=1").body,
              AllOf(HasSubstr("first"), HasSubstr("events-lost"), HasSubstr(R"("name":"db7")")));
  rig_.SetAnswer("GET /events", R"({"id":")" + std::string(9 << 20, 'x') + R"("})");
  const Response too_much = rig_.Ask("GET /events?until=1");
  EXPECT_THAT(too_much.body, HasSubstr("more than 8 MiB"));
  EXPECT_FALSE(too_much.ended_cleanly());
}

TEST_F(RoutesTest, AHangingRegistryDoesNotBlockOtherRequests) {
  rig_.SilenceRegistries();
  std::vector<int> waiting;
  for (int i = 0; i < 25; ++i) {
    const std::string image = "registry.invalid/app" + std::to_string(i);
    const std::string spec = R"({"TaskTemplate":{"ContainerSpec":{"Image":")" + image + R"("}}})";
    waiting.push_back(rig_.Send("POST /v1.29/services/create", spec));
    waiting.push_back(rig_.Send("POST /v1.29/services/web/update?version=1", spec));
    waiting.push_back(rig_.Send("GET /distribution/" + image + "/json"));
    waiting.push_back(rig_.Send("POST /auth", R"({"username":"a","password":"b"})"));
  }
  rig_.AwaitRegistryRequests(waiting.size());
  EXPECT_EQ(rig_.Ask("GET /_ping").body, "OK");
  EXPECT_EQ(rig_.Ask("POST /services/create", R"({"Name":"other"})").status, 201);
  for (const int fd : waiting) close(fd);
}

}  // namespace
}  // namespace swarm::dockerapi::test
