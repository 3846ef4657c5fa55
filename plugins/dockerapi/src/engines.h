// All Docker Engines that this manager can ask: its node's own, and those of the cluster's pool.
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "engine.h"
#include "swarm/engine_pool.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::dockerapi {

// The way to the engine of the setting `engine`; nothing if that is empty. InvalidArgument if it is
// no unix socket's.
Result<std::optional<Way>> WayToOwn(const std::string& address);

// Whoever wants to know which engines there are, again and again.
class EngineWatcher {
 public:
  virtual ~EngineWatcher() = default;
  virtual void OnEngines(const std::vector<EnginePtr>& ready) = 0;
  // Nobody is told any more.
  virtual void OnClosed() = 0;
};

// Threading: [any].
class Engines {
 public:
  struct Options {
    std::optional<Way> own;
    std::string node_id;         // of this node
    EnginePool* pool = nullptr;  // null: there is none
    Logger logger;
  };
  static Result<std::unique_ptr<Engines>> Open(Runtime& runtime, Options options);

  Engines(Runtime& runtime, Options options, std::unique_ptr<engine::Reactor> reactor);
  ~Engines();
  Engines(const Engines&) = delete;
  Engines& operator=(const Engines&) = delete;

  const Clock& clock() const { return clock_; }
  // Null if this node has none.
  EnginePtr own() const { return own_; }
  // Whether there is a pool with engines, of whatever state.
  bool pooled() const;
  // Those that can be asked, this node's own first.
  std::vector<EnginePtr> Ready();
  // Those of the pool that cannot be asked from here, each with the reason.
  std::vector<PooledEngine> Others() const;
  // The addresses of the pool's engines that have stopped answering.
  std::vector<std::string> Lost() const;
  // A name that no other engine has.
  std::string NameOf(const Engine& engine);

  // Tells the watcher now, and every two seconds until it is forgotten. [any]
  void Watch(std::shared_ptr<EngineWatcher> watcher);
  void Forget(const EngineWatcher* watcher);
  // Ends all questions; later ones fail. [blocking]
  void Close();

 private:
  struct Known {
    PooledEngine origin;
    EnginePtr engine;
    std::unique_ptr<engine::Client> client;
  };
  struct Retired {
    std::weak_ptr<Engine> engine;
    std::unique_ptr<engine::Client> client;
  };

  Status Make(const Way& way, const std::string& node_id, Known* out) const;
  Result<Way> WayTo(const PooledEngine& engine) const;
  void TellWatchers();

  const Options options_;
  const Clock& clock_;
  const std::unique_ptr<engine::Reactor> reactor_;
  const std::shared_ptr<Loop> loop_;
  Known own_known_;
  EnginePtr own_;
  std::mutex mutex_;
  std::map<std::string, Known> known_;  // by address. Guarded by mutex_, as below
  std::vector<Retired> retired_;
  std::vector<std::shared_ptr<EngineWatcher>> watchers_;
  std::unique_ptr<Timer> timer_;  // while there are watchers
  bool closed_ = false;
};

}  // namespace swarm::dockerapi
