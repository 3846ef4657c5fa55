// Decides when a problem starts and stops firing as an alert. This code depends on neither the
// store, nor a clock, nor the kinds of problems.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "swarm/runtime.h"

namespace swarm::notify {

// The most alerts that are tracked at once. Alerts that are not urgent can fill only half of this
// limit, which leaves space for urgent alerts.
inline constexpr std::size_t kMaxAlerts = 4000;

// The texts are safe to send: any user input in them has been escaped by Literal.
struct Alert {
  // "KIND/ID/PROBLEM". The key is stored, and is the same on every leader.
  std::string key;
  std::string subject;  // "Service `web`"
  std::string problem;  // "is failing: `exit status 1`"
  // For example "has recovered". If empty, the recovery is not reported, and the key must not be
  // reused.
  std::string recovery = {};
  Duration fire_after = {};  // how long the problem must be seen before the alert fires
  bool urgent = false;       // comes first in a message
  WallTime since = {};       // zero if unknown
};
using AlertPtr = std::shared_ptr<const Alert>;

// The result of one check of the cluster.
struct Findings {
  std::vector<Alert> alerts;
  // "KIND/ID" of the objects whose health is undecided at present. Their alerts keep firing.
  std::set<std::string, std::less<>> undecided;
  // True if this leader may lack a plugin that checks for problems. It then cannot tell whether a
  // plugin's alert from an earlier leader has ended, so such alerts keep firing.
  bool may_lack_checks = false;
};

// The firing alerts by key. The value is null if only an earlier leader has seen the alert.
using Firing = std::map<std::string, AlertPtr>;

// Threading: one user at a time.
class Alerts {
 public:
  // Takes over an alert that an earlier leader reported. It fires until its problem is seen to be
  // gone.
  void Resume(const std::string& key);
  // Takes the result of one check, and returns the alerts that are firing now.
  Firing Step(Findings findings, SteadyTime now);

 private:
  struct OpenAlert {
    AlertPtr alert;
    bool firing = false;
    Duration seen_for = {};
    std::optional<SteadyTime> seen_at = {};  // set if the last step saw the problem
    std::optional<SteadyTime> absent_since = {};
    int relapses = 0;  // how often the problem came back soon after a recovery
  };
  struct EndedAlert {
    SteadyTime at;
    int relapses = 0;
  };

  void NoteSeen(Alert alert, SteadyTime now);

  std::map<std::string, OpenAlert> open_;
  std::map<std::string, EndedAlert> ended_;
};

}  // namespace swarm::notify
