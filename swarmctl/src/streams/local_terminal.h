// Controls the user's terminal while a command in a task has a TTY. Only one object may exist at a
// time.
#pragma once

#include <signal.h>

#include <utility>
#include <vector>

#include "streams/task_call.h"

namespace swarm::ctl {

// Returns the size of the first standard stream that is a terminal, or zeros if there is none.
StreamRequest::TerminalSize LocalTerminalSize();

class LocalTerminal {
 public:
  LocalTerminal();
  ~LocalTerminal();
  LocalTerminal(const LocalTerminal&) = delete;
  LocalTerminal& operator=(const LocalTerminal&) = delete;

  // Passes every key on, even Ctrl-C. The terminal is restored when this object is destroyed, or
  // when a signal ends the program.
  void MakeRaw();
  // Returns a descriptor that becomes readable when the terminal is resized. TakeSize resets it.
  int resized() const;
  StreamRequest::TerminalSize TakeSize();

 private:
  void Catch(int signal_number, void (*handler)(int), int flags);

  std::vector<std::pair<int, struct sigaction>> replaced_;
  bool raw_ = false;
};

}  // namespace swarm::ctl
