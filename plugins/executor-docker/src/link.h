// Calls to the engine whose answers arrive on the executor's loop.
#pragma once

#include <memory>

#include <nlohmann/json.hpp>

#include "coroutines/async.h"
#include "engine_client/client.h"
#include "swarm/function.h"
#include "swarm/runtime.h"

namespace swarm::executor_docker {

// A call in flight. Destroying it cancels: none of its callbacks runs any more.
class LinkCall {
 public:
  virtual ~LinkCall() = default;
  // The source of the request's body has more to give.
  virtual void ResumeUpload() = 0;
};
using LinkCallPtr = std::unique_ptr<LinkCall>;

// Threading: [loop].
class Link {
 public:
  // Both outlive the link and everything begun through it.
  Link(engine::Client& client, AsyncScope& scope) : client_(client), scope_(scope) {}

  engine::Client& client() { return client_; }
  AsyncScope& scope() { return scope_; }
  Loop& loop() { return *scope_.loop(); }

  // Always suspends the caller. Cancelling the coroutine cancels the call.
  Async<engine::Reply> Ask(engine::Request request);
  [[nodiscard]] LinkCallPtr StreamJson(engine::Request request, Function<void()> started,
                                       Function<void(nlohmann::json)> object,
                                       Function<void(engine::Reply)> done);

 private:
  [[nodiscard]] LinkCallPtr Send(engine::Request request, Function<void(engine::Reply)> done);

  engine::Client& client_;
  AsyncScope& scope_;
};

}  // namespace swarm::executor_docker
