// Pauses tasks with the kernel's freezer, which they cannot notice or refuse.
#pragma once

#include <string>
#include <vector>

#include "base/fd.h"
#include "volumes/pause_record.h"

namespace swarm::volumes::program {

// The control groups whose names contain one of the texts, sorted.
std::vector<std::string> FindControlGroups(const std::vector<std::string>& name_parts);

// The pause ends with this object. A second process ends it at the deadline, or if this one dies.
class Pause {
 public:
  explicit Pause(const std::vector<std::string>& groups);
  Pause(const Pause&) = delete;
  Pause& operator=(const Pause&) = delete;
  ~Pause();

  // Returns an errno, or 0 once no process runs any more. EBUSY: another snapshot pauses one of
  // them.
  int Begin(PauseTime deadline);

 private:
  std::vector<std::string> groups_;
  std::vector<base::Fd> locks_;
  base::Fd to_watchdog_;
  bool busy_ = false;
};

// Ends the pauses of which both processes were killed.
void EndAbandonedPauses();

}  // namespace swarm::volumes::program
