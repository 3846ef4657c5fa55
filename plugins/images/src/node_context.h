// What the parts on a node work with. They are all destroyed after both loops have stopped, so
// their callbacks may use `this`.
#pragma once

#include <memory>
#include <utility>

#include "swarm/bind.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::image_sharing {

// Threading: [any].
struct NodeContext {
  NodeContext(Runtime& its_runtime, Logger its_logger)
      : runtime(its_runtime),
        logger(std::move(its_logger)),
        loop(runtime.NewLoop("images", LoopKind::kShared)),
        disk(runtime.NewLoop("images-disk", LoopKind::kBlocking)) {}

  // Each returns a callable for any thread that runs `fn` on that loop.
  template <class Fn>
  auto OnLoop(Fn fn) const {
    return Bind(loop, std::weak_ptr(loop), std::move(fn));
  }
  template <class Fn>
  auto OnDisk(Fn fn) const {
    return Bind(disk, std::weak_ptr(disk), std::move(fn));
  }
  SteadyTime Now() const { return runtime.clock().SteadyNow(); }

  Runtime& runtime;
  const Logger logger;
  const std::shared_ptr<Loop> loop;
  const std::shared_ptr<Loop> disk;
};

}  // namespace swarm::image_sharing
