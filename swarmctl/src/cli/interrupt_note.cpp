#include "cli/interrupt_note.h"

#include <unistd.h>

#include <array>
#include <atomic>
#include <string_view>

namespace swarm::ctl {
namespace {

// A signal handler can use only memory that never moves.
std::array<char, 2048> interrupt_text;
std::atomic<std::size_t> interrupt_text_size = 0;

void SetInterruptText(std::string_view text) {
  interrupt_text_size = 0;
  interrupt_text_size = text.copy(interrupt_text.data(), interrupt_text.size());
}

// Ends by the signal itself, because only then does a shell stop the script that runs swarmctl.
void PrintNoteAndEnd(int number) {
  // A second signal may reach another thread, and must not end the program before the note.
  static constinit std::atomic_flag is_ending;
  if (is_ending.test_and_set()) return;
  [[maybe_unused]] const ssize_t written =
      write(STDERR_FILENO, interrupt_text.data(), interrupt_text_size);
  signal(number, SIG_DFL);
  raise(number);
}

}  // namespace

void EndAtNextInterrupt() {
  struct sigaction action{};
  action.sa_handler = PrintNoteAndEnd;
  sigaction(SIGINT, &action, nullptr);
}

InterruptNote::InterruptNote(const Invocation& run, const std::string& state)
    : text_before_(interrupt_text.data(), interrupt_text_size) {
  // A shell makes the commands that it runs in the background ignore Ctrl-C.
  active_ = run.environment.runs_programs && sigaction(SIGINT, nullptr, &before_) == 0 &&
            before_.sa_handler != SIG_IGN;
  if (!active_) return;
  Set(state);
  EndAtNextInterrupt();
}

InterruptNote InterruptNote::ForRestOfCommand(const Invocation& run, const std::string& state) {
  (void)run.environment.pause(Duration::zero());
  return {run, state};
}

InterruptNote::~InterruptNote() {
  if (!active_) return;
  struct sigaction present{};
  sigaction(SIGINT, nullptr, &present);
  if (present.sa_handler == PrintNoteAndEnd) sigaction(SIGINT, &before_, nullptr);
  SetInterruptText(text_before_);
}

void InterruptNote::Set(const std::string& state) const {
  if (active_) SetInterruptText("\nInterrupted: " + Escaped(state) + ".\n");
}

}  // namespace swarm::ctl
