#include "joining.h"

#include <chrono>
#include <utility>

#include "swarm/rpc_typed.h"
#include "swarm/store_errors.h"
#include "swarmkit/v1/health.calls.h"
#include "swarmkit/v1/raft.calls.h"

namespace swarm::raft {
namespace {

namespace pb = ::docker::swarmkit::v1;

std::shared_ptr<UnaryHandler> Healthy() {
  return MakeUnaryHandler<pb::HealthCheckRequest>(
      [](const CallContextPtr&, const auto&, UnaryReply reply) {
        pb::HealthCheckResponse response;
        response.set_status(pb::HealthCheckResponse::SERVING);
        reply(swarm::Payload::Of(std::move(response)));
      });
}

bool Strangers(const Status& why) {
  return why.cause() == Cause::kUnknownAuthority || why.cause() == Cause::kCertificateRefused;
}

bool Unreachable(const Status& why) { return why.cause() == Cause::kMemberUnreachable; }

}  // namespace

bool IsRetryable(const Status& why) {
  if (Strangers(why) || Unreachable(why)) return false;
  return why.code() == Code::kUnavailable || why.cause() == Cause::kNoLeader;
}

Status ExplainJoin(const Status& why, const std::string& manager) {
  const Status told = why.WithContext("joining the managers through " + manager);
  const auto with = [&](const std::string& hint) {
    return Status(told.code(), told.message() + "\nhint: " + hint, why.cause());
  };
  if (Strangers(why)) {
    return with(
        "the certificates of this node and of that manager belong to different clusters; to join "
        "that manager's cluster, remove certificates and raft from the state directory and start "
        "with a join address and token");
  }
  if (Unreachable(why)) {
    return with(
        "the other managers have to reach this manager: open that TCP port for them, or name the "
        "address at which they reach it with --advertise-addr (swarmd: --advertise-remote-api or "
        "listen.advertise)");
  }
  if (why.code() == Code::kUnimplemented) {
    return with(
        "the manager there runs alone: set plugins.consensus to {use: raft} and plugins.proxy to "
        "{use: proxy-raft} in its configuration and restart it; its data is kept");
  }
  return told;
}

Status Joining::Begin(Router* router, std::shared_ptr<Channel> manager,
                      const std::string& own_address, Done done) {
  std::unique_ptr<Registration> health;
  if (router != nullptr) {
    SWARM_ASSIGN_OR_RETURN(health, router->Register(pb::Health::kCheck.path, Healthy()));
  }
  {
    const std::lock_guard lock(mutex_);
    health_ = std::move(health);
    manager_ = manager;
    done_ = std::move(done);
  }
  pb::JoinRequest request;
  request.set_addr(own_address);
  CallOptions options;
  options.timeout = kJoinTimeout;
  auto call = CallUnary(*manager, pb::RaftMembership::kJoin, std::move(options), std::move(request),
                        [self = shared_from_this()](auto reply) {
                          Done done;
                          {
                            const std::lock_guard lock(self->mutex_);
                            done = std::exchange(self->done_, nullptr);
                          }
                          if (!done) return;
                          if (!reply.ok()) return done(reply.status());
                          done(**reply);
                        });
  const std::lock_guard lock(mutex_);
  call_ = std::move(call);
  return Status::Ok();
}

void Joining::End() {
  Done dropped;
  std::shared_ptr<PendingCall> call;
  std::shared_ptr<Channel> manager;
  std::unique_ptr<Registration> health;
  {
    const std::lock_guard lock(mutex_);
    dropped = std::exchange(done_, nullptr);
    call.swap(call_);
    manager.swap(manager_);
    health.swap(health_);
  }
  if (dropped && call) call->Cancel();
}

}  // namespace swarm::raft
