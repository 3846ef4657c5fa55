// swarmctl volume: the commands for cluster volumes, and the choice between them and local ones.
#include <map>

#include "access/owner_command.h"
#include "cli/command.h"
#include "cli/filters.h"
#include "cli/registration.h"
#include "manager/adapter.h"
#include "manager/resolve.h"
#include "output/listing.h"
#include "output/table.h"
#include "output/words.h"
#include "services/service_flags.h"
#include "stacks/short_names.h"
#include "storage/local_volume_commands.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

using Access = pb::VolumeAccessMode;
using Availability = pb::VolumeSpec;
using Pairs = google::protobuf::Map<std::string, std::string>;

// The command line's words for the protocol's enum values.
const std::map<std::string, Access::Scope> kScopes = {{"single", Access::SINGLE_NODE},
                                                      {"multi", Access::MULTI_NODE}};
const std::map<std::string, Access::Sharing> kSharings = {{"none", Access::NONE},
                                                          {"readonly", Access::READ_ONLY},
                                                          {"onewriter", Access::ONE_WRITER},
                                                          {"all", Access::ALL}};
const std::map<std::string, Availability::VolumeAvailability> kAvailabilities = {
    {"active", Availability::ACTIVE},
    {"pause", Availability::PAUSE},
    {"drain", Availability::DRAIN}};

template <class Words>
std::vector<std::string> Choices(const Words& words) {
  std::vector<std::string> out;
  out.reserve(words.size());
  for (const auto& [word, value] : words) out.push_back(word);
  return out;
}

template <class Words>
auto WordOf(const Words& words, typename Words::mapped_type value) {
  for (const auto& [word, known] : words) {
    if (known == value) return word;
  }
  return std::string("?");
}

template <class Words>
Result<typename Words::mapped_type> ReadWord(Invocation& run, const std::string& flag,
                                             const Words& words) {
  const auto found = words.find(ToLower(run.flags.String(flag)));
  if (found != words.end()) return found->second;
  return run.Misused("--" + flag + " must be one of: " + Join(Choices(words), ", "));
}

Status Malformed(Invocation& run, const std::string& flag, const std::string& value) {
  return run.Misused("malformed " + flag + ": " + value);
}

Status ReadPairs(Invocation& run, const std::string& flag, Pairs* into) {
  for (const std::string& pair : run.flags.Strings(flag)) {
    const auto equal = pair.find('=');
    if (equal == std::string::npos) return Malformed(run, flag, pair);
    (*into)[Trim(pair.substr(0, equal))] = Trim(pair.substr(equal + 1));
  }
  return Status::Ok();
}

Status ReadAccess(Invocation& run, Access* mode) {
  SWARM_ASSIGN_OR_RETURN(const auto scope, ReadWord(run, "scope", kScopes));
  SWARM_ASSIGN_OR_RETURN(const auto sharing, ReadWord(run, "sharing", kSharings));
  mode->set_scope(scope);
  mode->set_sharing(sharing);
  const bool files = run.flags.Given("fs-type") || run.flags.Given("mount-flag");
  if (run.flags.Bool("block")) {
    if (files) return run.Misused("--fs-type and --mount-flag do not apply to --block");
    mode->mutable_block();
    return Status::Ok();
  }
  mode->mutable_mount()->set_fs_type(run.flags.String("fs-type"));
  for (const auto& flag : run.flags.Strings("mount-flag"))
    mode->mutable_mount()->add_mount_flags(flag);
  return Status::Ok();
}

Status ReadCapacity(Invocation& run, pb::VolumeSpec* spec) {
  for (const char* flag : {"size", "size-limit"}) {
    if (!run.flags.Given(flag)) continue;
    const auto bytes = ParseMemory(run.flags.String(flag));
    if (!bytes.ok()) return run.Misused("--" + std::string(flag) + ": " + bytes.status().message());
    auto* range = spec->mutable_capacity_range();
    std::string_view(flag) == "size" ? range->set_required_bytes(*bytes)
                                     : range->set_limit_bytes(*bytes);
  }
  return Status::Ok();
}

