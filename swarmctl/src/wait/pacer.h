// Paces a loop that polls a manager, and ends the loop on a timeout or an interrupt.
#pragma once

#include <chrono>
#include <optional>
#include <string>
#include <utility>

#include "cli/command.h"
#include "swarm/status.h"

namespace swarm::ctl {

inline constexpr Duration kPollInterval = std::chrono::milliseconds(200);
// The pause between two looks at a stream of changes, which cost the manager nothing.
inline constexpr Duration kListenInterval = std::chrono::milliseconds(10);
inline constexpr const char* kNoManagerNote = "waiting for a manager to answer";

// Threading: one thread, which its calls block.
class Pacer {
 public:
  explicit Pacer(Invocation& run, const char* kind = "service") : run_(run), kind_(kind) {}

  // Sets the object's name and its progress, which errors mention.
  void Describe(const std::string& name, std::string progress) {
    subject_ = kind_ + (" " + name);
    progress_ = std::move(progress);
  }
  // Starts to catch Ctrl-C, which from now on ends the wait with an error instead of killing
  // swarmctl. Fails after an interrupt or the timeout, so a loop may also call it as a check.
  Status Begin() { return Pause(Duration::zero()); }
  // Pauses for at least `least`, and longer after a poll that kept the manager busy.
  Status Rest(Duration least, Duration poll_duration);

  // Returns OK if the manager may come back, so that the loop should go on after this error.
  Status Tolerate(const Status& error);
  // Call it after a successful poll. It restarts the time for which Tolerate accepts errors.
  void Answered() { unreachable_since_.reset(); }

 private:
  Status Pause(Duration duration);
  Status CheckTimeout() const;

  Invocation& run_;
  const char* const kind_;
  std::string subject_;
  std::string progress_;
  std::optional<SteadyTime> unreachable_since_;
};

}  // namespace swarm::ctl
