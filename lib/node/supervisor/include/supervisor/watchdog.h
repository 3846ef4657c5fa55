// Detects supervisors that hang. A supervisor that was stopped by a signal is continued. Any other
// hung supervisor is killed with its task, since only a process's parent gets its exit status. The
// managers then replace the task.
// Threading: [loop], on the executor's loop.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/hang_detector.h"
#include "conditions/condition.h"
#include "supervisor/task_folder.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::supervisor {

// A supervisor ("helper") is watched for as long as the caller holds this object.
struct WatchedHelper {
  std::string task_id;
  base::HangDetector detector;
  pid_t launcher = 0;      // while the task starts, the executor's child process
  ProcessRecord record{};  // set once the task has started
  int stop_signal = 0;
  Duration grace{};   // the remaining grace period, once the helper has hung
  bool hung = false;  // the helper has hung, and its task is being stopped
  base::HangDetector::Verdict last = base::HangDetector::Verdict::kWorking;
};

class Watchdog {
 public:
  // If `timeout` is zero, the watchdog does nothing. `registry` may be null.
  Watchdog(Loop& loop, Logger logger, Duration timeout, conditions::Registry* registry);

  std::shared_ptr<const WatchedHelper> WatchStart(std::string task_id, pid_t launcher);
  std::shared_ptr<const WatchedHelper> WatchSupervisor(std::string task_id, ProcessRecord record,
                                                       int stop_signal, Duration grace);
  // [main] Call it after the loop has stopped.
  void Stop();

 private:
  using Verdict = base::HangDetector::Verdict;

  std::shared_ptr<const WatchedHelper> Add(WatchedHelper helper);
  void Arm();
  void CheckAll();
  static Verdict CheckStart(WatchedHelper& helper);
  Verdict CheckSupervisor(WatchedHelper& helper) const;

  Loop& loop_;
  const Logger logger_;
  const Duration interval_;
  std::optional<conditions::Condition> condition_;  // empty after Stop
  std::vector<std::weak_ptr<WatchedHelper>> helpers_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::supervisor
