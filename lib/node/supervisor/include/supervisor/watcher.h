// Reports the exit of processes, whether or not they are children, and changes in folders. It uses
// a single thread, one descriptor for each process, and no SIGCHLD.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::supervisor {

// Destroying this object ends the watch; a running callback may still finish. Threading: [any].
class Watch {
 public:
  virtual ~Watch() = default;
};

// Threading: [any]. Callbacks run on the watcher's thread and must not block.
class Watcher {
 public:
  explicit Watcher(Runtime& runtime);
  ~Watcher();

  Status Start();
  // No callback runs afterwards. Idempotent.
  void Stop();

  // Calls `ended` once, when the process has exited. Returns null and calls nothing if the process
  // is already gone or cannot be watched. A `start_time` of 0 matches any process. Use that for
  // child processes, whose pid is not reused until they are waited for.
  std::unique_ptr<Watch> Exit(std::int32_t pid, std::uint64_t start_time, Function<void()> ended);
  // Calls `changed` whenever a file in the folder is written, created, moved in or removed, and
  // when the folder itself is removed.
  std::unique_ptr<Watch> Folder(const std::string& path, Function<void()> changed);

 private:
  class State;
  const std::shared_ptr<State> state_;
  std::unique_ptr<Loop> thread_;
};

}  // namespace swarm::supervisor
