// Finds out whether a task listens on the ports of its domains. It reads the kernel's tables, so
// the application sees no connection, and the message can say where the task listens instead.
// Threading: [loop].
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>

#include "swarm/files.h"
#include "swarm/runtime.h"
#include "task_step.h"

namespace swarm::agent {

class PortCheck final : public TaskStep {
 public:
  // Returns null if the task has nothing to check.
  static std::unique_ptr<PortCheck> For(const pb::Task& task, FileSystem& files);
  // `is_started` is true if the task has a health check. RUNNING then means that it has finished
  // starting, so a closed port counts as an error sooner.
  PortCheck(FileSystem& files, std::set<std::uint16_t> ports, bool is_started);

  void OnBegin(TaskRunner& task) override { LookAfter(task, Duration::zero()); }
  // The first report of a running task must not pass for one with open ports.
  void Amend(TaskRunner& task, const StepResult& result, pb::TaskStatus* status) override;

  // Checks the ports, and sets or clears the "closed port" message and error
  // (conditions/task_status.h) in the status of the running task. Returns the time until the next
  // check.
  Duration Look(SteadyTime now, pb::TaskStatus* status);

 private:
  void LookAfter(TaskRunner& task, Duration delay);

  FileSystem& files_;
  const std::set<std::uint16_t> ports_;
  bool has_finished_starting_;
  std::optional<SteadyTime> closed_since_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::agent
