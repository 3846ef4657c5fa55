#include "recovery.h"

#include <optional>
#include <utility>

#include "base/cluster_name.h"
#include "cluster_root.h"
#include "consensus/membership.h"
#include "consensus/opening.h"
#include "founding.h"
#include "log_keys.h"
#include "pki/key_file.h"
#include "pki/node_files.h"
#include "swarm/files.h"
#include "swarmkit/v1/raft.pb.h"
#include "swarmkit/v1/snapshot.pb.h"
#include "wal/storage.h"
#include "wal/wire.h"

namespace swarm::ca {

namespace {

wal::StorageOptions LogOptions(std::string_view state_dir) {
  wal::StorageOptions options;
  options.directory = std::string(state_dir) + "/raft";
  return options;
}

// Without the file that opens the log.
Status NoKey(const std::string& problem, const std::string& state_dir) {
  return {Code::kFailedPrecondition,
          problem + " in " + state_dir + "/raft\nhint: put " + state_dir +
              "/certificates back from a backup. Without one, remove both " + state_dir +
              "/certificates and " + state_dir +
              "/raft: with a join address and token the node then joins that cluster as a new one, "
              "else it begins a new cluster"};
}

void Keep(pb::Cluster cluster, std::optional<pb::Cluster>& found) {
  if (cluster.spec().annotations().name() == base::kClusterName) found = std::move(cluster);
}

// The store's other objects, which may be many, are skipped unread.
void TakeSnapshot(std::string_view store, std::optional<pb::Cluster>& found) {
  wal::FieldReader reader(store);
  while (reader.Next()) {
    if (!reader.IsBytes(pb::StoreSnapshot::kClustersFieldNumber)) continue;
    pb::Cluster cluster;
    const std::string_view bytes = reader.bytes();
    if (cluster.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
      Keep(std::move(cluster), found);
    }
  }
}

void TakeEntry(const wal::Entry& entry, std::optional<pb::Cluster>& found) {
  pb::InternalRaftRequest request;
  if (entry.type != wal::EntryType::kNormal || !request.ParseFromString(entry.data)) return;
  for (const pb::StoreAction& action : request.action()) {
    if (action.has_cluster()) Keep(action.cluster(), found);
  }
}

// As the last entry that is known to be committed leaves it. A crash may lose how far the log is
// committed, so later entries count while none before has a cluster.
Result<pb::Cluster> ClusterIn(const wal::Storage& storage) {
  std::optional<pb::Cluster> found;
  if (storage.snapshot) {
    SWARM_ASSIGN_OR_RETURN(const consensus::SnapshotParts parts,
                           consensus::SplitSnapshot(storage.snapshot->data));
    TakeSnapshot(parts.store, found);
  }
  for (const wal::Entry& entry : storage.contents.entries) {
    if (found && entry.index > storage.contents.hard_state.commit) break;
    TakeEntry(entry, found);
  }
  if (found) return std::move(*found);
  return Status(Code::kNotFound, "the log does not hold the cluster's root certificate yet");
}

Result<wal::Storage> OpenLog(Runtime& runtime, const std::string& state_dir, const LogKeys& keys) {
  wal::StorageOptions options = LogOptions(state_dir);
  options.key = keys.current;
  options.pending_key = keys.pending;
  auto storage = wal::OpenStorage(runtime, options);
  if (storage.ok()) {
    storage->log->Close();
    return storage;
  }
  const bool foreign = keys.current.empty() || storage.status().code() == Code::kUnauthenticated;
  if (!foreign) return storage.status();
  return NoKey(pki::NodeFiles(runtime.files(), state_dir).KeyPath() + " does not open the log",
               state_dir);
}

}  // namespace

bool HasLog(Runtime& runtime, std::string_view state_dir) {
  return wal::StorageExists(runtime.files(), LogOptions(state_dir));
}

Status RecoverCertificate(Runtime& runtime, std::string_view state_dir, const std::string& kek,
                          const Logger& logger) {
  const std::string folder(state_dir);
  pki::NodeFiles files(runtime.files(), folder);
  const auto key_pem = ReadFile(runtime.files(), files.KeyPath());
  if (key_pem.status().code() == Code::kNotFound) {
    return NoKey(files.KeyPath() + " is missing; it is what opens the log", folder);
  }
  SWARM_RETURN_IF_ERROR(key_pem.status());
  SWARM_ASSIGN_OR_RETURN(const pki::KeyFile file, pki::KeyFile::Parse(*key_pem, kek));
  SWARM_ASSIGN_OR_RETURN(const LogKeys keys, ReadLogKeys(file, kek));
  SWARM_ASSIGN_OR_RETURN(const wal::Storage storage, OpenLog(runtime, folder, keys));
  consensus::ReportRepairs(storage, logger);
  pb::RaftMember self;
  if (!self.ParseFromString(storage.contents.metadata) || self.node_id().empty()) {
    return {Code::kDataLoss, "the log in " + folder + "/raft names no node"};
  }
  SWARM_ASSIGN_OR_RETURN(const pb::Cluster cluster, ClusterIn(storage));
  SWARM_ASSIGN_OR_RETURN(const std::string certificate,
                         SignManager(cluster, self.node_id(), file.key, runtime.clock().Now()));
  SWARM_RETURN_IF_ERROR(files.WriteRoot(cluster.root_ca().ca_cert()));
  return files.WritePair({certificate, *key_pem});
}

}  // namespace swarm::ca
