// swarmctl compose pull.
#include <utility>

#include "builder/image_pulls.h"
#include "compose_commands/group.h"
#include "compose_commands/project_stack.h"
#include "registry/logins.h"
#include "stacks/progress_output.h"
#include "stacks/scope.h"

namespace swarm::ctl {
namespace {

Status ComposePull(Invocation& run) {
  const std::string policy = run.flags.String("policy");
  if (!policy.empty() && policy != "missing" && policy != "always")
    return run.Misused("--policy is " + gotext::Quote(policy) + ", but must be missing or always");
  SWARM_ASSIGN_OR_RETURN(ProjectStack files,
                         ReadProjectStack(run, run.arguments, EnvFiles::kSkipped));
  DeployScope scope{.services = std::nullopt, .with_dependencies = run.flags.Bool("include-deps")};
  if (!run.arguments.empty()) scope.services = run.arguments;
  SWARM_RETURN_IF_ERROR(ApplyScope(scope, &files.stack));
  for (auto& [key, service] : files.stack.services) {
    if (policy == "always") service.pull = {convert::PullPolicy::kAlways};
  }
  PullOptions options{.only_missing = policy == "missing",
                      .skips_buildable = run.flags.Bool("ignore-buildable"),
                      .ignores_failures = run.flags.Bool("ignore-pull-failures"),
                      .dry_run = run.flags.Bool("dry-run")};
  if (run.flags.Int("parallel") > 0)
    options.most_at_once = static_cast<std::size_t>(run.flags.Int("parallel"));
  std::vector<std::string> words;
  if (run.flags.Bool("quiet")) words = {"--progress=quiet"};
  SWARM_ASSIGN_OR_RETURN(Flags flags, WithDeployFlags(run, std::move(words)));
  ProgressOutput output(run, std::move(flags));
  return WithInterruptCode(run, PullImages(output.run(), files.stack, options));
}

Command ComposePullCommand() {
  using K = FlagKind;
  const std::vector<FlagSpec> flags = {
      {"ignore-buildable", 0, K::kBool, "", "Skip the images that can be built"},
      {"ignore-pull-failures", 0, K::kBool, "", "Only warn if an image cannot be pulled"},
      {"include-deps", 0, K::kBool, "", "Also pull the images of dependencies"},
      {.name = "policy",
       .default_text = "",
       .help = "Override pull_policy: missing or always",
       .choices = {"missing", "always"}},
      RegistryLoginFlag(),
      {"quiet", 'q', K::kBool, "", "Do not show the progress"}};
  return {"pull",
          {},
          "[SERVICE...]",
          "Pull the services' images onto their nodes",
          flags,
          {},
          ComposePull,
          Completes::kProjectServices,
          "Nothing is restarted. The next `up` replaces the containers whose images have changed."};
}

const RegisteredCommand kComposePull(ComposePullCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
