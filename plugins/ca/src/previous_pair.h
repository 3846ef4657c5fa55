// A worker's certificate and key from before its last renewal. If the clocks were ahead at that
// time, only they are valid once the clocks are right. A manager signs itself a new one instead.
// Threading: [blocking].
#pragma once

#include <optional>

#include "adoption.h"
#include "pki/node_files.h"
#include "swarm/files.h"

namespace swarm::ca {

// Call it before `next` replaces `held` on disk.
Status KeepPreviousPair(FileSystem& files, const pki::NodeFiles& paths, const Held& held,
                        const Held& next);
// A worker's last pair if that is valid now, or else its previous one. Neither file changes,
// because the clock may be wrong now.
std::optional<Held> ValidWorkerPair(FileSystem& files, const pki::NodeFiles& paths,
                                    const pki::RootCa& root, WallTime now);

}  // namespace swarm::ca
