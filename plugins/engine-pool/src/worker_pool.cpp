#include "worker_pool.h"

#include <utility>

#include "swarm/files.h"
#include "swarm/gateway.h"
#include "worker_registry.h"

namespace swarm::engine_pool {

Result<std::unique_ptr<WorkerPool>> WorkerPool::Create(InstanceContext& context) {
  return std::make_unique<WorkerPool>(context);
}

WorkerPool::~WorkerPool() {
  if (loop_) loop_->Stop();
}

// The arguments are the same at each call. Once `loop_` exists, keep the stored arguments, because
// a stopping pool may still use them.
void WorkerPool::BeginDuty(const NodeInfo& node, std::shared_ptr<ManagerSource> managers) noexcept {
  if (loop_) return;
  node_ = node;
  managers_ = std::move(managers);
  // Remove the engines' TLS keys that a crash may have left behind. The worker may have lost its
  // permission meanwhile without being told.
  RemoveFolder();
}

void WorkerPool::RemoveFolder() {
  const Status removed = context_.runtime().files().RemoveAll(Folder());
  if (removed.ok()) return;
  context_.logger().Warn("the keys to the engines cannot be removed; remove the folder yourself",
                         {{"folder", Folder()}, {"error", removed.message()}});
}

void WorkerPool::OnNode(const pb::Node& node) noexcept {
  const bool allowed = WorkerMayHostEngines(node);
  if (!loop_) {
    if (!allowed) return;
    loop_ = context_.runtime().NewLoop("engine-duty", LoopKind::kBlocking);
  }
  loop_->Post([this, allowed] {
    wanted_ = allowed;
    StartOrStopPool();
  });
}

void WorkerPool::EndDuty(Function<void()> done) noexcept {
  if (!loop_) return done();
  loop_->Post([this, done = std::move(done)]() mutable {
    wanted_ = false;
    ended_.push_back(std::move(done));
    StartOrStopPool();
  });
}

void WorkerPool::StartOrStopPool() {
  if (stopping_) return;
  if (wanted_ && !pool_) {
    pool_ = MakePool();
    if (pool_) pool_->Start();
  } else if (!wanted_ && pool_) {
    context_.logger().Info("this worker no longer manages remote Docker Engines");
    stopping_ = true;
    return pool_->Stop([this] {
      loop_->Post([this] {
        pool_.reset();
        RemoveFolder();
        stopping_ = false;
        StartOrStopPool();
      });
    });
  }
  for (Function<void()>& done : std::exchange(ended_, {})) done();
}

std::unique_ptr<Pool> WorkerPool::MakePool() {
  Gateway* gateway = FindGateway(context_);
  Guests* guests = gateway != nullptr ? gateway->guests() : nullptr;
  const auto options = ReadOptions(context_.settings());
  if (guests == nullptr || !options.ok()) {
    context_.logger().Warn("this worker cannot manage remote Docker Engines",
                           {{"reason", options.ok() ? "this process cannot run additional nodes"
                                                    : options.status().message()}});
    return nullptr;
  }
  context_.logger().Info("this worker is now allowed to manage remote Docker Engines");
  const auto make = [&](const Pool::Loops& loops, EngineRegistry::Changed changed) {
    return std::make_unique<WorkerRegistry>(
        WorkerRegistry::Dependencies{loops.own, loops.blocking, context_.runtime(), managers_,
                                     context_.logger(), Folder(), *options},
        std::move(changed));
  };
  return std::make_unique<Pool>(context_, Pool::Role::kWorker, node_, *options, *guests,
                                MakeProber(context_.runtime()), make);
}

}  // namespace swarm::engine_pool
