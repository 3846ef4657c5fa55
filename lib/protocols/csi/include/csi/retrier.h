// Work on many objects, for a part that owns a loop: one piece at a time for each object, and what
// has failed again later.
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

  // There is news of the object. Its work begins at once, or again once what is under way has
  // ended; failures before count no more. The limit on work under way applies to each `plugin`, so
  // that one that hangs does not hold up the objects of the others.
  void Wake(const std::string& key, const std::string& plugin = {});
  // No more work on the object. What is under way goes on.
  void Forget(const std::string& key);

 private:
  struct Item {
    std::string plugin;
    bool busy = false;
    bool queued = false;
    bool news = false;  // since the work under way began
    bool gone = false;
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
  const std::shared_ptr<Retrier*> self_;  // null once destroyed
};

// The wait after so many failures in a row: 200 ms, then always twice as long, up to 10 minutes.
Duration RetryDelay(unsigned failures);

}  // namespace swarm::csi
