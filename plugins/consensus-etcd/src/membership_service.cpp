#include "membership_service.h"

#include <algorithm>
#include <utility>

#include "base/host_port.h"
#include "encryption.h"
#include "swarm/rpc_typed.h"
#include "swarmd/v1/shared_log.calls.h"
#include "swarmkit/v1/raft.calls.h"

namespace swarm::etcd {
namespace {

namespace v1 = ::swarmd::v1;

constexpr std::size_t kLongestAddress = 300;

class RefuseRaft final : public UnaryHandler {
 public:
  void Handle(CallContextPtr, Payload, UnaryReply reply) noexcept override {
    reply(Status(Code::kFailedPrecondition,
                 "the managers of this cluster keep their log in etcd, and this node wants to join "
                 "them with raft\nhint: a Docker Engine can only be a worker here: join with the "
                 "worker token. For swarmd, copy plugins.consensus from a manager's YAML file and "
                 "restart it"));
  }
};

}  // namespace

Result<std::shared_ptr<Channel>> DialManager(Network& network, const std::string& address) {
  DialOptions options;
  options.server_name = "swarm-manager";
  return network.Dial(address, std::move(options));
}

void CallJoin(Channel& manager, v1::JoinSharedLogRequest request,
              Function<void(Result<Payload>)> done) {
  CallOptions options;
  options.timeout = std::chrono::seconds(30);
  manager.Call(swarmd::v1::SharedLog::kJoin.path, std::move(options),
               Payload::Of(std::move(request)), std::move(done));
}

void CallProbe(Channel& manager, Function<void(const Reply<v1::ProbeSharedLogResponse>&)> done) {
  CallOptions options;
  options.timeout = std::chrono::seconds(5);
  CallUnary(manager, swarmd::v1::SharedLog::kProbe, std::move(options), v1::ProbeSharedLogRequest(),
            std::move(done));
}

MembershipService::MembershipService(Context& context, const Replica& replica, ChangeGroup change)
    : context_(context), replica_(replica), change_(std::move(change)) {}

Status MembershipService::Register(Router& router) {
  const auto add = [&](std::string_view method, std::shared_ptr<UnaryHandler> handler) -> Status {
    SWARM_ASSIGN_OR_RETURN(auto registration, router.Register(method, std::move(handler)));
    registrations_.push_back(std::move(registration));
    return Status::Ok();
  };
  auto join = callbacks_.Wrap(
      context_.loop, [this](const CallContextPtr& call,
                            const std::shared_ptr<const v1::JoinSharedLogRequest>& request,
                            UnaryReply reply) { OnJoin(*call, *request, std::move(reply)); });
  auto probe =
      callbacks_.Wrap(context_.loop, [this](const CallContextPtr&,
                                            const std::shared_ptr<const v1::ProbeSharedLogRequest>&,
                                            UnaryReply reply) {
        v1::ProbeSharedLogResponse response;
        response.set_node_id(context_.node.node_id);
        response.set_log_id(replica_.local().log_id());
        reply(Payload::Of(std::move(response)));
      });
  SWARM_RETURN_IF_ERROR(
      add(swarmd::v1::SharedLog::kJoin.path, MakeHandler(swarmd::v1::SharedLog::kJoin, join)));
  SWARM_RETURN_IF_ERROR(
      add(swarmd::v1::SharedLog::kProbe.path, MakeHandler(swarmd::v1::SharedLog::kProbe, probe)));
  return add(::docker::swarmkit::v1::RaftMembership::kJoin.path, std::make_shared<RefuseRaft>());
}

void MembershipService::Close() {
  registrations_.clear();
  callbacks_.Cancel();
}

void MembershipService::OnJoin(const CallContext& call, v1::JoinSharedLogRequest request,
                               UnaryReply reply) {
  if (!call.caller()) {
    return reply(Status(Code::kPermissionDenied, "no client certificates in request"));
  }
  const std::string node_id = call.caller()->node_id;
  const std::string address = request.address();
  Function<void(Status)> admit = [this, node_id, request = std::move(request),
                                  reply = std::move(reply)](const Status& reached) mutable {
    if (!reached.ok()) return reply(reached);
    Admit(node_id, request, [this, reply = std::move(reply)](const Status& admitted) mutable {
      if (!admitted.ok()) return reply(admitted);
      const auto sealed = SealGroup(replica_.group(), context_.node.cluster_id, context_.runtime);
      if (!sealed.ok()) return reply(sealed.status());
      v1::JoinSharedLogResponse response;
      response.set_group(sealed->SerializeAsString());
      reply(Payload::Of(std::move(response)));
    });
  };
  Probe(node_id, address, std::move(admit));
}

// Calls the joining manager at its advertised address, and refuses it if it cannot be reached. Such
// a manager could win an election through etcd, but no node could reach it as the leader.
void MembershipService::Probe(const std::string& node_id, const std::string& address,
                              Function<void(Status)> done) {
  const auto refusal = [address](const std::string& why) {
    return Status(Code::kFailedPrecondition,
                  "could not connect to prospective new cluster member using its advertised "
                  "address \"" +
                      address.substr(0, kLongestAddress) + "\": " + why +
                      "\nhint: name its address as the other managers see it, with "
                      "listen.advertise (swarmctl join: --advertise-addr)",
                  Cause::kMemberUnreachable);
  };
  if (address.size() > kLongestAddress || !base::HostPort::Parse(address)) {
    return done(refusal("it is not host:port"));
  }
  const auto channel = DialManager(context_.network, address);
  if (!channel.ok()) return done(refusal(channel.status().message()));
  CallProbe(
      **channel,
      callbacks_.Wrap(context_.loop, [node_id, refusal, held = *channel, done = std::move(done)](
                                         const Reply<v1::ProbeSharedLogResponse>& reply) mutable {
        if (!reply.ok()) return done(refusal(reply.status().message()));
        done((*reply)->node_id() == node_id ? Status::Ok() : refusal("another node answers there"));
      }));
}

void MembershipService::Admit(const std::string& node_id, v1::JoinSharedLogRequest request,
                              Function<void(Status)> done) {
  auto edit = [this, node_id, request = std::move(request)](
                  records::Group& group, std::uint64_t last_index) -> Result<bool> {
    auto& members = *group.mutable_members();
    const auto found = std::find_if(members.begin(), members.end(), [&](const auto& member) {
      return member.node_id() == node_id;
    });
    const bool known = found != members.end();
    if (request.member_id() != 0 && (!known || found->id() != request.member_id())) {
      return Status(Code::kNotFound, "node " + node_id + " was removed from the managers");
    }
    if (known && request.member_id() == 0 && found->address() != request.address() &&
        replica_.state().alive.contains(found->id())) {
      return Status(
          Code::kFailedPrecondition,
          "the machine at " + found->address() + " has replaced node " + node_id +
              "\nhint: to join as a new node, move certificates, raft and state.json out of "
              "the state folder, and start with --join-addr and --join-token");
    }
    records::Member& member = known ? *found : AddMember(group, node_id, *context_.random);
    const bool new_key =
        !request.public_key().empty() && request.public_key() != member.public_key();
    const bool changed = !known || new_key || member.address() != request.address();
    member.set_address(request.address());
    if (new_key) member.set_public_key(request.public_key());
    // Replace the data key, which encrypts the log. The member's former key can decrypt the data
    // key, and may have been stored on a disk unencrypted.
    if (known && new_key) RotateKey(group, last_index, true, *context_.random);
    return changed;
  };
  change_(std::move(edit), std::move(done));
}

// Rotates the data key, so that the removed manager cannot read later changes.
void MembershipService::Remove(std::uint64_t member_id, Function<void(Status)> done) {
  auto edit = [this, member_id](records::Group& group, std::uint64_t last_index) -> Result<bool> {
    if (member_id == replica_.local().member_id()) {
      return Status(Code::kFailedPrecondition, "the leader cannot remove itself");
    }
    auto& members = *group.mutable_members();
    const auto found = std::find_if(members.begin(), members.end(),
                                    [&](const auto& member) { return member.id() == member_id; });
    if (found == members.end()) return false;
    members.erase(found);
    RotateKey(group, last_index, false, *context_.random);
    return true;
  };
  change_(std::move(edit), std::move(done));
}

}  // namespace swarm::etcd
