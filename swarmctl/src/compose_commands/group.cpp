#include "compose_commands/group.h"

#include <utility>

#include "run.h"
#include "swarm/check.h"

namespace swarm::ctl {
namespace {

// The flags that stand before the verb.
std::vector<FlagSpec> ProjectFlags() {
  return {{.name = "file",
           .shorthand = 'f',
           .kind = FlagKind::kRepeated,
           .default_text = "",
           .help = "Compose files; later files override earlier ones (- for standard input)",
           .completes = Completes::kFiles,
           .key = "compose-file"},
          {"project-name", 'p', FlagKind::kString, "", "Name of the project, and of its stack"},
          {.name = "env-file",
           .kind = FlagKind::kRepeated,
           .default_text = "",
           .help = "Files with variables for the Compose files, instead of .env",
           .completes = Completes::kFiles},
          {"profile", 0, FlagKind::kRepeated, "", "Also include the services of this profile"},
          {.name = "project-directory",
           .default_text = "",
           .help = "Folder of the project (default: that of the first Compose file)",
           .completes = Completes::kFiles},
          {"dry-run", 0, FlagKind::kBool, "", "Show what the command would change"},
          {.name = "progress",
           .default_text = "",
           .help = "How progress is shown: auto, tty, plain or quiet",
           .choices = {"auto", "tty", "plain", "quiet"}},
          {.name = "ansi",
           .default_text = "",
           .help = "When to use colours: never, always or auto",
           .choices = {"never", "always", "auto"}},
          {"parallel", 0, FlagKind::kInt, "", "Most images to pull at once (-1 = no limit)"},
          {"compatibility", 0, FlagKind::kBool, "", "Accepted for Compose; it has no effect"},
          {"all-resources", 0, FlagKind::kBool, "",
           "Include the networks, volumes and secrets that no service uses"}};
}

Command ComposeGroup() {
  Command group{"compose", {}, "", "Run the commands of Docker Compose on the cluster", {}, {}, {}};
  group.about = "Replace `docker compose` by `swarmctl compose`. The project becomes a stack.";
  group.flags = ProjectFlags();
  group.failure_code = 1;
  return group;
}

const RegisteredCommand kComposeGroup(ComposeGroup);

}  // namespace

Status CheckComposeFlags(const Flags& flags) {
  if (!flags.Given("progress") || flags.String("progress") != "json") return Status::Ok();
  return {Code::kInvalidArgument,
          "--progress json is not supported, because notes and errors are plain text; read the "
          "outcome with `swarmctl compose ps --format json`"};
}

Status RunAs(Invocation& run, const std::vector<std::string>& command,
             std::vector<std::string> words) {
  const Command root = CompiledCommands(run.environment.program);
  const Command* target = &root;
  for (const std::string& name : command) {
    target = Child(*target, name);
    SWARM_CHECK(target != nullptr, "a command is translated to one that exists");
  }
  std::vector<FlagSpec> inherited = GlobalFlags(run.environment);
  inherited.append_range(ProjectFlags());
  Flags flags(inherited);
  flags.Inherit(run.flags, inherited);
  flags.Shadow(target->flags);
  SWARM_RETURN_IF_ERROR(flags.Parse(words, target->words_before_command));

  Invocation inner(run.client, run.environment, std::move(flags), std::move(words));
  inner.out = std::exchange(run.out, {});
  inner.err = std::exchange(run.err, {});
  const Status status = target->run(inner);
  run.out = std::move(inner.out);
  run.err = std::move(inner.err);
  run.complaints.append_range(std::move(inner.complaints));
  run.exit_code = inner.exit_code;
  return status;
}

}  // namespace swarm::ctl
