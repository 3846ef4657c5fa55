// swarmctl compose: up, create and scale.
#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <ranges>
#include <utility>

#include "cli/interrupt_note.h"
#include "compose_commands/group.h"
#include "compose_commands/project_stack.h"
#include "compose_commands/up_attached.h"
#include "registry/logins.h"
#include "stacks/deploy.h"

namespace swarm::ctl {
namespace {

using convert::Recreation;

constexpr std::uint64_t kSecondsOfDay = 86'400;

Status CheckCombinations(Invocation& run) {
  using Names = std::vector<const char*>;
  const Names attaching = {"abort-on-container-exit", "abort-on-container-failure",
                           "exit-code-from", "attach", "attach-dependencies"};
  const std::pair<const char*, Names> exclusions[] = {
      {"detach", attaching},
      {"wait", attaching},
      {"abort-on-container-exit", {"abort-on-container-failure"}},
      {"attach", {"attach-dependencies"}},
      {"build", {"no-build"}},
      {"no-recreate", {"force-recreate", "always-recreate-deps", "renew-anon-volumes"}}};
  const auto is_set = [&flags = run.flags](std::string_view name) {
    return name == "attach" || name == "exit-code-from" ? flags.Given(name) : flags.Bool(name);
  };
  for (const auto& [flag, others] : exclusions) {
    const auto other = std::ranges::find_if(others, is_set);
    if (is_set(flag) && other != others.end())
      return run.Misused(fmt::format("--{} and --{} are incompatible", flag, *other));
  }
  if (run.flags.Bool("watch")) {
    return {Code::kInvalidArgument,
            "--watch is not supported, because files are not synchronised into a cluster; after a "
            "change, run `swarmctl compose up -d --build`"};
  }
  return Status::Ok();
}

Status ParseReplicas(Invocation& run, const std::vector<std::string>& pairs, DeployScope* scope) {
  for (const std::string& pair : pairs) {
    const std::size_t sign = pair.find('=');
    const auto count = ParseUint(sign == std::string::npos ? "" : pair.substr(sign + 1), 10, 32);
    if (sign == 0 || !count.ok())
      return run.Misused("invalid scale " + gotext::Quote(pair) + "; write SERVICE=NUM");
    scope->replicas[pair.substr(0, sign)] = *count;
  }
  return Status::Ok();
}

Result<UpOptions> OptionsOfUp(Invocation& run) {
  SWARM_RETURN_IF_ERROR(CheckCombinations(run));
  const Flags& flags = run.flags;
  UpOptions out{.removes_orphans = flags.Bool("remove-orphans"),
                .awaits_health = flags.Bool("wait")};
  DeployScope& scope = out.scope;
  if (!run.arguments.empty()) scope.services = run.arguments;
  scope.with_dependencies = !flags.Bool("no-deps");
  scope.starts = !flags.Bool("no-start");
  if (flags.Bool("no-recreate")) scope.of_named = scope.of_dependencies = Recreation::kNever;
  if (flags.Bool("force-recreate")) scope.of_named = Recreation::kAlways;
  if (flags.Bool("renew-anon-volumes")) scope.of_named = Recreation::kWithNewVolumes;
  if (flags.Bool("always-recreate-deps")) scope.of_dependencies = Recreation::kAlways;
  SWARM_RETURN_IF_ERROR(ParseReplicas(run, flags.Strings("scale"), &scope));
  if (flags.Given("stop-timeout"))
    out.stop_seconds =
        static_cast<std::uint32_t>(std::min(flags.Uint("stop-timeout"), kSecondsOfDay));
  if (const std::uint64_t seconds = flags.Uint("wait-timeout"); seconds > 0 && out.awaits_health)
    out.timeout = std::chrono::seconds(std::min(seconds, 365 * kSecondsOfDay));
  return out;
}

Status BringUpDetached(Invocation& run, convert::Stack stack, const UpOptions& options) {
  // A wait reports its own state. The note covers the time before the first, and a second Ctrl-C.
  const InterruptNote note(run,
                           "a release that has begun continues in the background; `swarmctl "
                           "compose ps` shows the state");
  return WithInterruptCode(run, BringUp(run, std::move(stack), options));
}

Status Up(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const UpOptions options, OptionsOfUp(run));
  SWARM_ASSIGN_OR_RETURN(ProjectStack files, ReadProjectStack(run, run.arguments));
  if (files.stack.services.empty()) return {Code::kNotFound, "no service selected"};
  const bool attaches = !run.flags.Bool("detach") && !options.awaits_health &&
                        options.scope.starts && !run.flags.Bool("dry-run");
  if (attaches) return BringUpAndAttach(run, files, options);
  return BringUpDetached(run, std::move(files.stack), options);
}

Status Create(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(UpOptions options, OptionsOfUp(run));
  options.scope.starts = false;
  SWARM_ASSIGN_OR_RETURN(ProjectStack files, ReadProjectStack(run, run.arguments));
  return BringUpDetached(run, std::move(files.stack), options);
}

Status Scale(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("name a service and its replicas, as in web=3");
  UpOptions options;
  SWARM_RETURN_IF_ERROR(ParseReplicas(run, run.arguments, &options.scope));
  options.scope.services.emplace().append_range(options.scope.replicas | std::views::keys);
  options.scope.with_dependencies = !run.flags.Bool("no-deps");
  SWARM_ASSIGN_OR_RETURN(ProjectStack files, ReadProjectStack(run, *options.scope.services));
  return BringUpDetached(run, std::move(files.stack), options);
}

FlagSpec NoDepsFlag() {
  return {"no-deps", 0, FlagKind::kBool, "", "Leave the dependencies of the services as they are"};
}

std::vector<FlagSpec> CreateFlags() {
  using K = FlagKind;
  return {{"build", 0, K::kBool, "", "Build the images first, even if they exist"},
          {"no-build", 0, K::kBool, "", "Do not build, even if an image is missing"},
          {"force-recreate", 0, K::kBool, "", "Replace the containers even if nothing has changed"},
          {"no-recreate", 0, K::kBool, "", "Keep existing services as they are defined"},
          {.name = "pull",
           .default_text = "",
           .help = "Override pull_policy: always, missing or never",
           .choices = {"always", "missing", "never"}},
          {"quiet-pull", 0, K::kBool, "", "Do not show the progress of pulls"},
          {"remove-orphans", 0, K::kBool, "", "Remove the services that the files do not define"},
          {"scale", 0, K::kRepeated, "", "Run this many replicas of a service, as in web=3"},
          RegistryLoginFlag(),
          {"yes", 'y', K::kBool, "", "Accepted for Compose; the command asks no questions"}};
}

Command ComposeUpCommand() {
  using K = FlagKind;
  const std::string logs = "Without --detach";
  std::vector<FlagSpec> flags = CreateFlags();
  flags.append_range(std::vector<FlagSpec>{
      NoDepsFlag(),
      {"detach", 'd', K::kBool, "", "Return once the containers have started"},
      {"wait", 0, K::kBool, "", "Return once the containers are running and healthy"},
      {"wait-timeout", 0, K::kUint, "", "Seconds after which --wait fails"},
      {"always-recreate-deps", 0, K::kBool, "", "Also replace the containers of dependencies"},
      {"no-start", 0, K::kBool, "", "Create the services as stopped"},
      {"quiet-build", 0, K::kBool, "", "Show the builder's output only if it fails"},
      {"renew-anon-volumes", 'V', K::kBool, "",
       "Replace the containers and their anonymous volumes"},
      {.name = "timeout",
       .shorthand = 't',
       .kind = K::kUint,
       .default_text = "",
       .help = "Seconds that a container gets to stop",
       .key = "stop-timeout"},
      {"watch", 'w', K::kBool, "", "Not supported"},
      {"abort-on-container-exit", 0, K::kBool, "", "Stop all containers if one exits", logs},
      {"abort-on-container-failure", 0, K::kBool, "", "Stop all containers if one fails", logs},
      {"exit-code-from", 0, K::kString, "", "Abort on an exit, with this service's exit code",
       logs},
      {"attach", 0, K::kRepeated, "", "Show only the output of this service", logs},
      {"no-attach", 0, K::kRepeated, "", "Do not show the output of this service", logs},
      {"attach-dependencies", 0, K::kBool, "", "Also show the output of dependencies", logs},
      {"menu", 0, K::kBool, "", "Accepted for Compose; there is no menu", logs},
      {"no-color", 0, K::kBool, "", "Do not colour the prefixes", logs},
      {"no-log-prefix", 0, K::kBool, "", "Do not begin each line with the container's name", logs},
      {"timestamps", 0, K::kBool, "", "Show the time of each line", logs}});
  return {
      "up",
      {},
      "[SERVICE...]",
      "Create, update and start the services",
      flags,
      {},
      Up,
      Completes::kProjectServices,
      "Each change is a release, which `swarmctl stack rollback` can undo. Without --detach, the\n"
      "command shows the containers' output, and Ctrl-C stops them."};
}

Command ComposeCreateCommand() {
  return {"create",      {}, "[SERVICE...]", "Create the services without starting them",
          CreateFlags(), {}, Create,         Completes::kProjectServices};
}

Command ComposeScaleCommand() {
  return {"scale",
          {},
          "SERVICE=REPLICAS...",
          "Set the number of replicas until the next `up`",
          {NoDepsFlag()},
          {},
          Scale};
}

const RegisteredCommand kComposeUp(ComposeUpCommand, kComposePlace);
const RegisteredCommand kComposeCreate(ComposeCreateCommand, kComposePlace);
const RegisteredCommand kComposeScale(ComposeScaleCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
