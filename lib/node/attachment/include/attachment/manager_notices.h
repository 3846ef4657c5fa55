// Delivers the manager addresses that a leader sends to a disconnected node. See
// gossip/manager_notice.h.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "swarm/export.h"

namespace swarm::attachment {

// Optional: a network plugin (TaskNetworks) that also derives from this class passes these
// addresses to a watcher.
// Threading: [any]. The watcher runs on any thread, and must not block.
class SWARM_EXPORT ManagerNotices {
 public:
  // The address ("host:port") is not authenticated, so treat it as a hint.
  using NoticeWatcher = std::function<void(const std::string& address)>;

  virtual ~ManagerNotices() = default;
  // Replaces any earlier watcher. The new watcher is called for as long as it exists.
  virtual void WatchNotices(std::weak_ptr<NoticeWatcher> watcher) noexcept = 0;
};

}  // namespace swarm::attachment
