#include "rpc/read_barrier.h"

#include <mutex>
#include <shared_mutex>
#include <utility>
#include <vector>

#include "swarm/bind.h"

namespace swarm::rpc {

struct ReadBarrier::State {
  void Confirm(Function<void(Status)> done) {
    Status known;
    if (const std::shared_lock lock(mutex); store != nullptr && consensus != nullptr) {
      // Check the store too: consensus may already lead while the store still lacks committed
      // entries.
      known = store->CurrentWriter().status();
      if (known.ok() && !LeadsAlone())
        return consensus->ConfirmLeadership(Bind(loop, loop, std::move(done)));
    }
    done(known);
  }
  bool LeadsAlone() const {
    const std::vector<Member> members = consensus->Members();
    return members.size() == 1 && members.front().self && members.front().leader;
  }

  std::weak_ptr<Loop> loop;  // runs the handlers, which must stay off the consensus thread
  std::shared_mutex mutex;   // Guards `store` and `consensus`. Use waits for running calls.
  Store* store = nullptr;
  Consensus* consensus = nullptr;
};

class ReadBarrier::Handler final : public UnaryHandler, public StreamHandler {
 public:
  Handler(std::shared_ptr<State> state, std::shared_ptr<UnaryHandler> unary,
          std::shared_ptr<StreamHandler> stream)
      : state_(std::move(state)), unary_(std::move(unary)), stream_(std::move(stream)) {}

  void Handle(CallContextPtr call, Payload request, UnaryReply reply) noexcept override {
    state_->Confirm([next = unary_, call = std::move(call), request = std::move(request),
                     reply = std::move(reply)](const Status& leads) mutable {
      if (!leads.ok()) return reply(leads);
      next->Handle(std::move(call), std::move(request), std::move(reply));
    });
  }
  void Open(ServerStreamPtr stream) noexcept override {
    state_->Confirm([next = stream_, stream = std::move(stream)](const Status& leads) mutable {
      leads.ok() ? next->Open(std::move(stream)) : stream->Finish(leads);
    });
  }

 private:
  const std::shared_ptr<State> state_;
  const std::shared_ptr<UnaryHandler> unary_;
  const std::shared_ptr<StreamHandler> stream_;
};

ReadBarrier::ReadBarrier(Runtime& runtime)
    : loop_(runtime.NewLoop("reads", LoopKind::kShared)), state_(std::make_shared<State>()) {
  state_->loop = loop_;
}

ReadBarrier::~ReadBarrier() {
  Use(nullptr, nullptr);
  loop_->Stop();
}

void ReadBarrier::Use(Store* store, Consensus* consensus) {
  const std::lock_guard lock(state_->mutex);
  state_->store = store;
  state_->consensus = consensus;
}

std::shared_ptr<UnaryHandler> ReadBarrier::Before(std::shared_ptr<UnaryHandler> next) {
  return std::make_shared<Handler>(state_, std::move(next), nullptr);
}

std::shared_ptr<StreamHandler> ReadBarrier::Before(std::shared_ptr<StreamHandler> next) {
  return std::make_shared<Handler>(state_, nullptr, std::move(next));
}

}  // namespace swarm::rpc
