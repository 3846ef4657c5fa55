// The commands that handle a repository's address or key: `backup enable`, `backup key` and `init
// --from`.
#include <algorithm>
#include <filesystem>

#include "backup/backup_calls.h"
#include "backup/backup_file.h"
#include "backup/recovery.h"
#include "backup/storage_variables.h"
#include "base/encoding.h"
#include "cli/credentials.h"
#include "cli/errors.h"
#include "cli/programs.h"
#include "kit/text.h"
#include "output/words.h"
#include "plugins/lost_plugins.h"
#include "storage/archive_output.h"
#include "swarmd/v1/backup_repository.calls.h"

namespace swarm::ctl {
namespace {

using ::swarmd::v1::RepositoryAccess;

std::vector<FlagSpec> RepositoryFlags(const char* key_help) {
  std::vector<FlagSpec> flags = {
      {"key-file", 0, FlagKind::kString, "", key_help},
      {"ssh-key", 0, FlagKind::kString, "",
       "Private key for SFTP, without a passphrase (default: that of swarmd's user)"},
      {"ssh-known-hosts", 0, FlagKind::kString, "",
       "File with the SFTP server's key, as ssh-keyscan writes it"},
      {"cacert", 0, FlagKind::kString, "", "CA certificate of the repository's server"}};
  for (FlagSpec& flag : flags) flag.completes = Completes::kFiles;
  return flags;
}

Result<std::string> ReadRepositoryFile(Invocation& run, const std::string& path) {
  SWARM_ASSIGN_OR_RETURN(const std::string bytes, run.environment.read(path == "-" ? "" : path));
  SWARM_ASSIGN_OR_RETURN(const std::string text, DecodeCredential(bytes, path));
  if (Trim(text).empty()) return Bad(path + " is empty");
  return Trim(text);
}

std::string StorageVariable(const std::string& name) { return Trim(EnvironmentVariable(name)); }

// Inserts the login from the RESTIC_REST_* variables into a "rest:" address that has no login.
// restic before release 0.16 accepts the login only as a part of the address.
std::string WithRestLogin(std::string address) {
  const auto encoded = [](const std::string& text) {
    std::string out;
    for (const char c : text)
      out += std::isalnum(static_cast<unsigned char>(c)) != 0 ? std::string(1, c)
                                                              : "%" + base::EncodeHex({&c, 1});
    return out;
  };
  const std::size_t host = address.find("//");
  const std::string user = StorageVariable("RESTIC_REST_USERNAME");
  if (!address.starts_with("rest:") || host == std::string::npos || user.empty() ||
      address.contains('@'))
    return address;
  return address.insert(
      host + 2, encoded(user) + ":" + encoded(StorageVariable("RESTIC_REST_PASSWORD")) + "@");
}

// Returns the access settings for the repository, without the key.
Result<RepositoryAccess> AccessTo(Invocation& run, const std::string& address) {
  RepositoryAccess access;
  access.set_address(WithRestLogin(address));
  for (const std::string_view name : backup::kStorageVariables) {
    const std::string value = StorageVariable(std::string(name));
    if (!value.empty() && address.starts_with("s3:"))
      (*access.mutable_environment())[std::string(name)] = value;
  }
  for (const auto& [flag, field] : {std::pair{"ssh-key", access.mutable_ssh_key()},
                                    std::pair{"ssh-known-hosts", access.mutable_ssh_known_hosts()},
                                    std::pair{"cacert", access.mutable_ca_certificate()}}) {
    if (!run.flags.Given(flag)) continue;
    SWARM_ASSIGN_OR_RETURN(*field, ReadRepositoryFile(run, run.flags.String(flag)));
    *field += "\n";
  }
  return access;
}

// A new key is written to disk before any repository depends on it.
Result<std::string> ReadOrMakeKey(Invocation& run, const std::string& path) {
  if (std::error_code error; path == "-" || std::filesystem::exists(path, error) || error)
    return ReadRepositoryFile(run, path);
  std::string key = backup::FormatKey(backup::NewKey());
  ArchiveOutput file;
  SWARM_RETURN_IF_ERROR(file.Open(path));
  SWARM_RETURN_IF_ERROR(file.Write(key + "\n"));
  SWARM_RETURN_IF_ERROR(file.Commit());
  run.err += "Wrote a new key to " + Escaped(path) + ".\n";
  return key;
}

Status EnableBackups(Invocation& run) {
  const auto before = GetBackupCoverage(run);
  if (before.status().code() != Code::kFailedPrecondition) SWARM_RETURN_IF_ERROR(before.status());
  if (run.arguments.size() > 1 || (run.arguments.empty() && !before.ok()))
    return run.Misused("name one repository");
  const std::string address = run.arguments.empty() ? "" : run.arguments.front();
  if (address.empty() &&
      !(StorageVariable("AWS_ACCESS_KEY_ID") + StorageVariable("RESTIC_REST_USERNAME")).empty())
    run.Warn(
        "the stored credentials are kept; to use the credentials in your environment variables, "
        "name the repository");
  swarmd::v1::BackupSettings settings;
  SWARM_ASSIGN_OR_RETURN(*settings.mutable_repository(), AccessTo(run, address));
  settings.set_schedule(run.flags.String("schedule"));
  settings.set_keep(run.flags.String("keep"));
  settings.set_zone(run.flags.String("zone"));
  if (run.flags.Given("no-prune")) settings.set_no_prune(run.flags.Bool("no-prune"));
  if (run.flags.Given("no-verify")) settings.set_no_verify(run.flags.Bool("no-verify"));
  const bool has_key = run.flags.Given("key-file") || !before.ok();
  const std::string key_file =
      run.flags.Given("key-file") ? run.flags.String("key-file") : "swarm-backup.key";
  std::error_code unknown;
  const bool is_new_key =
      has_key && key_file != "-" && !std::filesystem::exists(key_file, unknown) && !unknown;
  if (has_key) {
    SWARM_ASSIGN_OR_RETURN(*settings.mutable_repository()->mutable_key(),
                           ReadOrMakeKey(run, key_file));
  }
  const Status enabled =
      FollowBackupCall(run, swarmd::v1::BackupRepository::kEnableBackups, std::move(settings));
  // Remove a new key file only if the repository has another key. After any other failure, a
  // repository may have been created with the new key.
  if (is_new_key && enabled.cause() == Cause::kWrongKey &&
      std::filesystem::remove(key_file, unknown))
    run.err += "Removed the new key, because the repository already has a key.\n";
  SWARM_RETURN_IF_ERROR(enabled);
  if (!has_key && !address.empty())
    run.out += "The key stays the same; `swarmctl backup key FILE` writes it to a file.\n";
  if (!has_key) return Status::Ok();
  run.out +=
      "\nKeep these outside of the cluster, for example in a password manager:\n  - the key in " +
      Escaped(key_file) +
      ". Without it, nobody can read the backups\n"
      "  - the repository's address, and the credentials of its storage\n"
      "\n"
      "`swarmctl backup run` makes a backup now, and `swarmctl backup ls` shows what is backed "
      "up.\n";
  return Status::Ok();
}

Status WriteBackupKey(Invocation& run) {
  if (run.arguments.size() != 1)
    return run.Misused("name the file to write, or - for standard output");
  const std::string& path = run.arguments.front();
  if (std::error_code unknown; path != "-" && std::filesystem::exists(path, unknown))
    return Bad(path + " exists, and may have another key\nhint: name a new file");
  ArchiveOutput file;
  SWARM_RETURN_IF_ERROR(file.Open(path));
  SWARM_RETURN_IF_ERROR(FollowBackupCall(
      run, swarmd::v1::BackupRepository::kGetBackupKey, {},
      [&file](const BackupProgress& progress) { return file.Write(progress.data()); }));
  SWARM_RETURN_IF_ERROR(file.Write("\n"));
  SWARM_RETURN_IF_ERROR(file.Commit());
  if (path != "-")
    run.err += "Wrote the key to " + Escaped(path) + ". Keep it outside of the cluster.\n";
  return Status::Ok();
}

}  // namespace

Command BackupKeyCommand() {
  return {"key",
          {},
          "<file>",
          "Write the repository's key to a new file",
          {},
          {},
          WriteBackupKey,
          Completes::kFiles,
          "Use this command if the key file is lost. With - as the file, the key goes to standard "
          "output."};
}

Command EnableBackupsCommand() {
  std::vector<FlagSpec> flags = RepositoryFlags(
      "File with the key; a new key is written if the file does not exist (default: "
      "swarm-backup.key)");
  flags.insert(
      flags.end(),
      {{"schedule", 0, FlagKind::kString, "", "Schedule in cron syntax (initially: 0 3 * * *)"},
       {"zone", 0, FlagKind::kString, "", "Time zone of the schedules (initially: UTC)"},
       {"keep", 0, FlagKind::kString, "",
        "Retention policy (initially: last=3,daily=7,weekly=4,monthly=6)"},
       {"no-prune", 0, FlagKind::kBool, "",
        "Delete nothing, as append-only storage requires; =false undoes it"},
       {"no-verify", 0, FlagKind::kBool, "", "Verify backups only on request; =false undoes it"}});
  return {"enable",
          {},
          "<repository>",
          "Back up the cluster and its volumes every night",
          std::move(flags),
          {},
          EnableBackups,
          Completes::kNothing,
          "A repository is one of:\n"
          "  s3:https://HOST/BUCKET    with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY\n"
          "  rest:https://HOST/PATH    with RESTIC_REST_USERNAME and RESTIC_REST_PASSWORD\n"
          "  sftp:USER@HOST:PATH\n"
          "  /FOLDER                   on the managers\n"
          "Run the command again to change a setting; the repository can then be left out."};
}

std::vector<FlagSpec> RecoveryFlags() {
  std::vector<FlagSpec> flags = RepositoryFlags("File with the repository's key");
  flags.push_back({"from", 0, FlagKind::kString, "",
                   "Restore the cluster that `swarmctl backup` has saved in this repository"});
  flags.push_back(BackupTimeFlag());
  for (FlagSpec& flag : flags) flag.group = "Recovery Flags";
  return flags;
}

Result<swarmd::v1::RecoverySource> RecoverySourceOf(Invocation& run) {
  if (!run.flags.Given("key-file")) return run.Misused("--from needs --key-file");
  swarmd::v1::RecoverySource source;
  SWARM_ASSIGN_OR_RETURN(*source.mutable_repository(), AccessTo(run, run.flags.String("from")));
  SWARM_ASSIGN_OR_RETURN(*source.mutable_repository()->mutable_key(),
                         ReadRepositoryFile(run, run.flags.String("key-file")));
  if (run.flags.Given("at")) {
    SWARM_ASSIGN_OR_RETURN(*source.mutable_at(), BackupTimeOf(run));
  }
  return source;
}

Status AwaitRecovery(Invocation& run) {
  WarnOfLostPlugins(run);
  BackupDisplay display(run);
  swarmd::v1::Recovery recovery;
  while (!recovery.tried()) {
    const auto coverage = run.environment.pause(std::chrono::milliseconds(300))
                              ? GetBackupCoverage(run)
                              : Status(Code::kCancelled, "interrupted");
    if (!coverage.ok()) run.Warn("the recovery continues; `swarmctl backup ls` shows it");
    if (!coverage.ok() || !coverage->has_recovery()) return coverage.status();
    recovery = coverage->recovery();
    if (!coverage->running().empty()) display.Show(coverage->running(0));
  }
  display.Erase();
  run.out += "It has the state of " + kit::DateText(ToWallTime(recovery.state().time())) +
             (recovery.missing().empty() ? ", with all images and volumes" : "") + ".\n";
  if (!recovery.restored().empty()) run.out += "Restored:\n";
  for (const std::string& restored : recovery.restored())
    run.out += "  - " + Escaped(restored) + "\n";
  run.out +=
      "\nIt makes no backups, runs no scheduled jobs and sends no notifications yet. Once the "
      "former "
      "cluster is gone, run\n\n    swarmctl backup resume\n";
  for (const std::string& missing : recovery.missing()) run.Warn(Join(Split(missing, '\n'), "; "));
  if (recovery.missing().empty()) return Status::Ok();
  return {Code::kFailedPrecondition,
          "the cluster is running, but the items named above were not restored\n"
          "hint: load dumps yourself. Until you run `swarmctl backup resume`, the cluster retries "
          "the other items every five minutes, and when a node joins or gets a label; see "
          "`swarmctl backup ls`"};
}

}  // namespace swarm::ctl