// Each value of --secret is KEY=SECRET, where SECRET is a secret's name or ID.
Status ReadSecrets(Invocation& run, pb::VolumeSpec* spec) {
  Pairs wanted;
  SWARM_RETURN_IF_ERROR(ReadPairs(run, "secret", &wanted));
  for (const auto& [key, name] : std::map<std::string, std::string>(wanted.begin(), wanted.end())) {
    SWARM_ASSIGN_OR_RETURN(const pb::Secret secret, FindSecret(run.client, name, Purpose::kShow));
    auto* out = spec->add_secrets();
    out->set_key(key);
    out->set_secret(secret.id());
  }
  return Status::Ok();
}

// Each use of the flag names one topology: zone=z1,rack=r2.
Status ReadPlaces(Invocation& run, const std::string& flag,
                  google::protobuf::RepeatedPtrField<pb::Topology>* into) {
  for (const std::string& place : run.flags.Strings(flag)) {
    SWARM_ASSIGN_OR_RETURN(const auto segments, ParseCsv(place));
    auto& out = *into->Add()->mutable_segments();
    for (const std::string& segment : segments) {
      const auto equal = segment.find('=');
      if (equal == std::string::npos) return Malformed(run, flag, place);
      out[Trim(segment.substr(0, equal))] = Trim(segment.substr(equal + 1));
    }
  }
  return Status::Ok();
}

constexpr const char* kClusterVolumeFlags = "Cluster volumes";

Status CreateWithoutDriver(Invocation& run, const std::string& name) {
  for (const FlagSpec& flag : run.flags.specs()) {
    if (flag.group != kClusterVolumeFlags || !run.flags.Given(flag.name)) continue;
    return run.Misused("--driver is required with --" + flag.name + ": name a CSI plugin");
  }
  pb::Annotations annotations;
  annotations.set_name(name);
  SWARM_RETURN_IF_ERROR(ReadPairs(run, "label", annotations.mutable_labels()));
  return CreateLocalVolume(run, annotations);
}

Status CreateVolume(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string name,
      run.OneArgument("volume name missing", "create command takes exactly 1 argument"));
  if (!run.flags.Given("driver")) return CreateWithoutDriver(run, name);
  if (run.flags.Given("node"))
    return run.Misused("--node is for a local volume: leave out --driver");
  if (run.flags.String("driver") == "local") {
    run.Warn("--driver names a CSI plugin; leave it out to create a local volume");
  }
  pb::CreateVolumeRequest request;
  pb::VolumeSpec* spec = request.mutable_spec();
  spec->mutable_annotations()->set_name(name);
  spec->set_group(run.flags.String("group"));
  spec->mutable_driver()->set_name(run.flags.String("driver"));
  SWARM_RETURN_IF_ERROR(ReadPairs(run, "opt", spec->mutable_driver()->mutable_options()));
  SWARM_RETURN_IF_ERROR(ReadPairs(run, "label", spec->mutable_annotations()->mutable_labels()));
  SWARM_RETURN_IF_ERROR(ReadAccess(run, spec->mutable_access_mode()));
  SWARM_RETURN_IF_ERROR(ReadCapacity(run, spec));
  if (run.flags.Given("required-place")) {
    SWARM_RETURN_IF_ERROR(ReadPlaces(
        run, "required-place", spec->mutable_accessibilityrequirements()->mutable_requisite()));
  }
  if (run.flags.Given("preferred-place")) {
    SWARM_RETURN_IF_ERROR(ReadPlaces(
        run, "preferred-place", spec->mutable_accessibilityrequirements()->mutable_preferred()));
  }
  SWARM_RETURN_IF_ERROR(ReadSecrets(run, spec));
  SWARM_ASSIGN_OR_RETURN(const auto response, run.client.Call(pb::Control::kCreateVolume, request));
  run.out += response.volume().id() + "\n";
  return Status::Ok();
}

std::string StateOfVolume(const pb::Volume& volume) {
  if (volume.pending_delete()) return "removing";
  if (volume.volume_info().volume_id().empty()) return "creating";
  return volume.publish_status().empty() ? "unused" : "in use";
}

