#include "restore.h"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/cluster_name.h"
#include "consensus/set_aside.h"
#include "swarm/files.h"
#include "swarm/saved_log.h"
#include "swarmkit/v1/snapshot.pb.h"
#include "wal/wire.h"

namespace swarm::backup {
namespace {

// What a restore replaces in the state folder. The node's tasks are not among it.
std::vector<std::string> ReplacedEntries() { return {"certificates", "raft"}; }

// Holds the name of the file that an earlier start has restored. The option tends to stay in unit
// files, and a second restore would drop changes and the other managers. The file's content does
// not count, since a nightly backup replaces it.
std::string MarkerPath(const std::string& state_dir) { return state_dir + "/restored-backup"; }

// The cluster and its nodes. Tasks, which may be many, are skipped unread.
Result<pb::StoreSnapshot> ClusterAndNodes(std::string_view store) {
  std::string kept;
  wal::FieldReader reader(store);
  while (reader.Next()) {
    if (reader.IsBytes(pb::StoreSnapshot::kClustersFieldNumber) ||
        reader.IsBytes(pb::StoreSnapshot::kNodesFieldNumber))
      wal::PutBytes(kept, static_cast<int>(reader.field()), reader.bytes());
  }
  pb::StoreSnapshot snapshot;
  if (reader.ok() && snapshot.ParseFromString(kept)) return snapshot;
  return Status(Code::kDataLoss, "the backup's objects cannot be read");
}

// A new machine takes the place of the first: the manager of its name, or the backup's author.
std::vector<std::string> ManagersOf(const pb::StoreSnapshot& snapshot, const std::string& hostname,
                                    const std::string& author) {
  std::vector<std::pair<int, std::string>> ranked;
  for (const pb::Node& node : snapshot.nodes()) {
    if (node.role() != pb::MANAGER || node.spec().desired_role() != pb::MANAGER) continue;
    const int other = node.id() == author ? 1 : 2;
    ranked.emplace_back(node.description().hostname() == hostname ? 0 : other, node.id());
  }
  std::ranges::sort(ranked);
  std::vector<std::string> ids;
  ids.reserve(ranked.size());
  for (auto& entry : ranked) ids.push_back(std::move(entry.second));
  return ids;
}

Status Unsupported(std::string_view section) {
  return {Code::kUnimplemented, "the plugin under plugins." + std::string(section) +
                                    " cannot restore a backup; name the built-in one there"};
}

}  // namespace

Status Restoring::Restore(const RestoreRequest& request) noexcept {
  const std::string& state_dir = request.identity.state_dir;
  const std::string marker = MarkerPath(state_dir);
  const Result<std::string> restored = ReadFile(files_, marker);
  const bool member =
      files_.Exists(state_dir + "/certificates") || files_.Exists(state_dir + "/raft");
  // A node that has left begins again without the option, which its next start may still have.
  if (request.file.empty()) return restored.ok() && member ? files_.Remove(marker) : Status::Ok();

  if (restored.ok() && *restored == request.file) {
    if (!member) {
      return {Code::kFailedPrecondition,
              "an earlier start has restored it, and this node has left that cluster since\nhint: "
              "remove --restore from the command line or the configuration. To restore it once "
              "more, remove " +
                  marker};
    }
    context_.logger().Warn(
        "the backup was restored by an earlier start, and is ignored: remove --restore from the "
        "command line or the configuration. To restore it once more, remove this file and start "
        "again",
        {{"file", marker}});
    return {};
  }
  SWARM_ASSIGN_OR_RETURN(Contents contents, ReadBackup(request));
  for (const char* folder : {"/raft", "/worker"})
    SWARM_RETURN_IF_ERROR(CheckNotInUse(state_dir + folder));

  const swarmd::v1::BackupHeader header = contents.header;
  SWARM_ASSIGN_OR_RETURN(const std::string former,
                         consensus::SetAside(context_.runtime(), state_dir, ReplacedEntries()));
  Status written = WriteManager(request.identity, std::move(contents), former);
  if (written.ok()) written = WriteFileAtomically(files_, marker, request.file, 0600);
  if (!written.ok()) {
    const Status undone = PutBack(state_dir, former);
    if (undone.ok()) return written;
    return {written.code(), written.message() + "\nthe node's former data is in " + former +
                                ", and could not be moved back: " + undone.message()};
  }
  context_.logger().Warn("restored a backup; this node is the cluster's only manager now",
                         {{"cluster.id", header.cluster_id()},
                          {"made", google::protobuf::util::TimeUtil::ToString(header.time())},
                          {"objects", std::to_string(header.objects())},
                          {"former_data", former.empty() ? "none" : former}});
  return {};
}

Result<Contents> Restoring::ReadBackup(const RestoreRequest& request) {
  SWARM_ASSIGN_OR_RETURN(const std::unique_ptr<File> file, files_.Open(request.file, {}));
  std::uint64_t offset = 0;
  const auto read = [&file, &offset](std::size_t size) {
    return file->Read(std::exchange(offset, offset + size), size);
  };
  const auto key = [this, &request]() -> Result<Key> {
    const std::string path =
        request.key_file.empty() ? DefaultKeyPath(request.file) : request.key_file;
    auto opened = files_.Open(path, {});
    if (!opened.ok()) {
      return Status(opened.status().code(),
                    "its key cannot be read: " + opened.status().message() +
                        "\nhint: name the file with the key with --restore-key-file");
    }
    SWARM_ASSIGN_OR_RETURN(const std::string content, (*opened)->Read(0, kMaxKeyFileBytes));
    return ParseKey(content, path);
  };
  return Decode(read, key);
}

// A node that runs holds locks on files of its log and of its tasks.
Status Restoring::CheckNotInUse(const std::string& folder) {
  const auto names = files_.List(folder);
  if (!names.ok()) {
    const auto opened = files_.Open(folder, {.mode = OpenMode::kWrite, .lock = true});
    if (opened.status().code() != Code::kFailedPrecondition) return {};
    return {Code::kFailedPrecondition,
            "another swarmd uses " + folder + "; stop it before you restore a backup"};
  }
  const std::string prefix = folder + "/";
  for (const std::string& name : *names) SWARM_RETURN_IF_ERROR(CheckNotInUse(prefix + name));
  return {};
}

Status Restoring::WriteManager(const IdentityRequest& request, Contents contents,
                               const std::string& former) {
  auto* log = context_.Find<SavedLog>();
  auto* identities = context_.Find<IdentityProvider>();
  auto* restorer = dynamic_cast<IdentityRestorer*>(identities);
  if (log == nullptr) return Unsupported("consensus");
  if (restorer == nullptr) return Unsupported("ca");

  SWARM_ASSIGN_OR_RETURN(const pb::StoreSnapshot objects, ClusterAndNodes(contents.store));
  const auto cluster = std::ranges::find_if(objects.clusters(), [](const pb::Cluster& one) {
    return one.spec().annotations().name() == base::kClusterName;
  });
  const std::vector<std::string> managers =
      ManagersOf(objects, context_.node().hostname, contents.header.node_id());
  if (cluster == objects.clusters().end() || managers.empty())
    return {Code::kDataLoss, "the backup holds no cluster with a manager"};
  SWARM_RETURN_IF_ERROR(restorer->RestoreIdentity(request, *cluster, managers, former));
  SWARM_ASSIGN_OR_RETURN(const NodeIdentity identity, identities->LoadOrCreate(request));
  SWARM_ASSIGN_OR_RETURN(const LogKeys keys, identities->LoadLogKeys(request));

  NodeInfo node = context_.node();
  node.node_id = identity.node_id;
  node.cluster_id = identity.cluster_id;
  node.root_certificate_pem = identity.credentials->roots_pem;
  node.log_key = keys.current;
  std::vector<RaftId> members;
  members.reserve(static_cast<std::size_t>(contents.header.members_size()));
  for (const auto& member : contents.header.members()) {
    members.emplace_back(member.raft_id());
    if (member.node_id() == node.node_id) node.advertise_address = member.address();
  }
  const StoreImage image{Index(contents.header.index()), std::move(contents.store)};
  return log->Create(node, image, members);
}

Status Restoring::PutBack(const std::string& state_dir, const std::string& former) {
  for (const std::string& entry : ReplacedEntries()) {
    const std::string name = "/" + entry;
    SWARM_RETURN_IF_ERROR(files_.RemoveAll(state_dir + name));
    if (!former.empty() && files_.Exists(former + name))
      SWARM_RETURN_IF_ERROR(files_.Rename(former + name, state_dir + name));
  }
  SWARM_RETURN_IF_ERROR(files_.SyncDirectory(state_dir));
  return former.empty() ? Status::Ok() : files_.RemoveAll(former);
}

}  // namespace swarm::backup
