#include "consensus/saved_wal.h"

#include <array>

#include "consensus/membership.h"
#include "consensus/opening.h"
#include "consensus/options.h"
#include "swarm/files.h"

namespace swarm::consensus {

Result<std::unique_ptr<SavedWal>> SavedWal::Create(InstanceContext& context) {
  return std::make_unique<SavedWal>(context.runtime(), context.logger(),
                                    ReadOptions(context.settings(), {}).storage);
}

wal::StorageOptions SavedWal::StorageOf(const NodeInfo& node) const {
  wal::StorageOptions options = storage_;
  options.directory = node.state_dir + "/raft";
  options.key = node.log_key;
  options.pending_key = node.log_key_pending;
  return options;
}

Result<SavedContent> SavedWal::Read(const NodeInfo& node) noexcept {
  const wal::StorageOptions options = StorageOf(node);
  SWARM_ASSIGN_OR_RETURN(wal::Storage storage, wal::OpenStorage(runtime_, options));
  storage.log->Close();
  ReportRepairs(storage, logger_);
  docker::swarmkit::v1::RaftMember self;
  if (!self.ParseFromString(storage.contents.metadata) || self.node_id().empty())
    return Status(Code::kDataLoss, "the log in " + options.directory + " names no node");
  SavedContent content{self.node_id(), {}, {}, storage.contents.hard_state.commit};
  if (storage.snapshot) {
    SWARM_ASSIGN_OR_RETURN(const SnapshotParts parts, SplitSnapshot(storage.snapshot->data));
    content.image = {storage.snapshot->mark.index, std::string(parts.store)};
  }
  for (wal::Entry& entry : storage.contents.entries) {
    if (entry.type == wal::EntryType::kNormal)
      content.entries.push_back({entry.index, {}, {}, std::move(entry.data)});
  }
  return content;
}

// The log is written under a temporary name, so that a crash leaves either all of it or nothing.
Status SavedWal::Create(const NodeInfo& node, const StoreImage& image,
                        const std::vector<RaftId>&) noexcept {
  FileSystem& files = runtime_.files();
  wal::StorageOptions options = StorageOf(node);
  const std::string folder = options.directory;
  options.directory += ".new";
  SWARM_RETURN_IF_ERROR(files.RemoveAll(options.directory));
  if (Status written = Write(options, node, image); !written.ok()) {
    static_cast<void>(files.RemoveAll(options.directory));
    return written;
  }
  SWARM_RETURN_IF_ERROR(files.Rename(options.directory, folder));
  return files.SyncDirectory(node.state_dir);
}

Status SavedWal::Write(const wal::StorageOptions& options, const NodeInfo& node,
                       const StoreImage& image) {
  docker::swarmkit::v1::RaftMember self;
  self.set_raft_id(NewMemberId(*runtime_.NewRandom()));
  self.set_node_id(node.node_id);
  // Use a placeholder if the address is unknown. The member corrects its address in the log when it
  // starts, but only if that address is not empty.
  self.set_addr(node.advertise_address.empty() ? "0.0.0.0:0" : node.advertise_address);
  self.mutable_status();
  Membership membership;
  membership.members[self.raft_id()] = self;
  // The log's ID is stored as a special entry among the removed members (see membership.h). The
  // former members are not listed as removed, because they would then discard their logs.
  membership.removed.insert(membership.NextLogId(runtime_.clock().Now()));

  SWARM_RETURN_IF_ERROR(wal::CreateStorage(runtime_.files(), options, self.SerializeAsString()));
  SWARM_ASSIGN_OR_RETURN(const wal::Storage storage, wal::OpenStorage(runtime_, options));
  wal::SnapshotMark mark;
  mark.term = Term(1);
  mark.index = image.index;
  const std::array voters{RaftId(self.raft_id())};
  const std::string head = SnapshotHead(membership, image.data.size());
  Status status = storage.log->MarkSnapshot(mark, voters);
  if (status.ok())
    status = storage.snapshots->Save({mark, voters, head, image.data}, [] { return false; });
  if (status.ok()) status = storage.log->Append({mark.term, RaftId(0), mark.index}, {}, true);
  storage.log->Close();
  return status;
}

}  // namespace swarm::consensus
