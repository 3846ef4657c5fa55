// swarmctl compose version.
#include <fmt/core.h>

#include "base/json.h"
#include "compose_commands/group.h"

namespace swarm::ctl {
namespace {

// The release of Compose with which the tests compare these commands.
constexpr std::string_view kEmulatedCompose = "5.5.0";

Status ComposeVersion(Invocation& run) {
  if (run.flags.Bool("short")) {
    run.out += fmt::format("{}\n", kEmulatedCompose);
  } else if (run.flags.String("format") == "json") {
    const nlohmann::json fields = {{"version", fmt::format("v{}", kEmulatedCompose)},
                                   {"emulated_by", "swarmctl " SWARM_VERSION}};
    run.out += base::WriteJson(fields) + "\n";
  } else {
    // Scripts take the fourth word, or whatever looks like a version, so the line has only one.
    run.out += fmt::format("Docker Compose version v{} (emulated by swarmctl)\n", kEmulatedCompose);
  }
  return Status::Ok();
}

Command ComposeVersionCommand() {
  std::vector<FlagSpec> flags = {{.name = "format",
                                  .shorthand = 'f',
                                  .default_text = "pretty",
                                  .help = "Output format: pretty or json",
                                  .choices = {"pretty", "json"}},
                                 {"short", 0, FlagKind::kBool, "", "Print only the number"}};
  return {"version",     {}, "", "Print the version of Compose whose commands these are", flags, {},
          ComposeVersion};
}

const RegisteredCommand kComposeVersion(ComposeVersionCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
