#include "storage/local_volume_commands.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <functional>
#include <set>
#include <utility>

#include "cli/errors.h"
#include "cli/registration.h"
#include "stacks/short_names.h"
#include "swarmd/v1/local_volumes.calls.h"

namespace swarm::ctl {
namespace {

std::string DriverOfCopy(const LocalVolume& copy) {
  return copy.volume().driver().empty() ? "local" : copy.volume().driver();
}

bool CopyMatches(const LocalVolume& copy, const pb::ListVolumesRequest::Filters& filters) {
  const NodeVolume& volume = copy.volume();
  const auto any = [](const auto& values, const auto& matches) {
    return values.empty() || std::ranges::any_of(values, matches);
  };
  for (const auto& [key, value] : filters.labels()) {
    const auto label = volume.labels().find(key);
    if (label == volume.labels().end() || (!value.empty() && label->second != value)) return false;
  }
  return filters.id_prefixes().empty() && filters.groups().empty() &&
         any(filters.names(), [&](const auto& name) { return volume.name() == name; }) &&
         any(filters.name_prefixes(),
             [&](const auto& p) { return volume.name().starts_with(p); }) &&
         any(filters.drivers(), [&](const auto& driver) { return DriverOfCopy(copy) == driver; });
}

bool IsOnLostNode(const LocalVolume& copy) {
  return copy.node_state() == LocalVolume::DOWN || copy.node_state() == LocalVolume::REMOVED;
}

std::string StateOfCopy(const LocalVolume& copy) {
  std::vector<std::string> parts;
  if (copy.state() == LocalVolume::SET_ASIDE) parts.emplace_back("set aside");
  if (copy.state() == LocalVolume::MISSING) parts.emplace_back("missing");
  if (copy.state() == LocalVolume::ASSUMED) parts.emplace_back("not reported");
  if (!copy.operation().empty()) parts.push_back("being " + copy.operation());
  // The last report of a lost node is out of date.
  if (parts.empty() && !IsOnLostNode(copy)) {
    parts.emplace_back(copy.volume().in_use() ? "in use"
                       : copy.tasks().empty() ? "unused"
                                              : "needed");
  }
  if (copy.node_state() != LocalVolume::READY) {
    parts.push_back("node " + ToLower(LocalVolume::NodeState_Name(copy.node_state())));
  }
  return Join(parts, ", ");
}

std::string SizeOfCopy(const LocalVolume& copy) {
  return copy.volume().has_size() ? IecBytes(copy.volume().size().disk_bytes()) : "-";
}

std::string SummaryOfCopy(const LocalVolume& copy) {
  const NodeVolume& volume = copy.volume();
  std::vector<std::string> owners;
  std::vector<std::string> departed;
  for (const LocalVolume::Claim& claim : copy.claims()) {
    const auto name = [&claim](std::uint64_t slot) {
      return slot == 0 ? claim.service() : absl::StrCat(claim.service(), ".", slot);
    };
    for (const std::uint64_t slot : claim.slots()) owners.push_back(name(slot));
    for (const std::uint64_t slot : claim.departed_slots()) departed.push_back(name(slot));
  }
  Table table = SummaryTable();
  const auto line = [&table](const char* title, const std::string& value) {
    if (!value.empty()) table.Line(absl::StrCat(title, "\t: ", value));
  };
  line("Name", volume.name());
  line("Node", copy.hostname());
  line("Node ID", copy.node_id());
  line("State", StateOfCopy(copy));
  line("Kind", ToLower(NodeVolume::Kind_Name(volume.kind())));
  line("Target", volume.slot().target());
  line("Stack", copy.stack());
  line("Labels", PairText(volume.labels(), " "));
  line("Executor", volume.executor());
  line("Driver", DriverOfCopy(copy));
  line("Options", PairText(volume.options(), " "));
  line("Path", volume.path());
  if (volume.has_created_at()) line("Created", AbsoluteTime(volume.created_at()));
  if (copy.has_expires_at()) line("Kept until", AbsoluteTime(copy.expires_at()));
  if (copy.has_backed_up_at()) line("Last backup", AbsoluteTime(copy.backed_up_at()));
  if (volume.has_size()) line("Size", SizeOfCopy(copy));
  if (volume.size().entries() > 0) line("Files", std::to_string(volume.size().entries()));
  line("Services", Join(copy.services(), ", "));
  line("Tasks", Join(copy.tasks(), ", "));
  line("Data of", Join(owners, ", "));
  line("Left behind by", Join(departed, ", "));
  line("Not movable", copy.immovable());
  line("Warning", volume.warning());
  return table.Text();
}

// Returns at least one copy, or fails with NotFound.
Result<std::vector<LocalVolume>> CopiesNamed(Invocation& run, const std::string& name) {
  pb::ListVolumesRequest::Filters filters;
  filters.add_names(name);
  SWARM_ASSIGN_OR_RETURN(auto copies, FindLocalVolumes(run, filters));
  if (!copies.empty()) return copies;
  const std::string where = run.flags.Given("node") ? " on node " + run.flags.String("node") : "";
  return Status(Code::kNotFound, "volume " + Escaped(name) + " not found" + where);
}

Result<LocalVolume> ChangeCopy(Client& client,
                               UnaryMethod<swarmd::v1::LocalVolumeRequest, LocalVolume> method,
                               const std::string& name, const std::string& node) {
  swarmd::v1::LocalVolumeRequest request;
  request.set_name(name);
  request.set_node_id(node);
  return client.Call(method, request);
}

Status ForgetVolumes(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const std::string node, NodeOfCopy(run, "node"));
  return run.ForEach("volume name missing", [&](const std::string& text) -> Status {
    SWARM_ASSIGN_OR_RETURN(const std::string name, NamedVolume(run, text));
    SWARM_ASSIGN_OR_RETURN(
        const auto copy,
        ChangeCopy(run.client, swarmd::v1::LocalVolumes::kForgetLocalVolume, name, node));
    run.out += name + "\n";
    run.err += Escaped(absl::StrCat("Note: no task waits for volume ", name, " on node ",
                                    HostOfCopy(copy), " any more; no files were deleted")) +
               "\n";
    return Status::Ok();
  });
}

Result<std::vector<LocalVolume>> PrunableCopies(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(auto copies, FindLocalVolumes(run, {}));
  std::erase_if(copies, [](const LocalVolume& copy) {
    const NodeVolume& volume = copy.volume();
    const bool exists =
        copy.state() == LocalVolume::PRESENT || copy.state() == LocalVolume::SET_ASIDE;
    const bool needed = !copy.services().empty() || !copy.tasks().empty() || volume.in_use() ||
                        volume.incoming() || !copy.operation().empty();
    // A Docker Engine also has the volumes of containers that are not tasks.
    const bool foreign = volume.executor() == "docker" && volume.kind() == NodeVolume::NAMED &&
                         copy.stack().empty() && copy.claims().empty();
    return !exists || needed || foreign || IsOnLostNode(copy) ||
           volume.kind() == NodeVolume::FOLDER;
  });
  return copies;
}

// As in Docker, only the volumes that nobody has named go without --all.
bool IsSparedForItsName(const Invocation& run, const LocalVolume& copy) {
  return copy.volume().kind() == NodeVolume::NAMED && !run.flags.Bool("all");
}

// Takes the copies that `stays` selects out of the list, and names them after `sentence`.
void SpareCopies(Invocation& run, const std::function<bool(const LocalVolume&)>& stays,
                 const std::string& sentence, std::vector<LocalVolume>* copies) {
  const auto kept = std::ranges::stable_partition(*copies, std::not_fn(stays));
  NameDataLeft(run, sentence, {kept.begin(), kept.end()});
  copies->erase(kept.begin(), kept.end());
}

// Returns the copies that the user has agreed to and that are still unused after the answer.
Result<std::vector<LocalVolume>> ConfirmPrune(Invocation& run,
                                              const std::vector<LocalVolume>& shown) {
  if (!run.environment.read_answer) {
    return Bad(
        "nothing was deleted, because there is no terminal to ask for confirmation\n"
        "hint: add --force to delete these volumes and their data");
  }
  run.err += "Delete these volumes and their data? [y/N] ";
  run.Flush();
  const std::string answer = ToLower(Trim(run.environment.read_answer()));
  if (answer != "y" && answer != "yes") return Status(Code::kCancelled, "nothing was deleted");
  std::set<std::pair<std::string, std::string>> agreed;
  for (const LocalVolume& copy : shown) agreed.emplace(copy.volume().name(), copy.node_id());
  SWARM_ASSIGN_OR_RETURN(auto copies, PrunableCopies(run));
  std::erase_if(copies, [&agreed](const LocalVolume& copy) {
    return copy.kept_for_rollback() || !agreed.contains({copy.volume().name(), copy.node_id()});
  });
  return copies;
}

Status PruneVolumes(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("prune"));
  SWARM_ASSIGN_OR_RETURN(auto copies, PrunableCopies(run));
  SpareCopies(run, &LocalVolume::kept_for_rollback,
              "These volumes are kept, because a rollback would need them. To delete them anyway, "
              "use `swarmctl volume rm`:",
              &copies);
  SpareCopies(
      run, std::bind_front(IsSparedForItsName, std::cref(run)),
      "These unused volumes are kept, because they have names. To delete them too, add --all:",
      &copies);
  if (copies.empty()) {
    run.out += "There are no local volumes to delete.\n";
    return Status::Ok();
  }
  ShowLocalVolumes(run, Form::kText, copies);
  run.Flush();
  if (run.flags.Bool("dry-run")) return Status::Ok();
  if (!run.flags.Bool("force")) {
    SWARM_ASSIGN_OR_RETURN(copies, ConfirmPrune(run, copies));
  }
  std::uint64_t count = 0;
  std::uint64_t bytes = 0;
  // Skip a node after it failed to answer, because each further call would time out too.
  std::set<std::string> unreachable_nodes;
  for (const LocalVolume& copy : copies) {
    if (unreachable_nodes.contains(copy.node_id())) continue;
    const Status status = ChangeCopy(run.client, swarmd::v1::LocalVolumes::kRemoveLocalVolume,
                                     copy.volume().name(), copy.node_id())
                              .status();
    if (status.ok()) {
      ++count;
      bytes += copy.volume().size().disk_bytes();
      continue;
    }
    run.Complain(status);
    if (status.code() == Code::kDeadlineExceeded || status.code() == Code::kUnavailable) break;
    if (status.code() == Code::kAborted) unreachable_nodes.insert(copy.node_id());
  }
  run.out += absl::StrCat("Deleted ", count, count == 1 ? " volume (" : " volumes (",
                          IecBytes(bytes), ").\n");
  return Status::Ok();
}

}  // namespace

