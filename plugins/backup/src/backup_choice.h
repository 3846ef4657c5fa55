// Selects the backups that a request refers to, and the volumes to restore them to. Threading:
// [blocking] where a function takes a job; the others are pure.
#pragma once

#include "job.h"

namespace swarm::backup {

// A backup, and the volume that it is to be restored to.
struct Restoration {
  Backup backup;
  api::LocalVolume target;  // only its name, node and stack are used
};

// Returns the stack whose deployers (users with rights to only some stacks) may read the backup
// now.
std::string StackWithRights(const Reader& store, const Backup& backup);
// Returns the complete backups that the job's client may see, including those of other clusters.
Result<History> VisibleBackups(Job& job, const Repository& repository);

// An "origin" of a volume is another volume from which `swarmctl volume copy` filled it. Returns
// whether the backup is of an origin of `copy`, and was made before that command ran.
bool IsOfOrigin(const Backup& backup, const api::LocalVolume& copy);
// Pairs the volume of `item` with its newest backup in `good`, or else with the newest backup of
// its origins.
Result<Restoration> RestorationOf(const History& good, const Item& item);
// Fails if the backup is a dump: the output of a service's command, saved in place of files. The
// error explains how to use a dump.
Status CheckHasFiles(const Restoration& restoration);
// Returns a warning if the backup is empty although an earlier backup has data, and otherwise "".
std::string EmptinessWarning(const History& good, const Restoration& restoration);

// Returns the backups that the request selects, each with its target. `leaves_volume` means that
// the files are not written back to the volume, so the volume's own access checks will not run.
// Only an admin may then read the backup of a slot's anonymous volume.
Result<std::vector<Restoration>> ChooseBackups(Job& job, const api::BackupSettings& settings,
                                               const api::BackupRequest& request,
                                               bool leaves_volume);

}  // namespace swarm::backup
