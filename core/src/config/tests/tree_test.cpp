#include "config/tree.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace swarm::config {
namespace {

std::string TreeError(const std::string& text) {
  return ParseYamlDocuments(text, "f", Aliases::kCopied).status().message();
}

TEST(TreeTest, TagsStayWithTheirNodes) {
  const auto root = ParseYaml("a: !reset null\nb: !x [1]\nc: !!str &n '1'\nd: '1'\n", "f");
  ASSERT_TRUE(root.ok()) << root.status();
  EXPECT_EQ(root->Find("a")->tag, "!reset");
  EXPECT_FALSE(root->Find("a")->quoted);
  EXPECT_EQ(root->Find("b")->tag, "!x");
  EXPECT_EQ(root->Find("c")->tag, "!!str");
  EXPECT_TRUE(root->Find("c")->quoted);
  EXPECT_EQ(root->Find("d")->tag, "");
}

TEST(TreeTest, AliasesFindNestedAnchors) {
  const auto root =
      ParseYaml("a: &a [0, {&k b: &b [x, y]}]\nc: [*b, *a, *k]\n", "f", Aliases::kCopied);
  ASSERT_TRUE(root.ok()) << root.status();
  const auto& copies = root->Find("c")->items;
  EXPECT_EQ(copies.at(0).items.at(1).scalar, "y");
  EXPECT_EQ(copies.at(1).items.at(1).Find("b")->items.size(), 2U);
  EXPECT_EQ(copies.at(2).scalar, "b");
}

TEST(TreeTest, AnAliasMayBeAKey) {
  const auto root =
      ParseYaml("a: &k.1 x\nb:\n  *k.1: 1\nc: {*k.1:, y: '*k.1: '}\n", "f", Aliases::kCopied);
  ASSERT_TRUE(root.ok()) << root.status();
  EXPECT_EQ(root->Find("b")->entries.at(0).key, "x");
  EXPECT_EQ(root->Find("c")->entries.at(0).key, "x");
  EXPECT_EQ(root->Find("c")->Find("y")->scalar, "*k.1: ");
  EXPECT_EQ(TreeError("*k: 1"), "f:1:1: not valid YAML: the referenced anchor is not defined");
}

TEST(TreeTest, AQuestionMarkIsTextUnlessItBeginsAKey) {
  const auto root = ParseYaml("? a\n: [http://h/?b=1, ?c, d?, 'e ? f']\n", "f");
  ASSERT_TRUE(root.ok()) << root.status();
  std::string texts;
  for (const Node& item : root->Find("a")->items) texts += item.scalar + "|";
  EXPECT_EQ(texts, "http://h/?b=1|?c|d?|e ? f|");
}

TEST(TreeTest, EveryEscapeGivesUtf8) {
  EXPECT_EQ(ParseYaml(R"("\xe9\_\N")", "f").value().scalar, "\u00e9\u00a0\u0085");
}

TEST(TreeTest, ColumnsOfALongLineCountCharacters) {
  constexpr int kItems = 50'000;
  std::string text = "[";
  for (int i = 0; i < kItems; ++i) text += "\u00e4, ";
  const auto root = ParseYaml(text + "z]", "f");
  ASSERT_TRUE(root.ok()) << root.status();
  EXPECT_EQ(root->items.back().place.column, 3 * kItems + 2);
}

TEST(TreeTest, SeveralDocumentsAreReadOnRequest) {
  EXPECT_EQ(ParseYamlDocuments("a: 1\n---\nb: 2\n", "f", Aliases::kRefused).value().size(), 2U);
  EXPECT_EQ(ParseYaml("a: 1\n---\nb: 2\n", "f").status().message(),
            "f:3:1: a second document; the file must contain only one YAML document");
  EXPECT_EQ(TreeError(", a"), "f:1:1: not valid YAML: no value can begin here");
}

TEST(TreeTest, ErrorsStateTheExceededLimit) {
  const auto nested = [](std::size_t depth, const std::string& inside) {
    return std::string(depth, '[') + inside + std::string(depth, ']');
  };
  EXPECT_EQ(TreeError(nested(100, "")), "");
  EXPECT_EQ(TreeError(nested(1000, "")), "f:1:101: lists and maps nest at most 100 levels deep");
  EXPECT_THAT(TreeError("a: &a " + nested(60, "") + "\nb: " + nested(60, "*a")),
              testing::HasSubstr("at most 100 levels"));
  EXPECT_EQ(TreeError(std::string(1'000'001, '[')),
            "f: a file can have at most 1000000 commas and opening brackets");
  std::string copies = "a: &a " + std::string(100'000, 'x') + "\nb: [";
  for (int i = 0; i < 700; ++i) copies += "*a, ";
  EXPECT_THAT(TreeError(copies + "]"), testing::HasSubstr("at most 64 MiB of text"));
}

}  // namespace
}  // namespace swarm::config
