#include "coroutines/async.h"

#include "swarm/bind.h"

namespace swarm {

AsyncScope::AsyncScope(std::shared_ptr<Loop> loop, Logger logger)
    : loop_(std::move(loop)), logger_(std::move(logger)), spawned_(std::make_shared<Spawned>()) {}

AsyncScope::~AsyncScope() { Close(); }

void AsyncScope::Spawn(Async<Status> work) {
  if (closed_) return;
  const auto entry = spawned_->emplace(spawned_->end());
  entry->emplace(Run(std::move(work), entry)).Start(*this);
}

void AsyncScope::Close() {
  closed_ = true;
  spawned_->clear();
}

Async<Status> AsyncScope::Run(Async<Status> work, Spawned::iterator entry) {
  Status status;
  try {
    status = co_await work;
  } catch (const std::exception& exception) {
    status = Status(Code::kInternal, exception.what());
  }
  if (!status.ok()) logger_.Warn("work in the background failed", {{"error", status.message()}});
  // Erase the entry in a later callback, because a coroutine cannot destroy itself while it runs.
  loop_->Post(swarm::Bind(std::weak_ptr(spawned_), [this, entry] {
    if (!closed_) spawned_->erase(entry);
  }));
  co_return status;
}

Async<Status> Pause(AsyncScope& scope, Duration duration) {
  const Future<Status> over;
  const auto timer = scope.loop()->After(duration, [done = over.Callback()] { done(Status()); });
  co_return co_await over;
}

}  // namespace swarm
