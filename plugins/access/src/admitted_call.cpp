#include "admitted_call.h"

#include <atomic>
#include <utility>

#include "base/long_lists.h"

namespace swarm::access {

// A cancellation callback. Both the inner context and Abort may trigger it, but it runs only once.
class AdmittedContext::Callback {
 public:
  explicit Callback(Function<void()> fn) : fn_(std::move(fn)) {}
  void RunOnce() {
    if (!ran_.exchange(true)) std::exchange(fn_, nullptr)();
  }

 private:
  std::atomic<bool> ran_ = false;
  Function<void()> fn_;
};

AdmittedContext::AdmittedContext(CallContextPtr inner, const Caller& caller)
    : inner_(std::move(inner)) {
  NameCaller(caller, &metadata_);
  // Only these keys are copied from the client. The handler would trust any other key as if a
  // manager had set it.
  for (const char* key : {"swarm-resume", base::kReadsPartsKey}) {
    const auto entry = inner_->metadata().find(key);
    if (entry != inner_->metadata().end()) metadata_.insert(*entry);
  }
}

void AdmittedContext::OnCancel(Function<void()> fn) noexcept {
  const auto callback = std::make_shared<Callback>(std::move(fn));
  inner_->OnCancel([callback] { callback->RunOnce(); });
  std::unique_lock lock(mutex_);
  if (!aborted_) return callbacks_.push_back(callback);
  lock.unlock();
  callback->RunOnce();
}

bool AdmittedContext::aborted() const {
  const std::lock_guard lock(mutex_);
  return aborted_;
}

void AdmittedContext::Abort(ServerStream& stream, Status why) {
  std::vector<std::shared_ptr<Callback>> waiting;
  {
    const std::lock_guard lock(mutex_);
    aborted_ = true;
    for (const auto& weak : callbacks_) {
      if (auto callback = weak.lock()) waiting.push_back(std::move(callback));
    }
  }
  // Finish the stream first, so that the client gets this status and not the handler's.
  stream.Finish(std::move(why));
  for (const auto& callback : waiting) callback->RunOnce();
}

AdmittedStream::AdmittedStream(ServerStreamPtr inner, const Caller& caller,
                               std::shared_ptr<Loop> loop)
    : inner_(std::move(inner)),
      admitted_(std::make_shared<AdmittedContext>(inner_->context(), caller)),
      context_(admitted_),
      loop_(std::move(loop)) {}

void AdmittedStream::Abort(Status why) { admitted_->Abort(*inner_, std::move(why)); }

void AdmittedStream::Read(Function<void(std::optional<Payload>)> done) noexcept {
  if (first) {
    return loop_->Post([done = std::move(done), message = *std::exchange(first, {})]() mutable {
      done(std::move(message));
    });
  }
  inner_->Read(
      [weak = weak_from_this(), done = std::move(done)](std::optional<Payload> message) mutable {
        const auto self = weak.lock();
        if (self && message && self->check_later != nullptr) {
          if (Status bad = self->check_later(&*message); !bad.ok()) self->Abort(std::move(bad));
        }
        if (self && message && self->count) {
          if (Status over = self->count(*message); !over.ok()) self->Abort(std::move(over));
        }
        if (!self || self->admitted_->aborted()) message.reset();
        done(std::move(message));
      });
}

void AdmittedStream::Send(Payload message, Function<void(bool)> done) noexcept {
  if (filter) {
    auto visible = filter(message);
    if (!visible.ok()) Abort(visible.status());
    if (!visible.ok() || !*visible) {
      return loop_->Post([done = std::move(done), ok = visible.ok()]() mutable { done(ok); });
    }
    message = std::move(**visible);
  }
  inner_->Send(std::move(message), std::move(done));
}

}  // namespace swarm::access
