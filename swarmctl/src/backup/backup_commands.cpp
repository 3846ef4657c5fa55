// swarmctl backup.
#include <algorithm>
#include <set>

#include "backup/backup_calls.h"
#include "cli/registration.h"
#include "output/listing.h"
#include "stacks/short_names.h"
#include "storage/archive_output.h"
#include "storage/local_volumes.h"
#include "swarmd/v1/backup_repository.calls.h"

namespace swarm::ctl {
namespace {

using ::swarmd::v1::Backup;
using ::swarmd::v1::BackupRequest;

// Strips the slash that a shell's completion appends to a folder.
Result<std::string> BackupNameIn(Invocation& run) {
  std::string name = run.arguments.empty() ? "" : run.arguments.front();
  if (name.size() > 1 && name.ends_with('/')) name.pop_back();
  // With --stack, the volume need not belong to the project in this folder.
  if (name.empty() || run.flags.Given("stack")) return name;
  return NamedVolume(run, name);
}

Result<std::vector<Backup>> BackupsNamed(Invocation& run, const std::string& name) {
  swarmd::v1::ListBackupsRequest request;
  request.set_name(name);
  std::vector<Backup> all;
  SWARM_RETURN_IF_ERROR(FollowBackupCall(run, swarmd::v1::BackupRepository::kListBackups, request,
                                         [&all](const BackupProgress& progress) {
                                           if (progress.has_backup())
                                             all.push_back(progress.backup());
                                           return Status::Ok();
                                         }));
  return all;
}

// The last `files` arguments are file names, not volumes.
Result<BackupRequest> BackupRequestOf(Invocation& run, std::size_t files = 0) {
  if (run.arguments.size() > files + 1)
    return run.Misused("name one volume, or a stack with --stack");
  BackupRequest request;
  if (run.arguments.size() > files) {
    SWARM_ASSIGN_OR_RETURN(*request.mutable_name(), BackupNameIn(run));
  }
  request.set_stack(run.flags.String("stack"));
  request.set_node(run.flags.String("node"));
  if (run.flags.Given("at")) {
    SWARM_ASSIGN_OR_RETURN(*request.mutable_at(), BackupTimeOf(run));
  }
  request.set_id(run.flags.String("id"));
  request.set_part(run.flags.String("path"));
  if (request.has_at() && !request.id().empty()) return run.Misused("use either --at or --id");
  if ((run.flags.Given("id") && request.id().empty()) ||
      (run.flags.Given("path") && request.part().empty()))
    return run.Misused("--id and --path need a value");
  if (!request.stack().empty()) return request;
  // Find the stack: a deployer's request must name it, and the audit log records it.
  SWARM_ASSIGN_OR_RETURN(const BackupCoverage coverage, GetBackupCoverage(run));
  // Only an administrator is shown the address of the repository.
  const bool is_admin = !coverage.repository().empty();
  std::set<std::string> stacks;
  const bool has_only_id = request.name().empty() && !request.id().empty();
  for (const BackupCoverage::Item& item : coverage.items()) {
    if (request.name().empty() ? !is_admin && !has_only_id : item.name() == request.name())
      stacks.insert(item.stack());
  }
  if (stacks.empty() && !is_admin) {
    SWARM_ASSIGN_OR_RETURN(const auto backups, BackupsNamed(run, request.name()));
    for (const Backup& backup : backups) {
      if (!has_only_id || backup.id() == request.id()) stacks.insert(backup.stack());
    }
  }
  if (stacks.size() == 1) request.set_stack(*stacks.begin());
  if (stacks.size() == 1 || is_admin) return request;
  return run.Misused("name one of your volumes, or one of your stacks with --stack");
}

void ShowBackups(Invocation& run, Form form, const std::vector<Backup>& all) {
  ShowObjects(
      run, form, all, ListTable(),
      {"ID", "Time", "Name", "Kind", "Node", "Size", {"Stack", Column::Use::kExpendable}},
      [](const Backup& backup) {
        google::protobuf::Timestamp second = backup.time();
        second.clear_nanos();
        const bool has_size = backup.kind() == Backup::VOLUME || backup.kind() == Backup::IMAGE;
        const std::string kind = ToLower(Backup::Kind_Name(backup.kind())) +
                                 (backup.of_other_cluster() ? " (other cluster)" : "");
        return std::vector<std::string>{
            backup.id(),   AbsoluteTime(second), backup.name(),
            kind,          backup.hostname(),    has_size ? IecBytes(backup.file_bytes()) : "-",
            backup.stack()};
      });
}

Status ListBackupHistory(Invocation& run, Form form) {
  SWARM_ASSIGN_OR_RETURN(const std::string name, BackupNameIn(run));
  SWARM_ASSIGN_OR_RETURN(auto all, BackupsNamed(run, name));
  std::erase_if(all, [&run](const Backup& backup) {
    return run.flags.Given("stack") && backup.stack() != run.flags.String("stack");
  });
  if (all.empty() && form == Form::kText) run.err += "There is no such backup.\n";
  ShowBackups(run, form, all);
  return Status::Ok();
}

std::string BackupProblemOf(const BackupCoverage::Item& item) {
  if (!item.not_covered().empty()) return "not covered: " + item.not_covered();
  std::string lines = item.overdue() ? "overdue\n" : "";
  for (const auto& [title, attempts] :
       {std::pair{"not saved: ", item.status().saved()},
        std::pair{"not verified: ", item.status().verified()},
        std::pair{"not restored: ", item.status().restored()},
        std::pair{"old backups were not removed: ", item.status().pruned()}}) {
    if (attempts.has_failed_at()) lines += title + attempts.error() + "\n";
  }
  if (item.status().has_last_full())
    lines += "empty; its last backup with files is " + item.status().last_full().id();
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
               return std::vector<std::string>{
                   item.name() + (item.dump_of().empty() ? "" : " (dump)"),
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
  if (coverage.superseded())
    run.Warn(
        "another cluster writes to the repository now, so this cluster makes no backups; see "
        "`swarmctl status`");
  if (coverage.has_recovery())
    run.Warn(
        "this cluster makes no backups and runs no scheduled jobs until `swarmctl backup resume`");
  return Status::Ok();
}

Status RestoreFromBackup(Invocation& run) {
  const bool names_volume = !run.arguments.empty() || run.flags.Given("id");
  const bool needs_volume = run.flags.Given("as") || run.flags.Given("path");
  const bool with_services = run.flags.Bool("services");
  if (with_services && (names_volume || needs_volume || !run.flags.Given("stack")))
    return run.Misused("--services needs --stack, and takes no volume");
  if (!names_volume && (needs_volume || !run.flags.Given("stack")))
    return run.Misused(needs_volume ? "--as and --path need the name of one volume"
                                    : "name a volume, or a stack with --stack");
  SWARM_ASSIGN_OR_RETURN(BackupRequest request, BackupRequestOf(run));
  request.set_new_name(run.flags.String("as"));
  const auto method = with_services ? swarmd::v1::BackupRepository::kRestoreStack
                                    : swarmd::v1::BackupRepository::kRestoreFromBackup;
  SWARM_ASSIGN_OR_RETURN(Answers answers, run.client.Open(method, std::move(request)));
  // The restore goes on without this command, so Ctrl-C must not end the command in silence.
  const Status status =
      FollowBackupReports(run, std::move(answers), nullptr, /*interruptible=*/true);
  if (status.code() == Code::kCancelled)
    run.Warn(
        "the restore may still be running; `swarmctl backup ls` shows it, and `swarmctl backup "
        "cancel` stops it");
  return status;
}

Status ForgetBackups(Invocation& run) {
  if (run.flags.Bool("all") && (run.flags.Given("keep") || run.flags.Given("id")))
    return run.Misused("use only one of --all, --keep and --id");
  swarmd::v1::ForgetBackupsRequest request;
  SWARM_ASSIGN_OR_RETURN(*request.mutable_backups(), BackupRequestOf(run));
  // Use only an explicit --stack, because a volume's backups may belong to its earlier owners.
  request.mutable_backups()->set_stack(run.flags.String("stack"));
  request.set_all(run.flags.Bool("all"));
  request.set_keep(run.flags.String("keep"));
  request.set_dry_run(!run.flags.Bool("yes"));
  std::vector<Backup> gone;
  SWARM_RETURN_IF_ERROR(FollowBackupCall(run, swarmd::v1::BackupRepository::kForgetBackups, request,
                                         [&gone](const BackupProgress& progress) {
                                           if (progress.has_backup())
                                             gone.push_back(progress.backup());
                                           return Status::Ok();
                                         }));
  if (gone.empty()) {
    run.out += "There are no backups to remove.\n";
    return Status::Ok();
  }
  ShowBackups(run, Form::kText, gone);
  run.out += request.dry_run() ? "\nNothing was removed. To remove these backups, add --yes.\n"
                               : "\nThese backups were removed.\n";
  return Status::Ok();
}

Status CancelBackupJobs(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("cancel"));
  SWARM_ASSIGN_OR_RETURN(BackupRequest request, BackupRequestOf(run));
  return FollowBackupCall(run, swarmd::v1::BackupRepository::kCancelBackupJobs, std::move(request));
}

Status ExportFromBackup(Invocation& run) {
  if (run.arguments.size() != 2 && !(run.arguments.size() == 1 && run.flags.Given("id")))
    return run.Misused("name the volume, then the file to write, or - for standard output");
  SWARM_ASSIGN_OR_RETURN(BackupRequest request, BackupRequestOf(run, 1));
  ArchiveOutput output;
  SWARM_RETURN_IF_ERROR(output.Open(run.arguments.back()));
  SWARM_RETURN_IF_ERROR(FollowBackupCall(
      run, swarmd::v1::BackupRepository::kExportBackup, std::move(request),
      [&output](const BackupProgress& progress) { return output.Write(progress.data()); }));
  return output.Commit();
}

std::function<Status(Invocation&)> CallWithVolumes(BackupMethod method) {
  return [method](Invocation& run) -> Status {
    SWARM_ASSIGN_OR_RETURN(BackupRequest request, BackupRequestOf(run));
    return FollowBackupCall(run, method, std::move(request));
  };
}

Command PlainBackupCommand(const char* name, BackupMethod method, const char* summary,
                           const char* about) {
  const auto call = [name, method](Invocation& run) {
    SWARM_RETURN_IF_ERROR(run.NoArguments(name));
    return FollowBackupCall(run, method, BackupRequest());
  };
  return {name, {}, "", summary, {}, {}, call, Completes::kNothing, about};
}

Command BackupCommands() {
  const FlagSpec stack{"stack", 0, FlagKind::kString, "", "The volumes of this stack"};
  const FlagSpec node = VolumeNodeFlag("Node to use, if the volume exists on several nodes");
  const FlagSpec id{"id", 0, FlagKind::kString, "", "The backup with this ID from `backup ls`"};
  const FlagSpec path{"path", 0, FlagKind::kString, "",
                      "Only this file or folder within the volume"};
  std::vector<FlagSpec> list_flags = ListFlags("");
  list_flags.insert(
      list_flags.end(),
      {stack, {"all", 'a', FlagKind::kBool, "", "List every backup in the repository"}});
  Command group{"backup", {}, "",     "Back up and restore the cluster and its volumes",
                {},       {}, nullptr};
  group.children = {
      {"cancel",
       {},
       "",
       "Cancel running backups, verifications and restores",
       {{"stack", 0, FlagKind::kString, "", "Only the jobs that were requested for this stack"}},
       {},
       CancelBackupJobs,
       Completes::kNothing,
       "A cancelled restore changes nothing, unless it has already begun to replace the files. A\n"
       "scheduled backup starts again after five minutes."},
      PlainBackupCommand(
          "disable", swarmd::v1::BackupRepository::kDisableBackups, "Stop making backups",
          "The cluster forgets the repository and its key. The backups stay in the repository."),
      EnableBackupsCommand(),
      {"export",
       {},
       "<volume name> <file>",
       "Write a volume's backup to a tar archive, or its dump to a file",
       {BackupTimeFlag(), id, node, path, stack},
       {},
       ExportFromBackup,
       Completes::kLocalVolumes,
       "With - as the file, the archive goes to standard output. If --path names a file, you get "
       "that\n"
       "file instead of an archive.",
       kAnyNumber,
       Completes::kFiles},
      {"forget",
       {},
       "[volume name]",
       "Remove backups before they expire",
       {{"all", 0, FlagKind::kBool, "", "All backups of the volume or the stack"},
        id,
        {"keep", 0, FlagKind::kString, "",
         "The backups that this retention policy does not keep, such as last=3"},
        node,
        stack,
        {"yes", 'y', FlagKind::kBool, "", "Remove the backups instead of only listing them"}},
       {},
       ForgetBackups,
       Completes::kLocalVolumes,
       "Without --all, --id and --keep, the command selects the backups that each volume's "
       "current\n"
       "retention policy does not keep."},
      BackupKeyCommand(),
      {"ls",
       {"list"},
       "[volume name]",
       "List what is backed up, or the backups of a volume",
       list_flags,
       {},
       ListBackupCoverage,
       Completes::kLocalVolumes},
      {"restore",
       {},
       "[volume name]",
       "Restore a volume, or the volumes of a stack",
       {BackupTimeFlag(),
        {"as", 0, FlagKind::kString, "",
         "Restore into a new volume with this name, without stopping any task"},
        id,
        node,
        path,
        {"services", 0, FlagKind::kBool, "",
         "Restore a removed stack, with its services and secrets"},
        stack},
       {},
       RestoreFromBackup,
       Completes::kLocalVolumes,
       "Once all files have arrived, the tasks restart with the restored files. The previous "
       "files\n"
       "are retained for seven days. A volume of a lost node is restored on another node."},
      PlainBackupCommand(
          "resume", swarmd::v1::BackupRepository::kResumeBackups,
          "Let a recovered cluster make backups and run scheduled jobs",
          "Run this command after `swarmctl init --from`, once the former cluster is gone."),
      {"run",
       {},
       "[volume name]",
       "Make a backup now",
       {node, stack},
       {},
       CallWithVolumes(swarmd::v1::BackupRepository::kRunBackup),
       Completes::kLocalVolumes,
       "The other volumes of the volume's services are backed up with it. Without a volume or a "
       "stack,\n"
       "the command backs up everything, including images and the cluster's state, and removes old "
       "backups."},
      PlainBackupCommand("unlock", swarmd::v1::BackupRepository::kUnlockRepository,
                         "Remove all locks of the repository",
                         "Use this command only if no restic process is using the repository."),
      {"verify",
       {},
       "[volume name]",
       "Test that the newest backups can be restored",
       {node, stack},
       {},
       CallWithVolumes(swarmd::v1::BackupRepository::kVerifyBackup),
       Completes::kLocalVolumes,
       "Restores into scratch volumes, compares checksums, and runs the command in the label\n"
       "swarm.backup.check. The services keep running."}};
  return group;
}

const RegisteredCommand kBackupCommands(BackupCommands, {.section = "Cluster Commands"});

}  // namespace
}  // namespace swarm::ctl
