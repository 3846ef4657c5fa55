#include "node/departure.h"

#include <utility>

#include "base/replaced_logs.h"
#include "node/given_name.h"
#include "node/node_addresses.h"

namespace swarm::node {
namespace {

// Removes the agent's state, except for the folder "volumes". A cluster volume is still mounted
// there if its plugin or its task did not answer, and its files do not belong to the node.
Status RemoveAgentState(FileSystem& files, const std::string& folder) {
  if (!files.Exists(folder + "/volumes")) return files.RemoveAll(folder);
  SWARM_ASSIGN_OR_RETURN(const auto names, files.List(folder));
  const std::string prefix = folder + "/";
  for (const std::string& name : names) {
    if (name != "volumes") SWARM_RETURN_IF_ERROR(files.RemoveAll(prefix + name));
  }
  return files.SyncDirectory(folder);
}

// The key files stay, because the retained Raft log cannot be read without them.
Status RemoveAllButKeys(FileSystem& files, const std::string& folder) {
  SWARM_ASSIGN_OR_RETURN(const auto names, files.List(folder));
  const std::string prefix = folder + "/";
  for (const std::string& name : names) {
    if (!name.ends_with(".key")) SWARM_RETURN_IF_ERROR(files.RemoveAll(prefix + name));
  }
  return files.SyncDirectory(folder);
}

bool IsDiskFull(const Status& status) { return status.code() == Code::kResourceExhausted; }

Status HintIfFull(const Status& status, const std::string& then) {
  if (!IsDiskFull(status)) return status;
  return {status.code(), status.message() + "\nhint: free up space on that disk, then " + then};
}

Status MarkAsLeft(FileSystem& files, const std::string& replaced) {
  if (replaced.empty()) return {};
  SWARM_ASSIGN_OR_RETURN(const auto names, files.List(replaced));
  const std::string prefix = replaced + "/";
  for (const std::string& name : names) {
    const std::string folder = prefix + name;
    if (files.Exists(folder + "/certificates") && !files.Exists(folder + base::kFormerClusterMark))
      SWARM_RETURN_IF_ERROR(
          WriteFileAtomically(files, folder + base::kFormerClusterMark, "", 0600));
  }
  return {};
}

}  // namespace

Departure::Departure(FileSystem& files, std::string state_dir)
    : files_(files), state_dir_(std::move(state_dir)), path_(state_dir_ + "/left") {}

Result<std::optional<std::string>> Departure::Read() const {
  if (!files_.Exists(path_)) return std::optional<std::string>();
  SWARM_ASSIGN_OR_RETURN(std::string address, ReadFile(files_, path_));
  return std::optional(std::move(address));
}

bool Departure::HasCluster() const {
  return files_.Exists(state_dir_ + "/certificates") || files_.Exists(state_dir_ + "/raft") ||
         files_.Exists(state_dir_ + "/state.json");
}

std::string Departure::KeptLogs() const {
  const std::string folder = state_dir_ + "/replaced";
  const auto names = files_.List(folder);
  return names.ok() && !names->empty() ? folder : "";
}

Status Departure::Record(const std::string& join_address) {
  const auto recorded = Read();
  if (recorded.ok() && *recorded == join_address) return files_.SyncDirectory(state_dir_);
  return WriteFileAtomically(files_, path_, join_address, 0600);
}

Status Departure::RemoveTasks() {
  // If an operator has deleted the cluster's data by hand, the tasks still run. Keep the tasks'
  // records in that case, because the next agent needs the records to stop the tasks.
  return HasCluster() ? RemoveAgentState(files_, state_dir_ + "/worker") : Status::Ok();
}

Status Departure::KeepLog() {
  if (files_.Exists(state_dir_ + "/raft"))
    SWARM_RETURN_IF_ERROR(base::RetainLog(files_, state_dir_).status());
  return MarkAsLeft(files_, KeptLogs());
}

Status Departure::Leave(const std::string& join_address) {
  // Record the departure first, so that a half-deleted member cannot rejoin after a crash. Only the
  // task records may be deleted earlier, because the node is still a valid member without them.
  Status status = Record(join_address);
  if (IsDiskFull(status) && RemoveTasks().ok()) status = Record(join_address);
  SWARM_RETURN_IF_ERROR(HintIfFull(status, "repeat the command"));
  SWARM_RETURN_IF_ERROR(RemoveTasks());
  // "engines" holds the guest nodes that this node hosts, with their keys.
  for (const char* part : {"/engines", "/state.json", kGivenNameFile})
    SWARM_RETURN_IF_ERROR(files_.RemoveAll(state_dir_ + part));
  for (const char* file : kAddressFiles) SWARM_RETURN_IF_ERROR(files_.RemoveAll(state_dir_ + file));
  const std::string certificates = state_dir_ + "/certificates";
  status = KeepLog();
  if (IsDiskFull(status) && RemoveAllButKeys(files_, certificates).ok()) status = KeepLog();
  SWARM_RETURN_IF_ERROR(HintIfFull(status, "restart swarmd to finish leaving the cluster"));
  SWARM_RETURN_IF_ERROR(files_.RemoveAll(certificates));
  return files_.SyncDirectory(state_dir_);
}

Status Departure::Forget() {
  SWARM_RETURN_IF_ERROR(files_.RemoveAll(path_));
  return files_.SyncDirectory(state_dir_);
}

}  // namespace swarm::node
