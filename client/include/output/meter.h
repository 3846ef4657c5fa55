// Shows on standard error how far long work has come: on a terminal as one line that is drawn again
// in place, elsewhere as a plain line every few seconds. Quick work shows nothing.
//
//   Meter meter(run, "Sending shop_web");
//   while (...) meter.Bytes(sent, size);  // "Sending shop_web: 12 MiB of 75 MiB (16%), 4.0 MiB/s"
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "cli/command.h"

namespace swarm::ctl {

// Threading: the thread of the command. Calls are cheap, so make one for each piece of work.
class Meter {
 public:
  Meter(Invocation& run, std::string title);
  Meter(const Meter&) = delete;
  Meter& operator=(const Meter&) = delete;
  ~Meter() { Erase(); }

  // `total` may be an estimate, or 0 if it is unknown. `more` follows, such as "3 of 9 files".
  void Bytes(std::uint64_t done, std::uint64_t total = 0, std::string_view more = {});
  // Any other measure of progress, such as "2 of 3 nodes have the image".
  void Text(std::string_view text);
  // Shows a new step at once, even of quick work. Repeating the last step shows nothing.
  void Step(std::string_view text);
  // Takes the line off the terminal. Call it before you print anything else.
  void Erase();

 private:
  bool IsDue() const;
  void Show(std::string_view text);

  Invocation& run_;
  const std::string title_;
  const int columns_;  // 0: not a terminal
  const SteadyTime began_;
  SteadyTime due_;
  std::string shown_;
  bool drawn_ = false;
};

// "3 of 9 files", or "3 files" if `total` is 0. `plural` names what is counted.
std::string CountText(std::uint64_t done, std::uint64_t total, std::string_view plural);

}  // namespace swarm::ctl
