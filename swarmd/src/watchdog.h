// Detects a blocked shared loop, which is a loop that shares its threads with other loops. Only the
// core and the plugins that the node cannot run without have shared loops. OptionalPlugin watches
// the other plugins.
//
// When a loop is blocked, the other loops get another thread, and the plugin is reported as a
// problem. After a minute the process exits, so that it is restarted. systemd's watchdog covers a
// process that cannot even do that.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "service_manager.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::daemon {

class Watchdog {
 public:
  Watchdog(Runtime& runtime, Logger logger, const ServiceManager& service_manager, int exit_code);
  ~Watchdog() { loop_->Stop(); }

  // [any] Makes the watchdog exit the process sooner, because an orderly stop would wait for a
  // blocked loop for ever.
  void OnStopping() { is_stopping_ = true; }

 private:
  struct Suspect {
    std::string plugin;  // empty if nothing looks blocked
    std::string place;
    std::uint64_t progress = 0;
    bool may_take_long = false;
    bool operator==(const Suspect&) const = default;
  };

  void CheckLoops();
  Suspect FindSuspect() const;

  Runtime& runtime_;
  const Logger logger_;
  const ServiceManager& service_manager_;
  const int exit_code_;
  const std::unique_ptr<Loop> loop_;
  std::atomic<bool> is_stopping_ = false;
  // Calls of CheckLoops are counted instead of time, so that a suspended machine does not make a
  // plugin look blocked.
  int blocked_checks_ = 0;
  Suspect suspect_;
  RaisedFault fault_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::daemon
