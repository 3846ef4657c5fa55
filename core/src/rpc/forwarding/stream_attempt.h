// One attempt at a call that has a single request and a stream of replies. Until the first reply,
// such a call can be made again somewhere else, and its caller does not notice.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "swarm/rpc.h"
#include "swarm/store_errors.h"

namespace swarm::rpc {

// Threading: [any].
class StreamAttempt final : public ServerStream {
 public:
  // `request` has already been read from `caller`. `retry` is called at most once, if the attempt
  // fails before its first reply, and returns whether another attempt follows. The attempt holds
  // `kept` only to keep it alive.
  StreamAttempt(ServerStreamPtr caller, std::optional<Payload> request,
                Function<bool(const Status&)> retry, std::shared_ptr<const void> kept)
      : caller_(std::move(caller)),
        kept_(std::move(kept)),
        request_(std::move(request)),
        retry_(std::move(retry)) {}
  // A component drops its calls when its manager stops leading. Report a lost leader then, so that
  // a read is retried at the next leader.
  ~StreamAttempt() override {
    if (retry_) Finish({Code::kUnavailable, std::string(store_errors::kLostLeader)});
  }

  const CallContextPtr& context() const noexcept override { return caller_->context(); }

  void Read(Function<void(std::optional<Payload>)> done) noexcept override {
    std::unique_lock lock(mutex_);
    std::optional<Payload> request = std::exchange(request_, std::nullopt);
    lock.unlock();
    done(std::move(request));
  }

  void Send(Payload message, Function<void(bool)> done) noexcept override {
    std::unique_lock lock(mutex_);
    const bool finished = finished_;
    const auto dropped = std::exchange(retry_, nullptr);
    lock.unlock();
    if (finished) return done(false);
    caller_->Send(std::move(message), std::move(done));
  }

  void Finish(Status status) noexcept override {
    std::unique_lock lock(mutex_);
    if (std::exchange(finished_, true)) return;
    auto retry = std::exchange(retry_, nullptr);
    lock.unlock();
    if (status.ok() || !retry || !retry(status)) caller_->Finish(std::move(status));
  }

 private:
  const ServerStreamPtr caller_;
  const std::shared_ptr<const void> kept_;
  std::mutex mutex_;  // guards what follows; never held while calling out
  std::optional<Payload> request_;
  Function<bool(const Status&)> retry_;
  bool finished_ = false;
};

}  // namespace swarm::rpc
