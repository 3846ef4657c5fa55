#include "repository.h"

#include <absl/time/time.h>
#include <fcntl.h>
#include <google/protobuf/text_format.h>
#include <algorithm>
#include <climits>
#include "base/fd.h"
#include "base/json.h"
#include "base/strings.h"
#include "swarm/times.h"

namespace swarm::backup {
namespace {

constexpr const char* kOwnTag = "swarmd";
// The timeout of prune and check, which print nothing while they work.
constexpr Duration kMaintenanceTimeout = std::chrono::hours(6);
// A lock older than this is stale, because a running restic renews its lock every five minutes.
constexpr Duration kLockLifetime = std::chrono::minutes(30);
constexpr const char* kLacksProgram =
    "the executable swarm-backup is not installed beside swarmd on the leader";

Sink AppendTo(std::string* text) {
  return [text](std::string_view data) {
    if (text->append(data).size() < std::size_t{256} << 20) return Status::Ok();
    return Status(Code::kResourceExhausted, "restic's output is larger than 256 MiB");
  };
}

std::string TextIn(const nlohmann::json& value) {
  return value.is_string() ? value.get<std::string>() : "";
}

std::string StemOf(const Backup& backup) {
  return base::Join(base::SplitNonEmpty(backup.name(), "/"), "-").substr(0, 230);
}

// Returns a name without slashes, because restic before release 0.17 cannot read back a file whose
// name has folders.
std::string FileNameOf(const Backup& backup) {
  if (backup.kind() == Backup::CLUSTER) return "cluster.state";
  if (backup.kind() == Backup::GENERATION) return "generation";
  return StemOf(backup) + (backup.kind() == Backup::DUMP ? ".dump" : ".tar");
}

bool IsStaleLock(nlohmann::json lock, WallTime now) {
  absl::Time renewed;
  if (!lock.is_object() || !lock["pid"].is_number_unsigned() ||
      !absl::ParseTime(absl::RFC3339_full, TextIn(lock["time"]), &renewed, nullptr))
    return false;
  if (now - absl::ToChronoTime(renewed) > kLockLifetime) return true;
  char hostname[HOST_NAME_MAX + 1] = {};
  if (gethostname(hostname, HOST_NAME_MAX) != 0 || TextIn(lock["hostname"]) != hostname)
    return false;
  // The PID of an exited process may belong to another program now.
  const std::string path = "/proc/" + std::to_string(lock["pid"].get<std::uint64_t>()) + "/comm";
  return !base::ReadAll(base::Fd(open(path.c_str(), O_RDONLY | O_CLOEXEC)).get())
              .starts_with("restic");
}

}  // namespace

std::vector<std::string> TagsOf(const Backup& backup) {
  std::string text;
  google::protobuf::TextFormat::PrintToString(backup, &text);
  // Escape the commas, because restic splits a tag at them.
  return base::SplitNonEmpty(base::Join(base::Split(text, ','), "\\054") + kOwnTag, "\n");
}

Result<History> ParseSnapshots(const std::string& json) {
  nlohmann::json snapshots = base::ParseJson(json);
  if (!snapshots.is_array() && !snapshots.is_null())
    return Status(Code::kDataLoss, "restic's list of snapshots cannot be read");
  const google::protobuf::LogSilencer silencer;
  History all;
  for (nlohmann::json& snapshot : snapshots) {
    if (!snapshot.is_object()) continue;
    Backup backup;
    // Parse each tag separately, because a later release or the operator may add unknown tags.
    for (const nlohmann::json& tag : snapshot["tags"])
      google::protobuf::TextFormat::MergeFromString(TextIn(tag), &backup);
    for (const nlohmann::json& path : snapshot["paths"]) backup.set_path(TextIn(path));
    backup.set_id(TextIn(snapshot["short_id"]));
    backup.set_original_id(TextIn(snapshot["original"]).substr(0, 8));
    const bool has_instant = backup.instant_ms() > 0 &&
                             backup.instant_ms() < Duration::max() / std::chrono::milliseconds(1);
    if (backup.kind() == Backup::UNKNOWN || !has_instant) continue;
    SetTimestamp(InstantOf(backup), backup.mutable_time());
    all.push_back(std::move(backup));
  }
  std::ranges::stable_sort(all, {}, &Backup::instant_ms);
  return all;
}

Status Repository::Open() const {
  return restic_.Run(
      {.arguments = {"cat", "config", "--no-lock"}, .idle_timeout = std::chrono::minutes(1)});
}

Status Repository::Create() const { return restic_.Run({{"init"}}); }

// `restic key list` creates and removes a lock file, which tests both writing and deleting.
Status Repository::TryToWrite() const { return RunLocked({{"key", "list"}}); }

Result<History> Repository::List() const {
  std::string json;
  SWARM_RETURN_IF_ERROR(restic_.Run({{"snapshots", "--no-lock", "--json", "--tag", kOwnTag},
                                     nullptr,
                                     AppendTo(&json),
                                     std::chrono::minutes(5)}));
  SWARM_ASSIGN_OR_RETURN(History all, ParseSnapshots(json));
  // Move backups from the future to the front. They were made while the clock was ahead, and must
  // not count as the newest.
  std::ranges::stable_partition(
      all, [late = clock_.Now() + std::chrono::hours(1)](const Backup& backup) {
        return InstantOf(backup) > late;
      });
  MarkOtherClusters(generation_.value_or(NewestGeneration(all)), &all);
  return all;
}

Result<Backup> Repository::Save(Backup backup, const Source& content) const {
  const std::string name = FileNameOf(backup);
  SWARM_ASSIGN_OR_RETURN(
      Backup saved,
      RunBackup(std::move(backup), {{"--stdin", "--stdin-filename=" + name}, content}));
  saved.set_path("/" + name);
  return saved;
}

Result<Backup> Repository::SaveFiles(Backup backup, const Backup* parent,
                                     const RemoteFiles& files) const {
  if (restic_.program.empty())
    return Status(Code::kFailedPrecondition, kLacksProgram, Cause::kNeedsArchive);
  backup.set_by_file(true);
  const bool is_draft = backup.kind() == Backup::DRAFT;
  // Mount outside of the cache folder, because restic skips everything in its cache.
  const std::string mount_point =
      restic_.cache_folder.substr(0, restic_.cache_folder.rfind('/')) + "/backup-view";
  const std::string name = is_draft ? "draft" : StemOf(backup);
  ResticCommand command{
      .arguments = {parent != nullptr ? "--parent=" + parent->id() : "--force", "."},
      .input = files.list,
      .through_program = {is_draft ? "draft" : "save", mount_point, name},
      .answer = files.blocks};
  // Turn on restic's feature device-id-for-hardlinks. Without it, restic would store each folder
  // again, because the device number of swarm-backup's FUSE mount varies. Other releases of restic
  // may reject the feature's name.
  std::string version;
  SWARM_RETURN_IF_ERROR(restic_.Run({{"version"}, nullptr, AppendTo(&version)}));
  if (version.starts_with("restic 0.17.") || version.starts_with("restic 0.18."))
    command.variables = {"RESTIC_FEATURES=device-id-for-hardlinks"};
  SWARM_ASSIGN_OR_RETURN(Backup saved, RunBackup(std::move(backup), std::move(command)));
  saved.set_path(mount_point + "/" + name);
  return saved;
}

Result<Backup> Repository::RunBackup(Backup backup, ResticCommand command) const {
  std::string output;
  backup.set_generation(std::max(backup.generation(), generation_.value_or(0)));
  command.output = AppendTo(&output);
  command.arguments.insert(command.arguments.begin(), {"backup", "--json", "--host=swarmd"});
  for (const std::string& tag : TagsOf(backup)) command.arguments.push_back("--tag=" + tag);
  const Status status = RunLocked(command);
  for (const std::string& line : base::SplitNonEmpty(output, "\r\n")) {
    nlohmann::json summary = base::ParseJson(line);
    if (!summary.is_object() || !summary["data_added"].is_number()) continue;
    backup.set_id(TextIn(summary["snapshot_id"]).substr(0, 8));
    backup.set_added_bytes(summary["data_added"].get<std::uint64_t>());
  }
  // Remove the snapshot that restic stores even if it could not read some files.
  if (!status.ok() && !backup.id().empty()) (void)Forget({backup.id()});
  SWARM_RETURN_IF_ERROR(status);
  if (backup.id().empty()) return Status(Code::kUnknown, "restic has reported no snapshot");
  SetTimestamp(InstantOf(backup), backup.mutable_time());
  return backup;
}

Status Repository::Read(const Backup& backup, const Sink& sink, const Part& part) const {
  if (!backup.by_file() && !part.path.empty()) {
    return {Code::kFailedPrecondition,
            "backup " + backup.id() +
                " is one archive or dump, so --path cannot choose a part of "
                "it\nhint: leave out --path"};
  }
  if (!backup.by_file())
    return restic_.Run({{"dump", "--no-lock", "--", backup.id(), backup.path()}, nullptr, sink});
  if (restic_.program.empty()) return {Code::kFailedPrecondition, kLacksProgram};
  return restic_.Run(
      {.arguments = {},
       .output = sink,
       .through_program = {part.unwraps_file ? "extract" : "archive", backup.id(), part.path}});
}

Status Repository::Forget(const std::vector<std::string>& ids) const {
  return RunForEach({{"forget", "--"}}, ids);
}

Status Repository::RemoveTag(const std::string& tag, const std::vector<std::string>& ids) const {
  return RunForEach({{"tag", "--remove=" + tag, "--"}}, ids);
}

Status Repository::RunForEach(const ResticCommand& start,
                              const std::vector<std::string>& ids) const {
  constexpr std::ptrdiff_t kAtOnce = 1000;
  for (auto next = ids.begin(); next != ids.end();) {
    const auto first = std::exchange(next, next + std::min(ids.end() - next, kAtOnce));
    ResticCommand command = start;
    command.arguments.insert(command.arguments.end(), first, next);
    SWARM_RETURN_IF_ERROR(RunLocked(command));
  }
  return Status::Ok();
}

Status Repository::Prune() const {
  return RunLocked({.arguments = {"prune"}, .idle_timeout = kMaintenanceTimeout});
}

// Takes no lock: no other job writes meanwhile, and a lock left by a crash would block the next
// backups.
Status Repository::Check() const {
  return restic_.Run({.arguments = {"check", "--no-lock"}, .idle_timeout = kMaintenanceTimeout});
}

Status Repository::RemoveAllLocks() const { return restic_.Run({{"unlock", "--remove-all"}}); }

Status Repository::RunLocked(const ResticCommand& command) const {
  Status status = restic_.Run(command);
  if (status.cause() != Cause::kLocked) return status;
  // Check the locks here, because a plain `restic unlock` tests a lock's process by sending it
  // SIGHUP.
  const Result<bool> are_stale = AreAllLocksStale();
  if (!are_stale.ok() || !*are_stale) return status;
  SWARM_RETURN_IF_ERROR(RemoveAllLocks());
  return restic_.Run(command);
}

Result<bool> Repository::AreAllLocksStale() const {
  std::string ids;
  SWARM_RETURN_IF_ERROR(restic_.Run({{"list", "locks", "--no-lock"}, nullptr, AppendTo(&ids)}));
  for (const std::string& id : base::SplitNonEmpty(ids, "\r\n")) {
    std::string lock;
    SWARM_RETURN_IF_ERROR(
        restic_.Run({{"cat", "lock", id, "--no-lock"}, nullptr, AppendTo(&lock)}));
    if (!IsStaleLock(base::ParseJson(lock), clock_.Now())) return false;
  }
  return true;
}

}  // namespace swarm::backup
