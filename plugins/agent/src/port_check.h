// Finds out whether a task listens on its ports. It reads the kernel's tables, so the application
// sees no connection, and the message can say where the task listens instead.
// Threading: [loop].
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "conditions/task_status.h"
#include "swarm/files.h"
#include "swarm/runtime.h"
#include "task_step.h"

namespace swarm::agent {

class PortCheck final : public TaskStep {
 public:
  struct Wanted {
    conditions::Ports of_domains = {};
    // The task serves only once it listens on these, because its predecessor did.
    conditions::Ports awaited = {};
    // The status names those that are closed, so that a successor does not wait for them.
    conditions::Ports published = {};
    // The task has a health check. RUNNING then means that it has finished starting, so a closed
    // port counts as an error sooner.
    bool is_started = false;
    bool may_start_slowly = false;  // option::kMayStartUnhealthy
  };

  // Returns null if the task has nothing to check.
  static std::unique_ptr<PortCheck> For(const pb::Task& task, FileSystem& files);
  PortCheck(FileSystem& files, Wanted wanted) : files_(files), wanted_(std::move(wanted)) {}

  void OnBegin(TaskRunner& task) override { LookAfter(task, Duration::zero()); }
  // The first report of a running task must not pass for one with open ports.
  void Amend(TaskRunner& task, const StepResult& result, pb::TaskStatus* status) override;

  // Checks the ports, and sets or clears the "closed port" message and error
  // (conditions/task_status.h) in the status of the running task. Returns the time until the next
  // check.
  Duration Look(SteadyTime now, pb::TaskStatus* status);

 private:
  void LookAfter(TaskRunner& task, Duration delay);
  // Returns the ports that keep the task from serving, and forgets those that no longer matter.
  conditions::Ports Missing(const conditions::Ports& open, SteadyTime now);

  FileSystem& files_;
  Wanted wanted_;
  bool has_read_table_ = false;
  std::optional<SteadyTime> first_look_;
  std::optional<SteadyTime> partly_open_since_;
  std::optional<SteadyTime> closed_since_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::agent
