// The inside of a node: see node.h.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/bystander.h"
#include "node/departure.h"
#include "node/forced_start.h"
#include "node/guests.h"
#include "node/known_managers.h"
#include "node/leader_scope.h"
#include "node/log_marker.h"
#include "node/membership_service.h"
#include "node/node.h"
#include "node/numbers.h"
#include "node/own_gateway.h"
#include "node/own_membership.h"
#include "node/removed_nodes.h"
#include "node/role.h"
#include "rpc/forwarding/leader_calls.h"
#include "rpc/loopback.h"
#include "swarm/agent.h"
#include "swarm/ca.h"
#include "swarm/store.h"
#include "swarm/worker_duty.h"

namespace swarm::node {

// Everything but the constructor, Prepare, Start, Stop and what AgentEvents demand runs on the
// node's loop, which may block: identity and listeners do.
class Node::Life final : public AgentEvents, public std::enable_shared_from_this<Life> {
 public:
  explicit Life(NodeSetup setup);
  ~Life() override;

  Status Prepare();
  Status Start();
  Status Stop(StopMode mode);
  std::string id() const { return membership_.Look().node_id; }
  rpc::RouterImpl& router() { return router_; }
  void Quiesce() { loop_->Stop(); }
  void CheckReady(Function<void(Status)> done);

  // AgentEvents, on the agent's loop.
  void OnSession() noexcept override;
  void OnSessionEnd(const Status& why) noexcept override;
  void OnNode(const pb::Node& node) noexcept override;
  void OnRootCa(const std::string& roots_pem) noexcept override;

 private:
  using Step = Function<void(Function<void()> next)>;

  // Stops and then drops an instance that MakeInstance made.
  struct Owned {
    std::string name;
    std::unique_ptr<Instance> instance;
  };

  void Post(Function<void(Life&)> fn);
  // A continuation for callbacks that come from anywhere; dropped once the node ends.
  template <class... Args, class Fn>
  auto Then(Fn fn) {
    return [self = weak_from_this(), fn = std::move(fn)](Args... args) mutable {
      auto life = self.lock();
      if (!life) return;
      life->Post([fn = std::move(fn), ... args = std::move(args)](Life& l) mutable {
        if (!l.ending_) fn(l, std::move(args)...);
      });
    };
  }
  // The same for callbacks that come more than once.
  template <class... Args, class Fn>
  auto Each(Fn fn) {
    return [self = weak_from_this(), fn](Args... args) {
      auto life = self.lock();
      if (!life) return;
      life->Post([fn, ... args = std::move(args)](Life& l) mutable {
        if (!l.ending_) fn(l, std::move(args)...);
      });
    };
  }

  // life.cpp: beginning and end
  void Begin();
  void StartExecutors(std::size_t next);
  void StartAgent();
  void StartInstance(const std::string& name, std::unique_ptr<InstanceParameters> parameters,
                     Function<void(Life&, Instance&)> started);
  void Ready();
  void OnFatal(const Status& why);
  // Takes everything down in reverse; the first reason counts.
  void End(Status why, StopMode mode);
  void Add(Step step) { steps_.push_back(std::move(step)); }
  void NextStep();
  void Close();

  // entering.cpp: whether it enters a cluster at all
  bool IsToldToEnter(const std::string& left_address) const;
  Status FindStanding();
  Status ForgetCluster(const std::string& join_address);
  Status ListenWithoutCertificate();
  void StopListeners();
  void Enter();
  void TakeEarlyDecisions();
  void TryToEnter();
  void Refuse(const Status& why);
  void Wait(Standing standing, const Status& why);
  void Decide(Decision decision, Function<void(Status)> done);
  Status CheckDecision(const Decision& decision) const;
  void SettleDecision();
  void LimitWaitForLeader();
  void CompleteDecision();
  void FailFirstStart(const Status& why);
  void Leave(Function<void(Status)> done);
  void Depart();

  // stepping_down.cpp
  void StepDown(Function<void(Status)> done);
  void RequestDemotion();
  void Demote(const pb::Node& self);
  void EndStepDown(const Status& outcome);

  // safe_mode.cpp
  void BeginSafeMode();
  void RefuseLeaderCalls();
  void CheckLeaderInSafeMode();

  // readiness.cpp
  Status Readiness() const;

