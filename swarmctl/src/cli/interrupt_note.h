// Says what state Ctrl-C leaves, for work that blocks and so cannot ask Environment::pause.
#pragma once

#include <signal.h>

#include <string>

#include "cli/command.h"

namespace swarm::ctl {

// Makes the next Ctrl-C print the note, if one exists then, and end the program. A signal handler
// may call this.
void EndAtNextInterrupt();

// While a note exists, Ctrl-C prints "Interrupted: STATE." and ends the program at once. A note may
// be created while another exists, and then replaces it for its own lifetime.
// Threading: the thread of the command.
class InterruptNote {
 public:
  InterruptNote(const Invocation& run, const std::string& state);
  // For work that also calls Environment::pause, whose first call would take Ctrl-C from the note.
  // After the note's end, only `pause` notices the first Ctrl-C.
  static InterruptNote ForRestOfCommand(const Invocation& run, const std::string& state);
  InterruptNote(const InterruptNote&) = delete;
  InterruptNote& operator=(const InterruptNote&) = delete;
  ~InterruptNote();

  void Set(const std::string& state) const;

 private:
  bool active_ = false;
  struct sigaction before_{};
  std::string text_before_;
};

}  // namespace swarm::ctl
