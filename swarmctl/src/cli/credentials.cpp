#include "cli/credentials.h"

#include <unistd.h>

namespace swarm::ctl {

Result<std::string> ReadSecret(Invocation& run, const char* prompt) {
  std::string text;
  if (run.environment.runs_programs && isatty(STDIN_FILENO) != 0) {
    const char* typed = getpass(prompt);
    text = typed != nullptr ? typed : "";
  } else {
    SWARM_ASSIGN_OR_RETURN(text, run.environment.read(""));
  }
  SWARM_ASSIGN_OR_RETURN(text, DecodeCredential(text, "standard input"));
  return Trim(text);
}

}  // namespace swarm::ctl
