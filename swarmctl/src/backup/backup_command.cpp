#include "backup/backup_command.h"

#include <unistd.h>

#include <filesystem>
#include <memory>
#include <string>

#include "backup/backup_file.h"
#include "backup/verify_backup.h"
#include "output/words.h"
#include "runtime/linux_files.h"
#include "swarm/files.h"
#include "swarmd/v1/backup.calls.h"

namespace swarm::ctl {
namespace {

std::filesystem::path Resolved(const std::string& path) {
  std::error_code ignored;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(path, ignored), ignored);
}

// Refuses to overwrite a key file, or a backup that was made with another key. The user who kept
// that key relies on it to open the file at this path.
Status CheckMayReplace(FileSystem& files, const std::string& path, const backup::Key& key,
                       const std::string& key_path) {
  if (backup::ReadKey(files, path).ok()) {
    return {Code::kFailedPrecondition,
            path + " holds the key of a backup, and is not replaced; name another file to write"};
  }
  SWARM_ASSIGN_OR_RETURN(const bool other, backup::NeedsAnotherKey(files, path, key));
  if (!other) return {};
  return {Code::kFailedPrecondition,
          path + " is not replaced, because its key would not open the new backup: " + key_path +
              (files.Exists(key_path) ? " holds another key" : " is missing") +
              "\nhint: name its key with --key-file. To begin with a new key, write to another "
              "file, or move this one away"};
}

Status WithBackupAdvice(const Status& why, bool local) {
  const bool needs_leader =
      why.cause() == Cause::kNoLeader || why.cause() == Cause::kPeerUnreachable;
  if (local || !needs_leader) return why;
  return why.WithMessage(why.message() +
                         "\nhint: --local needs no leader, but may miss the last changes");
}

// Writes all pieces to the file, and returns the header.
Result<swarmd::v1::BackupHeader> Download(Invocation& run, const backup::Key& key, File& file) {
  const bool local = run.flags.Bool("local");
  SWARM_ASSIGN_OR_RETURN(Answers answers,
                         run.client.Open(local ? swarmd::v1::Backups::kCreateLocalBackup
                                               : swarmd::v1::Backups::kCreateBackup,
                                         swarmd::v1::CreateBackupRequest()));
  backup::Encoder encoder(key);
  swarmd::v1::BackupHeader header;
  std::uint64_t size = 0;
  for (bool last = false; !last;) {
    const Answers::Message message = answers.Next();
    if (!message.ok()) return WithBackupAdvice(message.status(), local);
    if (!*message)
      return Status(Code::kUnavailable, "the manager sent an incomplete backup; try again");
    SWARM_ASSIGN_OR_RETURN(const auto piece, (*message)->As<swarmd::v1::BackupPiece>());
    if (piece->has_header()) header = piece->header();
    const std::string bytes = encoder.Encode(*piece);
    SWARM_RETURN_IF_ERROR(file.Write(size, bytes));
    size += bytes.size();
    last = piece->last();
  }
  // Read to the end of the stream, so that the call finishes cleanly on the manager.
  static_cast<void>(answers.Next());
  SWARM_RETURN_IF_ERROR(file.Sync());
  return header;
}

// An existing backup of the same name is replaced only once the new backup is complete.
Status BackUp(Invocation& run) {
  if (run.flags.Given("key-file") && run.flags.String("key-file").empty())
    return run.Misused("--key-file is empty; name a file, or leave the flag out");
  if (run.flags.Bool("verify")) return VerifyBackup(run);
  SWARM_ASSIGN_OR_RETURN(const std::string path,
                         run.OneArgument("name the file to write", "name only one file"));
  const std::string key_path =
      run.flags.Given("key-file") ? run.flags.String("key-file") : backup::DefaultKeyPath(path);
  const std::filesystem::path target = Resolved(path);
  std::error_code ignored;
  if (path == "-" || (exists(target, ignored) && !is_regular_file(target, ignored)))
    return run.Misused(path + " is not a regular file; name the file to write");
  if (target == Resolved(key_path))
    return run.Misused("the backup and its key must be different files");

  const std::unique_ptr<FileSystem> files = runtime::MakeLinuxFileSystem();
  const bool key_exists = files->Exists(key_path);
  SWARM_ASSIGN_OR_RETURN(const backup::Key key, key_exists ? backup::ReadKey(*files, key_path)
                                                           : Result<backup::Key>(backup::NewKey()));
  SWARM_RETURN_IF_ERROR(CheckMayReplace(*files, path, key, key_path));
  const std::string partial = target.string() + ".partial" + std::to_string(getpid());
  SWARM_ASSIGN_OR_RETURN(const std::unique_ptr<File> file,
                         files->Open(partial, {.mode = OpenMode::kCreateExclusive}));
  const Result<swarmd::v1::BackupHeader> header = Download(run, key, *file);
  Status status = header.status();
  if (status.ok() && !key_exists && files->Exists(key_path))
    status = {Code::kAborted,
              "another command has written " + key_path + " in the meantime; try again"};
  if (status.ok() && !key_exists)
    status = WriteFileAtomically(*files, key_path, backup::FormatKey(key) + "\n", 0600);
  if (status.ok()) status = files->Rename(partial, target.string());
  if (!status.ok()) {
    static_cast<void>(files->Remove(partial));
    return status;
  }
  SWARM_RETURN_IF_ERROR(files->SyncDirectory(target.parent_path().string()));
  run.out += "Wrote " + std::to_string(header->objects()) + " objects of cluster " +
             Escaped(header->cluster_id()) + " to " + Escaped(path) + " (" +
             IecBytes(file_size(target, ignored)) + ").\n";
  if (!key_exists) {
    run.out += "Its key is in " + Escaped(key_path) +
               ". Store a copy of the key separately from the backup: a restore needs both.\n";
  }
  return {};
}

}  // namespace

Command BackupCommand() {
  std::vector<FlagSpec> flags = {
      {"key-file", 0, FlagKind::kString, "",
       "File or pipe with the backup's key; the first backup creates the file (default FILE.key)"},
      {"local", 0, FlagKind::kBool, "",
       "Copy this manager's data without asking the leader; the latest changes may be missing"},
      {"verify", 0, FlagKind::kBool, "",
       "Check an existing file and show its contents; needs no cluster"}};
  flags[0].completes = Completes::kFiles;
  return {
      "backup",
      {},
      "<file>",
      "Write the cluster's state to an encrypted file",
      std::move(flags),
      {},
      BackUp,
      Completes::kFiles,
      "The file contains all objects with their secrets and keys, but no images and no volumes.\n"
      "`swarmd --restore FILE` restores the cluster from the file. For scheduled backups that\n"
      "include volumes and images, see `swarmctl backup`."};
}

}  // namespace swarm::ctl