void ShowClusterVolumes(Invocation& run, Form form, pb::ListVolumesResponse found) {
  SortByName(found.mutable_volumes());
  ShowObjects(
      run, form, found.volumes(), ListTable(),
      {"ID", "Name", {"Group", Column::Use::kExpendable}, "Driver", "Availability", "State"},
      [](const pb::Volume& volume) {
        const pb::VolumeSpec& spec = volume.spec();
        return std::vector<std::string>{volume.id(),
                                        spec.annotations().name(),
                                        spec.group(),
                                        spec.driver().name(),
                                        WordOf(kAvailabilities, spec.availability()),
                                        StateOfVolume(volume)};
      });
}

Status ListVolumes(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("ls"));
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  pb::ListVolumesRequest request;
  auto keys = CommonFilters(request.mutable_filters());
  keys.push_back(TextFilter("group", request.mutable_filters()->mutable_groups()));
  keys.push_back(TextFilter("driver", request.mutable_filters()->mutable_drivers()));
  SWARM_RETURN_IF_ERROR(ReadFilters(run, keys));
  if (run.flags.Bool("local") || run.flags.Given("node")) {
    SWARM_ASSIGN_OR_RETURN(const auto copies, FindLocalVolumes(run, request.filters()));
    ShowLocalVolumes(run, form, copies);
    return Status::Ok();
  }
  SWARM_ASSIGN_OR_RETURN(auto found, run.client.Call(pb::Control::kListVolumes, request));
  // Scripts get local volumes only if they ask: `volume rm $(volume ls -q)` must delete none.
  Result<std::vector<LocalVolume>> copies = std::vector<LocalVolume>();
  if (form == Form::kText) copies = FindLocalVolumes(run, request.filters());
  if (!copies.ok()) run.Warn("only cluster volumes are listed: " + copies.status().message());
  const bool any_local = copies.ok() && !copies->empty();
  if (!any_local || !found.volumes().empty()) {
    ShowClusterVolumes(run, form, std::move(found));
    if (any_local) run.out += "\n";
  }
  if (any_local) ShowLocalVolumes(run, form, *copies);
  return Status::Ok();
}

// Calls `cluster` if `argument` names a cluster volume and --node is not given. Otherwise calls
// `local`.
Status WithVolume(Invocation& run, const std::string& argument,
                  Status (*local)(Invocation&, const std::string&),
                  const std::function<Status(const pb::Volume&)>& cluster) {
  SWARM_ASSIGN_OR_RETURN(const std::string text, NamedVolume(run, argument));
  if (run.flags.Given("node")) return local(run, text);
  const Result<pb::Volume> volume = FindVolume(run.client, text);
  if (volume.ok()) {
    ListLocalVolumesRequest request;
    request.set_name(text);
    const auto namesakes = ListLocalVolumes(run.client, request);
    if (!namesakes.ok() || namesakes->volumes().empty()) return cluster(*volume);
    // FindVolume also matches a name in another case, or an ID prefix. An exact local name wins
    // over those.
    if (text != volume->id() && text != volume->spec().annotations().name())
      return local(run, text);
    run.Warn(text + " refers to the cluster volume; add --node for the local volume of that name");
    return cluster(*volume);
  }
  if (volume.status().code() != Code::kNotFound) return volume.status();
  const Status status = local(run, text);
  const bool unknown = status.code() == Code::kNotFound || IsLacking(status);
  return unknown ? volume.status() : status;
}

std::string PairLine(const std::string& key, const std::string& value) {
  return "  " + key + "\t: " + value;
}

void PrintVolumePairs(const std::string& title, const Pairs& pairs, Table& table) {
  if (pairs.empty()) return;
  table.Line(title + "\t");
  for (const auto& [key, value] : std::map<std::string, std::string>(pairs.begin(), pairs.end())) {
    table.Line(PairLine(key, value));
  }
}

