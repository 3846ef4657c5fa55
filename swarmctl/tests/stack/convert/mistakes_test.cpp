// What the conversion reads, and refuses, as Compose does.
#include <string>
#include <utility>
#include <vector>

#include "convert/command_line.h"
#include "convert_test.h"

namespace swarm::ctl::convert {
namespace {

TEST(SplitCommandTest, SplitsAsComposeDoes) {
  struct Case {
    std::string text;
    std::vector<std::string> words;
    std::string dropped{};
  };
  for (const Case& one :
       std::vector<Case>{{R"(sh -c 'echo "a\tb"'  "c \"d" e\ f '')",
                          {"sh", "-c", R"(echo "a\tb")", "c \"d", "e f", ""}},
                         {R"("x\ty" a\nb)", {"x\ty", "a\nb"}},
                         {R"($(nproc "a b") x`id -u`)", {R"($(nproc "a b"))", "x`id -u`"}},
                         {"start > /dev/null 2>&1", {"start"}, "> /dev/null 2>&1"},
                         {"a 2>b", {"a"}, "2>b"},
                         {"a x2>b", {"a", "x2"}, ">b"},
                         {"yes; ", {"yes"}, ";"},
                         {"'a;b' \\& \"(|)\"", {"a;b", "&", "(|)"}},
                         {"run a # it's\n# line\nb#c '#d' #", {"run", "a", "b#c", "#d"}},
                         {"paint #ff0\n", {"paint", "#ff0"}}}) {
    const auto split = SplitCommand(one.text);
    ASSERT_TRUE(split.ok()) << split.status();
    EXPECT_EQ(split->words, one.words);
    EXPECT_EQ(split->dropped, one.dropped);
  }
  for (const char* text : {"echo 'a", "a \\", "a (b)", "a)", "$(a", "$(a $(b))", "`a\\"})
    EXPECT_FALSE(SplitCommand(text).ok()) << text;
}

TEST_F(ConvertTest, TextThatNeedsAShellIsReported) {
  Container("command: 'migrate && serve'");
  EXPECT_THAT(warnings_, testing::ElementsAre(testing::HasSubstr("&& serve")));
  Container("command: 'serve;'");
  EXPECT_THAT(warnings_, testing::IsEmpty());
}

TEST_F(ConvertTest, ContradictionsAreRefused) {
  for (const auto& [text, error] : std::vector<std::pair<std::string, std::string>>{
           {Web("environment: ['MODE = strict']"), "\"MODE \" ends with a space"},
           {Web("mem_limit: 512m, deploy: {resources: {limits: {memory: 1g}}}"),
            "mem_limit differs"},
           {Web("cpus: 1, deploy: {resources: {limits: {cpus: 2}}}"), "cpus differs"},
           {Web("build: {dockerfile: a, dockerfile_inline: b}"), "both dockerfile and"},
           {Web("platform: linux/arm64, build: {platforms: [linux/amd64]}"), "lacks linux/arm64"},
           {Web("tmpfs: '/a:size=1m', volumes: [/a/]"), "/a under both tmpfs and volumes"},
           {Web("gpus: [{count: 1, device_ids: [a]}]"), "both count and device_ids"},
           {Web("healthcheck: {test: [curl, x]}"), "must begin with CMD"},
           {Web("depends_on: {bd: {required: false}}"), "bd, which is not in the stack"},
           {Web("volumes: ['/a:/b:r0']"), "unknown option r0"},
           {Web("volumes: ['~bob/x:/x']"), "in place of ~bob/x"},
           {Web("", "volumes: {v: {external: true, driver_opts: {a: b}}}"), "both external and"},
           {Web("", "volumes: {v: {external: {name: a}, name: b}}"), "differs from name"},
           {Web("", "secrets: {s: {file: a, environment: B}}"), "both file and environment"}}) {
    EXPECT_THAT(ErrorOf(text), testing::AllOf(testing::StartsWith("/stack/compose.yaml:"),
                                              testing::HasSubstr(error)));
  }
  EXPECT_EQ(ErrorOf(Web(
                "mem_limit: 1024m, cpus: 0, deploy: {resources: {limits: {memory: 1g, cpus: 1}}}")),
            "");
}

TEST_F(ConvertTest, AnEmptyFileIsAnEmptySecret) {
  files_["/stack/token"] = "";
  const StackFile secret =
      Convert(Web("secrets: [t]", "secrets: {t: {file: token}}")).secrets.at("t");
  EXPECT_EQ(secret.data, R"({{""}})");
  EXPECT_EQ(secret.templating, "golang");
}

TEST_F(ConvertTest, AnOptionWorksOutsideDeploy) {
  const pb::ServiceSpec spec = Spec("labels: {swarm.backup: 'false'}");
  EXPECT_EQ(spec.annotations().labels().at("swarm.backup"), "false");
  EXPECT_FALSE(spec.task().container().labels().contains("swarm.backup"));
}

}  // namespace
}  // namespace swarm::ctl::convert
