#include "consensus/membership.h"

#include <algorithm>
#include <chrono>

#include "etcd/raftpb.pb.h"
#include "swarmkit/v1/snapshot.pb.h"
#include "wal/wire.h"

namespace swarm::consensus {

using docker::swarmkit::v1::ClusterSnapshot;

// As in SwarmKit.
constexpr std::uint64_t kLargestMemberId = std::uint64_t{1} << 63U;

std::vector<RaftId> VotersOf(const Membership& membership) {
  return std::vector<RaftId>(membership.voters.begin(), membership.voters.end());
}

std::uint64_t NewMemberId(Random& random) { return (random.Next() >> 1U) + 1; }

std::uint64_t Membership::log_id() const {
  return !removed.empty() && *removed.rbegin() > kLargestMemberId ? *removed.rbegin() : 0;
}

// A backup cannot know the logs that were begun after it, so only the time can order them.
std::uint64_t Membership::NextLogId(WallTime now) const {
  const std::int64_t time = now.time_since_epoch() / std::chrono::microseconds(1);
  return std::max(log_id(), kLargestMemberId | static_cast<std::uint64_t>(time)) + 1;
}

Status Membership::Apply(const wal::Entry& entry) {
  if (entry.type == wal::EntryType::kNormal) return Status::Ok();
  const std::string place = "log entry " + std::to_string(entry.index.value());
  raftpb::ConfChange change;
  if (entry.type != wal::EntryType::kConfChange || !change.ParseFromString(entry.data)) {
    return Status(Code::kDataLoss, place + ": not a configuration change");
  }
  const std::uint64_t id = change.node_id();
  if (id == 0) return Status::Ok();
  switch (change.type()) {
    case raftpb::ConfChangeAddNode:
      voters.insert(id);
      [[fallthrough]];
    case raftpb::ConfChangeUpdateNode:
      // A snapshot's members are its voters, so a late update must not bring one back.
      if (!voters.contains(id)) break;
      if (docker::swarmkit::v1::RaftMember member; member.ParseFromString(change.context())) {
        members[id] = std::move(member);
      }
      break;
    case raftpb::ConfChangeRemoveNode:
      voters.erase(id);
      members.erase(id);
      removed.insert(id);
      break;
    default:
      break;
  }
  return Status::Ok();
}

std::string AddMemberChange(const docker::swarmkit::v1::RaftMember& member) {
  raftpb::ConfChange change;
  change.set_id(0);
  change.set_type(raftpb::ConfChangeAddNode);
  change.set_node_id(member.raft_id());
  change.set_context(member.SerializeAsString());
  return change.SerializeAsString();
}

std::string RemoveMemberChange(std::uint64_t raft_id, std::uint64_t change_id) {
  raftpb::ConfChange change;
  change.set_id(change_id);
  change.set_type(raftpb::ConfChangeRemoveNode);
  change.set_node_id(raft_id);
  return change.SerializeAsString();
}

Result<SnapshotParts> SplitSnapshot(std::string_view data, std::span<const RaftId> voters) {
  SnapshotParts parts;
  std::uint64_t version = 0;
  ClusterSnapshot cluster;
  bool good = true;
  wal::FieldReader reader(data);
  while (reader.Next()) {
    if (reader.IsNumber(1)) version = reader.number();
    if (reader.IsBytes(2)) {
      good = cluster.ParseFromArray(reader.bytes().data(), static_cast<int>(reader.bytes().size()));
    }
    if (reader.IsBytes(3)) parts.store = reader.bytes();
  }
  if (!good || !reader.ok()) return Status(Code::kDataLoss, "snapshot: malformed");
  if (version != 0) {
    return Status(Code::kDataLoss, "unrecognized snapshot version " + std::to_string(version));
  }
  Membership& membership = parts.membership;
  for (const auto& member : cluster.members()) membership.members[member.raft_id()] = member;
  for (const auto& [id, member] : membership.members) membership.voters.insert(id);
  if (membership.voters.empty()) {
    for (const RaftId voter : voters) membership.voters.insert(voter.value());
  }
  membership.removed.insert(cluster.removed().begin(), cluster.removed().end());
  return parts;
}

std::string SnapshotHead(const Membership& membership, std::size_t store_size) {
  ClusterSnapshot cluster;
  for (const auto& [id, member] : membership.members) {
    docker::swarmkit::v1::RaftMember& added = *cluster.add_members();
    added = member;
    added.mutable_status()->Clear();
  }
  for (const std::uint64_t id : membership.removed) cluster.add_removed(id);
  std::string data;
  wal::PutBytes(data, 2, cluster.SerializeAsString());
  wal::PutBytesHeader(data, 3, store_size);
  return data;
}

}  // namespace swarm::consensus
