// Probes folders, and answers in time although a share hangs. Threading: [loop].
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
  // A process hangs at each of these, so no further one is started for them.
  std::set<std::string> hanging_;
};

}  // namespace swarm::volumes
