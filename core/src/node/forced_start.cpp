#include "node/forced_start.h"

namespace swarm::node {

ForcedStart::ForcedStart(FileSystem& files, const std::string& state_dir, bool has_option,
                         const Logger& logger)
    : files_(files), path_(state_dir + "/forced-new-cluster"), logger_(logger) {
  const bool done = files_.Exists(path_);
  wanted_ = has_option && !done;
  if (has_option && done) {
    logger_.Warn(
        "force-new-cluster was carried out by an earlier start and is ignored: remove it from the "
        "command line or the configuration. To force a new cluster again, remove this file and "
        "start again",
        {{"file", path_}});
  }
  if (has_option || !done) return;
  const Status removed = files_.Remove(path_);
  if (!removed.ok()) {
    logger_.Warn("a later force-new-cluster will be ignored: its marker file could not be removed",
                 {{"file", path_}, {"error", removed.message()}});
  }
}

void ForcedStart::Done() {
  if (!wanted_) return;
  wanted_ = false;
  const Status marked = WriteFileAtomically(files_, path_, "", 0600);
  if (marked.ok()) return;
  logger_.Error(
      "force-new-cluster was carried out, but this could not be recorded: remove it from the "
      "command line or the configuration, or the next start removes the managers that join "
      "meanwhile",
      {{"error", marked.message()}});
}

}  // namespace swarm::node
