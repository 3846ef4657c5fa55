// The implementation of Node: see node.h.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/departure.h"
#include "node/forced_start.h"
#include "node/guests.h"
#include "node/hand_over.h"
#include "node/known_managers.h"
#include "node/leader_scope.h"
#include "node/log_marker.h"
#include "node/membership_service.h"
#include "node/node.h"
#include "node/node_addresses.h"
#include "node/node_metrics.h"
#include "node/not_manager_proxy.h"
#include "node/own_gateway.h"
#include "node/removed_nodes.h"
#include "node/role.h"
#include "rpc/command_service.h"
#include "rpc/forwarding/leader_calls.h"
#include "rpc/loopback.h"
#include "swarm/agent.h"
#include "swarm/bind.h"
#include "swarm/ca.h"
#include "swarm/store.h"
#include "swarm/worker_duty.h"

namespace swarm::node {

// The private functions run on the node's loop, which may block: identity and listeners do.
class Node::Life final : public AgentEvents, public std::enable_shared_from_this<Life> {
 public:
  explicit Life(NodeSetup setup);
  ~Life() override;

  Status Prepare();
  Status Start();
  Status Stop(StopMode mode);
  std::string id() const { return membership_.Look().node_id; }
  void Quiesce() { loop_->Stop(); }
  void CheckReady(Function<void(Status)> done);

  // AgentEvents, on the agent's loop.
  void OnSession() noexcept override;
  void OnSessionEnd(const Status& why) noexcept override;
  void OnNode(const pb::Node& node) noexcept override;
  void OnRootCa(const std::string& roots_pem) noexcept override;

 private:
  using Step = Function<void(Function<void()> next)>;

  // [any] Runs `fn` on the loop, also while the node stops.
  void Post(Function<void()> fn) { loop_->Post(Bind(weak_from_this(), std::move(fn))); }
  // [any] Returns a callback that runs `fn` on the loop, unless the node stops.
  template <class Fn>
  auto Then(Fn fn) {
    return Bind(std::weak_ptr(loop_), weak_from_this(),
                [this, fn = std::move(fn)](auto&&... arguments) mutable {
                  if (!stopping()) fn(std::forward<decltype(arguments)>(arguments)...);
                });
  }
  bool stopping() const { return state_.stage == MembershipState::kStopping; }
  void Fail(Status why) { OnMembership({MembershipEvent::kStop, std::move(why)}); }

  // life.cpp starts and stops the parts.
  void Begin();
  void CheckMachine(std::int64_t clock, UnaryReply reply);  // [any]
  void StartExecutors(std::size_t next);
  void StartAgent();
  void StartInstance(const std::string& name, std::unique_ptr<InstanceParameters> parameters,
                     Function<void(Instance&)> started);
  Status Listen(std::string remote, std::shared_ptr<const Credentials> credentials);
  void StopListeners();
  void Ready();
  Status Readiness() const;
  void BeginMachineShutdown();
  void StopTasks();
  void ShutDown(const Status& why);
  void AddManagerSteps();
  void NextStep();

  // membership_actions.cpp carries out what membership_state.h decides.
  void OnMembership(const MembershipEvent& event);
  void PublishMembership();
  void Act(const MembershipAction& action);
  void Submit(const RequestPtr& request);
  Status CheckRequest(const MembershipRequest& request) const;
  void ReadName();
  Status ReadStanding();
  Status WhyOutside() const;
  Status ForgetCluster(const std::string& join_address);
  Status ListenWithoutCertificate();
  void WaitForRequest(const Status& why);
  void Demote();
  void GiveUpDemotion(const Status& why);
  // The manager must show a certificate of this node's root. Calls `done` on the loop.
  void CallManagerAt(const std::string& address, std::string_view method, Payload request,
                     Duration timeout, Function<void(Status)> done);
  void UseNewAddress(const RequestPtr& request);
  void Withdraw(Function<void()> next);

  // address_wait.cpp
  Status CheckAddresses(bool manager) const;
  void AwaitAddresses(bool manager);

  // safe_mode.cpp
  void BeginSafeMode();
  void RefuseLeaderCalls();
  void CheckLeaderInSafeMode();

  // identity.cpp keeps the node's certificate and its list of managers.
  Status Restore();
  // Ends as Identify does.
  void Recover(const swarmd::v1::RecoverySource& source);
  void Identify(const MembershipRequest* request);
  Status UseRequest(const MembershipRequest& request);
  Status LoadIdentity();
  IdentityRequest Request() const;
  void Identified(NodeIdentity identity, const std::vector<Peer>& known);
  void UseJoinAddress(const std::vector<Peer>& known);
  Result<std::vector<Peer>> LoadManagers();
  std::string FormerManager(const std::vector<Peer>& known) const;
  void SaveManagers(const std::vector<Peer>& peers);
  // Requests a new certificate, of `role` if there is one.
  void Renew(std::optional<pb::NodeRole> role);
  void UseIdentity(NodeIdentity identity);
  bool IsRecorded(const pb::Node& node) const;
  void OnUnknownAuthority(const Status& why);
  void OnExpelled();

