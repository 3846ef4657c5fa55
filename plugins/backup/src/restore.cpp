#include "restore.h"

#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "audit/recorder.h"
#include "base/cluster_name.h"
#include "consensus/set_aside.h"
#include "restored_store.h"
#include "swarm/files.h"
#include "swarm/ids.h"
#include "swarm/saved_log.h"
#include "swarmd/v1/audit.pb.h"

namespace swarm::backup {
namespace {

// Returns the entries of the state folder that a restore replaces. The node's tasks stay.
std::vector<std::string> ReplacedEntries() { return {"certificates", "raft"}; }

// This marker holds the name of the backup file that an earlier start has restored. The option
// --restore tends to stay in unit files, and a second restore would drop later changes and the
// other managers. The backup's content is not compared, since a nightly backup replaces it.
std::string MarkerPath(const std::string& state_dir) { return state_dir + "/restored-backup"; }

// This file holds the ID that a restore has given to a new machine. It lets the machine keep that
// ID when it later restores a backup that does not contain the ID.
std::string NewNodePath(const std::string& state_dir) { return state_dir + "/restored-node"; }

Status Unsupported(std::string_view section) {
  return {Code::kUnimplemented,
          "the plugin under plugins." + std::string(section) +
              " cannot restore a backup; configure the built-in plugin there"};
}

swarmd::v1::AuditRecord AuditRecordOf(const swarmd::v1::BackupHeader& header,
                                      const std::string& file) {
  swarmd::v1::AuditRecord record;
  record.set_user("automation:backup");
  record.set_method("RestoreBackup");
  record.set_kind("cluster");
  record.set_id(header.cluster_id());
  record.set_outcome("ok");
  record.set_message("the cluster and its grants are as they were at " +
                     google::protobuf::util::TimeUtil::ToString(header.time()) + ", from " + file);
  return record;
}

}  // namespace

Status BackupRestorer::Restore(const RestoreRequest& request) noexcept {
  const std::string& state_dir = request.identity.state_dir;
  const std::string marker = MarkerPath(state_dir);
  const Result<std::string> restored = ReadFile(files_, marker);
  const bool member =
      files_.Exists(state_dir + "/certificates") || files_.Exists(state_dir + "/raft");
  // A start without --restore removes the marker. The marker stays if the node has left the
  // cluster, because a later start may have --restore again.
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
  SWARM_ASSIGN_OR_RETURN(Contents contents,
                         ReadBackup(files_, request.file, request.key_file, "--restore-key-file"));
  for (const char* folder : {"/raft", "/worker"})
    SWARM_RETURN_IF_ERROR(CheckNotInUse(state_dir + folder));

  const swarmd::v1::BackupHeader header = contents.header;
  SWARM_ASSIGN_OR_RETURN(const std::string former,
                         consensus::SetAside(context_.runtime(), state_dir, ReplacedEntries()));
  Status written = WriteManager(request.identity, std::move(contents), former);
  if (written.ok()) written = WriteFileAtomically(files_, marker, request.file, 0600);
  if (!written.ok()) {
    const Status undone = UndoRestore(state_dir, former);
    if (undone.ok()) return written;
    return {written.code(), written.message() + "\nthe node's former data is in " + former +
                                ", and could not be moved back: " + undone.message()};
  }
  if (auto* recorder = context_.Find<audit::Recorder>()) {
    recorder->Record(AuditRecordOf(header, request.file));
  }
  context_.logger().Warn("restored a backup; this node is the cluster's only manager now",
                         {{"cluster.id", header.cluster_id()},
                          {"made", google::protobuf::util::TimeUtil::ToString(header.time())},
                          {"objects", std::to_string(header.objects())},
                          {"former_data", former.empty() ? "none" : former}});
  return {};
}

void BackupRestorer::Stop(Function<void()> done) noexcept {
  stopping_ = true;
  if (fetching_) fetching_->Stop();
  done();
}

void BackupRestorer::Fetch(const api::RecoverySource& source,
                           Function<void(Result<WriteState>)> done) noexcept {
  if (!fetching_) fetching_ = context_.runtime().NewLoop("recovery", LoopKind::kBlocking);
  const Restic restic{
      source.repository(), context_.node().state_dir + kCacheFolder,
      [this] { return stopping_ ? Status(Code::kCancelled, "the node is stopping") : Status(); }};
  fetching_->Post([this, restic, source, done = std::move(done)]() mutable {
    auto fetched = FetchState({restic, context_.runtime().clock()}, source);
    if (!fetched.ok()) return done(Status(Code::kFailedPrecondition, fetched.status().message()));
    done(WriteState([this, state = *std::move(fetched)](const IdentityRequest& request) mutable {
      const api::AuditRecord record =
          AuditRecordOf(state.contents.header, WithoutPassword(state.access.address()));
      SWARM_RETURN_IF_ERROR(WriteManager(request, std::move(state.contents), "", &state));
      if (auto* recorder = context_.Find<audit::Recorder>()) recorder->Record(record);
      return Status::Ok();
    }));
  });
}

// A running node holds locks on the files of its Raft log and of its tasks.
Status BackupRestorer::CheckNotInUse(const std::string& folder) {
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

// Returns the node IDs that this machine may have after the restore. A machine without a
// certificate takes the first ID: that of `namesake`, the backup's manager with this machine's
// hostname, or a new ID if `namesake` is null.
std::vector<std::string> BackupRestorer::CandidateNodeIds(const pb::StoreSnapshot& objects,
                                                          const pb::Node* namesake,
                                                          const std::string& state_dir) {
  std::vector<std::string> ids = {namesake ? namesake->id()
                                           : NewId(*context_.runtime().NewRandom())};
  for (const pb::Node& node : objects.nodes()) {
    if (IsManager(node)) ids.push_back(node.id());
  }
  const Result<std::string> earlier = ReadFile(files_, NewNodePath(state_dir));
  if (earlier.ok() && std::ranges::count(objects.nodes(), *earlier, &pb::Node::id) == 0)
    ids.push_back(*earlier);
  return ids;
}

// Drops the node labels of a machine that has a manager's ID, but not that manager's volumes.
void BackupRestorer::DropLabels(pb::Node* node) {
  const auto& labels = node->spec().annotations().labels();
  if (labels.empty()) return;
  std::string command = "swarmctl node update " + node->id();
  for (const auto& [key, value] : std::map<std::string, std::string>(labels.begin(), labels.end()))
    command.append(" --label-add ").append(key).append("=").append(value);
  context_.logger().Warn(
      "the state folder was empty, so this node does not get its former labels; add the labels "
      "that still apply",
      {{"command", command}});
  node->mutable_spec()->mutable_annotations()->clear_labels();
}

Status BackupRestorer::WriteManager(const IdentityRequest& request, Contents contents,
                                    const std::string& former, const FetchedState* fetched) {
  auto* log = context_.Find<SavedLog>();
  auto* identities = context_.Find<IdentityProvider>();
  auto* restorer = dynamic_cast<IdentityRestorer*>(identities);
  if (log == nullptr) return Unsupported("consensus");
  if (restorer == nullptr) return Unsupported("ca");

  SWARM_ASSIGN_OR_RETURN(pb::StoreSnapshot objects, TakeEditable(&contents.store));
  const auto cluster = std::ranges::find_if(objects.clusters(), [](const pb::Cluster& one) {
    return one.spec().annotations().name() == base::kClusterName;
  });
  if (cluster == objects.clusters().end()) return {Code::kDataLoss, "the backup holds no cluster"};
  pb::Node* namesake = FindManagerNamed(&objects, context_.node().hostname);
  const bool empty_disk = fetched != nullptr || !files_.Exists(request.state_dir + "/worker");
  // A machine with an empty disk does not take the ID of the manager with its
  // hostname: that manager's labels and volumes belong to the lost disk, which may come back.
  const std::vector<std::string> managers =
      CandidateNodeIds(objects, empty_disk ? nullptr : namesake, request.state_dir);
  SWARM_RETURN_IF_ERROR(restorer->RestoreIdentity(request, *cluster, managers, former));
  SWARM_ASSIGN_OR_RETURN(const NodeIdentity identity, identities->LoadOrCreate(request));
  SWARM_ASSIGN_OR_RETURN(const LogKeys keys, identities->LoadLogKeys(request));

  const WallTime now = context_.runtime().clock().Now();
  pb::Node* own = FindNode(&objects, identity.node_id);
  if (own == nullptr) {
    AddManager(identity.node_id, namesake, contents.header, now, &objects);
    SWARM_RETURN_IF_ERROR(
        WriteFileAtomically(files_, NewNodePath(request.state_dir), identity.node_id, 0600));
    context_.logger().Warn(
        "this machine is not one of the backup's managers, so it is a new node, without their "
        "labels and volumes; remove the lost managers with `swarmctl node remove --force`",
        {{"node.id", identity.node_id}});
  } else if (empty_disk) {
    context_.logger().Warn(
        "this machine has taken the ID of one of the backup's managers. Never start that manager "
        "from its old disk again: both machines could become the leader under the same ID",
        {{"node.id", identity.node_id}});
    DropLabels(own);
  }
  RecordRestore(contents.header, now, &objects);
  if (fetched != nullptr)
    RecordRecovery(*fetched, identity.node_id, contents.header, now, &objects);
  objects.AppendToString(&contents.store);

  NodeInfo node = context_.node();
  node.node_id = identity.node_id;
  node.cluster_id = identity.cluster_id;
  node.root_certificate_pem = identity.credentials->roots_pem;
  node.log_key = keys.current;
  const pb::Node* same_host = own ? own : namesake;
  std::vector<RaftId> members;
  members.reserve(static_cast<std::size_t>(contents.header.members_size()));
  for (const auto& member : contents.header.members()) {
    members.emplace_back(member.raft_id());
    if (fetched == nullptr && same_host && member.node_id() == same_host->id())
      node.advertise_address = member.address();
  }
  const StoreImage image{Index(contents.header.index()), std::move(contents.store)};
  return log->Create(node, image, members);
}

Status BackupRestorer::UndoRestore(const std::string& state_dir, const std::string& former) {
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