std::string Summary(Invocation& run, const pb::Volume& volume) {
  const pb::VolumeSpec& spec = volume.spec();
  Table table = SummaryTable();
  table.Line("ID\t: " + volume.id());
  table.Line("Name\t: " + spec.annotations().name());
  PrintVolumePairs("Labels", spec.annotations().labels(), table);
  if (!spec.group().empty()) table.Line("Group\t: " + spec.group());
  table.Line("Driver\t: " + spec.driver().name());
  PrintVolumePairs("Options", spec.driver().options(), table);
  table.Line("Scope\t: " + WordOf(kScopes, spec.access_mode().scope()));
  table.Line("Sharing\t: " + WordOf(kSharings, spec.access_mode().sharing()));
  table.Line(std::string("Type\t: ") + (spec.access_mode().has_block() ? "block" : "mount"));
  table.Line("Availability\t: " + WordOf(kAvailabilities, spec.availability()));
  table.Line("State\t: " + StateOfVolume(volume));
  if (const auto bytes = volume.volume_info().capacity_bytes(); bytes > 0) {
    table.Line("Capacity\t: " + IecBytes(static_cast<std::uint64_t>(bytes)));
  }
  if (!volume.publish_status().empty()) table.Line("Nodes\t");
  for (const pb::VolumePublishStatus& status : volume.publish_status()) {
    table.Line("  " + run.client.NodeName(status.node_id()) +
               "\t: " + pb::VolumePublishStatus::State_Name(status.state()) +
               (status.message().empty() ? "" : " (" + status.message() + ")"));
  }
  return table.Text();
}

Status InspectVolume(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string text,
      run.OneArgument("volume ID missing", "inspect command takes exactly 1 argument"));
  return WithVolume(run, text, InspectLocalVolume, [&run](const pb::Volume& volume) {
    return ShowOne(run, volume, [&] {
      run.out += Summary(run, volume);
      return Status::Ok();
    });
  });
}

Status UpdateVolume(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(
      const std::string text,
      run.OneArgument("volume ID missing", "update command takes exactly 1 argument"));
  if (!run.flags.Given("availability") && !run.flags.Given("label")) {
    return run.Misused("nothing to update: give --availability or --label");
  }
  SWARM_ASSIGN_OR_RETURN(const std::string name, NamedVolume(run, text));
  SWARM_ASSIGN_OR_RETURN(const pb::Volume volume, FindVolume(run.client, name));
  pb::UpdateVolumeRequest request;
  request.set_volume_id(volume.id());
  *request.mutable_volume_version() = volume.meta().version();
  *request.mutable_spec() = volume.spec();
  if (run.flags.Given("availability")) {
    SWARM_ASSIGN_OR_RETURN(const auto wanted, ReadWord(run, "availability", kAvailabilities));
    request.mutable_spec()->set_availability(wanted);
  }
  if (run.flags.Given("label")) {
    auto* labels = request.mutable_spec()->mutable_annotations()->mutable_labels();
    labels->clear();
    SWARM_RETURN_IF_ERROR(ReadPairs(run, "label", labels));
  }
  return run.client.Call(pb::Control::kUpdateVolume, request).status();
}

Status RemoveClusterVolume(Invocation& run, const std::string& text, const pb::Volume& volume) {
  pb::RemoveVolumeRequest request;
  request.set_volume_id(volume.id());
  request.set_force(run.flags.Bool("force"));
  const Status status = run.client.Call(pb::Control::kRemoveVolume, request).status();
  if (status.code() == Code::kFailedPrecondition && status.cause() == Cause::kInUse) {
    return {status.code(),
            status.message() +
                "\nhint: stop its tasks with `swarmctl volume update --availability drain " + text +
                "`, then try again"};
  }
  SWARM_RETURN_IF_ERROR(status);
  run.out += text + "\n";
  return Status::Ok();
}

Status RemoveVolume(Invocation& run) {
  return run.ForEach("volume ID missing", [&run](const std::string& text) {
    return WithVolume(run, text, RemoveLocalVolume, [&](const pb::Volume& volume) {
      return RemoveClusterVolume(run, text, volume);
    });
  });
}

FlagSpec AvailabilityFlag() {
  FlagSpec out{"availability", 0, FlagKind::kString, "",
               "Availability: active, pause (no new tasks) or drain (also stops its tasks)"};
  out.choices = Choices(kAvailabilities);
  return out;
}

