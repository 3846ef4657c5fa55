#include "watchdog.h"

#include <chrono>
#include <string>
#include <utility>

#include "base/plugin_faults.h"
#include "containment/watched_instance.h"
#include "runtime/process_end.h"
#include "runtime/production.h"

namespace swarm::daemon {
namespace {

constexpr Duration kWatchdogInterval = std::chrono::seconds(1);
constexpr int kChecksBeforeSpareThread = 2;
constexpr int kChecksBeforeProblem = 10;
constexpr int kChecksBeforeExit = 60;
// swarmd sets systemd's watchdog timeout itself. The unit file does not, because it may be used
// with a release that sends no watchdog pings.
constexpr const char* kSystemdTimeout = "WATCHDOG_USEC=120000000";

}  // namespace

Watchdog::Watchdog(Runtime& runtime, Logger logger, const ServiceManager& service_manager,
                   int exit_code)
    : runtime_(runtime),
      logger_(std::move(logger)),
      service_manager_(service_manager),
      exit_code_(exit_code),
      loop_(runtime.NewLoop("watchdog", LoopKind::kBlocking)) {
  service_manager_.Tell(kSystemdTimeout);
  loop_->Post([this] { CheckLoops(); });
}

void Watchdog::CheckLoops() {
  timer_ = loop_->After(kWatchdogInterval, [this] { CheckLoops(); });
  service_manager_.Tell("WATCHDOG=1");
  const Suspect suspect = FindSuspect();
  const bool stayed = !suspect.plugin.empty() && suspect == suspect_;
  suspect_ = suspect;
  blocked_checks_ = stayed ? blocked_checks_ + 1 : 0;
  if (blocked_checks_ >= kChecksBeforeSpareThread) EnsureIdleThread(runtime_);
  if (blocked_checks_ < kChecksBeforeProblem) return fault_.reset();
  const Logger logger = logger_.ForModule(std::string(base::kFailedPluginModule) + suspect.plugin);
  const std::string text = "The plugin " + suspect.plugin + " is blocked " + suspect.place;
  if (!fault_) fault_ = logger.Raise(text);
  if (!is_stopping_ && (suspect.may_take_long || blocked_checks_ < kChecksBeforeExit)) return;
  logger.Error(text + ". The node cannot run without it, so swarmd exits. Tasks keep running");
  EndProcess(exit_code_);
}

Watchdog::Suspect Watchdog::FindSuspect() const {
  LoopLoad longest;
  for (LoopLoad& loop : LoadOfLoops(runtime_)) {
    if (loop.kind == LoopKind::kShared && loop.busy > longest.busy) longest = std::move(loop);
  }
  if (longest.busy >= kWatchdogInterval) {
    return {longest.plugin != nullptr ? longest.plugin : "core", "in its loop " + longest.name,
            longest.done, false};
  }
  // A plugin's start or stop may take long, for example while consensus reads a long log. So the
  // watchdog reports a slow start or stop, but ends the process for it only during a shutdown.
  const containment::PluginStep step = containment::PresentStep();
  return {step.plugin != nullptr ? step.plugin : "", "while it starts or stops", step.number, true};
}

}  // namespace swarm::daemon
