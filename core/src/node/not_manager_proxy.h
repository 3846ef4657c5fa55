// On a node that is not a manager, refuses the calls that only a manager can serve, and says why.
#pragma once

#include <mutex>
#include <utility>

#include "rpc/proxy.h"

namespace swarm::node {

// Threading: [any].
class NotManagerProxy final : public rpc::Proxy {
 public:
  // Sets the error for refused calls. OK restores the default error.
  void SetReason(Status why) {
    const std::lock_guard lock(mutex_);
    why_ = std::move(why);
  }

  void Unary(CallContextPtr, Payload, UnaryReply reply,
             std::shared_ptr<UnaryHandler>) noexcept override {
    reply(reason());
  }
  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler>) noexcept override {
    stream->Finish(reason());
  }

 private:
  Status reason() const {
    const std::lock_guard lock(mutex_);
    return why_.ok() ? Status(Code::kUnavailable, "this node is not a manager", Cause::kNotManager)
                     : why_;
  }

  mutable std::mutex mutex_;
  Status why_;  // guarded by mutex_
};

}  // namespace swarm::node
