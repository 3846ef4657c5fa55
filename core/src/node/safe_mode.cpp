// A manager in safe mode serves the control API, but runs nothing that acts on stored objects. It
// never starts the leader scope, which holds the components that plan tasks, place them and declare
// nodes down. Its executors and its agent do not start either, so its tasks stay as they are.
#include <chrono>
#include <memory>
#include <utility>

#include "node/life.h"
#include "rpc/method_table.h"
#include "swarm/consensus.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/dispatcher.calls.h"

namespace swarm::node {
namespace {

constexpr Duration kLeaderCheckInterval = std::chrono::milliseconds(500);
constexpr Duration kLeaderCheckTimeout = std::chrono::seconds(5);

class SafeModeRefusal final : public UnaryHandler, public StreamHandler {
 public:
  explicit SafeModeRefusal(const std::string& hostname)
      : why_(Code::kFailedPrecondition,
             "the leading manager " + hostname +
                 " is in safe mode and does not serve this; restart it without --safe-mode",
             Cause::kSafeMode) {}

  void Handle(CallContextPtr, Payload, UnaryReply reply) noexcept override { reply(why_); }
  void Open(ServerStreamPtr stream) noexcept override { stream->Finish(why_); }

 private:
  const Status why_;
};

}  // namespace

void Node::Life::BeginSafeMode() {
  logger_.Warn(
      "SAFE MODE: this manager serves the control API but does not manage services. While it is "
      "the leader, no task starts, stops or moves. Remove or change the harmful object, then "
      "restart it without --safe-mode");
  CheckLeaderInSafeMode();
}

// Registers a refusal for each method of the leader scope. Without a handler, callers would be told
// that this manager does not have the method.
void Node::Life::RefuseLeaderCalls() {
  const auto refusal = std::make_shared<SafeModeRefusal>(info_.hostname);
  for (const rpc::Method& method : rpc::MethodTable::Get().methods()) {
    if (method.remote != rpc::Answer::LEADER && method.local != rpc::Answer::LEADER) continue;
    auto registered = method.unary()
                          ? router_.Register(method.name, std::shared_ptr<UnaryHandler>(refusal))
                          : router_.Register(method.name, std::shared_ptr<StreamHandler>(refusal));
    // Registering fails for the methods of the manager scope, which already have their handlers.
    if (registered.ok()) safe_mode_refusals_.push_back(*std::move(registered));
  }
}

// A leader that is not in safe mode would declare this node down and move its tasks. So the agent
// starts after all if the leader turns out to run a dispatcher.
void Node::Life::CheckLeaderInSafeMode() {
  if (role_.phase != RolePhase::kManaging) return StartExecutors(0);
  const auto check_later = [this] {
    safe_mode_timer_ =
        loop_->After(kLeaderCheckInterval, Then([this] { CheckLeaderInSafeMode(); }));
  };
  if (!HasLeader()) return check_later();
  Ready();
  OnMembership({MembershipEvent::kTimeout});
  if (host_->manager().FindAs<Consensus>(kConsensusRole)->Leader().self) return check_later();
  CallOptions options;
  options.timeout = kLeaderCheckTimeout;
  CallUnary(
      *managers_->Local(), pb::Dispatcher::kHeartbeat, std::move(options), pb::HeartbeatRequest(),
      Then([this, check_later](const auto& reply) {
        // A dispatcher answers a heartbeat without a session with NotFound or InvalidArgument. Any
        // other code does not show that the leader runs a dispatcher.
        const Code code = reply.status().code();
        if (code != Code::kNotFound && code != Code::kInvalidArgument) return check_later();
        follows_in_safe_mode_ = logger_.Raise(
            "the leader is not in safe mode and acts on services. This node's agent follows it, so "
            "that the node is not declared down. To stop all action, start every manager with "
            "--safe-mode");
        StartExecutors(0);
      }));
}

}  // namespace swarm::node
