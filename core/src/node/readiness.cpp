// Whether the node can do its job.
#include <utility>

#include "node/life.h"

namespace swarm::node {

void Node::Life::CheckReady(Function<void(Status)> done) {
  Post([done = std::move(done)](Life& life) mutable { done(life.Readiness()); });
}

Status Node::Life::Readiness() const {
  if (ending_) return {Code::kUnavailable, "this node is stopping"};
  if (waiting_) {
    const std::string why = membership_.Look().why;
    return {Code::kUnavailable, why.empty() ? "this node waits for a decision" : why};
  }
  if (role_.phase == RolePhase::kManaging) {
    if (config_.node.safe_mode) return {Code::kUnavailable, "this manager is in safe mode"};
    if (!HasLeader()) return {Code::kUnavailable, "the managers have no leader"};
    return ready_ ? Status::Ok() : Status(Code::kUnavailable, "this manager is starting");
  }
  if (numbers_.session->value() == 0)
    return {Code::kUnavailable, "this node has no session with a manager"};
  return Status::Ok();
}

}  // namespace swarm::node
