// The plugin's units on every node. NodeGateway owns the node's HAProxy. WorkerLink and ManagerLink
// tell NodeGateway how to reach the managers.
// Threading: [main].
#pragma once

#include <memory>

#include "haproxy.h"
#include "own_tasks/departure.h"
#include "swarm/provides.h"
#include "swarm/rpc.h"
#include "swarm/worker_duty.h"

namespace swarm::gateway {

class SiteFollower;

class NodeGateway final : public Provides<own_tasks::Departure> {
 public:
  static Result<std::unique_ptr<NodeGateway>> Create(InstanceContext& context);
  NodeGateway(InstanceContext& context, HaproxyOptions options);
  ~NodeGateway() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;
  void OnDeparture() noexcept override;

  // See SiteFollower::Attach. `done` runs once the previous `managers` and `local` are out of use.
  void Attach(std::shared_ptr<ManagerSource> managers, std::shared_ptr<Channel> local,
              Function<void()> done);

 private:
  InstanceContext& context_;
  const HaproxyOptions options_;
  std::shared_ptr<Loop> loop_;  // `loop_` and `follower_` exist between Start and Stop
  std::unique_ptr<SiteFollower> follower_;
};

class WorkerLink final : public Provides<WorkerDuty> {
 public:
  static Result<std::unique_ptr<WorkerLink>> Create(InstanceContext& context);
  explicit WorkerLink(NodeGateway& node) : node_(node) {}

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { EndDuty(std::move(done)); }
  void BeginDuty(const NodeInfo& node, std::shared_ptr<ManagerSource> managers) noexcept override;
  void EndDuty(Function<void()> done) noexcept override;

 private:
  NodeGateway& node_;
};

class ManagerLink final : public Provides<void> {
 public:
  static Result<std::unique_ptr<ManagerLink>> Create(InstanceContext& context);
  ManagerLink(InstanceContext& context, NodeGateway& node) : context_(context), node_(node) {}

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

 private:
  InstanceContext& context_;
  NodeGateway& node_;
};

}  // namespace swarm::gateway
