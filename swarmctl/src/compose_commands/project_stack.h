// What the verbs that deploy, build or pull have in common.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "cli/command.h"
#include "compose/project.h"
#include "convert/stack.h"

namespace swarm::ctl {

struct ProjectStack {
  compose::Project project;
  convert::Stack stack;
};

// Only a command that creates containers needs the `env_file` of services.
enum class EnvFiles : std::uint8_t { kRead, kSkipped };

// Reads and converts the files. Each of `keys` must be a service, and activates its profiles.
Result<ProjectStack> ReadProjectStack(Invocation& run, const std::vector<std::string>& keys,
                                      EnvFiles env_files = EnvFiles::kRead);

// A copy of the command's flags, with `words` parsed as flags of `stack deploy`.
Result<Flags> WithDeployFlags(const Invocation& run, std::vector<std::string> words);

// After an interrupt, prints the message and sets Compose's exit code instead of failing.
Status WithInterruptCode(Invocation& run, const Status& status);

}  // namespace swarm::ctl
