// One answer in pieces that several sources give. It ends when the last of them has ended.
#pragma once

#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "server.h"

namespace swarm::dockerapi {

// Threading: [any].
class Joint final : public Exchange, public std::enable_shared_from_this<Joint> {
 public:
  Joint(std::shared_ptr<Exchange> whole, int sources)
      : whole_(std::move(whole)), sources_(sources) {}

  const Request& request() const override { return whole_->request(); }
  void Reply(Answer answer) override { whole_->Reply(std::move(answer)); }
  void Begin(Answer answer) override {
    whole_->Begin(std::move(answer));
    whole_->OnGone([weak = weak_from_this()] {
      const auto self = weak.lock();
      if (!self) return;
      std::unique_lock lock(self->mutex_);
      self->gone_ = true;
      auto all = std::exchange(self->on_gone_, {});
      lock.unlock();
      for (auto& fn : all) fn();
    });
  }
  void Write(std::string piece, Function<void(bool)> done) override {
    whole_->Write(std::move(piece), std::move(done));
  }
  void End() override {
    const std::lock_guard lock(mutex_);
    if (--sources_ == 0) whole_->End();
  }
  void Abort() override { whole_->Abort(); }
  void OnGone(Function<void()> fn) override {
    {
      const std::lock_guard lock(mutex_);
      if (!gone_) return on_gone_.push_back(std::move(fn));
    }
    fn();
  }

 private:
  const std::shared_ptr<Exchange> whole_;
  std::mutex mutex_;
  int sources_;                            // guarded by mutex_
  bool gone_ = false;                      // guarded by mutex_
  std::vector<Function<void()>> on_gone_;  // guarded by mutex_
};

}  // namespace swarm::dockerapi
