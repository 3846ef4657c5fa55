// Whether this node enters a cluster at all, and what a person decides about that.
#include <utility>

#include "node/life.h"

namespace swarm::node {

bool Node::Life::IsToldToEnter(const std::string& left_address) const {
  return info_.force_new_cluster ||
         (!configured_address_.empty() && configured_address_ != left_address);
}

// Before the plugins start, because a client that has just made the node leave waits at their
// socket.
void Node::Life::ShowDeparture() {
  const auto left = departure_->Read();
  if (left.ok() && *left && !IsToldToEnter(**left)) membership_.Set(Standing::kOutside, "");
}

void Node::Life::Enter() {
  const auto left = departure_->Read();
  if (!left.ok()) return End(left.status(), StopMode::kDetach);
  if (!*left) return TryToEnter();
  const bool told = IsToldToEnter(**left);
  // Else it carries on what a crash may have interrupted.
  const Status done = told ? departure_->Forget() : departure_->Leave(**left);
  if (!done.ok()) return End(done.WithContext("node.state_dir"), StopMode::kDetach);
  if (told) return TryToEnter();
  Wait(Standing::kOutside,
       {Code::kFailedPrecondition,
        "this node has left its cluster and is in none\nhint: `docker swarm init` or `docker swarm "
        "join` on this node's Docker socket takes it into one. Or remove " +
            departure_->path() + " and start it again"});
}

void Node::Life::TryToEnter() {
  const Status known = Identify();
  if (known.ok()) return;
  const bool locked = known.code() == Code::kUnauthenticated && config_.node.unlock_key.empty();
  if (locked && !deciding_) return Wait(Standing::kLocked, known);
  Refuse(known);
}

// Whoever decided can decide anew; a configuration that does not work ends the node.
void Node::Life::Refuse(const Status& why) {
  if (!deciding_) return End(why, StopMode::kDetach);
  if (*waiting_ == Standing::kLocked) {
    config_.node.unlock_key.clear();
  } else {
    config_.join = {};
    const Status left = departure_->Leave(configured_address_);
    if (!left.ok()) logger_.Warn("the next start may enter a cluster", {{"error", left.message()}});
  }
  membership_.Set(*waiting_, "", why.message());
  std::exchange(deciding_, nullptr)(why);
}

void Node::Life::Wait(Standing standing, const Status& why) {
  if (!membership_.used()) return End(why, StopMode::kDetach);
  waiting_ = standing;
  membership_.Set(standing, "", why.message());
  logger_.Warn(standing == Standing::kLocked
                   ? "waiting for the unlock key: `docker swarm unlock` on this node's Docker "
                     "socket takes it"
                   : "waiting to be told which cluster to enter",
               {{"reason", why.message()}});
}

void Node::Life::TakeEarlyDecisions() {
  takes_decisions_ = true;
  for (auto& [decision, done] : std::exchange(early_decisions_, {})) {
    Decide(std::move(decision), std::move(done));
  }
}

void Node::Life::Decide(Decision decision, Function<void(Status)> done) {
  if (ending_) return done({Code::kUnavailable, "this node is stopping"});
  if (!takes_decisions_) {
    early_decisions_.emplace_back(std::move(decision), std::move(done));
    return;
  }
  if (decision.kind == Decision::kLeave) return Leave(std::move(done));
  const bool unlock = decision.kind == Decision::kUnlock;
  if (waiting_ != (unlock ? Standing::kLocked : Standing::kOutside) || deciding_) {
    return done({Code::kFailedPrecondition,
                 unlock ? "this node is not locked" : "this node is in a cluster already"});
  }
  deciding_ = std::move(done);
  membership_.Set(Standing::kEntering, "");
  if (unlock) {
    config_.node.unlock_key = std::move(decision.unlock_key);
    return TryToEnter();
  }
  config_.join = {};
  config_.join.address = std::move(decision.entrance.address);
  config_.join.token = std::move(decision.entrance.token);
  info_.auto_lock = config_.node.auto_lock || decision.entrance.auto_lock;
  const Status forgotten = departure_->Forget();
  if (!forgotten.ok()) return Refuse(forgotten);
  TryToEnter();
}

void Node::Life::Leave(Function<void(Status)> done) {
  if (waiting_ == Standing::kOutside) {
    return done({Code::kFailedPrecondition, "this node is in no cluster"});
  }
  leaving_ = std::move(done);
  End(Status::Ok(), StopMode::kLeave);
}

// Once nothing runs any more that could write there.
void Node::Life::Depart() {
  if (!leaving_) return;
  const Status left = departure_->Leave(configured_address_);
  if (left.ok()) membership_.Set(Standing::kOutside, "");
  if (on_left_) on_left_();
  std::exchange(leaving_, nullptr)(left);
}

}  // namespace swarm::node
