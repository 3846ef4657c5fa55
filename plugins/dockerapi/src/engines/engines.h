// All Docker Engines that this node can ask: its own, and on a manager those of the cluster's pool.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "engines/engine.h"
#include "engines/pending_creates.h"
#include "engines/route_target.h"
#include "swarm/engine_pool.h"

namespace swarm::dockerapi {

// Returns whether only an engine can answer the request, as for containers and images. [any]
bool IsForEngines(const Request& request);

// Threading: [loop]. The destructor is [blocking], and must run after all coroutines have ended.
class Engines {
 public:
  // `own` is the setting `engine`, and may be empty. Fails with InvalidArgument if it is set but is
  // not a unix socket. [any]
  static Result<std::unique_ptr<Engines>> Create(Runtime& runtime, AsyncScope& scope,
                                                 const std::string& own, Logger logger);
  ~Engines();

  // Sets the pool when the node becomes a manager. Pass null if the node has no pool or is demoted.
  void SetPool(EnginePool* pool, const std::string& node_id);

  // Returns null if this node has no engine of its own.
  const EnginePtr& own() const { return own_; }
  // Whether there is a pool with engines, in whatever state.
  bool pooled() const { return pool_ != nullptr && !pool_->Engines().empty(); }
  bool any() const { return own_ || pooled(); }
  // Whether the node's own engine is the only one, so that requests can be tunnelled to it without
  // being parsed.
  bool only_own() const { return own_ && !pooled(); }

  // Returns the engines that can be asked, this node's own first.
  std::vector<EnginePtr> Ready();
  // Returns the pool's engines that the last call of Ready left out, each with the reason.
  const std::vector<PooledEngine>& unusable() const { return unusable_; }
  // Returns a unique name for the engine.
  const std::string& NameOf(const Engine& engine) const;

  // Decides where an engine request goes, before its body has arrived. The target is empty if there
  // is no engine, or if engines have no such route.
  Async<RouteTarget> TargetFor(const Request& request);

  AsyncScope& scope() const { return scope_; }
  const Clock& clock() const { return runtime_.clock(); }
  PendingCreates& pending_creates() { return pending_creates_; }

 private:
  struct PoolMember {
    PooledEngine origin;
    EnginePtr engine;
  };

  Engines(Runtime& runtime, AsyncScope& scope, Logger logger);

  Result<EnginePtr> Open(const EngineEndpoint& endpoint);
  Result<EnginePtr> OpenPooled(const PooledEngine& pooled);
  Async<Result<RouteTarget>> TargetInPool(const Request& request);
  Async<Result<RouteTarget>> TargetForBuild();

  Runtime& runtime_;
  AsyncScope& scope_;
  const Logger logger_;
  // Both are created with the first engine. Clients are destroyed on `cleanup_`, because their
  // destructor blocks.
  std::shared_ptr<engine::Reactor> reactor_;
  std::shared_ptr<Loop> cleanup_;
  EnginePtr own_;
  EnginePool* pool_ = nullptr;
  std::string node_id_;
  std::map<std::string, PoolMember> members_;  // by address
  std::vector<PooledEngine> unusable_;
  std::string builder_;  // the address of the engine that has the cache of earlier builds
  PendingCreates pending_creates_;
};

}  // namespace swarm::dockerapi
