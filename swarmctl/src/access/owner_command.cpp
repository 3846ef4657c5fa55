#include "access/owner_command.h"

#include <algorithm>
#include <string>
#include <vector>

#include "access/owner_records.h"
#include "output/listing.h"
#include "output/table.h"
#include "output/words.h"
#include "registry/reference.h"
#include "stacks/short_names.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

bool IsPlainOwnerName(const std::string& text, std::string_view punctuation) {
  constexpr std::size_t kLongest = 255;
  return text.size() <= kLongest && std::ranges::all_of(text, [punctuation](char c) {
           return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
                  punctuation.contains(c);
         });
}

// Validates a volume's or an image's name, and returns it as the owner records spell it.
Result<std::string> OwnedName(const std::string& kind, const std::string& given) {
  if (kind == access::kOwnedImage) {
    SWARM_ASSIGN_OR_RETURN(const auto reference, registry::ParseReference(given));
    return reference.FamiliarName();
  }
  const bool pattern = given.ends_with('*') || given.ends_with('#');
  const std::string fixed = given.substr(0, given.size() - (pattern ? 1 : 0));
  if (!fixed.empty() && IsPlainOwnerName(fixed, "_.-")) return given;
  return Status(Code::kInvalidArgument,
                "invalid volume name: use at most 255 letters, digits and the characters _ . -");
}

// `record` is null if the name has no owner yet.
Status SetOwner(Client& client, const access::Owner& owner, const pb::Resource* record) {
  const pb::CreateResourceRequest wanted = access::NewOwnerRecord(owner);
  if (record == nullptr) {
    const Status kind = client.Call(pb::Control::kCreateExtension, access::NewOwnerKind()).status();
    if (!kind.ok() && kind.code() != Code::kAlreadyExists) return kind;
    return client.Call(pb::Control::kCreateResource, wanted).status();
  }
  pb::UpdateResourceRequest update;
  update.set_resource_id(record->id());
  *update.mutable_resource_version() = record->meta().version();
  *update.mutable_annotations() = wanted.annotations();
  return client.Call(pb::Control::kUpdateResource, update).status();
}

Status ShowOwners(Invocation& run, const std::string& kind,
                  const pb::ListResourcesResponse& found) {
  std::vector<access::Owner> owners;
  for (const pb::Resource& record : found.resources()) {
    const auto owner = access::OwnerIn(record);
    if (owner && owner->kind == kind) owners.push_back(*owner);
  }
  std::ranges::sort(owners, {}, &access::Owner::name);
  ShowRows(run, Form::kText, owners, ListTable(), {"Name", "Stack"},
           [](const access::Owner& owner) {
             return std::vector<std::string>{owner.name, owner.stack.empty() ? "-" : owner.stack};
           });
  return Status::Ok();
}

Status RunOwner(Invocation& run, const std::string& kind) {
  const bool no_stack = run.flags.Bool("no-stack");
  const bool sets_owner = run.flags.Given("stack") || no_stack;
  const bool forgets = run.flags.Bool("forget");
  if ((sets_owner && forgets) || (no_stack && run.flags.Given("stack"))) {
    return run.Misused("--stack, --no-stack and --forget cannot be combined");
  }
  pb::ListResourcesRequest list;
  list.mutable_filters()->set_kind(access::kOwnerKind);
  access::Owner owner{kind, "", run.flags.String("stack")};
  if (!IsPlainOwnerName(owner.stack, "_.-"))
    return run.Misused("--stack takes a stack's name, not a pattern");
  if (sets_owner || forgets || !run.arguments.empty()) {
    SWARM_ASSIGN_OR_RETURN(std::string given, run.OneArgument("the " + kind + "'s name is missing",
                                                              "owner takes at most 1 argument"));
    if (kind == access::kOwnedVolume) {
      SWARM_ASSIGN_OR_RETURN(given, NamedVolume(run, given));
    }
    SWARM_ASSIGN_OR_RETURN(owner.name, OwnedName(kind, given));
    list.mutable_filters()->add_names(access::OwnerRecordName(kind, owner.name));
  }
  SWARM_ASSIGN_OR_RETURN(const auto found, run.client.Call(pb::Control::kListResources, list));
  const pb::Resource* record = found.resources().empty() ? nullptr : &found.resources(0);
  if (!sets_owner && !owner.name.empty() && record == nullptr) {
    return {Code::kNotFound, kind + " " + owner.name + " has no recorded owner\nhint: `swarmctl " +
                                 kind + " owner` lists the recorded owners"};
  }
  if (!sets_owner && !forgets) return ShowOwners(run, kind, found);
  if (sets_owner) {
    SWARM_RETURN_IF_ERROR(SetOwner(run.client, owner, record));
  } else {
    pb::RemoveResourceRequest remove;
    remove.set_resource_id(record->id());
    SWARM_RETURN_IF_ERROR(run.client.Call(pb::Control::kRemoveResource, remove).status());
  }
  run.out += owner.name + "\n";
  return Status::Ok();
}

std::vector<FlagSpec> OwnerFlags() {
  return {{"stack", 0, FlagKind::kString, "", "Make this stack the owner"},
          {"no-stack", 0, FlagKind::kBool, "", "Reserve the name for admins"},
          {"forget", 0, FlagKind::kBool, "",
           "Forget the owner, so that any stack can take the name if it is unused"},
          WholeTextFlag()};
}

}  // namespace

Command VolumeOwnerCommand() {
  return {
      "owner",
      {},
      "[volume name]",
      "Show or change which stack owns a volume",
      OwnerFlags(),
      {},
      [](Invocation& run) { return RunOwner(run, access::kOwnedVolume); },
      Completes::kLocalVolumes,
      "Among deployers, only those of the owning stack may mount, export and remove the volume."};
}

Command ImageOwnerCommand() {
  return {"owner",
          {},
          "[image name]",
          "Show or change which stack owns a loaded image",
          OwnerFlags(),
          {},
          [](Invocation& run) { return RunOwner(run, access::kOwnedImage); },
          Completes::kNothing,
          "Among deployers, only those of the owning stack may load and remove the image's tags."};
}

}  // namespace swarm::ctl
