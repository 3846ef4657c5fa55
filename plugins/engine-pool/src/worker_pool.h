// The pool of a worker: there is one while the cluster lets this worker host engines.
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
  // On loop_: begins or ends the pool, as wanted.
  void Settle();
  std::unique_ptr<Pool> MakePool();
  // Only while there is no pool. The folder holds the keys that the leader lends.
  void RemoveFolder();
  std::string Folder() const { return node_.state_dir + "/engines"; }

  InstanceContext& context_;
  NodeInfo node_;
  std::shared_ptr<ManagerSource> managers_;
  std::shared_ptr<Loop> loop_;  // made when the worker is allowed for the first time

  // On loop_.
  bool wanted_ = false;
  bool stopping_ = false;
  std::unique_ptr<Pool> pool_;
  std::vector<Function<void()>> ended_;
};

}  // namespace swarm::engine_pool
