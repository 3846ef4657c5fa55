#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "node/addresses.h"
#include "node/life.h"
#include "swarm/consensus.h"
#include "swarm/files.h"
#include "swarm/proxy.h"
#include "swarmkit/v1/health.calls.h"

namespace swarm::node {
namespace {

constexpr Duration kJoinAddressTimeout = std::chrono::seconds(2);

}  // namespace

void Node::Life::OnRole(const RoleEvent& event) {
  const RolePhase before = role_.phase;
  const RoleStep step = NextRole(role_, event);
  role_ = step.state;
  metrics_.manager->Set(role_.phase == RolePhase::kManaging ? 1 : 0);
  if (role_.failed_starts == 0) cannot_manage_.reset();
  if (role_.phase != before) {
    const Duration limit = PhaseLimit(role_);
    role_timer_ = limit == Duration::zero()
                      ? nullptr
                      : loop_->After(limit, Then([this] { OnRole({RoleEvent::kTimeout}); }));
  }
  for (const RoleAction action : step.actions) Act(action);
}

void Node::Life::Act(RoleAction action) {
  switch (action) {
    case RoleAction::kStart:
      on_duty_ = false;
      return EndDuties(Duties());
    case RoleAction::kStop:
      return StopManager();
    case RoleAction::kStandBy:
      return StandBy();
    case RoleAction::kRequestDesired:
      logger_.Info("this node's role is changing",
                   {{"role", role_.desired == pb::MANAGER ? "manager" : "worker"}});
      return Renew(role_.desired);
    case RoleAction::kRequestAny:
      logger_.Warn("no worker certificate has arrived; asking the managers for this node's role");
      return Renew(std::nullopt);
  }
}

std::vector<WorkerDuty*> Node::Life::Duties() {
  std::vector<WorkerDuty*> out;
  for (void* duty : host_->node().FindAll(WorkerDuty::kRole)) {
    out.push_back(static_cast<WorkerDuty*>(duty));
  }
  return out;
}

void Node::Life::EndDuties(std::vector<WorkerDuty*> duties) {
  if (duties.empty()) return StartManager();
  WorkerDuty* last = duties.back();
  duties.pop_back();
  last->EndDuty(Then([this, duties = std::move(duties)] { EndDuties(duties); }));
}

void Node::Life::StartManager() {
  if (guests_) guests_->UseManagers(nullptr);
  if (!instances_.empty() && !state_.restarting) logger_.Info("this node becomes a manager");
  router_.SetInTransition(true);
  StopListeners();
  leader_calls_.End();
  const auto started = [this](const Status& status) { OnManagerStarted(status); };
  const Status prepared = PrepareManager();
  if (!prepared.ok()) return Then(started)(prepared);
  const auto start = [this, started](bool found) {
    info_.force_join = found;
    if (found) info_.join_address = configured_address_;
    host_->manager().Start(info_, Then(started));
  };
  // The cluster may have been restored at the join address. But that address may also be left over
  // from the first start, and then it must not take the place of a manager that still exists.
  const bool asks = instances_.empty() && !configured_address_.empty() && !info_.force_new_cluster;
  if (!asks || !HasLog()) return start(false);
  pb::HealthCheckRequest request;
  request.set_service("Raft");
  CallManagerAt(configured_address_, pb::Health::kCheck.path, Payload::Of(std::move(request)),
                kJoinAddressTimeout, Then([start](const Status& status) {
                  start(status.ok() || status.code() == Code::kPermissionDenied);
                }));
}

Status Node::Life::PrepareManager() {
  if (setup_.only_worker) {
    return {Code::kFailedPrecondition,
            "other nodes cannot reach this node, so it cannot be a manager: demote it"};
  }
  // Alone it would begin a group of its own, with nothing in it.
  if (!instances_.empty() && !info_.force_new_cluster && !managers_->Other(info_.advertise_address))
    return {Code::kUnavailable, "it knows no other manager to join"};
  SWARM_ASSIGN_OR_RETURN(LogKeys keys, identities_->LoadLogKeys(Request()));
  info_.log_key = std::move(keys.current);
  info_.log_key_pending = std::move(keys.pending);
  if (!instances_.empty()) SWARM_RETURN_IF_ERROR(CheckAddresses(true));
  SWARM_RETURN_IF_ERROR(ListenAndAdvertise());
  const auto other = managers_->Other(info_.advertise_address);
  info_.join_address = other ? other->address : "";
  // After a restore, only the operator knows which of the known managers has the new group.
  const auto is_named = [this](const Peer& peer) {
    return peer.address == config_.join.address && peer.node_id != identity_.node_id;
  };
  if (instances_.empty() && std::ranges::any_of(managers_->All(), is_named))
    info_.join_address = config_.join.address;
  return {};
}

// The executors follow the first start. After a failure, most nodes work on without a manager.
void Node::Life::OnManagerStarted(const Status& status) {
  const bool first = instances_.empty();
  if (status.ok()) {
    forced_->Done();
    if (const Status marked = log_marker_->Set(); !marked.ok()) {
      logger_.Warn("if this manager's log is lost, the next start will not detect the loss",
                   {{"error", marked.message()}});
    }
    if (const Status saved = state_.restarting ? addresses_.Save() : Status::Ok(); !saved.ok())
      logger_.Warn("the new addresses last only until a restart", {{"error", saved.message()}});
    Manage();
    router_.SetInTransition(false);
    OnMembership({MembershipEvent::kManagerStarted});
    OnRole({RoleEvent::kStarted});
    if (!first) return;
    return config_.node.safe_mode ? BeginSafeMode() : StartExecutors(0);
  }
  const Status why = status.WithContext("manager stopped");
  // A manager that may have become a member of a group keeps its data.
  if (first && HasLog() && !config_.join.address.empty()) return Fail(why);
  const bool stays_as_worker = first && CanWorkWithoutManager();
  if (first && state_.enters_new_cluster())
    logger_.Error("this node could not join the cluster", {{"error", why.message()}});
  // The root's key is only in memory, so these certificates could found no usable cluster later.
  if (first && !info_.root_key_pem.empty() && !HasLog() && !state_.enters_new_cluster()) {
    const Status removed = files_.RemoveAll(config_.node.state_dir + "/certificates");
    if (!removed.ok())
      logger_.Warn("the certificates of the failed start could not be removed",
                   {{"error", removed.message()}});
  }
  if (first && !stays_as_worker) return OnMembership({MembershipEvent::kManagerFailed, why});
  if (state_.restarting) {
    addresses_.Load();
    const std::string hint = "\nhint: swarmd retries the new cluster with the previous addresses";
    OnMembership({MembershipEvent::kManagerFailed, {why.code(), why.message() + hint}});
  }
  OnRole({RoleEvent::kNotStarted});
  if (first) StartExecutors(0);
  if (role_.phase != RolePhase::kRetrying) return;
  // `status` shows only the message of a fault, so the message has to contain the cause.
  const std::string cause = status.cause() == Cause::kMemberUnreachable
                                ? "the other managers cannot connect to " +
                                      info_.advertise_address +
                                      ". Open that TCP port, or demote the node"
                                : status.message().substr(0, status.message().find('\n'));
  const std::string text =
      "this node cannot become a manager yet, and continues as a worker: " + cause;
  const std::vector<LogField> fields = {
      {"error", status.message()},
      {"retry_in_s", std::to_string(PhaseLimit(role_) / std::chrono::seconds(1))}};
  const bool is_known = std::exchange(last_start_failure_, status.cause()) == status.cause();
  if (cannot_manage_ && is_known) return logger_.Notice(text, fields);
  cannot_manage_ = logger_.Raise(text, fields, LogLevel::kError);
}

// A node without a log has not finished its promotion, or has left the group. It has to run, for
// its tasks and so that it can be demoted. A lost log has stopped the start earlier (LogMarker).
bool Node::Life::CanWorkWithoutManager() const {
  const bool is_new = just_joined_ || state_.enters_new_cluster() || !info_.root_key_pem.empty();
  return !is_new && !config_.node.safe_mode && !HasLog() &&
         managers_->Other(info_.advertise_address).has_value();
}

// The control socket stays, to tell callers that no manager runs here.
void Node::Life::StandBy() {
  StopListeners();
  router_.SetProxy(&not_manager_);
  // Each manager answers this one itself, so it does not reach the proxy.
  router_.Declare("docker.swarmkit.v1.Watch");
  router_.SetInTransition(false);
  const Status listening = Listen("", identity_.credentials);
  if (!listening.ok()) {
    logger_.Info("this node has no control socket while it is not a manager",
                 {{"reason", listening.message()}});
  }
  OnMembership({MembershipEvent::kDemoted});
  if (std::exchange(on_duty_, true)) return;
  if (guests_) guests_->UseManagers(managers_);
  for (WorkerDuty* duty : Duties()) {
    duty->BeginDuty(info_, managers_);
    if (node_) duty->OnNode(*node_);
  }
}

Status Node::Life::ListenAndAdvertise() {
  const auto other = managers_->Other("");
  AddressHints hints{addresses_.advertise(), managers_->OwnAddress()};
  if (other) hints.towards = [&other] { return OwnAddressTowards(other->address); };
  const std::vector<OwnAddress> own = OwnAddresses();
  SWARM_RETURN_IF_ERROR(
      Listen(ListenAddress(addresses_.listen(), hints, own), identity_.credentials));
  const ChosenAddress chosen = ChooseAddress(listeners_->remote_address(), hints, own);
  if (chosen.others.empty()) {
    logger_.Info("advertising this manager's address to other nodes",
                 {{"address", chosen.address}});
  } else {
    logger_.Warn(
        "advertising the first of this manager's addresses to other nodes; to use another address, "
        "set --advertise-remote-api or listen.advertise",
        {{"address", chosen.address}, {"further", base::Join(chosen.others, ", ")}});
  }
  info_.advertise_address = chosen.address;
  return {};
}

void Node::Life::Manage() {
  if (config_.node.safe_mode) RefuseLeaderCalls();
  leader_calls_.Begin(host_->manager().FindAs<RouteFinder>(RouteFinder::kRole));
  leader_ = std::make_unique<LeaderScope>(
      host_->leader(), logger_, info_,
      Then([this](const Status& status) { Fail(status.WithContext("manager stopped")); }), [this] {
        if (!stopping()) SetStage(rpc::Stage::kServing);
      });
  if (auto* store = host_->manager().FindAs<Store>(kStoreRole)) {
    SetStage(rpc::Stage::kHolding);
    leader_calls_.barrier().Use(store, host_->manager().FindAs<Consensus>(kConsensusRole));
    removed_ = std::make_unique<RemovedNodes>(*store, *loop_, router_, *listeners_);
    const auto changed = [this](std::optional<LeaderEpoch> epoch) {
      if (stopping() || !leader_) return;
      metrics_.leader->Set(epoch ? 1 : 0);
      const rpc::Stage leading =
          config_.node.safe_mode ? rpc::Stage::kServing : rpc::Stage::kStarting;
      SetStage(epoch ? leading : rpc::Stage::kHolding);
      if (!config_.node.safe_mode) return leader_->OnLeadership(epoch);
      if (epoch) logger_.Warn("leading in safe mode: no component is started");
    };
    leadership_ = store->WatchLeadership(*loop_, Bind(weak_from_this(), changed));
  }
  managers_->SetLocal(loopback_->NewChannel({Listener::kLocal, std::nullopt, "@"}));
  if (auto* consensus = host_->manager().FindAs<Consensus>(kConsensusRole)) {
    consensus->WatchRemoval(Then([this] { OnRole({RoleEvent::kRemoved}); }));
  }
}

// Consensus names this manager as the leader before its store and its components are ready.
void Node::Life::SetStage(rpc::Stage stage) {
  if (rpc::Forwarder* calls = leader_calls_.forwarder()) calls->SetStage(stage);
}

bool Node::Life::HasLeader() const {
  if (role_.phase != RolePhase::kManaging) return false;
  const auto* consensus = host_->manager().FindAs<Consensus>(kConsensusRole);
  if (consensus == nullptr) return false;
  const LeaderInfo leader = consensus->Leader();
  return leader.self || !leader.node_id.empty();
}

void Node::Life::StopManager() {
  const bool restarts = role_.phase == RolePhase::kRestarting;
  if (restarts) {
    logger_.Warn("this manager restarts as the only manager of its cluster");
  } else if (role_.phase == RolePhase::kLeaving) {
    logger_.Warn("this node was removed from the managers");
  } else {
    logger_.Info("this node is no longer a manager");
  }
  // Only the first start makes the cluster, or makes it anew.
  info_.root_key_pem.clear();
  info_.force_new_cluster = restarts;
  restarts ? managers_->Clear() : RememberManagers();
  managers_->SetLocal(nullptr);
  hand_over_.reset();
  leadership_.reset();
  metrics_.leader->Set(0);
  safe_mode_refusals_.clear();
  removed_.reset();
  router_.SetInTransition(true);
  leader_->Stop(Then([this] {
    leader_calls_.End();
    host_->manager().Stop(Then([this] {
      leader_.reset();
      StopListeners();
      if (role_.phase != RolePhase::kRestarting) return ForgetLog();
      // The agent may have heard of the others again while this manager stopped.
      managers_->Clear();
      SaveManagers(managers_->All());
      OnRole({RoleEvent::kStopped});
    }));
  }));
}

// From now on it needs the others, also those that came a moment ago: the list that its agent was
// sent may be older, and only managers tell of managers.
void Node::Life::RememberManagers() {
  const auto* consensus = host_->manager().FindAs<Consensus>(kConsensusRole);
  if (consensus == nullptr) return;
  std::vector<Peer> others;
  for (const Member& member : consensus->Members()) {
    if (!member.self && !member.address.empty()) others.push_back({member.node_id, member.address});
  }
  if (!others.empty()) managers_->SetManagers(std::move(others));
}

// The log is of a group that this node has left. At a promotion it joins with an empty one.
void Node::Life::ForgetLog() {
  info_.force_new_cluster = false;
  // Durable first: a log that comes back after a power cut cannot be read without its key.
  const Result<std::string> folder = log_marker_->RetainLog();
  if (!folder.ok()) {
    logger_.Warn("the Raft log could not be moved to another folder",
                 {{"error", folder.status().message()}});
    return Then([this] { OnRole({RoleEvent::kStopped}); })();
  }
  if (!folder->empty()) {
    logger_.Warn(
        "this manager's log was moved to another folder. It holds the cluster's keys and secrets: "
        "delete the folder when you no longer need it",
        {{"folder", *folder}});
  }
  identities_->SaveLogKeys(config_.node.state_dir, {}, Then([this](const Status& saved) {
                             if (!saved.ok()) {
                               logger_.Warn("cannot delete the Raft log's encryption key",
                                            {{"error", saved.message()}});
                             }
                             OnRole({RoleEvent::kStopped});
                           }));
}

}  // namespace swarm::node
