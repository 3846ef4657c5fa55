// Runs the engine pool on a worker, for as long as the cluster lets that worker host engines.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "pool.h"
#include "swarm/provides.h"
#include "swarm/worker_duty.h"

namespace swarm::engine_pool {

// Threading: [main], unless said otherwise.
class WorkerPool final : public Provides<WorkerDuty> {
 public:
  static Result<std::unique_ptr<WorkerPool>> Create(InstanceContext& context);
  explicit WorkerPool(InstanceContext& context) : context_(context) {}
  ~WorkerPool() override;

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { EndDuty(std::move(done)); }

  void BeginDuty(const NodeInfo& node, std::shared_ptr<ManagerSource> managers) noexcept override;
  void OnNode(const pb::Node& node) noexcept override;
  void EndDuty(Function<void()> done) noexcept override;

 private:
  // Starts or stops the pool according to `wanted_`. Runs on loop_.
  void StartOrStopPool();
  std::unique_ptr<Pool> MakePool();
  // Removes the folder with the TLS keys that the leader has sent. Call it only while there is no
  // pool.
  void RemoveFolder();
  std::string Folder() const { return node_.state_dir + "/engines"; }

  InstanceContext& context_;
  NodeInfo node_;
  std::shared_ptr<ManagerSource> managers_;
  std::shared_ptr<Loop> loop_;  // created when the worker is first allowed to host engines

  // The remaining members are used only on loop_.
  bool wanted_ = false;
  bool stopping_ = false;
  std::unique_ptr<Pool> pool_;
  std::vector<Function<void()>> ended_;
};

}  // namespace swarm::engine_pool
