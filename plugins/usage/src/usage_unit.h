// The plugin's unit. It makes the CPU and memory usage that its Collector gathers available through
// RPC and to other components.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "swarm/provides.h"
#include "swarm/rpc.h"
#include "task_counts/monitor.h"
#include "usage/reader.h"

namespace swarm {
class Store;
}

namespace swarm::usage {

class Collector;

class UsageUnit final : public Provides<UsageReader> {
 public:
  static Result<std::unique_ptr<UsageUnit>> Create(InstanceContext& context);
  UsageUnit(InstanceContext& context, Store& store);
  ~UsageUnit() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;
  void ReadService(std::string service_id,
                   Function<void(std::vector<TaskSample>)> done) noexcept override;

 private:
  Status RegisterMethods();

  InstanceContext& context_;
  const std::shared_ptr<Loop> loop_;
  std::shared_ptr<task_counts::Monitor> monitor_;  // null after Stop
  std::shared_ptr<Collector> collector_;           // null after Stop
  const std::weak_ptr<Collector> weak_collector_;
  std::vector<std::unique_ptr<Registration>> registrations_;
};

}  // namespace swarm::usage