Result<std::vector<LocalVolume>> FindLocalVolumes(Invocation& run,
                                                  const pb::ListVolumesRequest::Filters& filters) {
  ListLocalVolumesRequest request;
  if (filters.names_size() == 1) request.set_name(filters.names(0));
  SWARM_ASSIGN_OR_RETURN(*request.mutable_node_id(), NodeOfCopy(run, "node"));
  request.set_refresh(true);
  SWARM_ASSIGN_OR_RETURN(auto found, ListLocalVolumes(run.client, request));
  // If the list is empty, check that the node exists. A misspelled --node must not look like a node
  // without data.
  if (found.volumes().empty()) SWARM_RETURN_IF_ERROR(NodeForNewCopy(run, "node").status());
  for (const std::string& warning : found.warnings()) run.Warn(warning);
  SortByName(found.mutable_volumes(), HostOfCopy);
  SortByName(found.mutable_volumes(), [](const LocalVolume& c) { return c.volume().name(); });
  std::vector<LocalVolume> copies;
  for (LocalVolume& copy : *found.mutable_volumes()) {
    if (CopyMatches(copy, filters)) copies.push_back(std::move(copy));
  }
  return copies;
}

void ShowLocalVolumes(Invocation& run, Form form, std::vector<LocalVolume> copies) {
  using Use = Column::Use;
  // Omit preexisting folders such as /var/log from output for scripts, which may export or remove
  // everything listed.
  std::erase_if(copies, [form](const LocalVolume& copy) {
    return form != Form::kText && copy.volume().preexisting();
  });
  if (form == Form::kJson) return ShowJson(run, copies);
  if (form == Form::kIds) {
    std::set<std::string> seen;
    for (const LocalVolume& copy : copies) {
      if (seen.insert(copy.volume().name()).second) run.out += Escaped(copy.volume().name()) + "\n";
    }
    return;
  }
  const bool has_backups = std::ranges::any_of(copies, &LocalVolume::has_backed_up_at);
  ShowRows(run, form, copies, ListTable(),
           {"Name",
            "Node",
            "Size",
            "State",
            {"Stack", Use::kExpendable},
            "Services",
            {"Backup", has_backups ? Use::kShown : Use::kField},
            {"Kind", Use::kField},
            {"Driver", Use::kField},
            {"Path", Use::kField},
            {"Labels", Use::kField}},
           [&run](const LocalVolume& copy) {
             return std::vector<std::string>{
                 copy.volume().name(),
                 run.flags.Given("no-resolve") ? copy.node_id() : HostOfCopy(copy),
                 SizeOfCopy(copy),
                 StateOfCopy(copy),
                 copy.stack(),
                 Join(copy.services(), ","),
                 copy.has_backed_up_at() ? RelativeTime(copy.backed_up_at(), run.now) : "-",
                 ToLower(NodeVolume::Kind_Name(copy.volume().kind())),
                 DriverOfCopy(copy),
                 copy.volume().path(),
                 PairText(copy.volume().labels(), ",")};
           });
  for (const LocalVolume& copy : copies) {
    if (copy.volume().warning().empty()) continue;
    run.Warn(absl::StrCat("volume ", copy.volume().name(), " on node ", HostOfCopy(copy), ": ",
                          copy.volume().warning()));
  }
}

