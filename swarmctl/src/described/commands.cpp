#include "described/commands.h"

#include <google/protobuf/dynamic_message.h>
#include <google/protobuf/stubs/logging.h>

#include <filesystem>
#include <memory>
#include <set>

#include "api_files.h"
#include "cli/errors.h"
#include "described/answer.h"
#include "described/request.h"
#include "fields/options.h"
#include "kit/records.h"
#include "kit/text.h"
#include "manager/adapter.h"
#include "output/words.h"
#include "run.h"
#include "runtime/linux_files.h"
#include "sdk/v1/commands.calls.h"
#include "swarm/check.h"

namespace swarm::ctl::described {
namespace {

namespace proto = google::protobuf;

// The protobuf types of described commands. The commands share ownership of this object.
struct Types {
  proto::DescriptorPool pool{proto::DescriptorPool::generated_pool()};
  proto::DynamicMessageFactory factory;
};
using TypesPtr = std::shared_ptr<Types>;
// Empty if the group has no compiled-in part, so that all its commands come from descriptions.
using CompiledGroup = std::optional<DescribedChildren>;

Result<std::unique_ptr<proto::Message>> CallDescribed(Invocation& run, Types& types,
                                                      const proto::MethodDescriptor& method,
                                                      const std::vector<std::string>& arguments,
                                                      const CompiledGroup& compiled = {}) {
  const std::unique_ptr<proto::Message> request(
      types.factory.GetPrototype(method.input_type())->New());
  SWARM_RETURN_IF_ERROR(FillRequest(run, method, arguments, request.get()));
  const Payload payload = Payload::FromBytes(request->SerializePartialAsString());
  auto reply = run.client.Wait("/" + method.service()->full_name() + "/" + method.name(), payload);
  if (compiled && compiled->if_lacking && IsLacking(reply.status()))
    reply = compiled->if_lacking(run, method.name(), payload);
  // The table of abilities has no rows for the user's own plugins.
  SWARM_RETURN_IF_ERROR(ExplainLack(
      run.client,
      peers::Ability{
          .key = {},
          .plugin = method.service()->options().GetExtension(sdk::commands).plugin(),
          .lack = "this command is not available",
          .hint = "`swarmctl plugin ls --cluster` shows each node's plugins and their versions"},
      reply.status()));
  std::unique_ptr<proto::Message> answer(types.factory.GetPrototype(method.output_type())->New());
  if (!answer->ParseFromString(reply->Bytes()))
    return Bad("the answer to " + method.name() + " is broken");
  return answer;
}

Status RunDescribed(Invocation& run, Types& types, const proto::MethodDescriptor& method,
                    const CompiledGroup& compiled) {
  const auto once = [&](const std::vector<std::string>& arguments) -> Status {
    SWARM_ASSIGN_OR_RETURN(const auto answer,
                           CallDescribed(run, types, method, arguments, compiled));
    return ShowAnswer(run, method, *answer);
  };
  const sdk::Command& description = method.options().GetExtension(sdk::command);
  if (compiled && description.arguments().empty())
    SWARM_RETURN_IF_ERROR(run.NoArguments(description.name()));
  if (!description.for_each()) return once(run.arguments);
  return run.ForEach(
      compiled ? compiled->missing_argument : "the " + description.arguments(0) + " is missing",
      [&once](const std::string& one) { return once({one}); });
}

Status CheckFlagsAreFree(const Command& command) {
  std::set<std::string> taken = {"help"};
  for (const FlagSpec& flag : GlobalFlags({})) taken.insert(flag.name);
  for (const FlagSpec& flag : command.flags) {
    if (!taken.insert(flag.name).second)
      return Bad("swarmctl has the flag --" + flag.name + " already");
  }
  return Status::Ok();
}

Status AddCompletion(const TypesPtr& types, const proto::ServiceDescriptor& service,
                     const std::string& from, Command* command) {
  if (from.empty()) return Status::Ok();
  for (int i = 0; i < service.method_count(); ++i) {
    const proto::MethodDescriptor* list = service.method(i);
    const sdk::Command& description = list->options().GetExtension(sdk::command);
    if (description.name() != from || !description.arguments().empty() ||
        fields::RulesOf(*list).effect() != sdk::Rules::READS)
      continue;
    if (!command->arguments.ends_with("...")) command->completes_second = Completes::kNothing;
    command->list_arguments = [types, list](Invocation& run) {
      const auto answer = CallDescribed(run, *types, *list, {});
      return answer.ok() ? FirstColumn(*list, **answer, run.now) : std::vector<std::string>();
    };
    return Status::Ok();
  }
  return Bad("complete_from must name a command that reads and has no arguments");
}

Status AddMethod(const TypesPtr& types, const proto::MethodDescriptor& method, Command& group) {
  const sdk::Command& description = method.options().GetExtension(sdk::command);
  if (method.client_streaming() || method.server_streaming())
    return Bad("a stream cannot be a command");
  Command command{description.name(),
                  {description.aliases().begin(), description.aliases().end()},
                  "",
                  Escaped(description.summary()),
                  {},
                  {},
                  [types, &method, compiled = group.described](Invocation& run) {
                    return RunDescribed(run, *types, method, compiled);
                  }};
  command.about = Escaped(description.about(), "\n");
  std::vector<std::string> words = command.aliases;
  words.push_back(command.name);
  for (const std::string& word : words) {
    SWARM_RETURN_IF_ERROR(kit::CheckName(word, "a command's"));
    if (Child(group, word) != nullptr) return Bad("two commands are called " + word);
  }
  SWARM_RETURN_IF_ERROR(DescribeInput(method, &command));
  SWARM_RETURN_IF_ERROR(DescribeOutput(method, &command));
  SWARM_RETURN_IF_ERROR(CheckFlagsAreFree(command));
  SWARM_RETURN_IF_ERROR(
      AddCompletion(types, *method.service(), description.complete_from(), &command));
  AddCommand(group, std::move(command));
  return Status::Ok();
}

Status AddMethods(const TypesPtr& types, const proto::ServiceDescriptor& service, Command& group) {
  for (int i = 0; i < service.method_count(); ++i) {
    const proto::MethodDescriptor& method = *service.method(i);
    if (method.options().HasExtension(sdk::command))
      SWARM_RETURN_IF_ERROR(AddMethod(types, method, group).WithContext(method.name()));
  }
  return Status::Ok();
}

Status AddGroup(const TypesPtr& types, const proto::ServiceDescriptor& service, const char* section,
                Command& root) {
  if (!service.options().HasExtension(sdk::commands)) return Status::Ok();
  const sdk::CommandGroup& description = service.options().GetExtension(sdk::commands);
  SWARM_RETURN_IF_ERROR(kit::CheckName(description.name(), "a command's"));
  if (Child(root, description.name()) != nullptr)
    return Bad("swarmctl has the command " + description.name() + " already");
  Command group{description.name(), {}, "", Escaped(description.summary()), {}, {}, nullptr};
  SWARM_RETURN_IF_ERROR(AddMethods(types, service, group));
  AddCommand(root, std::move(group), section);
  return Status::Ok();
}

int CountTypes(const proto::RepeatedPtrField<proto::DescriptorProto>& types) {
  int count = types.size();
  for (const proto::DescriptorProto& type : types) count += CountTypes(type.nested_type());
  return count;
}

std::filesystem::path CacheFile(const Environment& environment, const std::string& socket) {
  return std::filesystem::path(environment.contexts_file).parent_path() / "commands" /
         kit::DerivedId(socket);
}

}  // namespace

void AddShippedCommands(Command& root) {
  const auto types = std::make_shared<Types>();
  for (const char* name : kApiFilesWithCommands) {
    const proto::FileDescriptor& file = *types->pool.FindFileByName(name);
    for (int i = 0; i < file.service_count(); ++i) {
      const proto::ServiceDescriptor& service = *file.service(i);
      const Command* group = Child(root, service.options().GetExtension(sdk::commands).name());
      const Status added = group != nullptr && group->described
                               ? AddMethods(types, service, GroupOf(root, group->name))
                               : AddGroup(types, service, "Cluster Commands", root);
      SWARM_CHECK(added.ok(), added.message().c_str());
    }
  }
}

std::vector<std::string> AddClusterCommands(Command& root, const std::string& descriptions) {
  constexpr std::size_t kMaxDescriptionBytes = std::size_t{4} << 20;
  // Silence protobuf, which would print the names in a broken file, with their control characters.
  const proto::LogSilencer silencer;
  sdk::ListCommandsResponse all;
  if (descriptions.size() > kMaxDescriptionBytes || !all.ParseFromString(descriptions))
    return {"the descriptions of commands are broken, or larger than 4 MiB"};
  const auto types = std::make_shared<Types>();
  std::vector<std::string> left_out;
  // Limit the number of types, because protobuf and its JSON printer follow them recursively.
  int types_left = 2000;
  for (const std::string& bytes : all.files()) {
    proto::FileDescriptorProto source;
    const bool parsed = source.ParseFromString(bytes);
    if (parsed && types->pool.FindFileByName(source.name()) != nullptr) continue;
    types_left -= 1 + CountTypes(source.message_type());
    if (types_left < 0)
      return {"commands are left out, because the plugins have more than 2000 types"};
    // Refuse the package "google": the JSON printer relies on the fields of the well-known types.
    const bool usable =
        parsed && !source.package().empty() && Split(source.package(), '.').front() != "google";
    const proto::FileDescriptor* file = usable ? types->pool.BuildFile(source) : nullptr;
    if (file == nullptr)
      left_out.push_back("cannot read the commands in " + source.name() +
                         ": use a swarmctl of the cluster's version");
    for (int i = 0; file != nullptr && i < file->service_count(); ++i) {
      const Status added =
          AddGroup(types, *file->service(i), "Commands of the Cluster's Plugins", root);
      if (!added.ok())
        left_out.push_back("the commands of " + file->service(i)->full_name() +
                           " are left out: " + added.message());
    }
  }
  return left_out;
}

Result<std::string> FetchDescriptions(Client& client, const Environment& environment,
                                      const std::string& socket) {
  SWARM_ASSIGN_OR_RETURN(const Payload answer, client.Wait(sdk::Commands::kListCommands.path, {}));
  std::string bytes = answer.Bytes();
  if (environment.contexts_file.empty() || bytes == CachedDescriptions(environment, socket))
    return bytes;
  // Errors are ignored. Without the cache, the help merely lists fewer commands.
  const std::filesystem::path file = CacheFile(environment, socket);
  std::error_code ignored;
  std::filesystem::create_directories(file.parent_path(), ignored);
  (void)WriteFileAtomically(*runtime::MakeLinuxFileSystem(), file.string(), bytes, 0600);
  return bytes;
}

std::string CachedDescriptions(const Environment& environment, const std::string& socket) {
  if (environment.contexts_file.empty()) return "";
  const auto bytes = environment.read(CacheFile(environment, socket));
  return bytes.ok() ? *bytes : "";
}

}  // namespace swarm::ctl::described
