// The flag --format of Compose's lists that take no template.
#pragma once

#include "cli/command.h"
#include "output/words.h"

namespace swarm::ctl {

inline FlagSpec TableOrJsonFlag() {
  return {.name = "format",
          .default_text = "table",
          .help = "Output format: table or json",
          .choices = {"table", "json"}};
}

inline Result<bool> WantsJson(Invocation& run) {
  const std::string format = ToLower(run.flags.String("format"));
  if (format == "json" || format == "{{json .}}") return true;
  if (format == "table" || format == "pretty") return false;
  return run.Misused("--format must be table or json: " + Escaped(format));
}

}  // namespace swarm::ctl
