// Checks that no command accepts a blank name, prints a control character or a login, or truncates
// a number.
#include <gmock/gmock.h>

#include <array>
#include <set>

#include "base/json.h"
#include "cli/command.h"
#include "fake_manager.h"
#include "objects.h"
#include "output/output.h"
#include "output/words.h"
#include "swarmkit/v1/logbroker.pb.h"

namespace swarm::ctl {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;
using CommandLine = std::vector<std::string>;

constexpr const char* kBlankError = "is empty or blank";
constexpr const char* kHostileText = "<\x1b[2J\r\nFAKE\t\x7f\xc2\x9b\xe2\x80\xae\xe2\x81\xa6>";

CommandLine Extended(CommandLine line, const CommandLine& more) {
  line.insert(line.end(), more.begin(), more.end());
  return line;
}

// Calls `visit` for each command that can be run.
void WalkCommands(const Command& command, const CommandLine& line,
                  const std::function<void(const CommandLine&, const Command&)>& visit) {
  if (command.run) visit(line, command);
  for (const Command& child : command.children) {
    WalkCommands(child, Extended(line, {child.name}), visit);
  }
}

// Sets every field, and every string to `text`. In a oneof, it sets the first field.
void FillFields(google::protobuf::Message* message, const std::string& text) {
  using Field = google::protobuf::FieldDescriptor;
  const auto& of = *message->GetReflection();
  for (int i = 0; i < message->GetDescriptor()->field_count(); ++i) {
    const Field* field = message->GetDescriptor()->field(i);
    const auto* oneof = field->containing_oneof();
    if (oneof != nullptr && of.HasOneof(*message, oneof) && field->name() != "container") continue;
    if (field->type() == Field::TYPE_STRING) {
      field->is_repeated() ? of.AddString(message, field, text)
                           : of.SetString(message, field, text);
    } else if (field->type() == Field::TYPE_MESSAGE) {
      FillFields(
          field->is_repeated() ? of.AddMessage(message, field) : of.MutableMessage(message, field),
          text);
    }
  }
}

class GuardsTest : public CommandTest {
 protected:
  // Every Get and List of the control API answers with one object that is full of `text`.
  void AnswerAll(const std::string& text) {
    const auto* control =
        pb::Node::descriptor()->file()->pool()->FindServiceByName("docker.swarmkit.v1.Control");
    ASSERT_NE(control, nullptr);
    for (int i = 0; i < control->method_count(); ++i) {
      const auto* method = control->method(i);
      if (!method->name().starts_with("Get") && !method->name().starts_with("List")) continue;
      const std::unique_ptr<google::protobuf::Message> response(
          google::protobuf::MessageFactory::generated_factory()
              ->GetPrototype(method->output_type())
              ->New());
      FillFields(response.get(), text);
      manager_->answers[method->name()] = [bytes = response->SerializeAsString()](const Payload&) {
        return Payload::FromBytes(bytes);
      };
    }
  }

  // Calls `visit` with the line of each command that shows objects, with each of its formats.
  static void WalkViews(const std::function<void(const CommandLine&, bool json)>& visit) {
    const std::set<std::string> views = {"ls", "inspect", "ps", "services", "info", "top", "check"};
    WalkCommands(RootCommand("swarmctl"), {}, [&](CommandLine line, const Command& command) {
      if (!views.contains(command.name)) return;
      if (!command.arguments.empty()) line.emplace_back("x");
      visit(line, false);
      if (std::ranges::count(command.flags, "format", &FlagSpec::name) > 0) {
        visit(Extended(line, {"--format", "json"}), true);
      }
    });
  }

