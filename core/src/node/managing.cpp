#include <utility>

#include "node/addresses.h"
#include "node/life.h"
#include "swarm/consensus.h"
#include "swarm/files.h"
#include "swarm/proxy.h"

namespace swarm::node {

void Node::Life::OnRole(const RoleEvent& event) {
  const RolePhase before = role_.phase;
  const RoleStep step = NextRole(role_, event);
  role_ = step.state;
  numbers_.manager->Set(role_.phase == RolePhase::kManaging ? 1 : 0);
  if (role_.phase != before) {
    const Duration limit = PhaseLimit(role_);
    role_timer_ =
        limit == Duration::zero()
            ? nullptr
            : loop_->After(limit, Then<>([](Life& life) { life.OnRole({RoleEvent::kTimeout}); }));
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
      logger_.Info("this node is to change its role",
                   {{"role", role_.desired == pb::MANAGER ? "manager" : "worker"}});
      return Renew(role_.desired);
    case RoleAction::kRequestAny:
      logger_.Warn("no worker's certificate has come; asking what this node is");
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

void Node::Life::BeginDuties() {
  if (std::exchange(on_duty_, true)) return;
  if (guests_) guests_->UseManagers(managers_);
  for (WorkerDuty* duty : Duties()) {
    duty->BeginDuty(info_, managers_);
    if (node_) duty->OnNode(*node_);
  }
}

void Node::Life::EndDuties(std::vector<WorkerDuty*> duties) {
  if (duties.empty()) return StartManager();
  WorkerDuty* last = duties.back();
  duties.pop_back();
  last->EndDuty(Then<>([duties = std::move(duties)](Life& life) { life.EndDuties(duties); }));
}

void Node::Life::StartManager() {
  if (guests_) guests_->UseManagers(nullptr);
  if (!instances_.empty()) logger_.Info("this node becomes a manager");
  StopListeners();
  leader_calls_.End();
  auto started =
      Then<Status>([](Life& life, const Status& status) { life.OnManagerStarted(status); });
  const Status prepared = PrepareManager();
  if (!prepared.ok()) return started(prepared);
  host_->manager().Start(info_, std::move(started));
}

Status Node::Life::PrepareManager() {
  if (only_worker_) {
    return {Code::kFailedPrecondition,
            "others cannot reach this node, so it cannot manage: demote it"};
  }
  // Alone it would begin a group of its own, with nothing in it.
  if (!instances_.empty() && !managers_->Other(info_.advertise_address))
    return {Code::kUnavailable, "no other manager is known whose group it could join"};
  SWARM_ASSIGN_OR_RETURN(LogKeys keys, identities_->LoadLogKeys(Request()));
  info_.log_key = std::move(keys.current);
  info_.log_key_pending = std::move(keys.pending);
  SWARM_RETURN_IF_ERROR(listeners_->Start(config_.listen, identity_.credentials, service_));
  info_.advertise_address = OwnAddressForOthers();
  const auto other = managers_->Other(info_.advertise_address);
  info_.join_address = other ? other->address : "";
  return {};
}

// The first start has to succeed, and the executors follow it. Later the node works on without.
void Node::Life::OnManagerStarted(const Status& status) {
  const bool first = instances_.empty();
  if (status.ok()) {
    forced_->Done();
    if (const Status marked = log_marker_->Set(); !marked.ok()) {
      logger_.Warn("a loss of this manager's log would not be noticed at the next start",
                   {{"error", marked.message()}});
    }
    Manage();
    OnRole({RoleEvent::kStarted});
    if (!first) return;
    LimitWaitForLeader();
    return config_.node.safe_mode ? BeginSafeMode() : StartExecutors(0);
  }
  if (first) return FailFirstStart(status.WithContext("manager stopped"));
  OnRole({RoleEvent::kNotStarted});
  if (role_.phase != RolePhase::kRetrying) return;
  logger_.Error("this node cannot become a manager yet; it works on as a worker",
                {{"error", status.message()},
                 {"retry_in_s", std::to_string(PhaseLimit(role_) / std::chrono::seconds(1))}});
}

void Node::Life::StandBy() {
  config::NodeConfig::Listen listen = config_.listen;
  listen.remote.clear();
  StopListeners();
  router_.SetProxy(&bystander_);
  // Each manager answers this one itself, so it does not reach the bystander.
  router_.Declare("docker.swarmkit.v1.Watch");
  const Status listening = listeners_->Start(listen, identity_.credentials, service_);
  if (!listening.ok()) {
    logger_.Info("this node has no control socket while it does not manage",
                 {{"reason", listening.message()}});
  }
  BeginDuties();
  EndStepDown(Status::Ok());
}

// The configuration comes first, so that an operator can change the address there.
std::string Node::Life::AdvertisedAddress() const {
  const std::string path = departure_->advertise_path();
  if (!config_.listen.advertise.empty() || !runtime_.files().Exists(path))
    return config_.listen.advertise;
  auto address = ReadFile(runtime_.files(), path);
  if (address.ok()) {
    address = ResolveAdvertised(address->substr(0, address->find('\n')), OwnAddresses());
  }
  if (address.ok()) return *address;
  logger_.Warn("the address from --advertise-addr is not used; this node detects its address",
               {{"error", address.status().message()}, {"path", path}});
  return "";
}

std::string Node::Life::OwnAddressForOthers() {
  const auto other = managers_->Other("");
  AddressHints hints{AdvertisedAddress(), managers_->OwnAddress()};
  if (other) hints.towards = [&other] { return OwnAddressTowards(other->address); };
  const ChosenAddress chosen = ChooseAddress(listeners_->remote_address(), hints, OwnAddresses());
  std::string others;
  for (const std::string& host : chosen.others) others += (others.empty() ? "" : ", ") + host;
  if (others.empty()) {
    logger_.Info("others are told to reach this manager here", {{"address", chosen.address}});
  } else {
    logger_.Warn(
        "others are told to reach this manager at the first of its addresses; if another is right, "
        "name it with --advertise-remote-api or listen.advertise",
        {{"address", chosen.address}, {"further", others}});
  }
  return chosen.address;
}

void Node::Life::Manage() {
  if (config_.node.safe_mode) RefuseLeaderCalls();
  leader_calls_.Begin(host_->manager().FindAs<RouteFinder>(RouteFinder::kRole),
                      host_->manager().FindAs<Proxy>(Proxy::kRole));
  leader_ = std::make_unique<LeaderScope>(
      host_->leader(), logger_, info_, Each<Status>([](Life& life, const Status& status) {
        life.End(status.WithContext("manager stopped"), StopMode::kDetach);
      }));
  if (auto* store = host_->manager().FindAs<Store>(kStoreRole)) {
    removed_ = std::make_unique<RemovedNodes>(*store, *loop_, router_, *listeners_);
    leadership_ =
        store->WatchLeadership(*loop_, [self = weak_from_this()](std::optional<LeaderEpoch> epoch) {
          auto life = self.lock();
          if (!life || life->ending_ || !life->leader_) return;
          life->numbers_.leader->Set(epoch ? 1 : 0);
          if (!life->config_.node.safe_mode) return life->leader_->OnLeadership(epoch);
          if (epoch) life->logger_.Warn("leading in safe mode: no component is started");
        });
  }
  managers_->SetLocal(loopback_->NewChannel({Listener::kLocal, std::nullopt, "@"}));
  if (auto* consensus = host_->manager().FindAs<Consensus>(kConsensusRole)) {
    consensus->WatchRemoval(Then<>([](Life& life) { life.OnRole({RoleEvent::kRemoved}); }));
  }
}

bool Node::Life::HasLeader() const {
  if (role_.phase != RolePhase::kManaging) return false;
  const auto* consensus = host_->manager().FindAs<Consensus>(kConsensusRole);
  if (consensus == nullptr) return false;
  const LeaderInfo leader = consensus->Leader();
  return leader.self || !leader.node_id.empty();
}

void Node::Life::StopManager() {
  if (role_.phase == RolePhase::kLeaving) {
    logger_.Warn("the managers have taken this node out of their group");
  } else {
    logger_.Info("this node is no longer a manager");
  }
  // Only the first start makes the cluster, or makes it anew.
  info_.root_key_pem.clear();
  info_.force_new_cluster = false;
  RememberManagers();
  managers_->SetLocal(nullptr);
  leadership_.reset();
  numbers_.leader->Set(0);
  safe_mode_refusals_.clear();
  removed_.reset();
  leader_->Stop(Then<>([](Life& life) {
    life.leader_calls_.End();
    life.host_->manager().Stop(life.Then<>([](Life& l) {
      l.leader_.reset();
      l.StopListeners();
      l.ForgetLog();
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
  // Durable first: a log that comes back after a power cut cannot be read without its key.
  const Status removed = log_marker_->RemoveWithLog();
  if (!removed.ok()) {
    logger_.Warn("the log was not removed", {{"error", removed.message()}});
    return Post([](Life& life) { life.OnRole({RoleEvent::kStopped}); });
  }
  identities_->SaveLogKeys(
      config_.node.state_dir, {}, Then<Status>([](Life& life, const Status& saved) {
        if (!saved.ok()) {
          life.logger_.Warn("the key of the log was not removed", {{"error", saved.message()}});
        }
        life.OnRole({RoleEvent::kStopped});
      }));
}

void Node::Life::AddManagerSteps() {
  for (WorkerDuty* duty : Duties()) {
    Add([duty](Function<void()> next) { duty->EndDuty(std::move(next)); });
  }
  Add([this](Function<void()> next) {
    leadership_.reset();
    removed_.reset();
    leader_ ? leader_->Stop(std::move(next)) : next();
  });
  Add([this](Function<void()> next) {
    leader_calls_.End();
    host_->manager().Stop(std::move(next));
  });
}

}  // namespace swarm::node
