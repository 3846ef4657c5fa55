// Turns a function into a StreamHandler.
#pragma once

#include <memory>
#include <utility>

#include "swarm/rpc.h"

namespace swarm::kit {

// open(ServerStreamPtr) is called on any thread.
template <class Fn>
std::shared_ptr<StreamHandler> MakeStreamHandler(Fn open) {
  class Handler final : public StreamHandler {
   public:
    explicit Handler(Fn fn) : fn_(std::move(fn)) {}
    void Open(ServerStreamPtr stream) override { fn_(std::move(stream)); }

   private:
    Fn fn_;
  };
  return std::make_shared<Handler>(std::move(open));
}

}  // namespace swarm::kit
