// The backups in a restic repository. Threading: [blocking].
#pragma once

#include <string>
#include <vector>
#include "history.h"
#include "restic.h"

namespace swarm::backup {

class Repository {
 public:
  Repository(Restic restic, const Clock& clock) : restic_(std::move(restic)), clock_(clock) {}

  // Fails soon if it cannot be read.
  Status Open() const;
  Status Create() const;
  Status TryToWrite() const;
  // Also those of incomplete sets. It leaves out the snapshots that others have made.
  Result<History> List() const;
  // `content` may be asked twice. Returns the backup with its ID.
  Result<Backup> Save(Backup backup, const Source& content) const;
  // It takes no lock, so it works with a repository that is full, locked or read-only.
  Status Read(const Backup& backup, const Sink& sink) const;
  Status Forget(const std::vector<std::string>& ids) const;
  Status Prune() const;
  // Whether all that the backups refer to exists.
  Status Check() const;
  Status RemoveAllLocks() const;

 private:
  Status RunLocked(const ResticCommand& command) const;

  Restic restic_;
  const Clock& clock_;
};

std::vector<std::string> TagsOf(const Backup& backup);
// Of `restic snapshots --json`.
Result<History> ParseSnapshots(const std::string& json);

}  // namespace swarm::backup
