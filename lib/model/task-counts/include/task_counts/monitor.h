// The role through which plugins share a manager's task counts (tally.h) and its verdicts on the
// health of services (verdict.h).
//
//   monitor_ = task_counts::FindMonitor(host, store);
//   subscription_ = monitor_->Watch(context.Bind([this](const task_counts::Changes& c) { ... }));
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "swarm/function.h"
#include "swarm/plugin.h"
#include "swarm/store.h"
#include "task_counts/verdict.h"

namespace swarm::task_counts {

struct Changes {
  std::vector<Verdict> verdicts;     // may repeat an earlier verdict
  std::vector<std::string> removed;  // IDs of services
};

// plugins/controlapi provides it in the scope kManager.
// Threading: [any]. Callbacks run on the monitor's loop, also after their plugin has stopped or
// their subscription has ended, so wrap them with Bind.
class Monitor {
 public:
  static constexpr const char* kRole = "swarmd.service-monitor/1";
  using Reader = Function<void(const Tally&, const View&, WallTime now)>;

  virtual ~Monitor() = default;
  // Calls `read` once the tally includes every change that the store shows at the time of this
  // call.
  virtual void WhenCounted(Reader read) noexcept = 0;
  // The first call of `changed` has all services, and happens even if there are none. Later calls
  // have the services whose verdict may have changed. They come at most four times a second, so a
  // short-lived state can be missed.
  virtual std::unique_ptr<Subscription> Watch(Function<void(Changes)> changed) noexcept = 0;

  // Passes the verdicts on the listed services that exist, or on all if `service_ids` is empty.
  void Read(std::vector<std::string> service_ids, Function<void(std::vector<Verdict>)> done);
};

// Creates a monitor with its own loop. It starts counting at the first query. Destroy it on any
// thread but that loop.
std::unique_ptr<Monitor> MakeMonitor(Store& store, Runtime& runtime);
// Returns the node's monitor, or a new monitor if no plugin provides the role, as in a test. A
// calling unit in the scope kManager must name "controlapi" in its `after`, so that the monitor
// exists first.
std::shared_ptr<Monitor> FindMonitor(InstanceContext& context, Store& store);

}  // namespace swarm::task_counts
