#include "supervisor/process_core.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "companion/program.h"
#include "supervisor/groups.h"
#include "supervisor/process_controller.h"
#include "supervisor/system.h"
#include "swarm/bind.h"

namespace swarm::supervisor {
namespace {

// How long a cgroup must stay empty before it is removed. This is far longer than a task's process
// takes to enter its new cgroup.
constexpr Duration kEmptyGroupGrace = std::chrono::seconds(10);
// How long Stop waits for launches that are under way. A launch is quick, unless it fills a volume
// or waits for a file server.
constexpr std::int64_t kLaunchWaitNanos = 5'000'000'000;

// Kills the launch's foreground process if it has not exited by the deadline. That is harmless: the
// process only waits for the supervisor, which goes on without it.
void KillIfLate(std::int32_t child, std::int64_t deadline) {
  const std::int64_t left = std::max<std::int64_t>(deadline - SteadyNanos(), 0) / 1'000'000;
  const base::Fd process(static_cast<int>(syscall(SYS_pidfd_open, child, 0)));
  pollfd ended{process.get(), POLLIN, 0};
  if (poll(&ended, 1, static_cast<int>(left)) != 1) kill(child, SIGKILL);
}

}  // namespace

// Uses FNV-1a, which gives the same hash in every process.
std::string SuffixOf(const std::string& state_dir) {
  std::uint64_t hash = 14695981039346656037ULL;
  for (const unsigned char c : state_dir) hash = (hash ^ c) * 1099511628211ULL;
  char out[17];
  snprintf(out, sizeof out, "%016llx", static_cast<unsigned long long>(hash));
  return "." + std::string(out, 8);
}

ProcessCore::ProcessCore(Runtime& runtime, Logger logger, NodeRules rules, Duration orphans_after,
                         Duration helper_timeout, conditions::Registry* node_conditions)
    : logger_(std::move(logger)),
      files_(runtime.files()),
      rules_(std::move(rules)),
      orphans_after_(orphans_after),
      watcher_(runtime),
      pump_(runtime),
      loop_(runtime.NewLoop(rules_.containers ? "executor-oci" : "executor-process",
                            LoopKind::kBlocking)),
      volume_folders_(runtime, loop_, pump_, rules_),
      watchdog_(*loop_, logger_, helper_timeout, node_conditions) {}
ProcessCore::~ProcessCore() = default;

Status ProcessCore::Start(const std::string& configured_helper, MakeOrphan make_orphan) {
  make_orphan_ = std::move(make_orphan);
  const char* program = rules_.containers ? "swarm-container" : "swarm-task";
  SWARM_ASSIGN_OR_RETURN(helper_, companion::FindProgram(files_, program, configured_helper));
  // Tasks that run as plain processes of other users must be able to traverse the state folder. An
  // executor of containers makes the folder private: containers need no access, and they may leave
  // setuid programs in it.
  SWARM_RETURN_IF_ERROR(files_.CreateDirectory(rules_.state_dir, rules_.containers ? 0700 : 0711));
  SWARM_RETURN_IF_ERROR(files_.CreateDirectory(rules_.state_dir + "/tasks", 0711));
  SWARM_RETURN_IF_ERROR(files_.CreateDirectory(rules_.state_dir + "/volumes", 0700));
  rules_.permissions = OwnPermissions();
  rules_.group_suffix = SuffixOf(rules_.state_dir);
  rules_.groups = ControlGroups::Detect(ReadWhole("/proc/self/mountinfo"), rules_.cgroup_parent);
  if (rules_.containers) rules_.groups.IncludeAllHierarchies();
  logger_.Debug("cgroups", {{"found", rules_.groups.Describe()}});
  SWARM_RETURN_IF_ERROR(watcher_.Start());
  loop_->Post([this] {
    KillGroupsWithoutFolder();
    RemoveDesertedGroups();
    volume_folders_.CleanUp();
    if (orphans_after_ > Duration::zero()) {
      sweep_ = loop_->After(orphans_after_, [this] { SweepOrphans(); });
    }
  });
  return Status::Ok();
}

void ProcessCore::Stop() {
  if (std::exchange(stopped_, true)) return;
  loop_->Stop();
  watchdog_.Stop();
  watcher_.Stop();
  pump_.Stop();
  // Wait for the helpers that are still going to the background, so that they leave no zombies.
  const std::int64_t deadline = SteadyNanos() + kLaunchWaitNanos;
  for (auto& [task_id, launching] : launching_) {
    launching.watch.reset();
    KillIfLate(launching.helper.pid, deadline);
    (void)Finish(std::move(launching.helper));
  }
  launching_.clear();
  orphans_.clear();
  sweep_.reset();
  deserted_groups_.reset();
  rules_.groups.RemoveParents();
}

void ProcessCore::Claim(const std::string& task_id) {
  const std::lock_guard lock(mutex_);
  claimed_.insert(task_id);
}

void ProcessCore::Unclaim(const std::string& task_id) {
  const std::lock_guard lock(mutex_);
  claimed_.erase(claimed_.find(task_id));
  // The task may be about to get another controller, so the next sweep spares it.
  if (orphans_after_ > Duration::zero()) released_.insert(task_id);
}

void ProcessCore::Dismiss(const std::string& task_id) {
  loop_->Post([this, task_id] {
    if (!TaskFolder(files_, FolderOf(task_id)).Inspect().alive()) return;
    logger_.Warn("Removing a running task that this node now refuses", {{"task.id", task_id}});
    SweepOrphan(task_id);
  });
}

Status ProcessCore::Launch(const std::string& task_id, const std::string& plan,
                           const base::Fd& client) {
  SWARM_ASSIGN_OR_RETURN(LaunchedHelper helper,
                         supervisor::Launch(helper_, FolderOf(task_id), plan, client));
  const auto ended = [this, task_id] { OnHelperEnded(task_id); };
  auto watch = watcher_.Exit(helper.pid, 0, Bind(std::weak_ptr(loop_), weak_from_this(), ended));
  // The watch may fail for lack of descriptors. Then OnHelperEnded blocks the loop until the helper
  // exits, which takes only a moment.
  if (!watch) loop_->Post(ended);
  auto watched = watchdog_.WatchStart(task_id, helper.pid);
  launching_[task_id] = {std::move(helper), std::move(watch), {}, std::move(watched)};
  return Status::Ok();
}

void ProcessCore::OnceLaunched(const std::string& task_id,
                               Function<void(const std::string& messages)> launched) {
  launching_.at(task_id).launched.push_back(std::move(launched));
}

void ProcessCore::OnHelperEnded(const std::string& task_id) {
  auto entry = launching_.extract(task_id);
  if (entry.empty()) return;
  std::string messages = Finish(std::move(entry.mapped().helper));
  if (entry.mapped().watched->hung) messages = kHungStart;
  for (auto& launched : entry.mapped().launched) launched(messages);
}

void ProcessCore::EndGroups(const std::string& task_id) {
  const auto groups = rules_.groups.All(task_id + rules_.group_suffix);
  KillGroups(groups);
  RemoveGroups(groups);
}

// --- cleanup of orphans ---

// Removes the cgroups of tasks whose folder is gone.
void ProcessCore::KillGroupsWithoutFolder() {
  for (const std::string& name : rules_.groups.Names(rules_.group_suffix)) {
    const std::string task_id = name.substr(0, name.size() - rules_.group_suffix.size());
    if (!files_.Exists(FolderOf(task_id))) EndGroups(task_id);
  }
}

// Removes the empty cgroups of executors that were killed and whose state folder is gone. No other
// process would remove them.
void ProcessCore::RemoveDesertedGroups() {
  deserted_groups_ = loop_->After(kEmptyGroupGrace, [folders = rules_.groups.EmptyTaskGroups()] {
    // rmdir fails for a cgroup that has gained a process meanwhile.
    for (const std::string& folder : folders) (void)rmdir(folder.c_str());
  });
}

// Returns the tasks that have files on this machine, but have had no controller since the last
// call.
std::set<std::string> ProcessCore::FindUnclaimed() {
  std::set<std::string> out;
  for (const std::string& parent : task_parents_) {
    if (const auto names = files_.List(parent); names.ok())
      out.insert(names->begin(), names->end());
  }
  const std::lock_guard lock(mutex_);
  std::erase_if(out, [this](const std::string& id) {
    return id.empty() || id.starts_with('.') || claimed_.contains(id) || released_.contains(id);
  });
  released_.clear();
  return out;
}

// Removes orphaned tasks and leftover cgroups. The sweep repeats, so that a removal that failed or
// was missed leaks nothing.
void ProcessCore::SweepOrphans() {
  const Duration pause = std::max<Duration>(orphans_after_, std::chrono::seconds(1));
  sweep_ = loop_->After(pause, [this] { SweepOrphans(); });
  for (const std::string& task_id : FindUnclaimed()) {
    logger_.Warn("Removing an orphaned task", {{"task.id", task_id}});
    SweepOrphan(task_id);
  }
  // Remove the cgroups of tasks that have no folder, but kill nothing in them. They may belong to
  // another node with the same suffix, which runs in another mount namespace.
  for (const std::string& name : rules_.groups.Names(rules_.group_suffix)) {
    if (files_.Exists(FolderOf(name.substr(0, name.size() - rules_.group_suffix.size())))) continue;
    for (const PlanGroup& group : rules_.groups.All(name)) (void)rmdir(group.folder.c_str());
  }
}

void ProcessCore::SweepOrphan(const std::string& task_id) {
  if (orphans_.contains(task_id)) return;
  ProcessController& task = *(orphans_[task_id] = make_orphan_(task_id));
  task.Shutdown([this, &task, task_id](const StepResult&) {
    task.Remove([this, &task, task_id](const StepResult& result) {
      task.Close([this, task_id] { loop_->Post([this, task_id] { orphans_.erase(task_id); }); });
      if (result.status.ok()) return;
      logger_.Warn("Removing an orphaned task failed",
                   {{"task.id", task_id}, {"error", result.status.ToString()}});
    });
  });
}

}  // namespace swarm::supervisor
