// What other managers call: raft's messages, addresses, joining and leaving.
#pragma once

#include <memory>
#include <vector>

#include "driver.h"
#include "membership_service.h"
#include "rpc_transport.h"
#include "swarm/rpc.h"

namespace swarm::raft {

// Threading: [any]; handlers run on whatever thread a call comes in.
class Receiver : public std::enable_shared_from_this<Receiver> {
 public:
  Receiver(Runtime& runtime, std::shared_ptr<Driver> driver,
           std::shared_ptr<RpcTransport> transport, std::shared_ptr<MembershipService> membership);

  Status Register(Router& router);
  // No call comes in any more once it returns; those under way are answered.
  void Stop();

  // The message of one call, or of one stream put together.
  void Process(const CallContext& context, raftpb::Message wire, Function<void(Status)> done);

  // Runs what would hold up the thread that a call comes in on.
  void Aside(Function<void()> work) { aside_->Post(std::move(work)); }

 private:
  void AfterDialBack(Message vote, Function<void(Status)> done);

  const std::shared_ptr<Driver> driver_;
  const std::shared_ptr<RpcTransport> transport_;
  const std::shared_ptr<MembershipService> membership_;
  std::vector<std::unique_ptr<Registration>> registrations_;
  const std::unique_ptr<Loop> aside_;
};

}  // namespace swarm::raft
