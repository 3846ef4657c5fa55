// Asks engines whether they are there. The classes are abstract so that a simulation can play the
// engines.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "options.h"
#include "preflight.h"
#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm::engine_pool {

// Threading: the pool's loop. `done` may run on any thread.
class Probe {
 public:
  using Done = Function<void(Result<std::optional<EngineInfo>>)>;

  virtual ~Probe() = default;
  // With `inspect`, the engine must pass the preflight checks, and `done` gets its description.
  // A new call, or the end of this object, cancels the call before.
  virtual void Ask(bool inspect, Done done) = 0;
};

// Threading: the pool's loop. Outlives its probes.
class Prober {
 public:
  virtual ~Prober() = default;
  // Does not connect yet.
  virtual Result<std::unique_ptr<Probe>> Open(const std::string& address, const Access& access) = 0;
};

// Returns the prober for real engines. It starts its thread for the first one.
std::unique_ptr<Prober> MakeProber(Runtime& runtime);

}  // namespace swarm::engine_pool
