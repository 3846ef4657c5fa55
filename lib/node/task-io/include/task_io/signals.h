// The names of signals.
#pragma once

#include <csignal>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>

#include "base/strings.h"

namespace swarm::task_io {

// Reads a text such as "SIGHUP", "hup", "1" or "RTMIN+3".
inline std::optional<int> SignalNumber(std::string_view text) {
  std::string name = base::ToUpper(text);
  if (name.starts_with("SIG")) name.erase(0, 3);
  if (name == "IO") return SIGIO;
  if (name == "IOT") return SIGABRT;
  if (name == "CLD") return SIGCHLD;
  if (name == "RTMIN") return SIGRTMIN;
  if (name == "RTMAX") return SIGRTMAX;
  for (int number = 1; number <= SIGRTMAX; ++number) {
    const char* known = sigabbrev_np(number);
    if (text == std::to_string(number) || (known != nullptr && name == known)) return number;
    if (number >= SIGRTMIN && (name == "RTMIN+" + std::to_string(number - SIGRTMIN) ||
                               name == "RTMAX-" + std::to_string(SIGRTMAX - number))) {
      return number;
    }
  }
  return std::nullopt;
}

}  // namespace swarm::task_io
