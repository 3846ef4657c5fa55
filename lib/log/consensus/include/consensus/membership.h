// Who is in the group, as snapshot and log tell it.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/runtime.h"
#include "swarm/status.h"
#include "swarmkit/v1/raft.pb.h"
#include "wal/types.h"

namespace swarm::consensus {

struct Membership {
  std::set<std::uint64_t> voters;
  // How the voters are reached, as far as the log has said it.
  std::map<std::uint64_t, docker::swarmkit::v1::RaftMember> members;
  std::set<std::uint64_t> removed;

  // Takes in one log entry; only configuration changes matter. DataLoss when one is malformed.
  Status Apply(const wal::Entry& entry);

  // 0 for the log that the cluster was founded with. A log that was restored or forced later has a
  // greater id. It is stored in `removed`, which every kind of manager replicates, as a number that
  // is too large for a member.
  std::uint64_t log_id() const;
  // For a log that replaces this one.
  std::uint64_t NextLogId(WallTime now) const;
};

std::vector<RaftId> VotersOf(const Membership& membership);
std::uint64_t NewMemberId(Random& random);

// A raftpb.ConfChange. `member`: for additions, else null.
std::string AddMemberChange(const docker::swarmkit::v1::RaftMember& member);
std::string RemoveMemberChange(std::uint64_t raft_id, std::uint64_t change_id);

// The parts of a snapshot's data, a docker.swarmkit.v1.Snapshot.
struct SnapshotParts {
  Membership membership;
  std::string_view store;  // a serialised StoreSnapshot, within the data
};
// The voters are the members that the data lists. Those of the snapshot's metadata, `voters`, count
// only if it lists none, because some leaders write the members of a later time there.
Result<SnapshotParts> SplitSnapshot(std::string_view data, std::span<const RaftId> voters = {});
// All of a snapshot's data but the store's part, which follows it.
std::string SnapshotHead(const Membership& membership, std::size_t store_size);

}  // namespace swarm::consensus
