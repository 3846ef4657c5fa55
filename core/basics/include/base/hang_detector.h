// Tells a hung helper program from a slow one, by what /proc says about it.
// Threading: one user at a time.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <vector>

namespace swarm::base {

// The children of a thread. Those that have ended are left out.
std::vector<pid_t> LivingChildrenOf(pid_t thread);
// The threads of a process and of all its descendants.
std::vector<pid_t> ThreadsOfTree(pid_t process);

class HangDetector {
 public:
  // Looks count and time does not, so that a machine that was suspended blames nobody.
  static constexpr int kLooks = 6;

  enum class Verdict : unsigned char {
    kWorking,
    kResumed,  // a signal had stopped it, and it has now got SIGCONT
    kBlocked,  // it has waited for a disk during kLooks looks; killing it would not help
    kHung,     // it has slept without waking up during kLooks looks
  };

  Verdict Look(const std::vector<pid_t>& threads);

 private:
  std::uint64_t wake_ups_ = 0;
  int idle_looks_ = 0;
  bool blocked_ = false;
};

// Whether the thread sleeps uninterruptibly, as it does for a disk or a file server.
bool WaitsForDisk(pid_t thread);

}  // namespace swarm::base
