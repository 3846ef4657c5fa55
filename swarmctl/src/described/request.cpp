#include "described/request.h"

#include <google/protobuf/stubs/logging.h>
#include <google/protobuf/text_format.h>

#include <algorithm>

#include "base/units.h"
#include "cli/credentials.h"
#include "cli/errors.h"
#include "fields/options.h"
#include "output/words.h"

namespace swarm::ctl::described {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

// "on_failure" and "ON_FAILURE" become "on-failure".
std::string CommandLineSpelling(const std::string& name) {
  std::string out = ToLower(name);
  std::ranges::replace(out, '_', '-');
  return out;
}

bool IsDurationField(const FieldDescriptor& field) {
  return field.message_type() == google::protobuf::Duration::descriptor();
}

Status CheckIsCommandLineField(const FieldDescriptor& field) {
  if (field.is_map()) return CheckIsCommandLineField(*field.message_type()->map_value());
  if (field.message_type() == nullptr || IsDurationField(field)) return Status::Ok();
  return Bad("the field " + field.name() + " is a message, which users cannot type");
}

std::vector<std::string> ChoicesOf(const FieldDescriptor& field) {
  std::vector<std::string> out;
  for (int i = 0; field.enum_type() != nullptr && i < field.enum_type()->value_count(); ++i)
    out.push_back(CommandLineSpelling(field.enum_type()->value(i)->name()));
  return out;
}

std::string UsageOf(const FieldDescriptor& field) {
  if (field.is_map()) return " (KEY=VALUE; may be repeated)";
  const std::string choices = Join(ChoicesOf(field), ", ");
  return (choices.empty() ? "" : ": " + choices) +
         (field.is_repeated() ? " (may be repeated)" : "");
}

FlagKind FlagKindOf(const FieldDescriptor& field) {
  if (field.is_repeated()) return FlagKind::kRepeated;
  if (field.cpp_type() == FieldDescriptor::CPPTYPE_BOOL) return FlagKind::kBool;
  return IsDurationField(field) ? FlagKind::kDuration : FlagKind::kString;
}

// Sets the field, or adds to it.
Status SetFromText(const FieldDescriptor* field, std::string text, Message* message) {
  const auto& of = *message->GetReflection();
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
    field->is_repeated() ? of.AddString(message, field, text) : of.SetString(message, field, text);
    return Status::Ok();
  }
  if (field->is_map()) {
    const std::size_t equal = text.find('=');
    if (equal == std::string::npos) return Bad("must be KEY=VALUE");
    Message* entry = of.AddMessage(message, field);
    SWARM_RETURN_IF_ERROR(
        SetFromText(field->message_type()->map_key(), text.substr(0, equal), entry));
    return SetFromText(field->message_type()->map_value(), text.substr(equal + 1), entry);
  }
  if (IsDurationField(*field)) {
    // Try both syntaxes: only Go's has negative durations, and only the configuration's has days.
    auto duration = base::ParseDuration(text, base::DurationSyntax::kGo);
    if (!duration) duration = base::ParseDuration(text, base::DurationSyntax::kConfig);
    if (!duration) return Bad("must be a duration, such as 90s, 2h or 3d");
    google::protobuf::Duration value;
    SetDuration(*duration, &value);
    text = "{" + value.ShortDebugString() + "}";
  } else if (const auto choices = ChoicesOf(*field); !choices.empty()) {
    const auto found = std::ranges::find(choices, CommandLineSpelling(text));
    if (found == choices.end()) return Bad("must be one of " + Join(choices, ", "));
    text = field->enum_type()->value(static_cast<int>(found - choices.begin()))->name();
  }
  const google::protobuf::LogSilencer silencer;
  if (google::protobuf::TextFormat::ParseFieldValueFromString(text, field, message))
    return Status::Ok();
  return Bad(std::string("must be a value of the type ") + field->cpp_type_name());
}

