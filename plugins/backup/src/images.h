// Saves and restores the images that were loaded into the cluster rather than pulled from a
// registry. Threading: [blocking].
#pragma once

#include "job.h"

namespace swarm::backup {

// Returns the backup IDs of all images that services and retained releases need. Saves only the
// images that `history` lacks. An image that cannot be saved adds to `failures`, and its name is
// returned in place of an ID.
Result<std::vector<std::string>> SaveImages(Job& job, const Repository& repository,
                                            const History& history, std::vector<Status>* failures);
Status RestoreImage(Job& job, const Repository& repository, const Backup& backup);

}  // namespace swarm::backup
