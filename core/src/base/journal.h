// Priorities of lines in systemd's journal, which takes them from a prefix such as "<3>".
#pragma once

#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <string>
#include <string_view>

namespace swarm {

// The variable alone does not tell, because a child with other output inherits it.
inline bool ErrorsGoToJournal() {
  const char* stream = std::getenv("JOURNAL_STREAM");
  struct stat own{};
  return stream != nullptr && fstat(STDERR_FILENO, &own) == 0 &&
         std::to_string(own.st_dev) + ":" + std::to_string(own.st_ino) == stream;
}

// "Error: TEXT" and a newline, for standard error. In the journal, each line has the priority err.
inline std::string ErrorLines(std::string_view text) {
  const std::string priority = ErrorsGoToJournal() ? "<3>" : "";
  std::string out = priority + "Error: ";
  for (const char c : text) {
    out += c;
    if (c == '\n') out += priority;
  }
  return out + "\n";
}

}  // namespace swarm
