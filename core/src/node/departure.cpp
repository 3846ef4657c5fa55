#include "node/departure.h"

#include <utility>

#include "node/node_addresses.h"

namespace swarm::node {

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

Status Departure::Leave(const std::string& join_address) {
  // First, so that a crash leaves no half of a member that comes back.
  SWARM_RETURN_IF_ERROR(WriteFileAtomically(files_, path_, join_address, 0600));
  // The nodes that this one hosts are in "engines", with their keys.
  for (const char* part :
       {"/certificates", "/raft", "/worker", "/engines", "/replaced", "/state.json"}) {
    SWARM_RETURN_IF_ERROR(files_.RemoveAll(state_dir_ + part));
  }
  for (const char* file : kAddressFiles) SWARM_RETURN_IF_ERROR(files_.RemoveAll(state_dir_ + file));
  return files_.SyncDirectory(state_dir_);
}

Status Departure::Forget() {
  SWARM_RETURN_IF_ERROR(files_.RemoveAll(path_));
  return files_.SyncDirectory(state_dir_);
}

}  // namespace swarm::node
