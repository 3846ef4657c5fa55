// The addresses that a leader sends to a node that is not connected: see gossip/manager_notice.h.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "swarm/export.h"

namespace swarm::attachment {

// Optional: TaskNetworks that also derive from it pass these addresses on.
// Threading: [any]. The watcher runs on any thread, and must not block.
class SWARM_EXPORT ManagerNotices {
 public:
  // Nobody has checked the address ("host:port").
  using NoticeWatcher = std::function<void(const std::string& address)>;

  virtual ~ManagerNotices() = default;
  // Replaces an earlier watcher, and calls this one for as long as it exists.
  virtual void WatchNotices(std::weak_ptr<NoticeWatcher> watcher) noexcept = 0;
};

}  // namespace swarm::attachment
