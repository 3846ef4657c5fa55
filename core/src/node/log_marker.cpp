#include "node/log_marker.h"

#include <utility>

#include "base/replaced_logs.h"

namespace swarm::node {

LogMarker::LogMarker(FileSystem& files, const std::string& state_dir, std::string node_id)
    : files_(files),
      state_dir_(state_dir),
      node_id_(std::move(node_id)),
      path_(state_dir + "/certificates/has-raft-log"),
      log_folder_(state_dir + std::string(kLogFolder)),
      removed_folder_(log_folder_ + ".removed") {}

Status LogMarker::CheckLog() const {
  const auto names = files_.List(log_folder_);
  const bool missing = names.ok() ? names->empty() : names.status().code() == Code::kNotFound;
  if (!missing || !IsSet()) return {};
  return {Code::kDataLoss,
          "the log of this manager is missing: " + log_folder_ +
              " is gone or empty\nhint: if other managers work, run `swarmctl node demote " +
              node_id_ + "` and `swarmctl node remove --force " + node_id_ +
              "` on one of them. Then remove certificates, raft and state.json from " + state_dir_ +
              ", and let this node join again\nhint: if no other manager is left, start from a "
              "backup with --restore FILE, or put back a copy of " +
              state_dir_ +
              " and start once with --force-new-cluster. To begin an empty cluster "
              "instead, remove certificates, raft and state.json from it"};
}

// The marker must hold this node's ID. A node that has joined again may still have the marker of
// its earlier identity.
bool LogMarker::IsSet() const {
  const auto text = ReadFile(files_, path_);
  return text.ok() && *text == node_id_;
}

bool LogMarker::HasTraces() const {
  return files_.Exists(path_) || files_.Exists(log_folder_) || files_.Exists(removed_folder_);
}

Status LogMarker::Set() {
  if (IsSet() || !files_.Exists(log_folder_)) return {};
  return WriteFileAtomically(files_, path_, node_id_, 0600);
}

Result<std::string> LogMarker::RetainLog() {
  if (files_.Exists(path_)) {
    SWARM_RETURN_IF_ERROR(files_.Remove(path_));
    SWARM_RETURN_IF_ERROR(files_.SyncDirectory(state_dir_ + "/certificates"));
  }
  SWARM_RETURN_IF_ERROR(files_.RemoveAll(removed_folder_));
  if (!files_.Exists(log_folder_)) return std::string();
  return base::RetainLog(files_, state_dir_);
}

}  // namespace swarm::node
