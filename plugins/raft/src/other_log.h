// A restore or a forced new cluster begins another log of the same cluster. Its group shares no
// member id with the former one, so neither takes a message of the other. This file has what the
// two tell each other, and decides when a manager changes over.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "consensus/opening.h"
#include "member_table.h"
#include "peer.h"
#include "swarmd/v1/managers.pb.h"

namespace swarm::raft {

inline constexpr std::string_view kIdentifyLog = "/swarmd.v1.Managers/IdentifyLog";
using LogIdentity = swarmd::v1::IdentifyLogResponse;

// Calls `done` on any thread, within seconds.
void IdentifyLog(const PeerParts& parts, const std::string& address,
                 Function<void(const Result<LogIdentity>&)> done);
Result<LogIdentity> DescribeLog(const MemberTable& table, const std::string& caller_node);

// The answer to a message of the former group. `address` is that of a manager with the later log.
Status OtherLog(const std::string& address);
// For the answer of a peer, of which only the code and the text cross the wire.
bool IsOtherLog(const Status& answer);

// Whether `own` should be given up for the log at the join address, which has answered `there`.
// An error if this manager can neither join that log nor go on beside it.
Result<bool> IsSuperseded(const consensus::OpenedMember& own, const Result<LogIdentity>& there,
                          const consensus::Options& options);
// Finds out whether at least `wanted` of `members` run with the ids that they have here. Calls
// `done` on any thread.
void AreRunning(const std::shared_ptr<PeerParts>& parts,
                std::vector<docker::swarmkit::v1::RaftMember> members, std::size_t wanted,
                Function<void(bool)> done);

}  // namespace swarm::raft
