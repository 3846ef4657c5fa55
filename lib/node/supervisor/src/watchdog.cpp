#include "supervisor/watchdog.h"

#include <signal.h>

#include <algorithm>
#include <utility>

#include "supervisor/launch.h"
#include "supervisor/proc_stat.h"

namespace swarm::supervisor {

using base::HangDetector;

Watchdog::Watchdog(Loop& loop, Logger logger, Duration timeout, conditions::Registry* registry)
    : loop_(loop),
      logger_(std::move(logger)),
      interval_(timeout / HangDetector::kLooks),
      condition_(std::in_place, registry, conditions::kHelperHung) {}

std::shared_ptr<const WatchedHelper> Watchdog::WatchStart(std::string task_id, pid_t launcher) {
  return Add({std::move(task_id), HangDetector(), launcher});
}

std::shared_ptr<const WatchedHelper> Watchdog::WatchSupervisor(std::string task_id,
                                                               ProcessRecord record,
                                                               int stop_signal, Duration grace) {
  return Add({std::move(task_id), HangDetector(), 0, std::move(record), stop_signal, grace});
}

void Watchdog::Stop() {
  timer_.reset();
  condition_.reset();
}

std::shared_ptr<const WatchedHelper> Watchdog::Add(WatchedHelper helper) {
  auto out = std::make_shared<WatchedHelper>(std::move(helper));
  if (interval_ == Duration::zero()) return out;
  helpers_.push_back(out);
  if (!timer_) Arm();
  return out;
}

void Watchdog::Arm() {
  timer_ = loop_.After(interval_, [this] { CheckAll(); });
}

void Watchdog::CheckAll() {
  const auto fired = std::move(timer_);
  std::erase_if(helpers_, [](const auto& helper) { return helper.expired(); });
  if (!helpers_.empty()) Arm();
  bool any = false;
  for (const auto& weak : helpers_) {
    const auto helper = weak.lock();
    if (!helper) continue;
    const Verdict verdict = helper->launcher > 0 ? CheckStart(*helper) : CheckSupervisor(*helper);
    const bool verdict_changed = std::exchange(helper->last, verdict) != verdict;
    if (verdict == Verdict::kWorking) continue;
    const char* what = verdict == Verdict::kResumed ? "was stopped by a signal, and was continued"
                       : verdict == Verdict::kHung  ? "did not respond, so the task was killed"
                                                    : "waits for a disk: check the task's mounts";
    any = true;
    condition_->Raise("the supervisor of task " + helper->task_id + " " + what);
    if (verdict_changed)
      logger_.Warn(std::string("A supervisor ") + what, {{"task.id", helper->task_id}});
  }
  if (!any) condition_->Clear();
}

Watchdog::Verdict Watchdog::CheckStart(WatchedHelper& helper) {
  const std::vector<pid_t> threads = base::ThreadsOfTree(helper.launcher);
  const Verdict verdict = helper.detector.Look(threads);
  if (verdict != Verdict::kHung) return verdict;
  helper.hung = true;
  for (const pid_t thread : threads) kill(thread, SIGKILL);
  return verdict;
}

Watchdog::Verdict Watchdog::CheckSupervisor(WatchedHelper& helper) const {
  const ProcessRecord& record = helper.record;
  if (StartTimeOf(record.supervisor) != record.supervisor_start) return Verdict::kWorking;
  const Verdict verdict = helper.detector.Look({record.supervisor});
  // Wake the supervisor, so that the next check can see whether it responds. SIGCHLD is harmless
  // for supervisors of every release.
  if (kill(record.supervisor, SIGCHLD) != 0) return Verdict::kWorking;
  const bool runs = StartTimeOf(record.process) == record.process_start;
  if (verdict != Verdict::kHung && !(helper.hung && runs)) return verdict;
  if (runs) {
    if (!std::exchange(helper.hung, true)) SignalProcess(record, helper.stop_signal);
    if (helper.grace <= Duration::zero()) KillTask(record);
    helper.grace -= interval_;
    return Verdict::kHung;
  }
  // Kill the children first. The supervisor may only be waiting for a child, such as the runtime,
  // and can then still write the exit status. Also, the supervisor's exit marks the task as ended,
  // so by then no process may be left that could write to a volume.
  const std::vector<pid_t> children = base::LivingChildrenOf(record.supervisor);
  const bool blocked = std::ranges::any_of(children, base::WaitsForDisk);
  for (const pid_t child : children) kill(child, SIGKILL);
  if (children.empty()) {
    helper.hung = true;
    kill(record.supervisor, SIGKILL);
  }
  return blocked ? Verdict::kBlocked : Verdict::kHung;
}

}  // namespace swarm::supervisor
