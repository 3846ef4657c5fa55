#include "request.h"

#include <gtest/gtest.h>

#include "filters.h"
#include "responses.h"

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

}  // namespace
}  // namespace swarm::dockerapi
