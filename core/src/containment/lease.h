// A lease tracks everything that one instance of an optional plugin (a user's plugin that the node
// can run without) has borrowed from the node. The node can revoke it all at once, even if the
// instance is blocked and never stops.
// Threading: [any].
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <shared_mutex>
#include <utility>

#include "containment/plugin_run.h"

namespace swarm::containment {

// An object that another thread may use until its owner takes it back.
template <class T>
class Loan {
 public:
  explicit Loan(T& object) : object_(&object) {}

  // Returns `fn(object)`, or `otherwise` once the loan has ended. `fn` must not call the plugin.
  template <class Value, class Fn>
  Value Use(Value otherwise, Fn fn) const {
    const std::shared_lock lock(mutex_);
    if (object_ == nullptr) return otherwise;
    return fn(*object_);
  }
  void End() {
    const std::unique_lock lock(mutex_);
    object_ = nullptr;
  }

 private:
  mutable std::shared_mutex mutex_;
  T* object_;
};

class Lease : public std::enable_shared_from_this<Lease> {
 public:
  explicit Lease(std::shared_ptr<PluginRun> run) : run_(std::move(run)), loan_(*run_) {}

  PluginRun& run() const { return *run_; }
  // Returns the health of the PluginRun, or an error if the lease has ended.
  Status Health() const;
  // Returns the error for calls after the lease has ended.
  Status Ended() const;
  // Returns `fn()`, or `otherwise` if the lease has ended. End waits for `fn`.
  template <class Value, class Fn>
  Value Use(Value otherwise, Fn fn) const {
    return loan_.Use<Value>(std::move(otherwise), [&fn](const PluginRun&) { return fn(); });
  }
  bool active() const {
    return Use(false, [] { return true; });
  }

  // Returns a handle for the plugin. `real` is destroyed with the handle, or when the lease ends.
  template <class Handle>
  std::unique_ptr<Handle> Hold(std::unique_ptr<Handle> real) {
    struct Held final : Handle {
      std::shared_ptr<void> holding;
    };
    auto held = std::make_unique<Held>();
    held->holding = Keep(std::move(real));
    return held;
  }

  // Returns a callback that may be called once, on any thread. It runs the plugin's callback `fn`
  // on the plugin's own thread, unless the lease has ended by then.
  template <class... Argument>
  Function<void(Argument...)> Callback(Function<void(Argument...)> fn) {
    if (!fn) return fn;
    return [self = shared_from_this(), fn = std::move(fn)](Argument... arguments) mutable {
      self->run_->Post(Lane::kCallbacks,
                       [self, fn = std::move(fn), ... held = std::move(arguments)]() mutable {
                         if (self->active()) fn(std::move(held)...);
                       });
    };
  }

  // [node's loop] Sets a function that End runs first, while the lease is still active.
  void BeforeEnd(Function<void()> fn) { before_end_ = std::move(fn); }
  void End();

 private:
  std::shared_ptr<void> Keep(std::shared_ptr<void> real);

  const std::shared_ptr<PluginRun> run_;
  Loan<PluginRun> loan_;
  Function<void()> before_end_;
  std::mutex mutex_;
  std::map<void*, std::shared_ptr<void>> kept_;  // guarded by mutex_
};

}  // namespace swarm::containment