std::vector<FlagSpec> CreateVolumeFlags() {
  using K = FlagKind;
  FlagSpec scope{"scope", 0, K::kString, "single",
                 "How many nodes may use the volume at a time: single, multi"};
  scope.choices = Choices(kScopes);
  FlagSpec sharing{"sharing", 0, K::kString, "none",
                   "How tasks may share the volume: none, readonly, onewriter, all"};
  sharing.choices = Choices(kSharings);
  FlagSpec secret{"secret", 0, K::kPairs, "", "Secrets for the plugin (key=secret name)"};
  std::vector<FlagSpec> flags = {
      {"driver", 'd', K::kString, "", "CSI plugin that provides the volume"},
      {"group", 0, K::kString, "",
       "Volume group; a mount with the source group:NAME uses any volume of the group"},
      scope,
      sharing,
      {"block", 0, K::kBool, "", "Give tasks the block device instead of a file system"},
      {"fs-type", 0, K::kString, "", "File system, such as ext4"},
      {"mount-flag", 0, K::kStrings, "", "Options for mounting the file system"},
      {"size", 0, K::kString, "", "Least capacity, e.g. 10g"},
      {"size-limit", 0, K::kString, "", "Largest capacity"},
      {"required-place", 0, K::kRepeated, "",
       "Topology from which the volume must be accessible (zone=z1,rack=r1)"},
      {"preferred-place", 0, K::kRepeated, "",
       "Topology from which the volume should preferably be accessible"},
      secret};
  for (FlagSpec& flag : flags) flag.group = kClusterVolumeFlags;
  flags.push_back({"opt", 'o', K::kPairs, "", "Options for the driver (key=value)"});
  flags.push_back({"label", 0, K::kPairs, "", "Volume labels (key=value)"});
  flags.push_back(VolumeNodeFlag("Node for a local volume (default: any suitable node)"));
  return flags;
}

Command VolumeCommands() {
  constexpr auto kNames = Completes::kVolumes;
  const FlagSpec label{"label", 0, FlagKind::kPairs, "",
                       "Volume labels (key=value); they replace the current ones"};
  const FlagSpec force{
      "force", 'f', FlagKind::kBool, "",
      "Remove a cluster volume from the cluster at once, without deleting its storage"};
  const FlagSpec node = VolumeNodeFlag("Use the local volume on this node");
  std::vector<FlagSpec> list = ListFlags(std::string(kCommonFilters) + ", group, driver");
  list.push_back({"local", 0, FlagKind::kBool, "", "List only local volumes"});
  list.push_back(VolumeNodeFlag("List only the local volumes of this node"));
  return {
      "volume",
      {},
      "",
      "List, export, move and remove volumes",
      {},
      {{"create",
        {},
        "<volume name>",
        "Create a local volume, or with --driver a cluster volume",
        CreateVolumeFlags(),
        {},
        CreateVolume},
       {"inspect",
        {},
        "<volume>",
        "Inspect a volume",
        {FormatFlag(), node},
        {},
        InspectVolume,
        kNames},
       {"ls",
        {"list"},
        "",
        "List volumes",
        list,
        {},
        ListVolumes,
        Completes::kNothing,
        "The table shows cluster volumes and local volumes. --quiet, JSON and templates show only\n"
        "cluster volumes, unless --local or --node selects local volumes."},
       VolumeOwnerCommand(),
       {"remove",
        {"rm"},
        "<volume...>",
        "Remove volumes and their storage",
        {force, node},
        {},
        RemoveVolume,
        kNames},
       {"update",
        {},
        "<volume>",
        "Update a cluster volume",
        {AvailabilityFlag(), label},
        {},
        UpdateVolume,
        Completes::kClusterVolumes}},
      nullptr,
      Completes::kNothing,
      "A local volume is stored on the disk of one node. Mount it into a service with\n"
      "`--mount type=volume,source=NAME,target=PATH`.\n"
      "A cluster volume follows its tasks from node to node. Mount it into a service with\n"
      "`--mount type=cluster,source=NAME,target=PATH`."};
}

const RegisteredCommand kVolumeCommands(VolumeCommands);

}  // namespace
}  // namespace swarm::ctl
