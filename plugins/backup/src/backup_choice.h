// Which backups a request means, and which volumes get them. Threading: [blocking] where a function
// takes a job; the others are pure.
#pragma once

#include "job.h"

namespace swarm::backup {

struct Restoration {
  Backup backup;
  api::LocalVolume target;  // its name, node and stack count
};

// The stack whose deployers may read the backup now.
std::string StackWithRights(const Reader& store, const Backup& backup);
// The complete backups that the job's client may see, also those of other clusters.
Result<History> VisibleBackups(Job& job, const Repository& repository);

// Whether the backup has what a volume had before it was copied to `copy`.
bool IsOfOrigin(const Backup& backup, const api::LocalVolume& copy);
// The item with its newest backup, or else with the newest one of its origins.
Result<Restoration> RestorationOf(const History& good, const Item& item);
// Fails for a dump, and says how to use that.
Status CheckHasFiles(const Restoration& restoration);
// Empty unless the backup has no data, and an earlier one has.
std::string EmptinessWarning(const History& good, const Restoration& restoration);

// `leaves_volume`: the files go elsewhere, so the guard of the volume is not asked.
Result<std::vector<Restoration>> ChooseBackups(Job& job, const api::BackupSettings& settings,
                                               const api::BackupRequest& request,
                                               bool leaves_volume);

}  // namespace swarm::backup
