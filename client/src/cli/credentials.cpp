#include "cli/credentials.h"

#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <vector>

#include "base/fd.h"
#include "config/text.h"
#include "output/words.h"

namespace swarm::ctl {
namespace {

// Ctrl-C ends the input line instead of the program, so that the terminal's echo is restored.
Result<std::string> ReadWithoutEcho(const char* prompt) {
  termios before{};
  tcgetattr(STDIN_FILENO, &before);
  termios hidden = before;
  hidden.c_lflag &= ~static_cast<tcflag_t>(ECHO | ISIG);
  hidden.c_cc[VEOL] = before.c_cc[VINTR];
  tcsetattr(STDIN_FILENO, TCSAFLUSH, &hidden);
  (void)base::WriteAll(STDERR_FILENO, prompt);
  std::string line(4096, '\0');
  line.resize(
      static_cast<std::size_t>(std::max<ssize_t>(read(STDIN_FILENO, line.data(), line.size()), 0)));
  tcsetattr(STDIN_FILENO, TCSANOW, &before);
  (void)base::WriteAll(STDERR_FILENO, "\n");
  if (line.ends_with(static_cast<char>(before.c_cc[VINTR])))
    return Status(Code::kAborted, "interrupted");
  return line;
}

}  // namespace

Result<std::string> DecodeCredential(std::string_view bytes, std::string_view source) {
  SWARM_ASSIGN_OR_RETURN(const std::string text, config::DecodeText(bytes, source));
  std::vector<std::string> lines = Split(text, '\n');
  for (std::string& line : lines) line = Trim(line);
  return Join(lines, "\n");
}

Result<std::string> ReadSecret(Invocation& run, const char* prompt) {
  std::string text;
  if (run.environment.runs_programs && isatty(STDIN_FILENO) != 0) {
    SWARM_ASSIGN_OR_RETURN(text, ReadWithoutEcho(prompt));
  } else {
    SWARM_ASSIGN_OR_RETURN(text, run.environment.read(""));
  }
  SWARM_ASSIGN_OR_RETURN(text, DecodeCredential(text, "standard input"));
  return Trim(text);
}

}  // namespace swarm::ctl
