// Runs work for many objects on its owner's loop, one job at a time for each object, and retries
// failed work later.
// Threading: [loop].
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <unordered_map>

#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::csi {

class Retrier {
 public:
  using Done = Function<void(const Status&)>;
  // Does what the object needs now, then calls `done` once, on the loop.
  using Work = Function<void(const std::string& key, Done done)>;

  Retrier(Loop& loop, Work work);
  ~Retrier();

  // Reports that the object has changed. Its work starts at once, or again after the running work
  // has finished, and its count of failures is reset. The concurrency limit applies to each CSI
  // `plugin` separately, so that a hung plugin does not hold up the objects of other plugins.
  void Wake(const std::string& key, const std::string& plugin = {});
  // Starts no more work on the object. Running work goes on.
  void Forget(const std::string& key);

 private:
  struct Item {
    std::string plugin;
    bool busy = false;
    bool queued = false;
    bool run_again = false;  // Wake was called since the running work began
    bool forgotten = false;
    unsigned failures = 0;
    std::unique_ptr<Timer> timer;
  };
  struct PluginQueue {
    std::deque<std::string> keys;
    std::size_t busy = 0;
  };

  void Queue(const std::string& key, Item* item);
  void Schedule(const std::string& plugin);
  void Begin(const std::string& plugin);
  void OnDone(const std::string& key, const Status& status);

  Loop& loop_;
  Work work_;
  std::unordered_map<std::string, Item> items_;
  std::map<std::string, PluginQueue> queues_;
  // Callbacks hold a copy. The destructor sets the inner pointer to null, so they do nothing.
  const std::shared_ptr<Retrier*> self_;
};

// Returns the delay after this many consecutive failures: 200 ms, doubling up to 10 minutes.
Duration RetryDelay(unsigned failures);

}  // namespace swarm::csi
