// Makes --force-new-cluster and node.force_new_cluster act only once. They are meant for one start,
// but tend to stay in systemd unit files. Forcing a new cluster again would remove the managers
// that have joined since, so a file in the state folder records that it was done.
#pragma once

#include <string>

#include "swarm/export.h"
#include "swarm/files.h"
#include "swarm/log.h"

namespace swarm::node {

// Threading: [blocking].
class SWARM_EXPORT ForcedStart {
 public:
  // A start without the option clears the record, so that the option works again afterwards.
  ForcedStart(FileSystem& files, const std::string& state_dir, bool has_option,
              const Logger& logger);

  // Returns whether this start must force a new cluster.
  bool wanted() const { return wanted_; }
  // Records that the new cluster was forced. From now on, wanted() returns false.
  void Done();

 private:
  FileSystem& files_;
  const std::string path_;
  const Logger logger_;
  bool wanted_ = false;
};

}  // namespace swarm::node