// Reads a secret argument from standard input (`-`) or from --file, and stores it in `arguments`.
// The secret is the last of the command's `count` arguments.
Status ReadSecretArgument(Invocation& run, const std::string& name, std::size_t count,
                          std::vector<std::string>* arguments) {
  const bool given = arguments->size() == count;
  if (given == run.flags.Given("file"))
    return run.Misused("give the " + name +
                       " once: as an argument, with --file, or as - for standard input");
  if (!given) arguments->push_back(run.flags.String("file"));
  std::string& value = arguments->back();
  if (value == "-") {
    SWARM_ASSIGN_OR_RETURN(value, ReadSecret(run, (name + ": ").c_str()));
  } else if (!given) {
    const auto bytes = run.environment.read(value);
    if (!bytes.ok()) return bytes.status().WithContext("cannot read the file of --file");
    SWARM_ASSIGN_OR_RETURN(const std::string text, DecodeCredential(*bytes, value));
    value = Trim(text);
  }
  return Status::Ok();
}

}  // namespace

Status DescribeInput(const google::protobuf::MethodDescriptor& method, Command* command) {
  const sdk::Command& description = method.options().GetExtension(sdk::command);
  const auto& names = description.arguments();
  if (description.for_each() && names.size() != 1)
    return Bad("for_each needs exactly one argument");
  std::vector<std::string> usage;
  for (const std::string& name : names) {
    const FieldDescriptor* field = method.input_type()->FindFieldByName(name);
    if (field == nullptr) return Bad("the request has no field " + name);
    SWARM_RETURN_IF_ERROR(CheckIsCommandLineField(*field));
    usage.push_back("<" + CommandLineSpelling(name) + (description.for_each() ? ">..." : ">"));
    if (!fields::OptionsOf(*field).secret()) continue;
    if (&name != &*names.rbegin() || description.for_each())
      return Bad("the secret argument " + name + " must come last, and once");
    usage.back() = "[" + usage.back() + "|-]";
    command->flags.push_back({"file", 'f', FlagKind::kString, "",
                              "Read the " + CommandLineSpelling(name) + " from this file"});
    command->flags.back().completes = Completes::kFiles;
  }
  command->arguments = Join(usage, " ");
  for (int i = 0; i < method.input_type()->field_count(); ++i) {
    const FieldDescriptor& field = *method.input_type()->field(i);
    const std::string& help = fields::OptionsOf(field).flag();
    if (help.empty()) continue;
    SWARM_RETURN_IF_ERROR(CheckIsCommandLineField(field));
    command->flags.push_back({CommandLineSpelling(field.name()), 0, FlagKindOf(field), "",
                              Escaped(help) + UsageOf(field), "", ChoicesOf(field)});
  }
  return Status::Ok();
}

Status FillRequest(Invocation& run, const google::protobuf::MethodDescriptor& method,
                   std::vector<std::string> arguments, Message* request) {
  const auto& names = method.options().GetExtension(sdk::command).arguments();
  const auto count = static_cast<std::size_t>(names.size());
  if (arguments.size() > count)
    return run.Misused(count == 0 ? "this command takes no arguments" : "too many arguments");
  const auto set = [&](const std::string& what, const FieldDescriptor* field,
                       const std::string& text) {
    const Status status = SetFromText(field, text, request);
    return status.ok() ? status : run.Misused(what + " " + status.message());
  };
  for (std::size_t i = 0; i < count; ++i) {
    const FieldDescriptor* field = method.input_type()->FindFieldByName(names[static_cast<int>(i)]);
    const std::string name = CommandLineSpelling(field->name());
    if (fields::OptionsOf(*field).secret())
      SWARM_RETURN_IF_ERROR(ReadSecretArgument(run, name, count, &arguments));
    if (i == arguments.size()) return run.Misused("the " + name + " is missing");
    SWARM_RETURN_IF_ERROR(set("the " + name, field, arguments[i]));
  }
  for (int i = 0; i < method.input_type()->field_count(); ++i) {
    const FieldDescriptor* field = method.input_type()->field(i);
    const std::string name = CommandLineSpelling(field->name());
    if (fields::OptionsOf(*field).flag().empty() || !run.flags.Given(name)) continue;
    std::vector<std::string> texts =
        field->is_repeated() ? run.flags.Strings(name) : std::vector{run.flags.String(name)};
    if (FlagKindOf(*field) == FlagKind::kBool) texts = {run.flags.Bool(name) ? "true" : "false"};
    for (const std::string& text : texts) SWARM_RETURN_IF_ERROR(set("--" + name, field, text));
  }
  return Status::Ok();
}

}  // namespace swarm::ctl::described
