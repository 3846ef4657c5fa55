#include "recovery.h"

#include <optional>
#include <utility>

#include "base/cluster_name.h"
#include "cluster_root.h"
#include "founding.h"
#include "log_keys.h"
#include "pki/key_file.h"
#include "pki/node_files.h"
#include "swarm/files.h"
#include "swarmkit/v1/raft.pb.h"
#include "swarmkit/v1/snapshot.pb.h"
#include "wal/wire.h"

namespace swarm::ca {

namespace {

// Returns the error for a missing key file, without which the log cannot be opened.
Status MissingKeyError(const std::string& problem, const std::string& state_dir) {
  return {Code::kFailedPrecondition,
          problem + " in " + state_dir + "/raft\nhint: put " + state_dir +
              "/certificates back from a backup of the folder, or start a cluster's last manager "
              "with --restore FILE. Without a backup, remove both " +
              state_dir + "/certificates and " + state_dir +
              "/raft: with a join address and token the node then joins that cluster as a new "
              "node; without them it creates a new cluster"};
}

void KeepIfDefaultCluster(pb::Cluster cluster, std::optional<pb::Cluster>& found) {
  if (cluster.spec().annotations().name() == base::kClusterName) found = std::move(cluster);
}

// The store's other objects, which may be many, are skipped unread.
void FindClusterInSnapshot(std::string_view store, std::optional<pb::Cluster>& found) {
  wal::FieldReader reader(store);
  while (reader.Next()) {
    if (!reader.IsBytes(pb::StoreSnapshot::kClustersFieldNumber)) continue;
    pb::Cluster cluster;
    const std::string_view bytes = reader.bytes();
    if (cluster.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()))) {
      KeepIfDefaultCluster(std::move(cluster), found);
    }
  }
}

void FindClusterInEntry(const CommittedEntry& entry, std::optional<pb::Cluster>& found) {
  pb::InternalRaftRequest request;
  if (!request.ParseFromString(entry.data)) return;
  for (const pb::StoreAction& action : request.action()) {
    if (action.has_cluster()) KeepIfDefaultCluster(action.cluster(), found);
  }
}

// Returns the cluster object as of the last entry that is known to be committed. A crash may lose
// the commit index, so later entries count too until a cluster object has been found.
Result<pb::Cluster> ClusterIn(const SavedContent& content) {
  std::optional<pb::Cluster> found;
  FindClusterInSnapshot(content.image.data, found);
  for (const CommittedEntry& entry : content.entries) {
    if (found && entry.index > content.commit) break;
    FindClusterInEntry(entry, found);
  }
  if (found) return std::move(*found);
  return Status(Code::kNotFound, "the log does not hold the cluster's root certificate yet");
}

Result<SavedContent> ReadSavedLog(Runtime& runtime, SavedLog& log, const std::string& state_dir,
                                  const LogKeys& keys) {
  NodeInfo node;
  node.state_dir = state_dir;
  node.log_key = keys.current;
  node.log_key_pending = keys.pending;
  if (!keys.current.empty()) {
    auto content = log.Read(node);
    if (content.status().code() != Code::kUnauthenticated) return content;
  }
  return MissingKeyError(
      pki::NodeFiles(runtime.files(), state_dir).KeyPath() + " does not decrypt the log",
      state_dir);
}

}  // namespace

bool HasLog(Runtime& runtime, std::string_view state_dir) {
  const auto names = runtime.files().List(std::string(state_dir) + "/raft");
  return names.ok() && !names->empty();
}

Status RecoverCertificate(Runtime& runtime, SavedLog& log, std::string_view state_dir,
                          const std::string& kek) {
  const std::string folder(state_dir);
  pki::NodeFiles files(runtime.files(), folder);
  const auto key_pem = ReadFile(runtime.files(), files.KeyPath());
  if (key_pem.status().code() == Code::kNotFound) {
    return MissingKeyError(files.KeyPath() + " is missing; it is needed to decrypt the log",
                           folder);
  }
  SWARM_RETURN_IF_ERROR(key_pem.status());
  SWARM_ASSIGN_OR_RETURN(const pki::KeyFile file, pki::KeyFile::Parse(*key_pem, kek));
  SWARM_ASSIGN_OR_RETURN(const LogKeys keys, ReadLogKeys(file, kek));
  SWARM_ASSIGN_OR_RETURN(const SavedContent content, ReadSavedLog(runtime, log, folder, keys));
  SWARM_ASSIGN_OR_RETURN(const pb::Cluster cluster, ClusterIn(content));
  SWARM_ASSIGN_OR_RETURN(const std::string certificate,
                         SignManager(cluster, content.node_id, file.key, runtime.clock().Now()));
  SWARM_RETURN_IF_ERROR(files.WriteRoot(cluster.root_ca().ca_cert()));
  return files.WritePair({certificate, *key_pem});
}

}  // namespace swarm::ca
