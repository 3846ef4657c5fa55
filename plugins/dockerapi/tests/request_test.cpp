#include "request.h"

#include <gtest/gtest.h>

#include "filters.h"
#include "responses.h"
#include "tasks/missed_starts.h"

namespace swarm::dockerapi {
namespace {

TEST(RequestTest, ATargetHasVersionPathAndQuery) {
  Request request;
  ASSERT_TRUE(http::ReadTarget(
      "/v1.43/services/a%20b/logs?tail=5&follow=1&x=a+b%2Bc&&details&off=False", &request));
  StripApiVersion(&request);
  EXPECT_EQ(ApiVersion(request), 43);
  EXPECT_EQ(request.path, "/services/a b/logs");
  EXPECT_EQ(request.Query("tail"), "5");
  EXPECT_EQ(request.Query("x"), "a b+c");
  EXPECT_TRUE(QueryFlag(request, "follow"));
  EXPECT_FALSE(QueryFlag(request, "details"));
  EXPECT_FALSE(QueryFlag(request, "other"));
  EXPECT_FALSE(QueryFlag(request, "off"));

  Request plain;
  ASSERT_TRUE(http::ReadTarget("/v1.x/info", &plain));
  StripApiVersion(&plain);
  EXPECT_EQ(ApiVersion(plain), kApiVersion);
  EXPECT_EQ(plain.path, "/v1.x/info");
  for (const char* wrong : {"", "info", "/a%2", "/a%zz", "/a?b=%"}) {
    Request other;
    EXPECT_FALSE(http::ReadTarget(wrong, &other)) << wrong;
  }
}

TEST(RequestTest, ErrorResponsesHaveDockersFormat) {
  const Response answer = ErrorResponse({Code::kNotFound, "service \"x\" not found"});
  EXPECT_EQ(answer.status, 404);
  EXPECT_EQ(answer.type, "application/json") << "a charset would make clients print raw JSON";
  EXPECT_EQ(answer.body, "{\"message\":\"service \\\"x\\\" not found\"}\n");
  EXPECT_EQ(ErrorResponse({Code::kUnknown, "the name is taken", Cause::kNameConflict}).status, 409);
}

TEST(FiltersTest, ReadsBothObjectsAndListsOfValues) {
  for (const char* json :
       {R"({"label":{"a=b":true,"c":true,"off":false}})", R"({"label":["a=b","c"]})"}) {
    const auto filters = Filters::Read(json, {"label"});
    ASSERT_TRUE(filters.ok()) << filters.status();
    EXPECT_EQ(filters->Of("label"), (std::set<std::string>{"a=b", "c"}));
    std::map<std::string, std::string> labels;
    ReadLabels(filters->Of("label"), &labels);
    EXPECT_EQ(labels, (std::map<std::string, std::string>{{"a", "b"}, {"c", ""}}));
    EXPECT_TRUE(filters->Fits("other", "anything"));
  }
  EXPECT_EQ(Filters::Read(R"({"color":["red"]})", {"label"}).status(),
            Status(Code::kInvalidArgument, "invalid filter 'color'"));
  for (const char* wrong : {"x", "[]", R"({"label":1})", R"({"label":[1]})"}) {
    EXPECT_FALSE(Filters::Read(wrong, {"label"}).ok()) << wrong;
  }
}

TEST(RequestTest, ASubscriptionBeginsWithTheSameClientsList) {
  MissedStarts missed;
  const auto since = [&missed](const std::string& client, const std::string& target, int second) {
    Request request;
    EXPECT_TRUE(http::ReadTarget(target, &request));
    request.headers = {{"user-agent", client}};
    missed.Apply(&request, WallTime(std::chrono::seconds(second)));
    return std::string(request.Query("since"));
  };
  const std::string events = "/events?filters=%7B%22type%22:%5B%22container%22%5D%7D";
  for (const char* client : {"proxy", "Docker-Client/29"})
    EXPECT_EQ(since(client, "/containers/json", 100), "");
  EXPECT_EQ(since("proxy", "/containers/json", 101), "");
  EXPECT_EQ(since("proxy", events, 102), "100");
  EXPECT_EQ(since("notifier", events, 102), "");
  EXPECT_EQ(since("Docker-Client/29", events, 102), "");
  EXPECT_EQ(since("proxy", "/events", 102), "");
  EXPECT_EQ(since("proxy", events + "&since=5", 102), "5");
  EXPECT_EQ(since("proxy", events, 112), "");
}

}  // namespace
}  // namespace swarm::dockerapi
