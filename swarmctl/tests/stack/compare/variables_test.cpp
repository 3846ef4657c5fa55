// Interpolation and env files. The expected values are those of Docker Compose, except where a test
// says otherwise.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <random>
#include <utility>
#include <vector>

#include "gotext/runes.h"
#include "variables/env_file.h"
#include "variables/interpolation.h"

namespace swarm::ctl::variables {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;
using Texts = std::vector<std::pair<std::string, std::string>>;
using Files = std::vector<std::pair<std::string, Variables>>;

std::optional<std::string> LookUpShellVariable(const std::string& name) {
  if (name == "A") return "a";
  if (name == "EMPTY") return "";
  if (name == "DOLLAR") return "$A";
  return std::nullopt;
}

std::string Interpolated(const std::string& text) {
  Expansion expansion;
  const auto value = Interpolate(text, LookUpShellVariable, &expansion);
  return value.ok() ? *value : "error: " + value.status().message();
}

Variables Parsed(const std::string& text, EnvFormat format = EnvFormat::kCompose) {
  Expansion expansion;
  Variables out;
  const Status status = ReadEnvFile(text, "f", format, LookUpShellVariable, &expansion, &out);
  return status.ok() ? out : Variables{{"error", status.message()}};
}

std::string Repeated(const std::string& text, int times) {
  std::string out;
  for (int i = 0; i < times; ++i) out += text;
  return out;
}

TEST(InterpolationTest, ReplacesEveryForm) {
  const Texts cases = {
      {"$A ${A}b $A-b $Ab.", "a ab a-b ."},
      {"${A:-x} ${EMPTY:-x} ${U:-x}", "a x x"},
      {"${A-x} ${EMPTY-x} ${U-x}", "a  x"},
      {"${A:+x} ${EMPTY:+x} ${U:+x}", "x  "},
      {"${A+x} ${EMPTY+x} ${U+x}", "x x "},
      {"${A:?x}${A?x}${EMPTY?x}", "aa"},
      {"${U:-${V:-${A}}}/${U-a:-b}", "a/a:-b"},
      {"${A:-${U:?never}} ${U:+${}}", "a "},
      {"$DOLLAR", "$A"},
      {R"(${U:-{"a":{"b":1}}} ${A:-{"a":1}})", R"({"a":{"b":1}} a)"},
      {"${U:-a{b}", "a{b"},
      {"${A:-x}}", "a}"},
      {"${U:-$${A}} ${U:-$}", "${A} $"},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(Interpolated(text), expected) << text;
}

TEST(InterpolationTest, ADollarWithoutANameIsText) {
  for (const char* text : {"{print $1}", "^/api/.*$", "$(date)", "$2y$10$", "$ $- $é", "$"}) {
    EXPECT_EQ(Interpolated(text), text);
  }
  EXPECT_EQ(Interpolated("$$A $$$A $${A} $$$"), "$A $a ${A} $$");
}

// Compose miscounts "{{" and "{}", and refuses a default of several lines.
TEST(InterpolationTest, BracesInADefaultFormPairs) {
  EXPECT_EQ(Interpolated("${A:-{{.Node.ID}}} ${U:-{{.Node.ID}}}"), "a {{.Node.ID}}");
  EXPECT_EQ(Interpolated("${U:-{}} ${A}"), "{} a");
  EXPECT_EQ(Interpolated("${U:-a\nb}"), "a\nb");
}

TEST(InterpolationTest, ErrorsSayWhatIsWrong) {
  const Texts cases = {
      {"x ${A", "${A has no closing }; write $$"},
      {"${}", "${} does not begin with the name"},
      {"${1}", "${1} does not begin with the name"},
      {"${A }", "${A } needs }, :-"},
      {"${A:}", "${A:} needs }"},
      {"${A:=x}", "${A:=x} needs }"},
      {"${U?}", "variable U must be set"},
      {"${U:?ask $A}", "variable U must be set: ask a"},
      {"${EMPTY:?}", "variable EMPTY must not be empty"},
  };
  for (const auto& [text, error] : cases) {
    EXPECT_THAT(Interpolated(text), StartsWith("error: " + error));
  }
}

TEST(InterpolationTest, RecordsUnsetVariablesThatWereNeeded) {
  Expansion expansion;
  ASSERT_TRUE(
      Interpolate("$U ${V} ${W:-$X} ${A:-$Y} ${Z+z} $EMPTY $1", LookUpShellVariable, &expansion)
          .ok());
  EXPECT_THAT(expansion.unset, ElementsAre("U", "V", "X"));
}

TEST(InterpolationTest, LimitsNesting) {
  const auto nested = [](int levels) {
    return Interpolated(Repeated("${U:-", levels) + "x" + Repeated("}", levels));
  };
  EXPECT_EQ(nested(kMaxNesting), "x");
  EXPECT_THAT(nested(kMaxNesting + 1), HasSubstr("more than 32 levels"));
  EXPECT_THAT(nested(20'000), HasSubstr("more than 32 levels"));
}

TEST(EnvFileTest, ReadsEveryForm) {
  const Files cases = {
      {"# c\n\n  X = 1 \nY=\n", {{"X", "1"}, {"Y", ""}}},
      {"export X=1\nexport\t Y=2\nexport=3", {{"X", "1"}, {"Y", "2"}, {"export", "3"}}},
      {"X: a=b\nY:c\nZ:http://h?a=b", {{"X", "a=b"}, {"Y", "c"}, {"Z", "http://h?a=b"}}},
      {"é.[1]-x=a:b\n1=2", {{"é.[1]-x", "a:b"}, {"1", "2"}}},
      {"X=a #c\nY=a#b\nZ=#fff\nW= #fff", {{"X", "a"}, {"Y", "a#b"}, {"Z", "#fff"}, {"W", "#fff"}}},
      {"X=\u00a0a\u00a0", {{"X", "a"}}},
      {"X=a\\n\"b\"\\", {{"X", "a\\n\"b\"\\"}}},
      {"X=\" a #b\" # c\nY='a'#c", {{"X", " a #b"}, {"Y", "a"}}},
      {"X=\"a\nb\"\nY='c\n\nd'", {{"X", "a\nb"}, {"Y", "c\n\nd"}}},
      {"X=\"1\" Y='2' Z=3", {{"X", "1"}, {"Y", "2"}, {"Z", "3"}}},
      {R"(X="\a\b\f\n\r\t\v\"\\\$A\\$A")", {{"X", "\a\b\f\n\r\t\v\"\\$A\\a"}}},
      {R"(X="C:\dir\data ^\d+\.txt \'")", {{"X", R"(C:\dir\data ^\d+\.txt \')"}}},
      {R"(X="\0101\0351")", {{"X", "Aé"}}},
      {R"(X='$A \n \" \'b\\')", {{"X", R"($A \n \" 'b\\)"}}},
      {"PIN=$2y$10\nX=secret$\nY=$$A", {{"PIN", "$2y$10"}, {"X", "secret$"}, {"Y", "$A"}}},
      {"A=1\nB=2\nX=$A$B\nB=3", {{"A", "1"}, {"B", "3"}, {"X", "a2"}}},
      {"A\nU\nX=1\nX\nexport EMPTY \n", {{"A", "a"}, {"X", "1"}, {"EMPTY", ""}}},
      {"# caf\xe9\nX=1 # \xe9\n\xef\xbb\xbfY=2", {{"X", "1"}, {"Y", "2"}}},
      {"\xef\xbb\xbfX=1\r\nA\r\n", {{"X", "1"}, {"A", "a"}}},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(Parsed(text), expected) << text;
}

// docs/reference/compose.md lists these differences.
TEST(EnvFileTest, KeepsValuesThatComposeChangesOrRefuses) {
  const Files cases = {
      {"X= # fill in", {{"X", ""}}},
      {"Logging:Level=debug", {{"Logging:Level", "debug"}}},
      {"example.com/team=a", {{"example.com/team", "a"}}},
      {"X='C:\\data\\'\nY='b'", {{"X", "C:\\data\\"}, {"Y", "b"}}},
      {R"(X="C:\01\0400\0000")", {{"X", R"(C:\01\0400\0000)"}}},
      {"X=\"a\r\nb\"", {{"X", "a\nb"}}},
      {"A", {{"A", "a"}}},
      {std::string("\xff\xfeX\0=\0y\0", 8), {{"X", "y"}}},
  };
  for (const auto& [text, expected] : cases) EXPECT_EQ(Parsed(text), expected) << text;
}

TEST(EnvFileTest, RawValuesAreTheRestOfTheLine) {
  EXPECT_EQ(Parsed("# c\n X=\"a$b\" #c \nY= 'q\nA\nU\na:b=1", EnvFormat::kRaw),
            (Variables{{"X", "\"a$b\" #c "}, {"Y", " 'q"}, {"A", "a"}, {"a:b", "1"}}));
  EXPECT_THAT(Parsed("\nexport X=1", EnvFormat::kRaw)["error"], StartsWith("f:2: \"export X\" is"));
}

TEST(EnvFileTest, ErrorsNameTheLine) {
  const Texts cases = {
      {"X='a\nb'\n\nY=\"c\n", "f:4: Y: its opening quote is never closed"},
      {"X=\"a\\", "f:1: X: its opening quote is never closed"},
      {"X=\"pa\"ss", "f:1: text follows the closing quote"},
      {"#\nmy name=1", "f:2: \"my name\" is not the name of a variable"},
      {"=1", "f:1: the name before the value is missing"},
      {"X=1\nY=${U:?why}", "f:2: Y: variable U must be set: why"},
      {"X=1\nY=caf\xe9", "f:2: this line is not UTF-8"},
  };
  for (const auto& [text, error] : cases) EXPECT_THAT(Parsed(text)["error"], StartsWith(error));
}

TEST(EnvFileTest, SeesEarlierFilesAndRecordsUnsetVariables) {
  Expansion expansion;
  Variables out = {{"HOST", "db"}};
  ASSERT_TRUE(ReadEnvFile("URL=tcp://${HOST}\nCUT=ab$cd", "f", EnvFormat::kCompose,
                          LookUpShellVariable, &expansion, &out)
                  .ok());
  EXPECT_EQ(out, (Variables{{"HOST", "db"}, {"URL", "tcp://db"}, {"CUT", "ab"}}));
  EXPECT_THAT(expansion.unset, ElementsAre("cd"));
}

TEST(EnvFileTest, LimitsWhatVariablesExpandTo) {
  EXPECT_THAT(Parsed("X=x\n" + Repeated("X=$X$X\n", 40))["error"],
              StartsWith("f:27: X: with variable X, the variables of the project expand to more "
                         "than 64 MiB"));
}

// With quadratic effort, each of these would take longer than the suite may.
TEST(EnvFileTest, ReadsLongLinesAndManyLines) {
  constexpr int kTimes = 300'000;
  EXPECT_EQ(Parsed("X=" + Repeated("${U:-{}", kTimes))["X"], std::string(kTimes, '{'));
  EXPECT_EQ(Parsed(Repeated("X='1' ", kTimes))["X"], "1");
  EXPECT_EQ(Parsed(Repeated("X:1\n", kTimes))["X"], "1");
}

TEST(VariablesFuzzTest, AnyTextIsReadOrRefusedAndEscapedTextIsReadBack) {
  const std::vector<std::string> pieces = {
      "$",  "${", "}", "{", ":-", "-",  ":+", "?",  "A", "U",       "X=", "Y: ", "=",      "\n",
      "\r", " ",  "#", "'", "\"", "\\", "0",  "12", "n", "export ", "é",  "\t",  "\u00a0", "\nX="};
  const int runs = std::getenv("SWARM_SOAK") != nullptr ? 2'000'000 : 20'000;
  std::mt19937_64 random(1);
  int accepted = 0;
  for (int run = 0; run < runs; ++run) {
    std::string input;
    for (auto count = random() % 16; count > 0; --count) input += pieces[random() % pieces.size()];
    ASSERT_EQ(Interpolated(EscapeDollars(input)), input);
    for (const EnvFormat format : {EnvFormat::kCompose, EnvFormat::kRaw}) {
      for (const auto& [name, value] : Parsed(input, format)) {
        ASSERT_TRUE(!name.empty() && gotext::IsUtf8(name) && gotext::IsUtf8(value)) << input;
        ASSERT_TRUE(name != "error" || value.starts_with("f:")) << input;
        accepted += name != "error" ? 1 : 0;
      }
    }
  }
  EXPECT_GT(accepted, runs / 10);
}

}  // namespace
}  // namespace swarm::ctl::variables
