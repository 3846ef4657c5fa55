#include "base/json.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace swarm::base {
namespace {

using ::testing::HasSubstr;

std::string Nested(std::size_t depth) { return std::string(depth, '[') + std::string(depth, ']'); }

std::string ErrorOf(const std::string& text) {
  std::string error;
  EXPECT_TRUE(ParseJson(text, &error).is_discarded());
  return error;
}

TEST(JsonTextTest, WritesWhatItRead) {
  const std::string text = R"({"a":[1,-2.5,null,true],"b":"\"é\n"})";
  EXPECT_EQ(WriteJson(ParseJson(text)), text);
  EXPECT_EQ(WriteJson(ParseJson("[1]"), 2), "[\n  1\n]");
}

TEST(JsonTextTest, SaysWhyATextIsRefused) {
  EXPECT_THAT(ErrorOf("{\n\"a\" 1}"), ::testing::StartsWith("parse error at line 2"));
  // nlohmann::json changed the wording of this error in its version 3.11.3.
  EXPECT_THAT(ErrorOf(""), testing::ContainsRegex("unexpected end of input|an empty input"));
  EXPECT_THAT(ErrorOf("[1e999]"), HasSubstr("number overflow"));
  EXPECT_LE(ErrorOf('"' + std::string(100000, 'x')).size(), 300U);
}

TEST(JsonTextTest, RefusesTextBeyondTheDepthLimit) {
  EXPECT_TRUE(ParseJson(Nested(kMaxJsonDepth)).is_array());
  EXPECT_EQ(ErrorOf(Nested(kMaxJsonDepth + 1)), "it is nested deeper than 64 levels");
  EXPECT_EQ(ErrorOf(Nested(1000000)), "it is nested deeper than 64 levels");
}

TEST(JsonTextTest, RefusesTextWithTooManyValues) {
  std::string text = "[0";
  for (int i = 0; i < 4'000'000; ++i) text += ",0";
  EXPECT_EQ(ErrorOf(text + "]"), "it has more than 4000000 values");
}

TEST(JsonTextTest, BracketsInStringsDoNotCountAsNesting) {
  EXPECT_TRUE(ParseJson(R"(["\")" + std::string(100, '[') + R"("])").is_array());
  EXPECT_THAT(ErrorOf(R"(["\\",)" + Nested(100) + "]"), HasSubstr("nested deeper"));
}

TEST(JsonTextTest, RepairsInvalidUtf8) { EXPECT_EQ(WriteJson("a\xff"), "\"a\xef\xbf\xbd\""); }

}  // namespace
}  // namespace swarm::base
