#include "stacks/progress_output.h"

#include <string>
#include <utility>

#include "output/words.h"

namespace swarm::ctl {

ProgressOutput::ProgressOutput(Invocation& outer, Flags flags)
    : outer_(outer),
      environment_(outer.environment),
      run_(outer.client, environment_, std::move(flags), outer.arguments) {
  environment_.show = [this](std::string_view out, std::string_view err) { Show(out, err); };
  const std::string mode = run_.flags.String("progress");
  // Lines are drawn again in place only if a terminal is known.
  if (mode == "plain" || mode == "quiet" || run_.flags.String("ansi") == "never")
    environment_.columns = [] { return 0; };
}

ProgressOutput::~ProgressOutput() {
  run_.Flush();
  outer_.complaints.append_range(std::move(run_.complaints));
  outer_.show_usage = outer_.show_usage || run_.show_usage;
}

void ProgressOutput::Show(std::string_view out, std::string_view err) {
  const std::string text = std::string(err) + std::string(out);
  if (run_.flags.String("progress") == "quiet") {
    for (const std::string& line : Split(text, '\n')) {
      if (line.starts_with("Warning: ")) outer_.err.AppendRaw(line + "\n");
    }
  } else {
    outer_.err.AppendRaw(text);
  }
  outer_.Flush();
}

}  // namespace swarm::ctl
