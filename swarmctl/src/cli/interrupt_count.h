// For commands that react to more than the first Ctrl-C.
#pragma once

#include <signal.h>

#include <atomic>

namespace swarm::ctl {

// Counts each Ctrl-C while it exists. None of them ends the program, or reaches Environment::pause.
class InterruptCount {
 public:
  InterruptCount() {
    struct sigaction action{};
    action.sa_handler = [](int) { ++count; };
    action.sa_flags = SA_RESTART;
    sigaction(SIGINT, &action, &replaced_);
  }
  ~InterruptCount() { sigaction(SIGINT, &replaced_, nullptr); }
  InterruptCount(const InterruptCount&) = delete;
  InterruptCount& operator=(const InterruptCount&) = delete;

  int Value() const { return count - before_; }

 private:
  static inline std::atomic<int> count = 0;
  const int before_ = count;
  struct sigaction replaced_{};
};

}  // namespace swarm::ctl
