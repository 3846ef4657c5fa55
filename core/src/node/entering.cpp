// Whether this node enters a cluster at all, and what a person decides about that.
#include <chrono>
#include <utility>

#include "node/addresses.h"
#include "node/life.h"
#include "swarm/files.h"
#include "tls/self_signed.h"

namespace swarm::node {
namespace {

// How long a decision waits for the cluster's record of this node, or for a leader after an unlock.
constexpr Duration kSettleTimeout = std::chrono::seconds(5);

}  // namespace

bool Node::Life::IsToldToEnter(const std::string& left_address) const {
  return info_.force_new_cluster ||
         (!configured_address_.empty() && configured_address_ != left_address);
}

// Before the plugins start, because a client that has just started the node, or made it leave,
// waits at their socket.
Status Node::Life::FindStanding() {
  SWARM_ASSIGN_OR_RETURN(const auto left, departure_->Read());
  if (left && IsToldToEnter(*left)) return departure_->Forget().WithContext("node.state_dir");
  if (!left && (!starts_outside_ || info_.force_new_cluster || departure_->HasCluster())) return {};
  // It carries on what a crash may have interrupted.
  if (left) SWARM_RETURN_IF_ERROR(ForgetCluster(*left).WithContext("node.state_dir"));
  membership_.Set(Standing::kOutside, "");
  const Status listening = ListenWithoutCertificate();
  // Nobody could tell a new node what to do.
  return left ? Status::Ok() : listening;
}

// A node that starts outside anyway needs no record of its departure. That record would make the
// next start delete a backup that somebody has restored meanwhile.
Status Node::Life::ForgetCluster(const std::string& join_address) {
  SWARM_RETURN_IF_ERROR(departure_->Leave(join_address));
  return starts_outside_ ? departure_->Forget() : Status::Ok();
}

Status Node::Life::ListenWithoutCertificate() {
  SWARM_ASSIGN_OR_RETURN(Credentials credentials, tls::MakeSelfSigned());
  config::NodeConfig::Listen listen = config_.listen;
  listen.remote.clear();
  const Status status = listeners_->Start(
      listen, std::make_shared<const Credentials>(std::move(credentials)), service_);
  has_control_socket_ = status.ok() && !listen.control.socket.empty();
  if (status.ok()) return status;
  return {status.code(), status.message() +
                             "\nhint: name a socket that this user may create with "
                             "--listen-control-api or listen.control.socket"};
}

// The caller of a decision waits on the control socket for its outcome.
void Node::Life::StopListeners() {
  if (deciding_ || stepping_down_) return listeners_->StopRemote();
  listeners_->Stop();
}

void Node::Life::Enter() {
  if (membership_.standing() != Standing::kOutside) return TryToEnter();
  const std::string without =
      starts_outside_ ? "" : ". Or remove " + departure_->path() + " and start it again";
  Wait(Standing::kOutside, {Code::kFailedPrecondition, NotInCluster().message() + without});
}

void Node::Life::TryToEnter() {
  const Status known = Identify();
  if (known.ok()) return;
  const bool locked = known.code() == Code::kUnauthenticated && config_.node.unlock_key.empty();
  if (!locked || deciding_) return Refuse(known);
  // Without any of these it ends, as it did before swarmctl could unlock it.
  if (membership_.used() || config_.version >= 2 || !config_.node.unlock_key_file.empty()) {
    const Status listening = ListenWithoutCertificate();
    if (!listening.ok())
      logger_.Warn("swarmctl cannot reach this node", {{"error", listening.message()}});
  }
  Wait(Standing::kLocked, known);
}

// Whoever decided can decide anew; a configuration that does not work ends the node.
void Node::Life::Refuse(const Status& why) {
  if (!deciding_) return End(why, StopMode::kDetach);
  if (*waiting_ == Standing::kLocked) {
    config_.node.unlock_key.clear();
  } else {
    config_.join = {};
    join_token_.clear();
    const Status left = ForgetCluster(configured_address_);
    if (!left.ok()) logger_.Warn("the next start may enter a cluster", {{"error", left.message()}});
  }
  entering_ = false;
  membership_.Set(*waiting_, "", why.message());
  std::exchange(deciding_, nullptr)(why);
}

void Node::Life::Wait(Standing standing, const Status& why) {
  if (!membership_.used() && !has_control_socket_) return End(why, StopMode::kDetach);
  waiting_ = standing;
  const bool locked = standing == Standing::kLocked;
  membership_.Set(standing, "", locked || !starts_outside_ ? why.message() : "");
  const std::string text =
      locked ? "waiting for the unlock key: `swarmctl unlock` takes it"
             : "waiting to be told which cluster to enter: run `swarmctl init` or `swarmctl join`";
  if (locked || !starts_outside_) {
    logger_.Warn(text, {{"reason", why.message()}});
  } else {
    logger_.Info(text);
  }
  if (on_waiting_) on_waiting_(text);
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
  // Leaving needs the agent, which ends the tasks, and founding needs the leader scope.
  if (config_.node.safe_mode && decision.kind != Decision::kUnlock) {
    return done({Code::kFailedPrecondition,
                 "this node is in safe mode and does not leave or enter a cluster\nhint: restart "
                 "it without --safe-mode first"});
  }
  if (decision.kind == Decision::kStepDown) return StepDown(std::move(done));
  if (decision.kind == Decision::kLeave) return Leave(std::move(done));
  if (const Status allowed = CheckDecision(decision); !allowed.ok()) return done(allowed);
  deciding_ = std::move(done);
  membership_.Set(Standing::kEntering, "");
  if (decision.kind == Decision::kUnlock) {
    config_.node.unlock_key = std::move(decision.unlock_key);
    return TryToEnter();
  }
  entering_ = true;
  config_.join = {};
  config_.join.address = std::move(decision.entrance.address);
  config_.join.token = std::move(decision.entrance.token);
  info_.auto_lock = config_.node.auto_lock || decision.entrance.auto_lock;
  // The record stays until the node has a certificate. After a crash in the middle of a join, the
  // next start would otherwise found a cluster.
  Status saved = departure_->Leave(configured_address_);
  if (saved.ok() && !decision.advertise.empty()) {
    saved = WriteFileAtomically(runtime_.files(), departure_->advertise_path(), decision.advertise,
                                0600);
  }
  if (!saved.ok()) return Refuse(saved);
  TryToEnter();
}

Status Node::Life::CheckDecision(const Decision& decision) const {
  const auto refuse = [](const std::string& text) {
    return Status(Code::kFailedPrecondition, text);
  };
  if (deciding_) return refuse("this node is entering a cluster already: wait for that");
  if (decision.kind == Decision::kUnlock) {
    if (waiting_ == Standing::kOutside) return refuse(NotInCluster().message());
    return waiting_ == Standing::kLocked ? Status::Ok() : refuse("this node is not locked");
  }
  if (waiting_ == Standing::kLocked) return refuse(ManagerLocked().message());
  if (!waiting_) {
    return refuse(
        std::string("this node is in a cluster already\nhint: `swarmctl leave` takes it out") +
        (config_.version >= 2 ? ""
                              : ". With `version: 2` in its configuration, a new node waits for "
                                "`swarmctl init` or `swarmctl join`"));
  }
  if (runtime_.files().Exists(config_.node.state_dir + std::string(kLogFolder))) {
    return refuse("the data of a manager was put into " + config_.node.state_dir +
                  " while this node ran\nhint: restart swarmd to use it");
  }
  if (decision.advertise.empty()) return {};
  SWARM_ASSIGN_OR_RETURN(const std::string address,
                         ResolveAdvertised(decision.advertise, OwnAddresses()));
  const std::string& configured = config_.listen.advertise;
  if (configured.empty() || configured == address || configured.starts_with(address + ":"))
    return {};
  return {Code::kInvalidArgument,
          "this node is configured to advertise " + configured +
              "\nhint: leave --advertise-addr out, or change listen.advertise "
              "(--advertise-remote-api) and restart swarmd"};
}

// The cluster records a new node's description and state just after its first session has begun.
// Until then the node is listed without a name, takes no task, and an update of it may conflict.
void Node::Life::SettleDecision() {
  if (!deciding_ || !had_session_) return;
  if (node_ && node_->has_description()) return CompleteDecision();
  if (settle_timeout_) return;
  settle_timeout_ =
      loop_->After(kSettleTimeout, Then<>([](Life& life) { life.CompleteDecision(); }));
}

// The first of several locked managers gets no leader until others are unlocked too.
void Node::Life::LimitWaitForLeader() {
  if (!deciding_ || entering_) return;
  leader_timeout_ = loop_->After(kSettleTimeout, Then<>([](Life& life) {
                                   if (!life.HasLeader()) life.CompleteDecision();
                                 }));
}

void Node::Life::CompleteDecision() {
  entering_ = false;
  if (deciding_) std::exchange(deciding_, nullptr)(Status::Ok());
}

// If a manager that was told to enter cannot start, for example because its port is taken, the node
// goes back outside. One that may have become a member of a group keeps its data.
void Node::Life::FailFirstStart(const Status& why) {
  const bool has_log = runtime_.files().Exists(config_.node.state_dir + std::string(kLogFolder));
  if (!entering_ || (has_log && !config_.join.address.empty())) return End(why, StopMode::kDetach);
  logger_.Error("this node could not enter the cluster", {{"error", why.message()}});
  leaving_ = [](const Status&) {};
  service_.SetStopping();
  std::exchange(deciding_, nullptr)(
      {Code::kAborted, why.message() + "\nhint: this node is outside of any cluster again"});
  End(Status::Ok(), StopMode::kDetach);
}

void Node::Life::Leave(Function<void(Status)> done) {
  if (waiting_ == Standing::kOutside && !deciding_) {
    return done({Code::kFailedPrecondition, "this node is in no cluster"});
  }
  leaving_ = std::move(done);
  End(Status::Ok(), StopMode::kLeave);
}

// Once nothing runs any more that could write there.
void Node::Life::Depart() {
  if (!leaving_) return;
  // The record stays for the next start: a join or a renewal may still write a certificate.
  const Status left = departure_->Leave(configured_address_);
  if (left.ok()) membership_.Set(Standing::kOutside, "");
  if (on_left_) on_left_();
  std::exchange(leaving_, nullptr)(left);
}

}  // namespace swarm::node
