// A restore or a forced new cluster begins another log of the same cluster. The new group shares no
// member ID with the former group, so neither accepts the other's messages. This file has the calls
// between the two groups, and decides when a manager switches to the new log.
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

using LogIdentity = swarmd::v1::IdentifyLogResponse;

// Asks the manager at `address` which log it has. Calls `done` on any thread, within seconds.
void IdentifyLog(const PeerParts& parts, const std::string& address,
                 Function<void(const Result<LogIdentity>&)> done);
// Returns this manager's answer to IdentifyLog.
Result<LogIdentity> DescribeLog(const MemberTable& table, const std::string& caller_node);

// Returns the error for a message from the former group. `address` belongs to a manager with the
// later log.
Status OtherLog(const std::string& address);
// Recognises that error in a peer's answer, of which only the code and the text cross the wire.
bool IsOtherLog(const Status& answer);

// Returns whether `own` should be given up for the log at the join address, whose answer is
// `there`. Fails if this manager can neither join that log nor continue with its own.
Result<bool> IsSuperseded(const consensus::OpenedMember& own, const Result<LogIdentity>& there,
                          const consensus::Options& options);
// Finds out whether at least `wanted` of `members` are running with their listed IDs. Calls `done`
// on any thread.
void AreRunning(const std::shared_ptr<PeerParts>& parts,
                std::vector<docker::swarmkit::v1::RaftMember> members, std::size_t wanted,
                Function<void(bool)> done);

}  // namespace swarm::raft
