// Tells the other plugins of this manager about the cluster's engines.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "engine_registry.h"
#include "options.h"
#include "swarm/engine_pool.h"
#include "swarm/provides.h"

namespace swarm::engine_pool {

// Threading: [any].
class Directory final : public Provides<EnginePool> {
 public:
  static Result<std::unique_ptr<Directory>> Create(InstanceContext& context);

  explicit Directory(Options options);

  void Start(Function<void(Status)> done) noexcept override { done(Status::Ok()); }
  void Stop(Function<void()> done) noexcept override { done(); }

  std::vector<PooledEngine> Engines() const noexcept override;
  std::unique_ptr<Registration> Watch(
      Function<void(const PooledEngine&)> changed) noexcept override;

  void Update(const EngineRegistry::All& all);

 private:
  struct Watchers;
  class Watching;

  const Options options_;
  const std::shared_ptr<Watchers> watchers_;
  mutable std::mutex mutex_;
  std::map<std::string, PooledEngine> engines_;  // by address. Guarded by mutex_
};

}  // namespace swarm::engine_pool
