#include "other_log.h"

#include <chrono>
#include <utility>

#include "swarm/rpc_typed.h"
#include "swarmd/v1/managers.calls.h"

namespace swarm::raft {
namespace {

Status CannotReturn(const std::string& why, const consensus::Options& options) {
  return {Code::kFailedPrecondition,
          "the cluster continues at " + options.join_address + ", and " + why +
              "\nhint: to join it as a new node, move certificates, raft and state.json out of " +
              consensus::StateFolder(options) + ", and start with --join-addr and --join-token"};
}

}  // namespace

void IdentifyLog(const PeerParts& parts, const std::string& address,
                 Function<void(const Result<LogIdentity>&)> done) {
  const Result<std::shared_ptr<Channel>> channel = parts.dial(address, kAnyManager);
  if (!channel.ok()) return done(channel.status());
  CallOptions options;
  options.timeout = std::chrono::seconds(3);
  CallUnary(**channel, swarmd::v1::Managers::kIdentifyLog, std::move(options),
            swarmd::v1::IdentifyLogRequest(),
            [held = *channel, done = std::move(done)](const auto& reply) mutable {
              reply.ok() ? done(**reply) : done(reply.status());
            });
}

Result<LogIdentity> DescribeLog(const MemberTable& table, const std::string& caller_node) {
  if (table.self() == kNobody) return Status(Code::kUnavailable, "this manager is starting");
  LogIdentity identity;
  identity.set_log_id(table.log_id());
  identity.set_member_id(table.self().value());
  const Position last = table.last_entry();
  identity.set_last_index(last.index.value());
  identity.set_last_term(last.term.value());
  for (const Member& member : table.Members()) {
    if (member.node_id != caller_node) continue;
    identity.set_caller_member_id(member.raft_id.value());
    identity.set_caller_address(member.address);
  }
  return identity;
}

Status OtherLog(const std::string& address) {
  return {Code::kFailedPrecondition,
          "the manager at " + address +
              " has another log of this cluster, which --restore or --force-new-cluster has begun\n"
              "hint: to continue with that log, stop all managers that have the former one, then "
              "start each with --join-addr " +
              address + "\nhint: to continue with the former log, stop the manager at " + address +
              " and replace it as a lost manager",
          Cause::kOtherLog};
}

bool IsOtherLog(const Status& answer) { return answer.cause() == Cause::kOtherLog; }

Result<bool> IsSuperseded(const consensus::OpenedMember& own, const Result<LogIdentity>& there,
                          const consensus::Options& options) {
  if (!there.ok()) {
    if (!own.alone() || !SaysRemoved(there.status())) return false;
    return CannotReturn("has removed node " + options.node_id, options);
  }
  // Compare the member IDs too, because a member that lags may not know the ID of its own log yet.
  const bool same_group = there->caller_member_id() == own.self.raft_id() ||
                          own.membership.voters.contains(there->member_id());
  if (same_group || there->log_id() <= own.membership.log_id()) return false;
  // The other group may already list this node, at this node's current address: an earlier start
  // may have joined, and then exited before writing anything.
  if (there->caller_member_id() == 0 || there->caller_address() == options.address) return true;
  return CannotReturn(
      "the machine at " + there->caller_address() + " has replaced node " + options.node_id,
      options);
}

void AreRunning(const std::shared_ptr<PeerParts>& parts,
                std::vector<docker::swarmkit::v1::RaftMember> members, std::size_t wanted,
                Function<void(bool)> done) {
  if (wanted == 0 || members.size() < wanted) return done(wanted == 0);
  const docker::swarmkit::v1::RaftMember next = std::move(members.back());
  members.pop_back();
  IdentifyLog(*parts, next.addr(),
              [parts, members = std::move(members), wanted, id = next.raft_id(),
               done = std::move(done)](const Result<LogIdentity>& answer) mutable {
                // Docker Engines cannot report their ID. They count as running,
                // because they may well belong to this group.
                const bool runs = answer.ok() ? answer->member_id() == id
                                              : answer.status().code() == Code::kUnimplemented;
                AreRunning(parts, std::move(members), runs ? wanted - 1 : wanted, std::move(done));
              });
}

}  // namespace swarm::raft
