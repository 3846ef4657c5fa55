#include "node/membership_service.h"

#include <optional>
#include <utility>

#include "node/addresses.h"
#include "swarm/call_filter.h"
#include "swarmd/v1/membership.calls.h"

namespace swarm::node {
namespace {

constexpr std::string_view kMembershipPrefix = swarmd::v1::Membership::kPathPrefix;

swarmd::v1::MembershipResponse::State StateOnWire(Standing standing) {
  using Response = swarmd::v1::MembershipResponse;
  switch (standing) {
    case Standing::kOutside:
      return Response::OUTSIDE;
    case Standing::kLocked:
      return Response::LOCKED;
    case Standing::kWorker:
      return Response::WORKER;
    case Standing::kManager:
      return Response::MANAGER;
    case Standing::kEntering:
      break;
  }
  return Response::ENTERING;
}

Status CheckHasCluster(const OwnMembership& membership) {
  const Standing standing = membership.standing();
  if (standing == Standing::kOutside) return NotInCluster();
  if (standing == Standing::kLocked) return ManagerLocked();
  if (standing != Standing::kEntering) return {};
  if (std::string why = membership.Look().why; !why.empty())
    return {Code::kUnavailable, std::move(why)};
  return {Code::kUnavailable,
          "this node is still creating or joining its cluster: try again in a moment"};
}

}  // namespace

void MembershipService::Unary(CallContextPtr context, Payload request, UnaryReply reply) noexcept {
  if (context->listener() == Listener::kLocal) {
    const std::string_view method = context->method();
    const bool own = method.starts_with(kMembershipPrefix);
    if (own && context->metadata().contains(kRestrictedKey))
      return reply(Status(Code::kPermissionDenied,
                          "a grant does not allow changing a node's cluster membership"));
    const Status status = own ? Serve(method.substr(kMembershipPrefix.size()), request, reply)
                              : CheckHasCluster(membership_);
    if (!status.ok()) return reply(status);
    if (own) return;
  }
  table_.Unary(std::move(context), std::move(request), std::move(reply));
}

void MembershipService::Stream(ServerStreamPtr stream) noexcept {
  if (stream->context()->listener() == Listener::kLocal) {
    if (stream->context()->method().starts_with(kMembershipPrefix)) return ServeStream(stream);
    const Status status = CheckHasCluster(membership_);
    if (!status.ok()) return stream->Finish(status);
  }
  table_.Stream(std::move(stream));
}

// Serves a unary call that arrives as a stream. The rpc table does not list the Membership methods,
// and a listener treats every unlisted method as a stream.
void MembershipService::ServeStream(const ServerStreamPtr& stream) {
  stream->Read([this, stream](std::optional<Payload> request) {
    if (!request) return stream->Finish({Code::kInvalidArgument, "no request was sent"});
    Unary(stream->context(), std::move(*request), [stream](Result<Payload> reply) {
      if (reply.ok()) stream->Send(std::move(*reply), [](bool) {});
      stream->Finish(reply.status());
    });
  });
}

Status MembershipService::Serve(std::string_view method, const Payload& request,
                                UnaryReply& reply) {
  if (stopping_) return NodeStopping();
  if (method == swarmd::v1::Membership::kGetMembership.name()) {
    Respond(std::move(reply))(Status::Ok());
    return {};
  }
  if (method == swarmd::v1::Membership::kCheckMachine.name()) {
    SWARM_ASSIGN_OR_RETURN(const auto check, request.As<swarmd::v1::CheckMachineRequest>());
    check_machine_(check->clock(), std::move(reply));
    return {};
  }
  if (method == swarmd::v1::Membership::kLeaveCluster.name()) {
    SWARM_ASSIGN_OR_RETURN(const auto leave, request.As<swarmd::v1::LeaveClusterRequest>());
    return Leave(leave->force(), reply);
  }
  MembershipRequest change{MembershipRequest::kStepDown};
  if (method == swarmd::v1::Membership::kInitCluster.name() ||
      method == swarmd::v1::Membership::kRecoverCluster.name()) {
    SWARM_ASSIGN_OR_RETURN(const auto init, request.As<swarmd::v1::InitClusterRequest>());
    change.kind =
        init->force_new_cluster() ? MembershipRequest::kForceNewCluster : MembershipRequest::kInit;
    change.options = *init;
    if (init->has_from() != (method == swarmd::v1::Membership::kRecoverCluster.name()) ||
        (init->has_from() && init->force_new_cluster()))
      return {Code::kInvalidArgument,
              "only RecoverCluster accepts a repository, and it cannot force a new cluster"};
  } else if (method == swarmd::v1::Membership::kJoinCluster.name()) {
    SWARM_ASSIGN_OR_RETURN(const auto join, request.As<swarmd::v1::JoinClusterRequest>());
    if (join->address().empty())
      return {Code::kInvalidArgument, "name the address of a manager to join"};
    change = {MembershipRequest::kJoin, nullptr, join->address(), join->token()};
    change.options.set_advertise_address(join->advertise_address());
    *change.options.mutable_node() = join->node();
  } else if (method == swarmd::v1::Membership::kUnlockManager.name()) {
    SWARM_ASSIGN_OR_RETURN(const auto unlock, request.As<swarmd::v1::UnlockManagerRequest>());
    if (unlock->key().empty()) return {Code::kInvalidArgument, "give the unlock key, SWMKEY-1-..."};
    change = {MembershipRequest::kUnlock, nullptr, "", unlock->key()};
  } else if (method != swarmd::v1::Membership::kStepDown.name()) {
    return {Code::kUnimplemented,
            "unknown method " + std::string(method) + " for service swarmd.v1.Membership"};
  }
  const std::string& word = change.options.node().availability();
  if (!word.empty() && word != "active" && word != "pause" && word != "drain")
    return {Code::kInvalidArgument, "availability \"" + word + "\": write active, pause or drain"};
  const bool enters =
      change.kind == MembershipRequest::kInit || change.kind == MembershipRequest::kJoin;
  change.done =
      Respond(std::move(reply), false, enters ? std::optional(change.manager) : std::nullopt);
  membership_.Submit(std::move(change));
  return {};
}

Status MembershipService::Leave(bool force, UnaryReply& reply) {
  const Standing standing = membership_.standing();
  if (!force && standing == Standing::kEntering) {
    return {Code::kFailedPrecondition,
            "this node is still creating or joining its cluster\n"
            "hint: `swarmctl leave --force` stops that"};
  }
  if (!force && (standing == Standing::kManager || standing == Standing::kLocked)) {
    return {Code::kFailedPrecondition,
            "this node is a manager\n"
            "hint: demote it first with `swarmctl node demote NODE`, or run `swarmctl leave "
            "--force`. When the last manager leaves, the cluster is lost"};
  }
  membership_.Submit({MembershipRequest::kStepDown,
                      [this, done = Respond(std::move(reply), true)](const Status& status) mutable {
                        if (!status.ok()) return done(status);
                        membership_.Leave(std::move(done));
                      }});
  return {};
}

Function<void(Status)> MembershipService::Respond(UnaryReply reply, bool leaves,
                                                  std::optional<std::string> manager) {
  return [this, leaves, manager = std::move(manager),
          reply = std::move(reply)](const Status& status) mutable {
    if (!status.ok()) return reply(status);
    const Membership::Now now = membership_.Look();
    swarmd::v1::MembershipResponse response;
    response.set_state(StateOnWire(now.standing));
    response.set_node_id(now.node_id);
    response.set_ready(ready_ && !stopping_);
    if (leaves) response.set_kept_logs(kept_logs_);
    if (manager) {
      // The node has just connected to this manager, so resolving its name does not block.
      const std::string used = manager->empty() ? "" : OwnAddressTowards(*manager);
      for (const std::string& address : ReachableAddresses(OwnAddresses(), used))
        response.add_addresses(address);
    }
    reply(Payload::Of(std::move(response)));
  };
}

}  // namespace swarm::node
