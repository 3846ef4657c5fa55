// The state that all tasks of one executor share: a loop thread for file work, a thread that waits
// for processes to exit, a thread for the tasks' streams, and the launches under way. A running
// task costs a descriptor and no thread. The "helper program" is the supervisor's executable.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "supervisor/launch.h"
#include "supervisor/setup.h"
#include "supervisor/task_folder.h"
#include "supervisor/volume_folders.h"
#include "supervisor/watchdog.h"
#include "supervisor/watcher.h"
#include "swarm/executor.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "task_io/pump.h"

namespace swarm::supervisor {

class ProcessController;

// Returns the suffix that distinguishes this executor's names on the machine from other executors'.
std::string SuffixOf(const std::string& state_dir);

// Threading: [loop] unless tagged.
class ProcessCore : public std::enable_shared_from_this<ProcessCore> {
 public:
  // This text is reported instead of the messages of a helper program that the watchdog has killed.
  static constexpr const char* kHungStart = "it hung during the start, and was killed";

  // Creates the controller that stops and removes an orphan, a task that the agent does not know.
  using MakeOrphan = Function<std::unique_ptr<ProcessController>(const std::string& task_id)>;

  ProcessCore(Runtime& runtime, Logger logger, NodeRules rules, Duration orphans_after,
              Duration helper_timeout, conditions::Registry* node_conditions);
  ~ProcessCore();

  // [main] Registers another folder that has an entry for each task. Removing a task deletes its
  // entry. Call it before Start.
  void AddTaskFolders(std::string parent) { task_parents_.push_back(std::move(parent)); }
  // [main] Call it before any other use. Returns NotFound if the helper program is missing.
  Status Start(const std::string& configured_helper, MakeOrphan make_orphan);
  // [main] Stops watching the tasks' processes, which keep running. Idempotent.
  void Stop();
  // [any]
  const std::shared_ptr<Loop>& loop() const { return loop_; }
  const Logger& logger() const { return logger_; }
  FileSystem& files() { return files_; }
  Watcher& watcher() { return watcher_; }
  Watchdog& watchdog() { return watchdog_; }
  task_io::Pump& pump() { return pump_; }
  VolumeFolders& volume_folders() { return volume_folders_; }
  // The rules and the path of the helper program are constant after Start.
  const NodeRules& rules() const { return rules_; }
  const std::string& helper() const { return helper_; }
  std::string FolderOf(const std::string& task_id) const {
    return rules_.state_dir + "/tasks/" + task_id;
  }
  // [any] Records that the task has a controller, so that it is no orphan until Unclaim.
  void Claim(const std::string& task_id);
  void Unclaim(const std::string& task_id);
  // [any] Records that the task will get no controller. If it runs, it is stopped and removed.
  void Dismiss(const std::string& task_id);

  // Starts the task's process through the helper program, which takes a moment.
  Status Launch(const std::string& task_id, const std::string& plan, const base::Fd& client);
  bool launching(const std::string& task_id) const { return launching_.contains(task_id); }
  // Calls `launched` with the helper program's messages when the task's launch has finished.
  void OnceLaunched(const std::string& task_id,
                    Function<void(const std::string& messages)> launched);
  // Kills the processes that are left in the task's cgroups, and removes the cgroups.
  void EndGroups(const std::string& task_id);

 private:
  struct Launching {
    LaunchedHelper helper;
    std::unique_ptr<Watch> watch;
    std::vector<Function<void(const std::string& messages)>> launched;
    std::shared_ptr<const WatchedHelper> watched;
  };

  void OnHelperEnded(const std::string& task_id);
  void KillGroupsWithoutFolder();
  void RemoveDesertedGroups();
  std::set<std::string> FindUnclaimed();
  void SweepOrphans();
  void SweepOrphan(const std::string& task_id);

  Logger logger_;
  FileSystem& files_;
  NodeRules rules_;
  const Duration orphans_after_;
  std::string helper_;
  MakeOrphan make_orphan_;
  Watcher watcher_;
  task_io::Pump pump_;
  std::map<std::string, Launching> launching_;  // by task id
  // The controllers of orphaned tasks that are being removed, by task ID.
  std::map<std::string, std::unique_ptr<ProcessController>> orphans_;
  std::vector<std::string> task_parents_{rules_.state_dir + "/tasks"};
  std::unique_ptr<Timer> sweep_;
  std::unique_ptr<Timer> deserted_groups_;
  std::mutex mutex_;
  std::multiset<std::string> claimed_;  // guarded by mutex_
  std::set<std::string> released_;  // guarded by mutex_; the tasks released since the last sweep
  bool stopped_ = false;            // [main]
  const std::shared_ptr<Loop> loop_;
  VolumeFolders volume_folders_;
  Watchdog watchdog_;
};

}  // namespace swarm::supervisor
