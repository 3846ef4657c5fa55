// Finds out what folders hold, with the operation `probe` of swarm-volume, and answers in time even
// if a network share hangs. Threading: [loop].
#pragma once

#include <set>
#include <string>
#include <vector>

#include "helper.h"
#include "volumes/store.h"

namespace swarm::volumes {

class Prober {
 public:
  Prober(Loop& loop, Helper& helper) : loop_(loop), helper_(helper) {}

  void Probe(const std::vector<std::string>& paths, Function<void(std::vector<FolderProbe>)> done);

 private:
  Loop& loop_;
  Helper& helper_;
  // The paths at which a probe process hangs. No further process is started for them.
  std::set<std::string> hanging_;
};

}  // namespace swarm::volumes
