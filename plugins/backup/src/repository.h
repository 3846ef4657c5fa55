// Lists, saves, reads and removes the backups in a restic repository. Threading: [blocking].
#pragma once

#include <optional>
#include <string>
#include <vector>
#include "history.h"
#include "restic.h"

namespace swarm::backup {

// The files of a volume, as a node provides them.
struct RemoteFiles {
  Source list;
  std::function<Status(const std::string& request, const Sink& sink)> blocks;
};

// What to read of a backup that has the files of a volume.
struct Part {
  std::string path{};  // within the volume; empty for the whole volume
  // If `path` is a regular file, output its content instead of a tar archive.
  bool unwraps_file = false;
};

class Repository {
 public:
  // `generation` is this cluster's (see generations.h). The default is the repository's newest
  // generation.
  Repository(Restic restic, const Clock& clock, std::optional<std::uint32_t> generation = {})
      : restic_(std::move(restic)), clock_(clock), generation_(generation) {}

  // Fails quickly if the repository cannot be read.
  Status Open() const;
  Status Create() const;
  Status TryToWrite() const;
  // Lists all backups, including preliminary ones (drafts), those of incomplete sets (history.h),
  // and those of other generations. Leaves out the snapshots that other programs have made.
  Result<History> List() const;
  // Saves `content` as a single file. `content` may be called twice. Returns the backup with its
  // ID.
  Result<Backup> Save(Backup backup, const Source& content) const;
  // restic reads only the files that differ from those of `parent`, which may be null.
  Result<Backup> SaveFiles(Backup backup, const Backup* parent, const RemoteFiles& files) const;
  // Writes a backup to `sink`; a volume as a tar archive. Takes no lock, so it works with a
  // repository that is full, locked or read-only.
  Status Read(const Backup& backup, const Sink& sink, const Part& part = {}) const;
  Status Forget(const std::vector<std::string>& ids) const;
  // Removes a tag from the backups, which gives them new IDs.
  Status RemoveTag(const std::string& tag, const std::vector<std::string>& ids) const;
  Status Prune() const;
  // Checks that all data which the backups refer to exists.
  Status Check() const;
  Status RemoveAllLocks() const;

 private:
  Result<Backup> RunBackup(Backup backup, ResticCommand command) const;
  Status RunLocked(const ResticCommand& command) const;
  Status RunForEach(const ResticCommand& start, const std::vector<std::string>& ids) const;
  Result<bool> AreAllLocksStale() const;

  Restic restic_;
  const Clock& clock_;
  std::optional<std::uint32_t> generation_;
};

std::vector<std::string> TagsOf(const Backup& backup);
// Parses the output of `restic snapshots --json`.
Result<History> ParseSnapshots(const std::string& json);

}  // namespace swarm::backup