  // managing.cpp carries out what role.h decides.
  void OnRole(const RoleEvent& event);
  void Act(RoleAction action);
  // Ends these, the last one first; then the manager starts.
  void EndDuties(std::vector<WorkerDuty*> duties);
  std::vector<WorkerDuty*> Duties();
  void StartManager();
  Status PrepareManager();
  void OnManagerStarted(const Status& status);
  bool CanWorkWithoutManager() const;
  void Manage();
  void SetStage(rpc::Stage stage);
  void StandBy();
  Status ListenAndAdvertise();
  bool HasLeader() const;
  bool HasLog() const { return files_.Exists(config_.node.state_dir + std::string(kLogFolder)); }
  void StopManager();
  void RememberManagers();
  void ForgetLog();

  NodeSetup setup_;
  config::NodeConfig& config_ = setup_.config;  // requests change `join` and the unlock key
  Runtime& runtime_ = *setup_.runtime;
  FileSystem& files_ = runtime_.files();
  const std::string configured_address_ = config_.join.address;
  // Whether the node waits for a request if its state folder has no cluster.
  const bool starts_outside_ = !config_.creates_cluster_by_default && configured_address_.empty() &&
                               config_.join.token.empty() && config_.join.token_file.empty();
  Logger logger_ = setup_.logger.ForModule("node");
  std::atomic<bool> started_ = false;
  NodeMetrics metrics_{*setup_.metrics};

  NotManagerProxy not_manager_;  // outlives the router that it is given to
  rpc::RouterImpl router_;
  const std::unique_ptr<Registration> commands_ = rpc::ServeCommands(router_);
  rpc::LeaderCalls leader_calls_{router_, runtime_, *setup_.network};
  const std::unique_ptr<Listeners> listeners_ = std::move(setup_.listeners);
  const std::shared_ptr<Loop> loop_ = runtime_.NewLoop("node", LoopKind::kBlocking);
  OwnMembership membership_;
  MembershipService service_{membership_, router_, std::bind_front(&Life::CheckMachine, this)};
  std::unique_ptr<rpc::Loopback> loopback_ = std::make_unique<rpc::Loopback>(runtime_, service_);
  const std::unique_ptr<GuestHost> guests_;  // null if there can be no guests
  OwnGateway gateway_;
  std::unique_ptr<host::PluginHost> host_;

  MembershipState state_;
  std::unique_ptr<Timer> settle_timer_;
  std::unique_ptr<Timer> demotion_timer_;
  Departure departure_{files_, config_.node.state_dir};
  NodeAddresses addresses_{files_, config_, logger_};
  std::unique_ptr<Timer> address_timer_;
  std::optional<ForcedStart> forced_;

  NodeInfo info_;
  IdentityProvider* identities_ = nullptr;
  NodeIdentity identity_;
  std::optional<LogMarker> log_marker_;
  std::shared_ptr<KnownManagers> managers_;
  std::unique_ptr<Renewal> renewal_;
  int untrusted_sessions_ = 0;      // in a row, that ended with an unknown authority
  bool only_join_address_ = false;  // no other manager is known
  bool just_joined_ = false;        // this run has got the node's first certificate

  RoleState role_;
  std::unique_ptr<Timer> role_timer_;  // for the limit of the role's phase
  std::optional<pb::Node> node_;       // as the cluster has last told it
  bool on_duty_ = false;               // between BeginDuty and EndDuty
  RaisedFault cannot_manage_;
  Cause last_start_failure_ = Cause::kOther;
  std::unique_ptr<LeaderScope> leader_;
  std::unique_ptr<Subscription> leadership_;
  std::unique_ptr<RemovedNodes> removed_;
  std::vector<std::unique_ptr<Registration>> safe_mode_refusals_;
  std::unique_ptr<Timer> safe_mode_timer_;
  RaisedFault follows_in_safe_mode_;
  std::vector<std::unique_ptr<Instance>> instances_;  // executors, then the agent
  std::vector<std::pair<std::string, Executor*>> executors_;
  Agent* agent_ = nullptr;

  bool machine_stops_ = false;
  std::unique_ptr<Timer> hand_over_limit_;  // until the tasks are stopped in any case
  bool removes_tasks_ = false;              // the node was asked to stop in that way
  std::unique_ptr<HandOver> hand_over_;     // only during the shutdown
  std::deque<Step> steps_;                  // the rest of the shutdown
};

}  // namespace swarm::node
