// Finds out whether a task listens on the ports of its domains. It reads the kernel's tables, so
// the application sees no connection, and the message can say where the task listens instead.
// Threading: one user at a time.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>

#include "swarm/files.h"
#include "swarm/runtime.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::agent {

namespace pb = ::docker::swarmkit::v1;

class PortCheck {
 public:
  // Returns null if the task has nothing to check.
  static std::unique_ptr<PortCheck> For(const pb::Task& task, FileSystem& files);
  // `is_started` is true if the task has a health check. RUNNING then means that it has finished
  // starting, so a closed port counts as an error sooner.
  PortCheck(FileSystem& files, std::set<std::uint16_t> ports, bool is_started);

  // Checks the ports, and sets or clears the "closed port" message and error
  // (reasons/readiness.h) in the status of the running task. Returns the time until the next
  // check.
  Duration Look(SteadyTime now, pb::TaskStatus* status);

 private:
  FileSystem& files_;
  const std::set<std::uint16_t> ports_;
  bool has_finished_starting_;
  std::optional<SteadyTime> closed_since_;
};

}  // namespace swarm::agent
