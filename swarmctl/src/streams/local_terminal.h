// The user's terminal while a command in a task has one of its own. One object at a time.
#pragma once

#include <signal.h>

#include <utility>
#include <vector>

#include "streams/task_call.h"

namespace swarm::ctl {

// Of the first standard stream that is a terminal; zeros if none is.
StreamRequest::TerminalSize LocalTerminalSize();

class LocalTerminal {
 public:
  LocalTerminal();
  ~LocalTerminal();
  LocalTerminal(const LocalTerminal&) = delete;
  LocalTerminal& operator=(const LocalTerminal&) = delete;

  // Passes every key on, also Ctrl-C. The terminal is restored when this object ends, or when a
  // signal ends the program.
  void MakeRaw();
  // Can be read after the size has changed, until TakeSize.
  int resized() const;
  StreamRequest::TerminalSize TakeSize();

 private:
  void Catch(int signal_number, void (*handler)(int), int flags);

  std::vector<std::pair<int, struct sigaction>> replaced_;
  bool raw_ = false;
};

}  // namespace swarm::ctl
