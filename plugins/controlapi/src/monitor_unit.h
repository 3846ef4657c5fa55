// Provides the monitor, which counts each service's tasks once per manager, to the control API and
// to other plugins.
#pragma once

#include <memory>
#include <utility>

#include "swarm/plugin.h"
#include "task_counts/monitor.h"

namespace swarm::controlapi {

// Threading: [main].
class MonitorUnit final : public Instance {
 public:
  static constexpr const char* kProvidedRole = task_counts::Monitor::kRole;
  static Result<std::unique_ptr<MonitorUnit>> Create(InstanceContext& context) {
    SWARM_ASSIGN_OR_RETURN(Store * store, context.Require<Store>());
    return std::make_unique<MonitorUnit>(task_counts::MakeMonitor(*store, context.runtime()));
  }
  explicit MonitorUnit(std::unique_ptr<task_counts::Monitor> monitor)
      : monitor_(std::move(monitor)) {}

  void* role() noexcept override { return monitor_.get(); }
  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  // The monitor's users have already stopped.
  void Stop(Function<void()> done) noexcept override {
    monitor_.reset();
    done();
  }

 private:
  std::unique_ptr<task_counts::Monitor> monitor_;
};

}  // namespace swarm::controlapi
