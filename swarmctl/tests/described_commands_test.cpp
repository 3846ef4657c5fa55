// Tests the commands that swarmctl builds from the .proto files of the cluster's plugins.
#include <absl/strings/str_replace.h>
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.pb.h>
#include <google/protobuf/text_format.h>

#include <random>

#include "fake_manager.h"
#include "sdk/v1/commands.pb.h"

namespace swarm::ctl {
namespace {

using testing::HasSubstr;

constexpr char kPinFile[] = R"(name: 'pin.proto' package: 'pin' syntax: 'proto3'
  dependency: 'google/protobuf/duration.proto'
  enum_type { name: 'Mode' value { name: 'SOFT' number: 0 } value { name: 'VERY_HARD' number: 1 } }
  message_type { name: 'Pin'
    field { name: 'name' number: 1 type: TYPE_STRING }
    field { name: 'key' number: 2 type: TYPE_STRING options { [swarm.sdk.field] { secret: true } } }
    field { name: 'count' number: 3 type: TYPE_UINT32 options { [swarm.sdk.field] { flag: 'HELP' } } }
    field { name: 'mode' number: 4 type_name: 'Mode' options { [swarm.sdk.field] { flag: 'm' } } }
    field { name: 'ttl' number: 5 type_name: '.google.protobuf.Duration'
            options { [swarm.sdk.field] { flag: 't' } } } }
  message_type { name: 'List' field { name: 'pins' number: 1 label: LABEL_REPEATED type_name: 'Pin' } }
  service { name: 'Pins' options { [swarm.sdk.commands] { name: 'pins' summary: 'HELP' plugin: 'p' } }
    method { name: 'Add' input_type: 'Pin' output_type: 'Pin' options { [swarm.sdk.command] {
      name: 'add' summary: 'HELP' about: 'HELP' arguments: ['name', 'key'] complete_from: 'ls'
      prints: '{{.name}} {{.key}} {{.count}} {{.mode}} {{.ttl}}' hint: 'HELP' } } }
    method { name: 'Show' input_type: 'List' output_type: '.pin.List' options {
      [swarm.sdk.rules] { effect: READS }
      [swarm.sdk.command] { name: 'ls' columns { title: 'HELP' value: '{{.name}}' } } } } })";

class DescribedCommandsTest : public CommandTest {
 protected:
  DescribedCommandsTest() {
    Offer(FileWith("HELP", "Help"));
    manager_->answers["Add"] = [](const Payload& request) { return request; };
    manager_->answers["Show"] = [](const Payload&) {
      return Payload::FromBytes("\n\5\n\3p10\n\4\n\2p9");
    };
  }
  static std::string FileWith(const std::string& from, const std::string& to) {
    google::protobuf::FileDescriptorProto file;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(
        absl::StrReplaceAll(kPinFile, {{from, to}}), &file));
    return file.SerializeAsString();
  }
  void Offer(const std::string& file) {
    sdk::ListCommandsResponse response;
    response.add_files(file);
    Answer("ListCommands", response);
  }
  // Runs the commands, and returns everything that they print.
  std::string RunAll() {
    std::string printed;
    for (const auto& words :
         std::vector<std::vector<std::string>>{{"help"},
                                               {"pins"},
                                               {"pins", "add", "-h"},
                                               {"pins", "ls"},
                                               {"pins", "add", "a", "b", "--mode=soft"},
                                               {"__complete", "pins", ""}}) {
      const Outcome outcome = Run(words);
      printed += outcome.out + outcome.err;
    }
    return printed;
  }
};

TEST_F(DescribedCommandsTest, TakesArgumentsAndFlags) {
  files_["key"] = "secret\r\n";
  EXPECT_EQ(Run({"pins", "add", "a", "key"}).out, "a key 0 SOFT \n");
  EXPECT_EQ(
      Run({"pins", "add", "a", "-f", "key", "--count", "3", "--mode", "Very-Hard", "--ttl", "90s"})
          .out,
      "a secret 3 VERY_HARD 1m30s\n");
  EXPECT_THAT(Run({"pins", "add"}).err, HasSubstr("the name is missing"));
  EXPECT_THAT(Run({"pins", "add", "a", "b", "--count=-1"}).err, HasSubstr("--count must be"));
  EXPECT_THAT(Run({"pins", "add", "a", "b", "--mode=x"}).err, HasSubstr("one of soft, very-hard"));
  Refuse("Add", {Code::kUnimplemented, "unknown service"});
  EXPECT_THAT(Run({"pins", "add", "a", "b"}).err, HasSubstr("lacks the plugin p "));
}

TEST_F(DescribedCommandsTest, ListsAndCompletes) {
  EXPECT_EQ(Run({"pins", "ls"}).out, "Help\n----\np9\np10\n");
  EXPECT_EQ(Run({"pins", "ls", "-q"}).out, "p9\np10\n");
  EXPECT_THAT(Run({"pins", "ls", "--format", "json"}).out, HasSubstr(R"("name": "p10")"));
  EXPECT_EQ(Run({"__complete", "pin"}).out, "pins\tHelp\n");
  EXPECT_EQ(Run({"__complete", "pins", "add", "p1"}).out, "p10\n");
}

TEST_F(DescribedCommandsTest, ReplacesNothingThatIsBuiltIn) {
  Offer(FileWith("'pins' summary", "'service' summary"));
  for (const char* word : {"service", "notify", "--help"}) EXPECT_EQ(Run({word}).exit_code, 0);
  EXPECT_EQ(manager_->calls["ListCommands"], 0);
  EXPECT_THAT(Run({"help"}).err, HasSubstr("has the command service already"));
  Offer(FileWith("'pins' summary", "'gateway' summary"));
  EXPECT_THAT(Run({"help"}).err, HasSubstr("has the command gateway already"));
  Offer(FileWith("'count'", "'credentials'"));
  EXPECT_THAT(Run({"pins", "ls"}).err, HasSubstr("has the flag --credentials already"));
}

TEST_F(DescribedCommandsTest, BuiltInDescribedCommandsNeedNoCluster) {
  EXPECT_THAT(Run({"admission", "--help"}).out, testing::ContainsRegex("add .*ls .*remove "));
  EXPECT_THAT(Run({"__complete", "gateway", "di"}).out, HasSubstr("disable"));
  EXPECT_THAT(Run({"gateway", "disable", "x"}).err, HasSubstr("disable command takes no arg"));
  EXPECT_THAT(Run({"plugin", "restart"}).err, HasSubstr("plugin name missing"));
  EXPECT_TRUE(manager_->calls.empty());
  Refuse("DisableAuthority", {Code::kUnimplemented, "unknown service"});
  EXPECT_THAT(Run({"gateway", "disable"}).err, HasSubstr("the cluster serves no domains"));
}

TEST_F(DescribedCommandsTest, NoDescriptionControlsTheTerminal) {
  const std::string file = FileWith("HELP", "\\033[2J");
  Offer(file);
  EXPECT_THAT(RunAll(), HasSubstr("\\x1b[2J"));
  std::mt19937 random(1);
  for (int i = 0; i < 150; ++i) {
    ASSERT_THAT(RunAll(), testing::Not(HasSubstr("\033"))) << i;
    std::string changed = file;
    changed[random() % changed.size()] = static_cast<char>(i % 2 == 0 ? 033 : random());
    Offer(changed);
  }
}

}  // namespace
}  // namespace swarm::ctl
