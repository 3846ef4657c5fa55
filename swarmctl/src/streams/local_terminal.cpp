#include "streams/local_terminal.h"

#include <sys/eventfd.h>
#include <sys/ioctl.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>

namespace swarm::ctl {
namespace {

// State for the signal handlers. `resize_event` is never closed, because a handler may be running
// on any thread.
termios saved_terminal;
int resize_event = -1;

void RestoreTerminal() { tcsetattr(STDIN_FILENO, TCSANOW, &saved_terminal); }

void OnResize(int) {
  const int error = errno;
  const eventfd_t one = 1;
  [[maybe_unused]] const ssize_t written = write(resize_event, &one, sizeof one);
  errno = error;
}

// Restores the terminal and raises the signal again. The signal's handler has been reset to the
// default by then, so the signal ends the program.
void OnFatalSignal(int number) {
  RestoreTerminal();
  raise(number);
}

}  // namespace

StreamRequest::TerminalSize LocalTerminalSize() {
  winsize found{};
  for (const int file : {STDOUT_FILENO, STDIN_FILENO, STDERR_FILENO}) {
    if (ioctl(file, TIOCGWINSZ, &found) == 0) break;
  }
  StreamRequest::TerminalSize size;
  size.set_rows(found.ws_row);
  size.set_columns(found.ws_col);
  return size;
}

LocalTerminal::LocalTerminal() {
  if (resize_event < 0) resize_event = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  Catch(SIGWINCH, OnResize, SA_RESTART);
}

LocalTerminal::~LocalTerminal() {
  if (raw_) RestoreTerminal();
  for (const auto& [number, action] : replaced_) sigaction(number, &action, nullptr);
}

void LocalTerminal::Catch(int signal_number, void (*handler)(int), int flags) {
  struct sigaction before{};
  sigaction(signal_number, nullptr, &before);
  // An ignored signal stays ignored, as SIGHUP must under nohup.
  if (before.sa_handler == SIG_IGN) return;
  struct sigaction action{};
  action.sa_handler = handler;
  action.sa_flags = flags;
  sigaction(signal_number, &action, nullptr);
  replaced_.emplace_back(signal_number, before);
}

void LocalTerminal::MakeRaw() {
  if (tcgetattr(STDIN_FILENO, &saved_terminal) != 0) return;
  for (const int number :
       {SIGHUP, SIGINT, SIGQUIT, SIGTERM, SIGALRM, SIGUSR1, SIGUSR2, SIGABRT, SIGSEGV}) {
    Catch(number, OnFatalSignal, static_cast<int>(SA_RESETHAND));
  }
  termios raw = saved_terminal;
  cfmakeraw(&raw);
  raw_ = true;
  tcsetattr(STDIN_FILENO, TCSANOW, &raw);
}

int LocalTerminal::resized() const { return resize_event; }

StreamRequest::TerminalSize LocalTerminal::TakeSize() {
  eventfd_t count = 0;
  eventfd_read(resize_event, &count);
  return LocalTerminalSize();
}

}  // namespace swarm::ctl
