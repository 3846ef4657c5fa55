// Keeps the proxy running from the time swarmd exits until the next swarmd has reached the leader.
// The helper program swarm-gateway does this, and holds the routes and certificates (the sites) in
// its memory.
// Threading: [blocking], one caller at a time.
#pragma once

#include <string>
#include <utility>

#include "base/child_process.h"
#include "haproxy.h"
#include "site_loader.h"

namespace swarm::gateway {

// The descriptors that swarm-gateway inherits. The sites file contains a SiteChanges message.
// swarm-gateway locks the lease file while it works, and exits when that file is deleted.
inline constexpr int kSitesDescriptor = 3;
inline constexpr int kLeaseDescriptor = 4;

class Watchdog {
 public:
  Watchdog(Result<std::string> program, HaproxyOptions options)
      : program_(std::move(program)), options_(std::move(options)) {}

  // Replaces the watchdog of an earlier swarmd. The new watchdog becomes active when this object is
  // destroyed or swarmd exits.
  Status Arm(const WantedSites& wanted);
  bool IsArmed();
  // Stops the watchdog, whether this swarmd or an earlier swarmd started it.
  void Disarm();

 private:
  Status Start();
  std::string LeasePath() const { return options_.folder + "/watchdog"; }

  const Result<std::string> program_;
  const HaproxyOptions options_;
  base::ChildProcess child_;
  base::Fd sites_;
  base::Fd pipe_;  // the child waits until this pipe is closed
};

}  // namespace swarm::gateway
