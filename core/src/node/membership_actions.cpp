// Carries out the actions of the state machine in membership_state.h, with which a node enters,
// unlocks and leaves a cluster. Node::Life (life.h) is the node's implementation.
#include <algorithm>
#include <chrono>
#include <utility>

#include "base/host_port.h"
#include "node/given_name.h"
#include "node/life.h"
#include "swarm/consensus.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/ca.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "tls/self_signed.h"

namespace swarm::node {
namespace {

// How long a request waits for the cluster's record of this node, or for a leader.
constexpr Duration kSettleTimeout = std::chrono::seconds(5);
// How long the other managers may take to remove this manager from their group.
constexpr Duration kDemotionTimeout = std::chrono::seconds(15);

}  // namespace

void Node::Life::OnMembership(const MembershipEvent& event) {
  const MembershipStep step = NextMembership(state_, event);
  state_ = step.state;
  if (!state_.entering) settle_timer_.reset();
  if (!state_.stepping_down) demotion_timer_.reset();
  if (stopping()) service_.SetStopping();
  PublishMembership();
  for (const MembershipAction& action : step.actions) Act(action);
}

void Node::Life::PublishMembership() {
  Membership::Now now{state_.standing, "", state_.why};
  if (now.standing == Standing::kWorker || now.standing == Standing::kManager) {
    now.node_id = identity_.node_id;
    now.address = base::HostOf(info_.advertise_address);
    if (now.address.empty()) now.address = base::HostOf(addresses_.advertise());
    if (now.address.empty() && node_) now.address = node_->status().addr();
    for (const Peer& peer : managers_ ? managers_->All() : std::vector<Peer>())
      now.managers.emplace_back(peer.node_id, peer.address);
  }
  membership_.Set(std::move(now));
}

void Node::Life::Act(const MembershipAction& action) {
  switch (action.kind) {
    case MembershipAction::kAnswer:
      return action.request->done(action.status);
    case MembershipAction::kResubmit:
      return Submit(action.request);
    case MembershipAction::kWait:
      return WaitForRequest(action.status.ok() ? WhyOutside() : action.status);
    case MembershipAction::kIdentify:
      return action.request ? Identify(action.request.get()) : AwaitAddresses(HasLog());
    case MembershipAction::kDiscard:
      if (const Status gone = ForgetCluster(configured_address_); !gone.ok())
        logger_.Warn("the next start may create or join a cluster", {{"error", gone.message()}});
      return;
    case MembershipAction::kRestartManager:
      // Keep the manager's current port, because the other nodes know it.
      state_.entering->options.mutable_node()->clear_default_port();
      addresses_.Use(state_.entering->options);
      return OnRole({RoleEvent::kRestart});
    case MembershipAction::kDemote:
      if (!HasLeader() || host_->manager().FindAs<Consensus>(kConsensusRole)->Members().size() < 2)
        return OnMembership({MembershipEvent::kDemoted});
      demotion_timer_ = loop_->After(
          kDemotionTimeout, [this] { GiveUpDemotion({Code::kDeadlineExceeded, "timed out"}); });
      return Demote();
    case MembershipAction::kStartTimer:
      settle_timer_ =
          loop_->After(kSettleTimeout, [this] { OnMembership({MembershipEvent::kTimeout}); });
      return;
    case MembershipAction::kShutDown:
      // A manager that has just joined and never started removes itself from the cluster, but only
      // if it is leaving or was refused (FailedPrecondition). Other failures may be temporary, and
      // the next start with --join-addr keeps the node's identity.
      if (just_joined_ && identity_.role == pb::MANAGER && instances_.empty() && !HasLog() &&
          (state_.departs || action.status.code() == Code::kFailedPrecondition))
        steps_.emplace_back([this](Function<void()> next) { Withdraw(std::move(next)); });
      return ShutDown(action.status);
    case MembershipAction::kRedirect:
      return UseNewAddress(action.request);
  }
}

void Node::Life::Submit(const RequestPtr& request) {
  // Outside of a cluster there is no data to keep, so forcing a new cluster is a plain init.
  if (request->kind == MembershipRequest::kForceNewCluster && state_.standing == Standing::kOutside)
    request->kind = MembershipRequest::kInit;
  const auto submit = [this, request](bool splits) {
    const Status split(
        Code::kFailedPrecondition,
        "the managers have a leader and a majority, so a forced new cluster would split the "
        "cluster in two\nhint: to remove a lost manager, run `swarmctl node retire NODE`");
    OnMembership({MembershipEvent::kRequest, splits ? split : CheckRequest(*request), request});
  };
  if (request->kind != MembershipRequest::kForceNewCluster || !CheckRequest(*request).ok() ||
      !HasLeader() || host_->manager().FindAs<Consensus>(kConsensusRole)->Members().size() < 2)
    return submit(false);
  // This manager knows a leader, but the other managers may have failed a moment ago. Test that
  // with a read, which succeeds only if the leader has a majority.
  pb::GetNodeRequest get;
  get.set_node_id(identity_.node_id);
  CallOptions options;
  options.timeout = kSettleTimeout;
  // Unlike Then, Bind also runs while the node stops, so the request always gets an answer.
  auto answered = Bind(std::weak_ptr(loop_), weak_from_this(),
                       [submit](const auto& reply) { submit(reply.ok()); });
  CallUnary(*managers_->Local(), pb::Control::kGetNode, std::move(options), std::move(get),
            std::move(answered));
}

Status Node::Life::CheckRequest(const MembershipRequest& request) const {
  const auto refuse = [](const std::string& text) {
    return Status(Code::kFailedPrecondition, text);
  };
  // Leaving needs the agent, which stops the tasks, and creating a cluster needs the leader scope.
  if (config_.node.safe_mode && request.kind != MembershipRequest::kUnlock) {
    return refuse(
        "this node is in safe mode and cannot leave, create or join a cluster\n"
        "hint: restart it without --safe-mode first");
  }
  if (request.kind >= MembershipRequest::kUnlock) return {};
  const swarmd::v1::InitClusterRequest& options = request.options;
  if (request.kind != MembershipRequest::kForceNewCluster) {
    SWARM_RETURN_IF_ERROR(CheckGivenName(config_, options.node().name()));
    if (!HasLog()) return addresses_.Check(options);
    return refuse("the data of a manager was put into " + config_.node.state_dir +
                  " while this node ran\nhint: restart swarmd to use it");
  }
  if (role_.phase != RolePhase::kManaging)
    return refuse("this node's manager does not run yet; its log says why");
  if (!options.node().name().empty())
    return {Code::kInvalidArgument, "a forced new cluster keeps its node's name: leave --name out"};
  if (options.address_pools_size() > 0 || options.subnet_size() != 0 ||
      options.data_path_port() != 0 || options.auto_lock() ||
      !options.node().availability().empty() || !options.node().data_path_address().empty()) {
    return {Code::kInvalidArgument,
            "a forced new cluster keeps its address pools, data path, autolock and availability: "
            "leave those options out"};
  }
  return addresses_.Check(options);
}

// Finds out from the state folder whether the node is outside of any cluster. Runs before the
// plugins start, because a client that has just started the node, or made it leave, is waiting on a
// plugin's socket.
Status Node::Life::ReadStanding() {
  // If a restore fails, a node that has left must stay outside. So its departure record is kept
  // until the restore succeeds.
  if (!config_.node.restore.empty()) return {};
  SWARM_ASSIGN_OR_RETURN(const auto left, departure_.Read());
  const bool configured_to_enter =
      info_.force_new_cluster || (!configured_address_.empty() && configured_address_ != left);
  if (left && configured_to_enter) return departure_.Forget().WithContext("node.state_dir");
  if (!left && (!starts_outside_ || configured_to_enter || departure_.HasCluster())) return {};
  // This completes a departure that a crash may have interrupted.
  if (left) SWARM_RETURN_IF_ERROR(ForgetCluster(*left).WithContext("node.state_dir"));
  OnMembership({MembershipEvent::kNoCluster, starts_outside_ ? Status::Ok() : WhyOutside()});
  const Status listening = ListenWithoutCertificate();
  // A failure to listen is an error only for a new node, which needs the socket: only a client can
  // tell that node to create or join a cluster.
  return left ? Status::Ok() : listening;
}

Status Node::Life::WhyOutside() const {
  const std::string other_remedy = ". Or remove " + departure_.path() + " and start it again";
  return {Code::kFailedPrecondition,
          NotInCluster().message() + (starts_outside_ ? "" : other_remedy)};
}

// Deletes the cluster's data. A node that waits for `init` or `join` by default (starts_outside_)
// keeps no record of its departure. Such a record would make the next start delete a backup that
// has been restored in the meantime.
Status Node::Life::ForgetCluster(const std::string& join_address) {
  SWARM_RETURN_IF_ERROR(departure_.Leave(join_address));
  return starts_outside_ ? departure_.Forget() : Status::Ok();
}

Status Node::Life::ListenWithoutCertificate() {
  SWARM_ASSIGN_OR_RETURN(Credentials credentials, tls::MakeSelfSigned());
  const Status status = Listen("", std::make_shared<const Credentials>(std::move(credentials)));
  if (status.ok() && !config_.listen.control.socket.empty()) membership_.Use();
  if (status.ok()) return status;
  return {status.code(), status.message() +
                             "\nhint: name a socket that this user may create with "
                             "--listen-control-api or listen.control.socket"};
}

void Node::Life::WaitForRequest(const Status& why) {
  const bool locked = state_.standing == Standing::kLocked;
  if (locked) {
    if (const Status listening = ListenWithoutCertificate(); !listening.ok())
      logger_.Warn("swarmctl cannot reach this node", {{"error", listening.message()}});
  }
  if (!membership_.used()) return Fail(why);
  const std::string text = locked ? "waiting for the unlock key: run `swarmctl unlock`"
                                  : "waiting to be told which cluster to create or join: run "
                                    "`swarmctl init` or `swarmctl join`";
  if (state_.why.empty()) {
    logger_.Info(text);
  } else {
    logger_.Warn(text, {{"reason", state_.why}});
  }
  if (setup_.on_waiting) setup_.on_waiting(text);
}

// A manager that is about to leave has itself demoted first. Otherwise the other managers would go
// on counting it for their majority. If the demotion succeeds, StandBy sends the event kDemoted.
void Node::Life::Demote() {
  const auto updated = [this](const Result<std::shared_ptr<const pb::UpdateNodeResponse>>& reply) {
    // Retry: the managers are still updating the object of a node that has just joined.
    if (reply.status().cause() == Cause::kSequenceConflict) return Demote();
    if (!reply.ok()) GiveUpDemotion(reply.status());
  };
  if (!state_.stepping_down || role_.phase != RolePhase::kManaging) return;
  pb::GetNodeRequest get;
  get.set_node_id(identity_.node_id);
  CallUnary(*managers_->Local(), pb::Control::kGetNode, {}, std::move(get),
            Then([this, updated](const Result<std::shared_ptr<const pb::GetNodeResponse>>& got) {
              if (!got.ok() || role_.phase != RolePhase::kManaging)
                return GiveUpDemotion(got.status());
              pb::UpdateNodeRequest update;
              update.set_node_id(identity_.node_id);
              *update.mutable_node_version() = (*got)->node().meta().version();
              *update.mutable_spec() = (*got)->node().spec();
              update.mutable_spec()->set_desired_role(pb::WORKER);
              CallUnary(*managers_->Local(), pb::Control::kUpdateNode, {}, std::move(update),
                        Then(updated));
            }));
}

void Node::Life::CallManagerAt(const std::string& address, std::string_view method, Payload request,
                               Duration timeout, Function<void(Status)> done) {
  DialOptions dial;
  dial.server_name = "swarm-manager";
  const auto channel = setup_.network->Dial(address, std::move(dial));
  if (!channel.ok()) return done(channel.status());
  CallOptions options;
  options.timeout = timeout;
  auto finish = Bind(std::weak_ptr(loop_), weak_from_this(),
                     [done = std::move(done)](const std::shared_ptr<Channel>&,
                                              const Status& status) mutable { done(status); });
  // Pass the channel to the loop, so that the channel is not destroyed inside its own callback.
  (*channel)->Call(
      method, std::move(options), std::move(request),
      [held = *channel, finish = std::move(finish)](const Result<Payload>& reply) mutable {
        finish(std::move(held), reply.status());
      });
}

// Gives a worker that is already in a cluster the manager address of a join request. The node
// authenticates with its certificate, so the request's token is ignored.
void Node::Life::UseNewAddress(const RequestPtr& request) {
  const std::string address = request->manager;
  const auto refuse = [this](const std::string& why) {
    OnMembership({MembershipEvent::kRedirected,
                  {Code::kFailedPrecondition, "this node is in a cluster already, and " + why +
                                                  "\nhint: to join as a new node, run `swarmctl "
                                                  "leave` first, which stops this node's tasks"}});
  };
  if (std::ranges::count(managers_->All(), address, &Peer::address) > 0)
    return refuse("connects to the manager at " + address + " by itself");
  if (!request->options.advertise_address().empty() || request->options.node().ByteSizeLong() > 0)
    return refuse("keeps its own addresses and availability: leave those options out");
  pb::NodeCertificateStatusRequest question;
  question.set_node_id(identity_.node_id);
  CallManagerAt(
      address, pb::NodeCA::kNodeCertificateStatus.path, Payload::Of(std::move(question)),
      kSettleTimeout, Then([this, address, refuse](const Status& status) {
        if (status.code() == Code::kNotFound) {
          return refuse(
              "the manager at " + address +
              " does not know it: it was removed, or joined after the backup that was restored");
        }
        if (!status.ok()) {
          return refuse(
              "no manager of that cluster answers at " + address + ": " + status.message() +
              "\nhint: if the cluster has moved, check the address and that its manager runs");
        }
        logger_.Info("this node uses a new address of its cluster", {{"manager", address}});
        // Keep the other addresses until a manager sends a new list, because the new address may be
        // just an alias of a known manager.
        for (const Peer& former : managers_->All()) managers_->ReportRemote(former, false);
        managers_->Begin({{"", address}});
        SaveManagers(managers_->All());
        OnMembership({MembershipEvent::kRedirected});
      }));
}

// Removes this node from the cluster after the consensus group has refused it as a new manager.
// Otherwise it would stay in the list of nodes, without a name.
void Node::Life::Withdraw(Function<void()> next) {
  pb::RemoveNodeRequest remove;
  remove.set_node_id(identity_.node_id);
  auto removed = [this, next = std::move(next)](Status status) mutable {
    for (const char* part : {"/state.json", "/certificates"}) {
      if (status.ok()) status = files_.RemoveAll(config_.node.state_dir + part);
    }
    if (!status.ok()) {
      logger_.Warn("the cluster may still list this node; `swarmctl node remove` removes it there",
                   {{"error", status.message()}});
    }
    next();
  };
  CallManagerAt(config_.join.address, pb::Control::kRemoveNode.path, Payload::Of(std::move(remove)),
                kSettleTimeout, std::move(removed));
}

// The node leaves even though the demotion has failed, because the user asked for that.
void Node::Life::GiveUpDemotion(const Status& why) {
  if (state_.stepping_down && role_.phase == RolePhase::kManaging) {
    logger_.Warn("this manager was not demoted, so the others may still count it as a member",
                 {{"error", why.message()}});
  }
  OnMembership({MembershipEvent::kDemoted});
}

}  // namespace swarm::node
