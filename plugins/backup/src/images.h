// Saves and restores the loaded images. Threading: [blocking].
#pragma once

#include "job.h"

namespace swarm::backup {

// Returns the IDs of the backups of all that services and kept releases need. It saves only those
// that `history` lacks. An image that cannot be saved adds to `failures`, and has its name in place
// of an ID.
Result<std::vector<std::string>> SaveImages(Job& job, const Repository& repository,
                                            const History& history, std::vector<Status>* failures);
Status RestoreImage(Job& job, const Repository& repository, const Backup& backup);

}  // namespace swarm::backup
