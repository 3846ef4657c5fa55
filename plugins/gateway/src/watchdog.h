// Keeps the proxy running while no swarmd has its sites: after swarmd has ended, and until the next
// one has reached the leader. The program swarm-gateway does that, with the sites in its memory.
// Threading: [blocking], one caller at a time.
#pragma once

#include <string>
#include <utility>

#include "haproxy.h"
#include "site_loader.h"

namespace swarm::gateway {

// Descriptors of the program. The first is a file with SiteChanges. It locks the second while it
// works, and ends when that is deleted.
inline constexpr int kSitesDescriptor = 3;
inline constexpr int kLeaseDescriptor = 4;

class Watchdog {
 public:
  Watchdog(Result<std::string> program, HaproxyOptions options)
      : program_(std::move(program)), options_(std::move(options)) {}

  // Takes over from the watchdog of an earlier swarmd. The new one begins when this object ends.
  Status Arm(const WantedSites& wanted);
  bool IsArmed();
  // Ends this one or an earlier one.
  void Disarm();

 private:
  Status Start();
  std::string LeasePath() const { return options_.folder + "/watchdog"; }

  const Result<std::string> program_;
  const HaproxyOptions options_;
  pid_t child_ = -1;
  base::Fd sites_;
  base::Fd pipe_;  // the child waits until it is closed
};

}  // namespace swarm::gateway