  std::string ComposeError(const std::string& service) {
    files_["/c.yaml"] = "services: {web: {image: i, " + service + "}}";
    return Run({"stack", "config", "-c", "/c.yaml"}).err;
  }
};

TEST_F(GuardsTest, NoCommandTakesABlankArgument) {
  int commands = 0;
  WalkCommands(RootCommand("swarmctl"), {}, [&](const CommandLine& line, const Command& command) {
    ++commands;
    std::vector<CommandLine> all = {{""}, {" "}, {"\t\r\n"}, {"\xc2\xa0"}, {"--", ""}};
    if (command.words_before_command == kAnyNumber) all.push_back({"web", ""});
    for (const CommandLine& arguments : all) {
      const Outcome outcome = Run(Extended(line, arguments));
      EXPECT_EQ(outcome.exit_code, line[0] == "compose" ? 1 : kFailure) << Join(line, " ");
      EXPECT_THAT(outcome.err, HasSubstr(kBlankError)) << Join(line, " ");
    }
  });
  EXPECT_GT(commands, 70);
  EXPECT_EQ(socket_, "") << "no manager was asked";
}

TEST_F(GuardsTest, AFlagIsEmptyOnlyToClearASetting) {
  std::set<std::string> clearing;
  WalkCommands(RootCommand("swarmctl"), {}, [&](const CommandLine& line, const Command& command) {
    for (const FlagSpec& flag : command.flags) {
      if (flag.kind == FlagKind::kTexts) continue;
      CommandLine values = {" "};
      if (flag.kind == FlagKind::kStrings) values.emplace_back("a,,b");
      if (flag.kind == FlagKind::kPairs) values.emplace_back("=a");
      if (flag.may_be_empty) clearing.insert(flag.name);
      if (!flag.may_be_empty && flag.kind != FlagKind::kPairs) values.emplace_back();
      for (const std::string& value : values) {
        EXPECT_THAT(Run(Extended(line, {"--" + flag.name + "=" + value})).err,
                    testing::StartsWith("Error: invalid argument \"" + value + "\" for"))
            << Join(line, " ") << " --" << flag.name;
      }
    }
  });
  EXPECT_EQ(
      Join({clearing.begin(), clearing.end()}, " "),
      "constraint dir dns dns-option dns-search entrypoint external-ca generic-resources group "
      "health-cmd host hostname log-driver network placement-pref platform ports since stop-signal "
      "ulimit until user");
  EXPECT_THAT(Run({"--socket", "", "node", "ls"}).err, HasSubstr(kBlankError));
  EXPECT_EQ(socket_, "");
}

TEST_F(GuardsTest, NoFilterIsBlank) {
  AnswerAll("x");
  int filters = 0;
  WalkCommands(RootCommand("swarmctl"), {}, [&](CommandLine line, const Command& command) {
    const auto flag = std::ranges::find(command.flags, "filter", &FlagSpec::name);
    if (flag == command.flags.end()) return;
    if (!command.arguments.empty()) line.emplace_back("x");
    for (const std::string& key : flag->choices) {
      ++filters;
      CommandLine values = {"", " "};
      if (key.ends_with("label=")) values = Extended(values, {"=a", "a="});
      for (const std::string& value : values) {
        EXPECT_THAT(Run(Extended(line, {"--filter", key + value})).err, HasSubstr(kBlankError))
            << Join(line, " ") << " " << key << value;
      }
    }
  });
  EXPECT_GT(filters, 60);
}

TEST_F(GuardsTest, NoPartOfAnArgumentIsABlankName) {
  AnswerAll("x");
  for (const CommandLine& line :
       std::vector<CommandLine>{{"service", "scale", " =3"},
                                {"service", "create", "--secret", "source=,target=t", "i"},
                                {"service", "create", "--mount", "source=,target=/data", "i"},
                                {"volume", "create", "v", "--driver", "d", "--secret", "key="}}) {
    EXPECT_THAT(Run(line).err, HasSubstr(kBlankError)) << Join(line, " ");
  }
  manager_->answers.erase("GetTask");
  manager_->answers["ListTasks"] = [](const Payload& request) {
    const bool of_service = (*request.As<pb::ListTasksRequest>())->filters().service_ids_size() > 0;
    return Payload::Of(Make<pb::ListTasksResponse>(of_service ? R"(tasks { slot: 1 })" : ""));
  };
  EXPECT_EQ(Run({"task", "rm", "web."}).err, "Error: task web. not found\n");
}

TEST_F(GuardsTest, TheArgumentsOfATaskMayBeEmpty) {
  Answer("CreateService", pb::CreateServiceResponse());
  for (const CommandLine& words :
       std::vector<CommandLine>{{"i", "", " "}, {"--image", "i", "", " "}, {"--args", ", ", "i"}}) {
    EXPECT_EQ(Run(Extended({"service", "create"}, words)).err, "");
    EXPECT_THAT(Request<pb::CreateServiceRequest>("CreateService").spec().task().container().args(),
                testing::ElementsAre("", " "));
  }
}

TEST_F(GuardsTest, EscapesOnlyWhatControlsTheTerminal) {
  EXPECT_EQ(Escaped(kHostileText), R"(<\x1b[2J\r\nFAKE\t\u007f\u009b\u202e\u2066>)");
  EXPECT_EQ(Escaped("a\x9b\nb", "\n"), "a\\x9b\nb");
  const std::string ordinary = "C:\\dir \"caf\u00e9\" \u05d0 \U0001f469\u200d\U0001f4bb \ufffd";
  EXPECT_EQ(Escaped(ordinary), ordinary);
}

TEST_F(GuardsTest, NoViewPrintsAControlCharacterOrFakesALine) {
  AnswerAll(kHostileText);
  int shown = 0;
  WalkViews([&](const CommandLine& line, bool json) {
    const Outcome outcome = Run(line);
    const std::string all = outcome.out + outcome.err;
    shown += all.contains("FAKE") ? 1 : 0;
    EXPECT_EQ(Escaped(all, "\n"), all) << Join(line, " ");
    EXPECT_THAT(all, Not(HasSubstr("\nFAKE"))) << Join(line, " ");
    if (json && outcome.exit_code == 0) {
      EXPECT_FALSE(base::ParseJson(outcome.out).is_discarded()) << Join(line, " ");
    }
  });
  EXPECT_GT(shown, 35);
  EXPECT_EQ(base::ParseJson(Run({"service", "inspect", "x", "--format", "json"}).out)["id"],
            kHostileText);
}

TEST_F(GuardsTest, TemplateValuesAreEscapedOnlyInTablesAndOnTerminals) {
  AnswerAll("a\x1b");
  EXPECT_EQ(Run({"network", "ls", "--format", "{{.Name}}"}).out, "a\x1b\n");
  EXPECT_EQ(Run({"network", "ls", "--format", "table {{.Name}}"}).out, "Name\n----\na\\x1b\n");
  output_columns_ = 80;
  EXPECT_EQ(Run({"network", "inspect", "x", "--format", "{{.id}}\\t."}).out, "a\\x1b\t.\n");
}

TEST_F(GuardsTest, ErrorsAreEscapedAndDataIsNot) {
  AnswerAll("x");
  Refuse("ListNodes", {Code::kInvalidArgument, "label \x1b[31m\nhint: remove it"});
  EXPECT_EQ(Run({"node", "ls"}).err, "Error: label \\x1b[31m\nhint: remove it\n");
  EXPECT_THAT(ComposeError(R"("k\e\nError: fake": 1)"),
              HasSubstr("unknown key services.web.k\\x1b\\nError: fake\n"));
  ComposeError(R"(labels: {"k\u202e": "v\u202e"})");
  EXPECT_THAT(Run({"stack", "config", "-c", "/c.yaml"}).out, HasSubstr(R"("k\u202e": "v\u202e")"));

  Answer("ListConfigs",
         Make<pb::ListConfigsResponse>(R"(configs { id: "x" spec { data: "\033[1m\t\r\n" } })"));
  EXPECT_THAT(Run({"config", "inspect", "x"}).out, testing::EndsWith("\n\x1b[1m\t\r\n"));
  manager_->stream = {
      Payload::Of(Make<pb::SubscribeLogsMessage>(R"(messages { data: "\033[1m\xff\n" })"))};
  EXPECT_EQ(Run({"service", "logs", "x", "--raw"}).out, "\x1b[1m\xff\n");
}

TEST_F(GuardsTest, NoViewPrintsALoginAndUpdatesKeepIt) {
  AnswerAll("x");
  const std::string spec =
      R"({ container { image: "i" pull_options { registry_auth: "LOGIN" } } })";
  const std::string service = R"({ id: "x" spec { annotations { name: "s_web"
      labels { key: "com.docker.stack.namespace" value: "s" } } task )" +
                              spec + " replicated {} } previous_spec { task " + spec + " } }";
  Answer("GetService", Make<pb::GetServiceResponse>("service " + service));
  Answer("ListServices", Make<pb::ListServicesResponse>("services " + service));
  Answer("GetTask", Make<pb::GetTaskResponse>("task { spec " + spec + " }"));
  Answer("ListTasks", Make<pb::ListTasksResponse>("tasks { spec " + spec + " }"));
  int hidden = 0;
  WalkViews([&](const CommandLine& line, bool) {
    const std::string out = Run(line).out;
    EXPECT_THAT(out, Not(HasSubstr("LOGIN"))) << Join(line, " ");
    hidden += out.contains("\"registry_auth\": \"(hidden)\"") ? 1 : 0;
  });
  EXPECT_GE(hidden, 8);
  EXPECT_EQ(Run({"service", "inspect", "x", "--format",
                 "{{.previous_spec.task.container.pull_options.registry_auth}}"})
                .out,
            "(hidden)\n");

  Answer("CreateNetwork", pb::CreateNetworkResponse());
  Answer("UpdateService", pb::UpdateServiceResponse());
  files_["/c.yaml"] = "services: {web: {image: i}}";
  for (const CommandLine& line :
       std::vector<CommandLine>{{"service", "update", "x", "--force"},
                                {"service", "scale", "x=2"},
                                {"service", "rollback", "x"},
                                {"stack", "deploy", "-c/c.yaml", "s", "-d"}}) {
    manager_->requests.clear();
    EXPECT_EQ(Run(line).exit_code, 0) << Join(line, " ");
    EXPECT_THAT(manager_->requests["UpdateService"], HasSubstr("LOGIN")) << Join(line, " ");
  }
}

TEST_F(GuardsTest, ANumberThatDoesNotFitIsRefusedWithItsValue) {
  const std::string huge = "99999999999999999999";
  for (const auto& [flag, value, named] : std::vector<std::array<std::string, 3>>{
           {"--replicas", huge, huge},
           {"--replicas", "-1", "-1"},
           {"--publish", "70000:80", "port 70000 is above 65535"},
           {"--publish", "published=80,target=1-65536", "port 65536 is above 65535"},
           {"--ports", "web:80:70000", "70000"},
           {"--cpu-limit", "9999999999", "9999999999"},
           {"--memory-limit", "8192p", "8192p"},
           {"--generic-resources", "gpu=" + huge, huge},
           {"--health-retries", "4294967297", "4294967297"},
           {"--restart-delay", "9999999h", "9999999h"},
           {"--timeout", "2562047h", "2562047h"}}) {
    EXPECT_THAT(Run({"service", "create", flag, value, "i"}).err, HasSubstr(named)) << flag;
  }
  EXPECT_THAT(Run({"service", "create", "-p1-65535", "-p1-65535/udp", "i"}).err,
              HasSubstr("131070 ports, but a deployment may publish at most 100000"));
  for (const char* time : {"1700000000000", "9999-01-01T00:00:00Z", "-2562047h"}) {
    EXPECT_THAT(Run({"events", "--until", time}).err,
                HasSubstr(std::string("between the years 1678 and 2261: ") + time));
  }
  EXPECT_EQ(socket_, "");

  EXPECT_THAT(
      ComposeError("deploy: {replicas: -1}"),
      HasSubstr("replicas must be a whole number from 0 to 9223372036854775807, not \"-1\""));
  EXPECT_THAT(ComposeError("deploy: {replicas: " + huge + "}"), HasSubstr(huge));
  EXPECT_THAT(ComposeError("healthcheck: {retries: 4294967297}"),
              HasSubstr("to 2147483647, not \"4294967297\""));
  EXPECT_THAT(ComposeError("cpus: 9999999999"), HasSubstr("too large: 9999999999"));
  EXPECT_THAT(ComposeError("ports: [{target: 80, published: 70000}]"), HasSubstr("port 70000"));
  EXPECT_THAT(ComposeError("ports: [1-60000]}, api: {image: i, ports: [1-60000]"),
              HasSubstr("120000 ports"));
}

TEST_F(GuardsTest, ALostLeaderIsNotTakenForALostSocket) {
  for (const char* text : {"the connection to 10.0.0.1:4242 was lost",
                           "failed to connect to 10.0.0.1:4242: Connection refused"}) {
    Refuse("ListNodes", {Code::kUnavailable, text, Cause::kPeerUnreachable});
    EXPECT_THAT(Run({"node", "ls"}).err,
                testing::StartsWith(std::string("Error: ") + text +
                                    "\nhint: this manager cannot reach the leader"));
  }
  Refuse("ListNodes",
         {Code::kUnavailable, "the connection to unix:///x was lost", Cause::kConnectionLost});
  EXPECT_THAT(Run({"-s", "/x", "node", "ls"}).err, HasSubstr("check that swarmd is running"));
}

TEST_F(GuardsTest, ANodeSaysWhichExecutorIsUnavailable) {
  const std::string node = R"({ id: "n" status { state: READY } description { engine {
      labels { key: "swarm.unavailable.docker" value: "connection refused" } } } })";
  Answer("ListNodes", Make<pb::ListNodesResponse>("nodes " + node));
  Answer("GetNode", Make<pb::GetNodeResponse>("node " + node));
  Answer("ListTasks", pb::ListTasksResponse());
  const std::string why = "executor docker is unavailable: connection refused\n";
  EXPECT_THAT(Run({"node", "ls"}).out, testing::EndsWith("  " + why));
  EXPECT_THAT(Run({"node", "inspect", "n"}).out, testing::ContainsRegex("Error +: " + why));
}