Status CreateLocalVolume(Invocation& run, const pb::Annotations& annotations) {
  swarmd::v1::CreateLocalVolumeRequest request;
  request.set_name(annotations.name());
  request.mutable_labels()->insert(annotations.labels().begin(), annotations.labels().end());
  std::string last_key;
  for (const std::string& pair : run.flags.Strings("opt")) {
    const auto equal = pair.find('=');
    if (equal == std::string::npos) return run.Misused("malformed opt: " + pair);
    const std::string key = Trim(pair.substr(0, equal));
    // The flag's parser has split mount options such as o=addr=10.0.0.1,vers=4 at the commas, so
    // join them again.
    if (last_key == "o" && key != "o" && key != "type" && key != "device") {
      (*request.mutable_options())["o"] += "," + pair;
    } else {
      (*request.mutable_options())[key] = Trim(pair.substr(equal + 1));
      last_key = key;
    }
  }
  SWARM_ASSIGN_OR_RETURN(*request.mutable_node_id(), NodeForNewCopy(run, "node"));
  const auto copy = run.client.Call(swarmd::v1::LocalVolumes::kCreateLocalVolume, request);
  if (!copy.ok()) return copy.status();
  run.out += annotations.name() + "\n";
  if (request.node_id().empty()) {
    run.err += "Note: the volume is on node " + Escaped(HostOfCopy(*copy)) + "\n";
  }
  return Status::Ok();
}

