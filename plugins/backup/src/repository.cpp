#include "repository.h"

#include <google/protobuf/text_format.h>
#include <algorithm>
#include "base/json.h"
#include "base/strings.h"
#include "swarm/times.h"

namespace swarm::backup {
namespace {

constexpr const char* kOwnTag = "swarmd";
// These commands print nothing while they work.
constexpr Duration kMaintenanceTimeout = std::chrono::hours(6);

Sink AppendTo(std::string* text) {
  return [text](std::string_view data) {
    if (text->append(data).size() < std::size_t{256} << 20) return Status::Ok();
    return Status(Code::kResourceExhausted, "restic's answer has more than 256 MiB");
  };
}

std::string TextIn(const nlohmann::json& value) {
  return value.is_string() ? value.get<std::string>() : "";
}

// restic before release 0.17 cannot read back a name with folders.
std::string FileNameOf(const Backup& backup) {
  if (backup.kind() == Backup::CLUSTER) return "cluster.state";
  const std::string name = base::Join(base::SplitNonEmpty(backup.name(), "/"), "-").substr(0, 230);
  return name + (backup.kind() == Backup::DUMP ? ".dump" : ".tar");
}

}  // namespace

std::vector<std::string> TagsOf(const Backup& backup) {
  std::string text;
  google::protobuf::TextFormat::PrintToString(backup, &text);
  // restic splits a tag at commas.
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
    // One by one, because a later release or the operator may add tags.
    for (const nlohmann::json& tag : snapshot["tags"])
      google::protobuf::TextFormat::MergeFromString(TextIn(tag), &backup);
    for (const nlohmann::json& path : snapshot["paths"]) backup.set_path(TextIn(path));
    backup.set_id(TextIn(snapshot["short_id"]));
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

// The lock is what is written, and deleted.
Status Repository::TryToWrite() const { return RunLocked({{"key", "list"}}); }

Result<History> Repository::List() const {
  std::string json;
  SWARM_RETURN_IF_ERROR(restic_.Run({{"snapshots", "--no-lock", "--json", "--tag", kOwnTag},
                                     nullptr,
                                     AppendTo(&json),
                                     std::chrono::minutes(5)}));
  SWARM_ASSIGN_OR_RETURN(History all, ParseSnapshots(json));
  // Those of a clock that was ahead must not count as the newest.
  std::ranges::stable_partition(
      all, [late = clock_.Now() + std::chrono::hours(1)](const Backup& backup) {
        return InstantOf(backup) > late;
      });
  return all;
}

Result<Backup> Repository::Save(Backup backup, const Source& content) const {
  std::string output;
  ResticCommand command{
      {"backup", "--json", "--stdin", "--stdin-filename=" + FileNameOf(backup), "--host=swarmd"},
      content,
      AppendTo(&output)};
  for (const std::string& tag : TagsOf(backup)) command.arguments.push_back("--tag=" + tag);
  SWARM_RETURN_IF_ERROR(RunLocked(command));
  for (const std::string& line : base::SplitNonEmpty(output, "\r\n")) {
    nlohmann::json summary = base::ParseJson(line);
    if (!summary.is_object() || !summary["data_added"].is_number()) continue;
    backup.set_id(TextIn(summary["snapshot_id"]).substr(0, 8));
    backup.set_added_bytes(summary["data_added"].get<std::uint64_t>());
  }
  if (backup.id().empty()) return Status(Code::kUnknown, "restic has reported no snapshot");
  backup.set_path("/" + FileNameOf(backup));
  SetTimestamp(InstantOf(backup), backup.mutable_time());
  return backup;
}

Status Repository::Read(const Backup& backup, const Sink& sink) const {
  return restic_.Run({{"dump", "--no-lock", "--", backup.id(), backup.path()}, nullptr, sink});
}

Status Repository::Forget(const std::vector<std::string>& ids) const {
  ResticCommand command{{"forget", "--"}};
  // The rest goes the next time.
  command.arguments.insert(command.arguments.end(), ids.begin(),
                           ids.begin() + std::min<std::ptrdiff_t>(std::ssize(ids), 1000));
  return ids.empty() ? Status::Ok() : RunLocked(command);
}

Status Repository::Prune() const {
  return RunLocked({.arguments = {"prune"}, .idle_timeout = kMaintenanceTimeout});
}

// No job of ours writes meanwhile, and a lock that a crash leaves would hold up the next backups.
Status Repository::Check() const {
  return restic_.Run({.arguments = {"check", "--no-lock"}, .idle_timeout = kMaintenanceTimeout});
}

Status Repository::RemoveAllLocks() const { return restic_.Run({{"unlock", "--remove-all"}}); }

Status Repository::RunLocked(const ResticCommand& command) const {
  Status status = restic_.Run(command);
  if (status.cause() != Cause::kLocked) return status;
  // This removes only locks that have expired, or whose process on this machine has ended.
  SWARM_RETURN_IF_ERROR(restic_.Run({{"unlock"}}));
  return restic_.Run(command);
}

}  // namespace swarm::backup
