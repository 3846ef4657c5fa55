// swarmctl backup.
#include <algorithm>
#include <set>

#include "backup_calls.h"
#include "compiled_commands.h"
#include "output/listing.h"
#include "storage/archive_output.h"
#include "storage/local_volumes.h"

namespace swarm::ctl {
namespace {

using ::swarmd::v1::Backup;
using ::swarmd::v1::BackupRequest;

// A shell completes a folder with a slash.
std::string BackupNameIn(const Invocation& run) {
  std::string name = run.arguments.empty() ? "" : run.arguments.front();
  if (name.size() > 1 && name.ends_with('/')) name.pop_back();
  return name;
}

Result<std::vector<Backup>> BackupsNamed(Invocation& run, const std::string& name) {
  swarmd::v1::ListBackupsRequest request;
  request.set_name(name);
  std::vector<Backup> all;
  SWARM_RETURN_IF_ERROR(FollowBackupCall(run, "ListBackups", Payload::Of(request),
                                         [&all](const BackupProgress& progress) {
                                           if (progress.has_backup())
                                             all.push_back(progress.backup());
                                           return Status::Ok();
                                         }));
  return all;
}

Result<BackupRequest> BackupRequestOf(Invocation& run, std::size_t most_arguments = 1) {
  if (run.arguments.size() > most_arguments)
    return run.Misused("name one volume, or a stack with --stack");
  BackupRequest request;
  request.set_name(BackupNameIn(run));
  request.set_stack(run.flags.String("stack"));
  request.set_node(run.flags.String("node"));
  if (run.flags.Given("at")) {
    SWARM_ASSIGN_OR_RETURN(*request.mutable_at(), BackupTimeOf(run));
  }
  if (!request.stack().empty()) return request;
  // A deployer's request must name its stack, and the audit log goes by that.
  SWARM_ASSIGN_OR_RETURN(const BackupCoverage coverage, GetBackupCoverage(run));
  const bool is_admin = !coverage.repository().empty();
  std::set<std::string> stacks;
  for (const BackupCoverage::Item& item : coverage.items()) {
    if (request.name().empty() ? !is_admin : item.name() == request.name())
      stacks.insert(item.stack());
  }
  if (stacks.empty() && !is_admin) {
    SWARM_ASSIGN_OR_RETURN(const auto backups, BackupsNamed(run, request.name()));
    for (const Backup& backup : backups) stacks.insert(backup.stack());
  }
  if (stacks.size() == 1) request.set_stack(*stacks.begin());
  if (stacks.size() == 1 || is_admin) return request;
  return run.Misused("name one of your volumes, or one of your stacks with --stack");
}

Status ListBackupHistory(Invocation& run, Form form) {
  SWARM_ASSIGN_OR_RETURN(auto all, BackupsNamed(run, BackupNameIn(run)));
  std::erase_if(all, [&run](const Backup& backup) {
    return run.flags.Given("stack") && backup.stack() != run.flags.String("stack");
  });
  if (all.empty() && form == Form::kText) run.err += "There is no such backup.\n";
  ShowObjects(run, form, all, ListTable(),
              {"ID", "Time", "Name", "Kind", "Node", "Size", {"Stack", Column::Use::kExpendable}},
              [](const Backup& backup) {
                google::protobuf::Timestamp second = backup.time();
                second.clear_nanos();
                const bool has_size =
                    backup.kind() == Backup::VOLUME || backup.kind() == Backup::IMAGE;
                return std::vector<std::string>{
                    backup.id(),       AbsoluteTime(second),
                    backup.name(),     ToLower(Backup::Kind_Name(backup.kind())),
                    backup.hostname(), has_size ? IecBytes(backup.file_bytes()) : "-",
                    backup.stack()};
              });
  return Status::Ok();
}

std::string BackupProblemOf(const BackupCoverage::Item& item) {
  if (!item.not_covered().empty()) return "not covered: " + item.not_covered();
  std::string lines = item.overdue() ? "overdue\n" : "";
  for (const auto& [title, attempts] : {std::pair{"not saved: ", item.status().saved()},
                                        std::pair{"not verified: ", item.status().verified()},
                                        std::pair{"old backups stay: ", item.status().pruned()}}) {
    if (attempts.has_failed_at()) lines += title + attempts.error() + "\n";
  }
  return Join(base::SplitNonEmpty(lines, "\n"), "; ");
}

Status ListBackupCoverage(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const Form form, WantedForm(run));
  if (run.arguments.size() > 1) return run.Misused("name at most one volume");
  if (!run.arguments.empty() || run.flags.Bool("all")) return ListBackupHistory(run, form);
  SWARM_ASSIGN_OR_RETURN(const BackupCoverage coverage, GetBackupCoverage(run));
  std::vector<BackupCoverage::Item> items(coverage.items().begin(), coverage.items().end());
  std::erase_if(items, [&run](const auto& item) {
    return run.flags.Given("stack") && item.stack() != run.flags.String("stack");
  });
  if (form == Form::kText && !coverage.repository().empty())
    run.out += "Repository: " + Escaped(coverage.repository()) + "\n\n";
  const auto relative = [&run](const google::protobuf::Timestamp& time) {
    return time.seconds() == 0 ? "-" : RelativeTime(time, run.now);
  };
  if (form == Form::kJson) {
    ShowJson(run, items);
  } else if (form == Form::kIds) {
    for (const auto& item : items) run.out += Escaped(item.name()) + "\n";
  } else {
    ShowRows(run, form, items, ListTable(),
             {"Name",
              "Node",
              {"Stack", Column::Use::kExpendable},
              "Saved",
              "Verified",
              {"Next", Column::Use::kExpendable},
              "Problem"},
             [&](const BackupCoverage::Item& item) {
               return std::vector<std::string>{item.name(),
                                               item.hostname(),
                                               item.stack(),
                                               relative(item.status().saved().good_at()),
                                               relative(item.status().verified().good_at()),
                                               relative(item.next_at()),
                                               BackupProblemOf(item)};
             });
  }
  for (const BackupProgress& running : coverage.running()) {
    if (!running.activity().empty())
      run.err += "Note: the leader is " + Escaped(ActivityText(running)) + "\n";
  }
  for (const std::string& missing : coverage.recovery().missing())
    run.Warn("not recovered: " + Join(Split(missing, '\n'), "; "));
  if (coverage.has_recovery())
    run.Warn(
        "this cluster makes no backups and runs no scheduled jobs until `swarmctl backup resume`");
  return Status::Ok();
}

Status RestoreFromBackup(Invocation& run) {
  if (run.arguments.empty() && (run.flags.Given("as") || !run.flags.Given("stack")))
    return run.Misused(run.flags.Given("as") ? "--as needs the name of one volume"
                                             : "name a volume, or a stack with --stack");
  SWARM_ASSIGN_OR_RETURN(BackupRequest request, BackupRequestOf(run));
  request.set_new_name(run.flags.String("as"));
  return FollowBackupCall(run, "RestoreFromBackup", Payload::Of(std::move(request)));
}

Status ExportFromBackup(Invocation& run) {
  if (run.arguments.size() != 2)
    return run.Misused("name the volume, then the file to write, or - for standard output");
  SWARM_ASSIGN_OR_RETURN(BackupRequest request, BackupRequestOf(run, 2));
  ArchiveOutput output;
  SWARM_RETURN_IF_ERROR(output.Open(run.arguments[1]));
  SWARM_RETURN_IF_ERROR(FollowBackupCall(
      run, "ExportBackup", Payload::Of(std::move(request)),
      [&output](const BackupProgress& progress) { return output.Write(progress.data()); }));
  return output.Commit();
}

std::function<Status(Invocation&)> CallWithVolumes(const char* method) {
  return [method](Invocation& run) -> Status {
    SWARM_ASSIGN_OR_RETURN(BackupRequest request, BackupRequestOf(run));
    return FollowBackupCall(run, method, Payload::Of(std::move(request)));
  };
}

Command PlainBackupCommand(const char* name, const char* method, const char* summary,
                           const char* about) {
  const auto call = [name, method](Invocation& run) {
    SWARM_RETURN_IF_ERROR(run.NoArguments(name));
    return FollowBackupCall(run, method, Payload::Of(BackupRequest()));
  };
  return {name, {}, "", summary, {}, {}, call, Completes::kNothing, about};
}

}  // namespace

