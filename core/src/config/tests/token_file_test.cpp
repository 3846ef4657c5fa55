#include "config/token_file.h"

#include <gmock/gmock.h>

#include <random>

namespace swarm::config {
namespace {

Result<std::vector<std::string>> JoinTokensIn(std::string_view bytes) {
  return FindTokens(bytes, "/t", "SWMTKN-");
}

TEST(TokenFileTest, FindsTheTokenInAnyEncodingOrSurroundingText) {
  std::string little = "\xFF\xFE";
  std::string big = "\xFE\xFF";
  for (const char c : std::string_view("SWMTKN-1-a\r\n")) {
    little += {c, '\0'};
    big += {'\0', c};
  }
  const std::vector<std::string> files = {
      "SWMTKN-1-a",
      "SWMTKN-1-a\r\n",
      "\xEF\xBB\xBFSWMTKN-1-a\n",
      "\r\n\n \tSWMTKN-1-a \r\r",
      "\"SWMTKN-1-a\" \r\n",
      "\u00A0\u201CSWMTKN-1-a\u201D\u200B",
      "# for workers\nswarmctl join 10.0.0.1:4242 SWMTKN-1-a\ndocker swarm join --token SWMTKN-1-a",
      little,
      big};
  for (const std::string& file : files) {
    const auto tokens = JoinTokensIn(file);
    ASSERT_TRUE(tokens.ok()) << tokens.status();
    EXPECT_THAT(*tokens, testing::ElementsAre("SWMTKN-1-a")) << file;
  }
}

TEST(TokenFileTest, ReturnsAllTokensOrElseTheFirstWord) {
  EXPECT_THAT(*JoinTokensIn("SWMTKN-1-b SWMTKN-1-a"),
              testing::ElementsAre("SWMTKN-1-b", "SWMTKN-1-a"));
  EXPECT_THAT(*JoinTokensIn(" other-form \n"), testing::ElementsAre("other-form"));
}

TEST(TokenFileTest, ErrorsNameTheEmptyLargeOrBinaryFile) {
  EXPECT_EQ(JoinTokensIn("\xEF\xBB\xBF \r\n").status().message(),
            "/t is empty; it must hold SWMTKN-...");
  EXPECT_EQ(JoinTokensIn(std::string(kMaxTokenFileBytes + 1, 'x')).status().message(),
            "/t is larger than 65536 bytes; it must hold SWMTKN-...");
  EXPECT_THAT(JoinTokensIn(std::string(9, '\0')).status().message(), testing::StartsWith("/t:1:1"));
}

TEST(TokenFileTest, AnyBytesGiveAWordOrAnError) {
  std::mt19937 random(1);
  for (int i = 0; i < 5000; ++i) {
    std::string bytes(random() % 12, '\0');
    for (char& c : bytes) c = static_cast<char>(random() % 4 == 0 ? 0 : random());
    const auto tokens = JoinTokensIn(bytes);
    EXPECT_FALSE(tokens.ok() ? tokens->at(0).empty() : tokens.status().message().empty());
  }
}

}  // namespace
}  // namespace swarm::config
