// What the router hands the calls that only the leader answers.
#pragma once

#include <memory>

#include "swarm/export.h"
#include "swarm/rpc.h"

namespace swarm::rpc {

// Threading: [any]; must not block.
class SWARM_EXPORT Proxy {
 public:
  virtual ~Proxy() = default;
  // Calls `here` if this manager leads. Otherwise it forwards the call, or answers why it cannot.
  virtual void Unary(CallContextPtr context, Payload request, UnaryReply reply,
                     std::shared_ptr<UnaryHandler> here) noexcept = 0;
  virtual void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> here) noexcept = 0;
};

}  // namespace swarm::rpc
