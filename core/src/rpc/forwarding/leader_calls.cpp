#include "rpc/forwarding/leader_calls.h"

namespace swarm::rpc {

LeaderCalls::LeaderCalls(RouterImpl& router, Runtime& runtime, Network& network)
    : router_(router), runtime_(runtime), network_(network) {
  router_.UseBarrier(barrier_);
}
LeaderCalls::~LeaderCalls() { End(); }

void LeaderCalls::Begin(RouteFinder* finder) {
  End();
  if (finder == nullptr) return;
  forwarder_ = std::make_unique<Forwarder>(runtime_, network_, *finder);
  router_.SetProxy(forwarder_.get());
}

void LeaderCalls::Refuse() {
  forwarder_ ? forwarder_->Stop() : End();
  barrier_.Use(nullptr, nullptr);
}

void LeaderCalls::End() {
  router_.SetProxy(nullptr);
  forwarder_.reset();
  barrier_.Use(nullptr, nullptr);
}

}  // namespace swarm::rpc
