// A manager's log while its consensus does not run. A consensus plugin provides this role in a
// second unit, of the scope kNode. Without it, a backup cannot be restored on that consensus, and a
// manager whose certificate has expired cannot issue itself a new one.
//
// Every consensus keeps its local files in the folder "raft" of the state folder. The node takes
// that folder for the sign that it has a log, and sets it aside when it stops being a manager.
#pragma once

#include <string>
#include <vector>

#include "swarm/consensus.h"
#include "swarm/export.h"
#include "swarm/ids.h"
#include "swarm/settings.h"
#include "swarm/status.h"

namespace swarm {

struct SavedContent {
  std::string node_id;  // of the manager that owns the folder
  StoreImage image;     // empty if the log still has its first entry
  // The entries that follow the image, in order.
  std::vector<CommittedEntry> entries;
  // Entries after this one may not be committed.
  Index commit;
};

// Threading: [blocking]; one call at a time.
class SWARM_EXPORT SavedLog {
 public:
  static constexpr const char* kRole = "saved-log/1";

  virtual ~SavedLog() = default;
  // Of `node`, only the state folder and the keys of the log are set. Unauthenticated if neither
  // key opens the log.
  virtual Result<SavedContent> Read(const NodeInfo& node) noexcept = 0;
  // Begins a log whose content is `image`, for a group with this manager as its only member. The
  // next entry follows `image.index`. The folder "raft" does not exist before, nor after an error.
  // `node` has ids, the state folder, the log's key, and the address that the manager had last.
  // `former` are the members of the group that made the image: none of these ids may take part.
  virtual Status Create(const NodeInfo& node, const StoreImage& image,
                        const std::vector<RaftId>& former) noexcept = 0;
};

}  // namespace swarm
