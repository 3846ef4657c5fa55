// Wraps a transport so that its callbacks run on the owner's thread.
#pragma once

#include <memory>
#include <utility>

#include "kit/http.h"

namespace swarm::http {

// `bind(done)` must return a function that may be called on any thread and forwards to `done`. See
// swarm/bind.h.
template <class Bind>
std::unique_ptr<Transport> Bound(std::unique_ptr<Transport> inner, Bind bind) {
  class BoundTransport final : public Transport {
   public:
    BoundTransport(std::unique_ptr<Transport> inner, Bind bind)
        : inner_(std::move(inner)), bind_(std::move(bind)) {}
    void Send(Request request, Function<void(Result<Reply>)> done) override {
      inner_->Send(std::move(request), bind_(std::move(done)));
    }

   private:
    const std::unique_ptr<Transport> inner_;
    const Bind bind_;
  };
  return std::make_unique<BoundTransport>(std::move(inner), std::move(bind));
}

}  // namespace swarm::http
