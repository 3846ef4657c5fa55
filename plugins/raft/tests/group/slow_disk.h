// A runtime in which the log's disk takes time. A virtual sync cannot wait, so each piece of work
// on the disk's loop waits before it begins.
#pragma once

#include <chrono>
#include <deque>
#include <memory>
#include <string_view>
#include <utility>

#include "swarm/runtime.h"

namespace swarm::raft::testing {

class SlowDiskRuntime final : public Runtime {
 public:
  // A change of `delay` also applies to work that is already waiting.
  SlowDiskRuntime(Runtime& inner, const Duration& delay) : inner_(inner), delay_(delay) {}

  const Clock& clock() const noexcept override { return inner_.clock(); }
  FileSystem& files() noexcept override { return inner_.files(); }
  std::unique_ptr<Random> NewRandom() noexcept override { return inner_.NewRandom(); }
  std::unique_ptr<Loop> NewLoop(std::string_view name, LoopKind kind) noexcept override {
    std::unique_ptr<Loop> loop = inner_.NewLoop(name, kind);
    if (name != "raft-disk") return loop;
    return std::make_unique<SlowLoop>(std::move(loop), delay_);
  }

 private:
  class SlowLoop final : public Loop {
   public:
    SlowLoop(std::unique_ptr<Loop> inner, const Duration& delay)
        : inner_(std::move(inner)), delay_(delay) {}

    void Post(Function<void()> fn) noexcept override {
      waiting_.push_back(std::move(fn));
      if (waiting_.size() == 1) RunDueWork({});
    }
    std::unique_ptr<Timer> After(Duration delay, Function<void()> fn) noexcept override {
      return inner_->After(delay, std::move(fn));
    }
    bool InLoop() const noexcept override { return inner_->InLoop(); }
    void Stop() noexcept override { inner_->Stop(); }

   private:
    static constexpr Duration kStep = std::chrono::milliseconds(50);

    void RunDueWork(Duration waited) {
      for (; !waiting_.empty() && waited >= delay_; waited = {}) {
        inner_->Post(std::move(waiting_.front()));
        waiting_.pop_front();
      }
      if (!waiting_.empty())
        timer_ = inner_->After(kStep, [this, waited] { RunDueWork(waited + kStep); });
    }

    const std::unique_ptr<Loop> inner_;
    const Duration& delay_;
    std::deque<Function<void()>> waiting_;
    std::unique_ptr<Timer> timer_;
  };

  Runtime& inner_;
  const Duration& delay_;
};

}  // namespace swarm::raft::testing
