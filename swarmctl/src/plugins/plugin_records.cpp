// swarmctl plugin records: the records of the user's plugins, also after a plugin is gone.
#include <google/protobuf/descriptor.pb.h>
#include <map>
#include <string>
#include <vector>
#include "cli/registration.h"
#include "output/listing.h"
#include "sdk/v1/commands.calls.h"
#include "sdk/v1/options.pb.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// Returns whether swarmd itself owns this kind of record. Such records, for example grants and
// volumes, have their own commands, which check what a removal would break.
bool IsBuiltInRecordKind(const std::string& kind) {
  return kind.starts_with("swarmd.") || kind.starts_with("swarm.") || kind.starts_with("swarm-") ||
         kind == "image" || kind == "engine";
}

// Reads the records of all kinds if `kind` is empty.
Result<pb::ListResourcesResponse> ReadPluginRecords(Invocation& run, const std::string& kind) {
  if (IsBuiltInRecordKind(kind))
    return Status(Code::kFailedPrecondition,
                  "records of the kind " + kind + " belong to swarmd itself");
  pb::ListResourcesRequest request;
  request.mutable_filters()->set_kind(kind);
  SWARM_ASSIGN_OR_RETURN(auto found, run.client.Call(pb::Control::kListResources, request));
  pb::ListResourcesResponse out;
  for (pb::Resource& record : *found.mutable_resources()) {
    if (!IsBuiltInRecordKind(record.kind())) *out.add_resources() = std::move(record);
  }
  SortByName(out.mutable_resources(), [](const pb::Resource& record) {
    return record.kind() + " " + record.annotations().name();
  });
  return out;
}

// Infers which plugin owns a record, because the store does not say who wrote it. The leader
// describes the commands of its plugins, and a record's type names its protobuf package.
class RecordOwners {
 public:
  Status Read(Invocation& run) {
    SWARM_ASSIGN_OR_RETURN(const auto described, run.client.Call(sdk::Commands::kListCommands,
                                                                 sdk::ListCommandsRequest()));
    for (const std::string& bytes : described.files()) {
      google::protobuf::FileDescriptorProto file;
      if (!file.ParseFromString(bytes)) continue;
      for (const auto& service : file.service()) {
        const std::string& plugin = service.options().GetExtension(sdk::commands).plugin();
        for (const auto& type : file.message_type())
          by_type_["type.googleapis.com/" + file.package() + "." + type.name()] =
              plugin.empty() ? service.name() : plugin;
      }
    }
    return {};
  }
  std::string Of(const pb::Resource& record) const {
    const auto found = by_type_.find(record.payload().type_url());
    return found == by_type_.end() ? "" : found->second;
  }

 private:
  std::map<std::string, std::string> by_type_;
};

Status ListPluginRecords(Invocation& run) {
  if (run.arguments.size() > 1) return run.Misused("ls takes at most one kind");
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  SWARM_ASSIGN_OR_RETURN(const auto found,
                         ReadPluginRecords(run, run.arguments.empty() ? "" : run.arguments[0]));
  RecordOwners owners;
  SWARM_RETURN_IF_ERROR(owners.Read(run));
  ShowObjects(run, form, found.resources(), ListTable(), {"Kind", "Name", "Plugin", "Updated"},
              [&](const pb::Resource& record) {
                const std::string owner = owners.Of(record);
                return std::vector<std::string>{OneLine(record.kind()),
                                                OneLine(record.annotations().name()),
                                                owner.empty() ? "none found" : OneLine(owner),
                                                RelativeTime(record.meta().updated_at(), run.now)};
              });
  return {};
}

Status RemoveRecord(Invocation& run, const pb::Resource& record) {
  pb::RemoveResourceRequest request;
  request.set_resource_id(record.id());
  SWARM_RETURN_IF_ERROR(run.client.Call(pb::Control::kRemoveResource, request).status());
  run.out += OneLine(record.annotations().name()) + "\n";
  return {};
}

// Works even if the plugin is still installed, so that a record that makes it fail can be removed.
Status RemoveRecordByName(Invocation& run, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const auto all, ReadPluginRecords(run, ""));
  for (const pb::Resource& record : all.resources()) {
    if (record.annotations().name() != name) continue;
    if (run.flags.Bool("force")) return RemoveRecord(run, record);
    return {Code::kFailedPrecondition,
            "its plugin may still need the record " + name + "\nhint: to delete it, add --force"};
  }
  return {Code::kNotFound, "no record has the kind or the name " + name +
                               "\nhint: `swarmctl plugin records ls` lists them"};
}

Status RemovePluginRecords(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const std::string kind,
                         run.OneArgument("name a kind of records", "remove takes one kind"));
  SWARM_RETURN_IF_ERROR(CheckNotBlank("the kind", kind));
  SWARM_ASSIGN_OR_RETURN(const auto found, ReadPluginRecords(run, kind));
  if (found.resources().empty()) return RemoveRecordByName(run, kind);
  RecordOwners owners;
  SWARM_RETURN_IF_ERROR(owners.Read(run));
  if (const std::string owner = owners.Of(found.resources(0)); !owner.empty())
    return {Code::kFailedPrecondition,
            "the plugin " + owner + " still uses the records of the kind " + kind +
                "\nhint: run `swarmctl plugin remove " + owner + "` first"};
  if (!run.flags.Bool("force")) {
    return {Code::kFailedPrecondition, "this would delete all records of the kind " + kind + " (" +
                                           std::to_string(found.resources_size()) +
                                           ")\nhint: check with `swarmctl plugin ls --cluster` "
                                           "that their plugin is gone, and add --force"};
  }
  for (const pb::Resource& record : found.resources())
    SWARM_RETURN_IF_ERROR(RemoveRecord(run, record));
  return {};
}

Command PluginRecordsCommands() {
  return {"records",
          {},
          "",
          "List and delete the records that your plugins have stored",
          {},
          {{"ls",
            {},
            "[KIND]",
            "List the records, each with its running plugin",
            ListFlags(""),
            {},
            ListPluginRecords,
            Completes::kNothing,
            "A plugin is found only if it has commands. Secret records are not listed."},
           {"remove",
            {"rm"},
            "KIND|NAME",
            "Delete one record, or all records of a removed plugin",
            {{"force", 'f', FlagKind::kBool, "", "Confirm that no plugin needs the records"}},
            {},
            RemovePluginRecords}},
          nullptr};
}

const RegisteredCommand kPluginRecordsCommands(PluginRecordsCommands, {.group = "plugin"});

}  // namespace
}  // namespace swarm::ctl