// Services that each have one running task, in virtual time.
class SeveralWaitsTest : public CommandTest {
 protected:
  void SetUp() override {
    const auto service = [](const std::string& id) {
      return Make<pb::Service>("id: '" + id + "' spec { annotations { name: '" + id +
                               "' } replicated { replicas: 1 } }");
    };
    manager_->answers["GetService"] = [service](const Payload& request) {
      pb::GetServiceResponse out;
      *out.mutable_service() = service((*request.As<pb::GetServiceRequest>())->service_id());
      return Payload::Of(out);
    };
    manager_->answers["UpdateService"] = [service](const Payload& request) {
      pb::UpdateServiceResponse out;
      *out.mutable_service() = service((*request.As<pb::UpdateServiceRequest>())->service_id());
      return Payload::Of(out);
    };
    manager_->answers["ListTasks"] = [this](const Payload& request) {
      const std::string id = (*request.As<pb::ListTasksRequest>())->filters().service_ids(0);
      const bool replaced = id == "c" && steady_.time_since_epoch() >= replaced_at_;
      return Payload::Of(Make<pb::ListTasksResponse>(
          "tasks { id: '" + id + (replaced ? "2" : "1") + "' service_id: '" + id +
          "' slot: 1 node_id: 'n' desired_state: RUNNING status { state: RUNNING } }"));
    };
  }
  Outcome Scale() { return Run({"service", "scale", "a=1", "b=1", "c=1", "--wait"}); }

  Duration replaced_at_ = Duration::max();  // when the task of c is replaced
};

TEST_F(SeveralWaitsTest, ServicesSettleAtTheSameTime) {
  EXPECT_EQ(Scale().err,
            "a: 1/1 running\nb: 1/1 running\nc: 1/1 running\n"
            "a: converged\nb: converged\nc: converged\n");
  EXPECT_EQ(steady_.time_since_epoch(), 2s);
}

TEST_F(SeveralWaitsTest, ATaskReplacedBetweenPollsExtendsTheWait) {
  replaced_at_ = 1s;
  EXPECT_EQ(Scale().exit_code, 0);
  EXPECT_EQ(steady_.time_since_epoch(), 4s);
}

}  // namespace
}  // namespace swarm::ctl
