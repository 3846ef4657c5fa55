#include "cluster_object.h"

#include <cstdint>

#include "swarmkit/v1/raft.pb.h"
#include "swarmkit/v1/snapshot.pb.h"
#include "wal/wire.h"

namespace swarm::raft {
namespace {

namespace pb = ::docker::swarmkit::v1;

std::optional<pb::Cluster> Parse(std::string_view serialised) {
  pb::Cluster cluster;
  if (!cluster.ParseFromArray(serialised.data(), static_cast<int>(serialised.size())))
    return std::nullopt;
  return cluster;
}

std::optional<pb::Cluster> ClusterInAction(std::string_view action) {
  wal::FieldReader reader(action);
  std::uint64_t kind = 0;
  std::optional<pb::Cluster> found;
  while (reader.Next()) {
    if (reader.IsNumber(pb::StoreAction::kActionFieldNumber)) kind = reader.number();
    if (reader.IsBytes(pb::StoreAction::kClusterFieldNumber)) found = Parse(reader.bytes());
  }
  if (found && kind == pb::STORE_ACTION_REMOVE) return pb::Cluster();
  return found;
}

}  // namespace

// Skips other objects without parsing them, because this runs for every log entry.
std::optional<pb::Cluster> ClusterInRequest(std::string_view request) {
  wal::FieldReader reader(request);
  std::optional<pb::Cluster> found;
  while (reader.Next()) {
    if (!reader.IsBytes(pb::InternalRaftRequest::kActionFieldNumber)) continue;
    if (std::optional<pb::Cluster> in_action = ClusterInAction(reader.bytes()))
      found = std::move(in_action);
  }
  return found;
}

pb::Cluster ClusterInStore(std::string_view store) {
  wal::FieldReader reader(store);
  pb::Cluster found;
  while (reader.Next()) {
    if (!reader.IsBytes(pb::StoreSnapshot::kClustersFieldNumber)) continue;
    found = Parse(reader.bytes()).value_or(pb::Cluster());
  }
  return found;
}

consensus::SnapshotRules SnapshotRulesOf(const pb::Cluster& cluster) {
  if (!cluster.spec().has_raft()) return {};
  const pb::RaftConfig& raft = cluster.spec().raft();
  return {raft.snapshot_interval(), raft.keep_old_snapshots(),
          raft.log_entries_for_slow_followers()};
}

}  // namespace swarm::raft
