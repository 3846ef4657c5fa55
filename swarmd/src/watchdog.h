// Notices a shared loop that is blocked. Those loops belong to the plugins that the node cannot do
// without; the host watches optional plugins itself.
//
// The other loops get another thread, and the plugin becomes a problem. After a minute the process
// ends, so that it is restarted. systemd's watchdog covers a process that cannot even do that.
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

  // [any] An orderly stop would wait for a blocked loop, so the process ends sooner then.
  void OnStopping() { is_stopping_ = true; }

 private:
  struct Suspect {
    std::string plugin;  // empty: nothing looks blocked
    std::string place;
    std::uint64_t progress = 0;
    bool may_take_long = false;
    bool operator==(const Suspect&) const = default;
  };

  void Look();
  Suspect FindSuspect() const;

  Runtime& runtime_;
  const Logger logger_;
  const ServiceManager& service_manager_;
  const int exit_code_;
  const std::unique_ptr<Loop> loop_;
  std::atomic<bool> is_stopping_ = false;
  // Looks are counted instead of time, so that a machine that was suspended blames no plugin.
  int blocked_looks_ = 0;
  Suspect suspect_;
  RaisedFault fault_;
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::daemon
