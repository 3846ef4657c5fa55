// Lets coroutines wait for an event that can happen many times. Threading: [loop].
#pragma once

#include <absl/cleanup/cleanup.h>

#include <list>

#include "coroutines/async.h"
#include "swarm/function.h"

namespace swarm::executor_docker {

// Wakes all waiting coroutines each time it opens. The gate must outlive those coroutines.
class Gate {
 public:
  // Waits for the next call of Open.
  Async<bool> Next() {
    const Future<bool> opened;
    const auto entry = waiting_.emplace(waiting_.end(), opened.Callback());
    const absl::Cleanup leave = [this, entry] { waiting_.erase(entry); };
    co_return co_await opened;
  }

  // The coroutines resume in a later turn of the loop.
  void Open() {
    for (Function<void(bool)>& wake : waiting_) wake(true);
  }

 private:
  std::list<Function<void(bool)>> waiting_;
};

// A gate that remembers that it has opened. A coroutine calls Clear, reads some state, and waits
// only if the signal was not raised meanwhile, so it misses no change.
class Signal {
 public:
  void Raise() {
    raised_ = true;
    gate_.Open();
  }
  void Clear() { raised_ = false; }
  bool raised() const { return raised_; }
  Gate& gate() { return gate_; }

 private:
  Gate gate_;
  bool raised_ = false;
};

}  // namespace swarm::executor_docker
