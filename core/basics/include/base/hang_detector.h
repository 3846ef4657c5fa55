// Tells a hung helper program from a slow one, by what /proc says about it.
// Threading: one user at a time.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <vector>

namespace swarm::base {

// Returns the child processes of a thread that have not exited.
std::vector<pid_t> LivingChildrenOf(pid_t thread);
// Returns the threads of a process and of all its descendants.
std::vector<pid_t> ThreadsOfTree(pid_t process);

class HangDetector {
 public:
  // How many consecutive calls of Look must find no progress before the verdict is kBlocked or
  // kHung. Calls are counted instead of time, so that a suspended machine does not make a program
  // look hung.
  static constexpr int kLooks = 6;

  enum class Verdict : unsigned char {
    kWorking,
    kResumed,  // a signal had stopped the program, and Look has sent it SIGCONT
    kBlocked,  // it waited for a disk during kLooks calls; killing it would not help
    kHung,     // it slept without waking up during kLooks calls
  };

  // Samples the program's threads once. Call it at regular intervals.
  Verdict Look(const std::vector<pid_t>& threads);

 private:
  std::uint64_t wake_ups_ = 0;
  int idle_samples_ = 0;
  bool blocked_ = false;
};

// Whether the thread sleeps uninterruptibly, as it does for a disk or a file server.
bool WaitsForDisk(pid_t thread);

}  // namespace swarm::base
