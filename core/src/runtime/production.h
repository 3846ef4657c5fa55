// The production binding of the runtime: threads, the machine's clock, the machine's files.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "swarm/export.h"
#include "swarm/runtime.h"

namespace swarm {

struct RuntimeOptions {
  // Threads that run the shared loops. 0: half as many as there are processors.
  unsigned threads = 0;
  // Loops that may block share these threads, too.
  bool blocking_together = false;
};

// Destroy it after every loop and timer it made; not from one of its own threads.
SWARM_EXPORT std::unique_ptr<Runtime> MakeRuntime(RuntimeOptions options = {});

// What a loop does at the moment.
struct LoopLoad {
  std::string name;
  LoopKind kind = LoopKind::kShared;
  std::size_t waiting = 0;  // callbacks
  // How long it has been at its present callbacks, of which it takes up to 256 in one go. Zero: it
  // is idle.
  Duration busy{};
  const char* plugin = nullptr;  // that has made the loop; null if that is not known
  std::uint64_t done = 0;        // callbacks that have ended
};
// [any] Of all loops of a runtime that MakeRuntime has made.
SWARM_EXPORT std::vector<LoopLoad> LoadOfLoops(const Runtime& runtime);
// [any] Adds a thread for the shared loops if all are busy, because one of them is known to wait.
SWARM_EXPORT void EnsureIdleThread(Runtime& runtime);

}  // namespace swarm