Status InspectLocalVolume(Invocation& run, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const Form form, ReadForm(run));
  SWARM_ASSIGN_OR_RETURN(const auto copies, CopiesNamed(run, name));
  if (copies.size() > 1 && form != Form::kText) {
    return Bad(absl::StrCat("volume ", name, " has ", copies.size(),
                            " copies\n"
                            "hint: choose a copy with --node, or list all with `swarmctl volume ls "
                            "--local --filter name=",
                            name, " --format json`"));
  }
  return ShowOne(run, copies.front(), [&] {
    for (const LocalVolume& copy : copies) {
      run.out += (&copy == &copies.front() ? "" : "\n") + SummaryOfCopy(copy);
    }
    return Status::Ok();
  });
}

Status RemoveLocalVolume(Invocation& run, const std::string& name) {
  // Refuse --force. For a cluster volume that flag keeps the data, so users would not expect it to
  // delete the data of a local volume.
  if (run.flags.Bool("force")) {
    SWARM_RETURN_IF_ERROR(CopiesNamed(run, name).status());
    return Bad(absl::StrCat("--force does not apply to the local volume ", name,
                            "\nhint: leave out --force to delete the data, or keep the data with "
                            "`swarmctl volume forget ",
                            name, run.flags.Given("node") ? " --node " : "",
                            run.flags.String("node"), "`"));
  }
  SWARM_ASSIGN_OR_RETURN(const std::string node, NodeOfCopy(run, "node"));
  SWARM_ASSIGN_OR_RETURN(
      const auto copy,
      ChangeCopy(run.client, swarmd::v1::LocalVolumes::kRemoveLocalVolume, name, node));
  run.out += name + "\n";
  if (copy.volume().kind() == NodeVolume::FOLDER) {
    run.err += "Note: the folder is no longer listed; its files stay on node " +
               Escaped(HostOfCopy(copy)) + "\n";
  }
  return Status::Ok();
}

namespace {

Command ForgetVolumeCommand() {
  return {
      "forget",
      {},
      "<volume name...>",
      "Let tasks start without the data of a local volume",
      {VolumeNodeFlag("Node to use, if the volume exists on several nodes")},
      {},
      ForgetVolumes,
      Completes::kLocalVolumes,
      "Use this command when the volume's node is lost and you have no copy to import. Tasks that\n"
      "wait for the volume then start with an empty volume. No files are deleted."};
}

const RegisteredCommand kForgetVolumeCommand(ForgetVolumeCommand, {.group = "volume"});

Command PruneVolumesCommand() {
  return {"prune",
          {},
          "",
          "Delete the unnamed local volumes that no service mounts",
          {{"all", 'a', FlagKind::kBool, "",
            "Also delete named volumes, such as those of removed stacks"},
           {"dry-run", 0, FlagKind::kBool, "", "Only list the volumes"},
           {"force", 'f', FlagKind::kBool, "", "Do not ask for confirmation"},
           VolumeNodeFlag("Only volumes of this node"),
           WholeTextFlag()},
          {},
          PruneVolumes,
          Completes::kNothing,
          "Lists the volumes and asks before it deletes them. The command keeps volumes that a "
          "rollback\n"
          "would need, the folders of bind mounts, and the volumes of nodes that are down."};
}

const RegisteredCommand kPruneVolumesCommand(PruneVolumesCommand, {.group = "volume"});

}  // namespace
}  // namespace swarm::ctl