void backup_cli::AddCommands(Command& root) {
  const FlagSpec stack{"stack", 0, FlagKind::kString, "", "The volumes of this stack"};
  const FlagSpec node = VolumeNodeFlag("Node of the copy, if several have one");
  std::vector<FlagSpec> list_flags = ListFlags("");
  list_flags.insert(
      list_flags.end(),
      {stack, {"all", 'a', FlagKind::kBool, "", "List every backup in the repository"}});
  Command group{"backup", {}, "", "Save and restore the cluster with its volumes", {}, {}, nullptr};
  group.children = {
      PlainBackupCommand("disable", "DisableBackups", "Stop making backups",
                         "The cluster forgets the repository and its key. The backups stay there."),
      EnableBackupsCommand(),
      {"export",
       {},
       "<volume name> <file>",
       "Write a volume's backup to a tar archive, or its dump to a file",
       {BackupTimeFlag(), node, stack},
       {},
       ExportFromBackup,
       Completes::kLocalVolumes,
       "With - as the file, it goes to standard output.",
       kAnyNumber,
       Completes::kFiles},
      {"ls",
       {"list"},
       "[volume name]",
       "List what is covered, or the backups of a volume",
       list_flags,
       {},
       ListBackupCoverage,
       Completes::kLocalVolumes},
      {"restore",
       {},
       "[volume name]",
       "Bring back the files of a volume or a stack",
       {BackupTimeFlag(),
        {"as", 0, FlagKind::kString, "", "Make a new volume of this name, and stop no task"},
        node,
        stack},
       {},
       RestoreFromBackup,
       Completes::kLocalVolumes,
       "The tasks stop once all files have arrived, and then start with them. What they had is\n"
       "set aside for seven days. A volume of a lost node comes back on another one."},
      PlainBackupCommand("resume", "ResumeBackups",
                         "Let a recovered cluster make backups and run scheduled jobs",
                         "Run it after `swarmctl init --from`, once the former cluster is gone."),
      {"run",
       {},
       "[volume name]",
       "Make a backup now",
       {node, stack},
       {},
       CallWithVolumes("RunBackup"),
       Completes::kLocalVolumes,
       "The other volumes of its services are saved with it. Without a volume or a stack, it\n"
       "saves everything, with the images and the cluster's state, and removes old backups."},
      PlainBackupCommand("unlock", "UnlockRepository", "Remove all locks of the repository",
                         "Use it only if no restic works on the repository."),
      {"verify",
       {},
       "[volume name]",
       "Try to restore the newest backups",
       {node, stack},
       {},
       CallWithVolumes("VerifyBackup"),
       Completes::kLocalVolumes,
       "Restores into scratch volumes, compares checksums, and runs the command in the label\n"
       "swarm.backup.check. The services run on."}};
  AddCommand(root, std::move(group), "Cluster Commands");
}

}  // namespace swarm::ctl