  // identity.cpp: who this node is, and whom it knows
  Status Identify();
  IdentityRequest Request() const;
  void Identified(NodeIdentity identity, std::vector<Peer> known);
  void UseJoinAddress(const std::vector<Peer>& known);
  Result<std::vector<Peer>> LoadManagers();
  std::string FormerManager(const std::vector<Peer>& known) const;
  Status WasMember(const std::string& manager) const;
  void SaveManagers(const std::vector<Peer>& peers);
  void KeepIdentityValid();
  // Requests a new certificate, of `role` if there is one.
  void Renew(std::optional<pb::NodeRole> role);
  void UseIdentity(NodeIdentity identity);
  void OnIdentityChanged(NodeIdentity identity);
  void FollowNode(const pb::Node& node);
  void OnStrangers(const Status& why);
  void OnExpelled();
  void OnReadmitted();

  // managing.cpp: carries out what role.h decides
  void OnRole(const RoleEvent& event);
  void Act(RoleAction action);
  void BeginDuties();
  // Ends these, the last one first; then the manager starts.
  void EndDuties(std::vector<WorkerDuty*> duties);
  std::vector<WorkerDuty*> Duties();
  void StartManager();
  Status PrepareManager();
  void OnManagerStarted(const Status& status);
  void Manage();
  // The control socket says that nothing can be asked here.
  void StandBy();
  std::string AdvertisedAddress() const;
  std::string OwnAddressForOthers();
  bool HasLeader() const;
  void StopManager();
  void RememberManagers();
  void ForgetLog();
  void AddManagerSteps();

  config::NodeConfig config_;  // a person's decision changes how the node enters a cluster
  const std::string configured_address_;  // to join at
  const bool starts_outside_;             // unless its state folder has a cluster
  Runtime& runtime_;
  Network& network_;
  Logger logger_;
  const Logger root_logger_;
  Function<void()> on_ready_;
  Function<void()> on_fatal_;
  Function<void(Status)> on_closed_;
  Function<void(std::shared_ptr<const Credentials>)> on_credentials_;
  Function<void()> on_left_;
  Function<void(const std::string&)> on_waiting_;
  const std::vector<pb::GenericResource> generic_resources_;
  const bool only_worker_;
  std::atomic<bool> started_ = false;
  Metrics& metrics_;
  Numbers numbers_;

  Bystander bystander_;  // outlives the router that it is given to
  rpc::RouterImpl router_;
  rpc::LeaderCalls leader_calls_;
  std::unique_ptr<Listeners> listeners_;
  const std::unique_ptr<Loop> loop_;
  OwnMembership membership_;
  MembershipService service_;
  std::unique_ptr<rpc::Loopback> loopback_;
  const std::unique_ptr<GuestHouse> guests_;  // null: it has none
  OwnGateway gateway_;
  std::unique_ptr<host::PluginHost> host_;

  NodeInfo info_;
  std::optional<ForcedStart> forced_;
  std::optional<Departure> departure_;
  bool takes_decisions_ = false;  // once its plugins have started
  std::vector<std::pair<Decision, Function<void(Status)>>> early_decisions_;
  std::optional<Standing> waiting_;  // for a decision, or for the outcome of one
  Function<void(Status)> deciding_;  // told whether the decision led into a cluster
  Function<void(Status)> leaving_;   // told once the node has left its cluster
  bool entering_ = false;            // the decision is to found or join, not to unlock
  bool has_control_socket_ = false;  // while it waits
  std::unique_ptr<Timer> settle_timeout_;
  std::unique_ptr<Timer> leader_timeout_;
  Function<void(Status)> stepping_down_;  // told once the node may leave
  std::shared_ptr<Channel> step_down_channel_;
  std::unique_ptr<Timer> step_down_timeout_;
  std::unique_ptr<Timer> step_down_retry_;
  std::string join_token_;
  IdentityProvider* identities_ = nullptr;
  NodeIdentity identity_;
  std::optional<LogMarker> log_marker_;
  std::shared_ptr<KnownManagers> managers_;
  std::unique_ptr<Renewal> renewal_;
  bool had_session_ = false;
  int strangers_ = 0;               // sessions in a row that ended for want of trust
  bool only_join_address_ = false;  // no other manager is known

  RoleState role_;
  std::unique_ptr<Timer> role_timer_;  // for the limit of the role's phase
  std::optional<pb::Node> node_;       // as the cluster has last told it
  bool on_duty_ = false;               // what WorkerDuty says
  std::unique_ptr<LeaderScope> leader_;
  std::unique_ptr<Subscription> leadership_;
  std::unique_ptr<RemovedNodes> removed_;
  std::vector<std::unique_ptr<Registration>> safe_mode_refusals_;
  std::unique_ptr<Timer> safe_mode_timer_;
  std::vector<Owned> instances_;  // executors, then the agent
  std::vector<std::pair<std::string, Executor*>> executors_;
  Agent* agent_ = nullptr;

  bool ready_ = false;
  bool ending_ = false;
  Status why_;
  std::vector<Step> steps_;
  std::size_t steps_done_ = 0;
};

}  // namespace swarm::node
