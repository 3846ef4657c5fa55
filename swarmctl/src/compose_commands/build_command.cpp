// swarmctl compose build.
#include <algorithm>
#include <ranges>
#include <utility>

#include "builder/builder.h"
#include "builder/stack_images.h"
#include "compose_commands/container_names.h"
#include "compose_commands/group.h"
#include "compose_commands/project_stack.h"
#include "stacks/cluster_state.h"
#include "stacks/progress_output.h"
#include "stacks/scope.h"

namespace swarm::ctl {
namespace {

Status RefuseBuildFlags(const Flags& flags) {
  if (flags.Bool("check") || flags.Bool("print")) {
    return {Code::kInvalidArgument,
            "--check and --print belong to Docker's builder; use `docker buildx bake` with them"};
  }
  if (!flags.Given("memory")) return Status::Ok();
  return {Code::kInvalidArgument, "--memory is not supported, because BuildKit has no such limit"};
}

void ApplyBuildFlags(const Flags& flags, const variables::Lookup& lookup, convert::Build* build) {
  for (const std::string& pair : flags.Strings("build-arg")) {
    const std::size_t sign = pair.find('=');
    const auto value = sign == std::string::npos ? lookup(pair) : pair.substr(sign + 1);
    if (value) build->args[pair.substr(0, sign)] = *value;
  }
  build->pull = build->pull || flags.Bool("pull-bases");
  if (flags.Given("ssh")) build->ssh.push_back(flags.String("ssh"));
  if (flags.Given("provenance")) build->provenance = flags.String("provenance");
  if (flags.Given("sbom")) build->sbom = flags.String("sbom");
}

// Leaves the services that are to be built, and those whose images their builds need.
void KeepBuildsOf(const Invocation& run, convert::Stack* stack) {
  std::vector<std::string> named = run.arguments;
  if (named.empty()) named.append_range(stack->services | std::views::keys);
  const std::set<std::string> meant =
      KeysWithNeeds(*stack, named, run.flags.Bool("with-dependencies"));
  std::vector<std::string> keys;
  for (const auto& [key, service] : stack->services) {
    if (service.build && meant.contains(key)) keys.push_back(key);
  }
  const std::set<std::string> kept = KeysWithBaseImages(*stack, {keys.begin(), keys.end()});
  std::erase_if(stack->services, [&kept](const auto& one) { return !kept.contains(one.first); });
}

Status BuildOnly(Invocation& run, convert::Stack stack, bool pushes) {
  std::vector<std::string> words = {"--build", pushes ? "--push" : "--push=false"};
  if (run.flags.Bool("quiet-build")) words.emplace_back("--progress=quiet");
  const std::string builder = run.flags.String("builder-name");
  if (!builder.empty() && builder != "default") words.push_back("--builder=" + builder);
  SWARM_ASSIGN_OR_RETURN(Flags flags, WithDeployFlags(run, std::move(words)));
  ProgressOutput output(run, std::move(flags));
  SWARM_ASSIGN_OR_RETURN(const auto stored, ServicesOf(run.client, stack.name));
  SWARM_ASSIGN_OR_RETURN(auto images, StackImages::Plan(output.run(), &stack, stored));
  const bool is_dry = run.flags.Bool("dry-run");
  if (!is_dry) SWARM_RETURN_IF_ERROR(images.Build());
  if (!is_dry) images.RemoveUndeployedBuilds();
  for (const auto& [key, build] : images.Builds()) {
    const char* outcome = pushes ? "Pushed" : "Built";
    PrintProgress(output.run(), "Image", build.name_in_file, is_dry ? "would be built" : outcome);
  }
  return Status::Ok();
}

Status ComposeBuild(Invocation& run) {
  SWARM_RETURN_IF_ERROR(RefuseBuildFlags(run.flags));
  SWARM_ASSIGN_OR_RETURN(ProjectStack files,
                         ReadProjectStack(run, run.arguments, EnvFiles::kSkipped));
  convert::Stack& stack = files.stack;
  stack.as_compose = true;
  KeepBuildsOf(run, &stack);
  if (stack.services.empty()) {
    run.Warn("No services to build");
    return Status::Ok();
  }
  for (auto& [key, service] : stack.services) {
    if (service.build) ApplyBuildFlags(run.flags, files.project.lookup, &*service.build);
  }
  // The cluster gets each build even if it is pushed too, because the next `up` looks for it there.
  SWARM_RETURN_IF_ERROR(BuildOnly(run, stack, false));
  if (!run.flags.Bool("push") || run.flags.Bool("dry-run")) return Status::Ok();
  return BuildOnly(run, std::move(stack), true);
}

Command ComposeBuildCommand() {
  using K = FlagKind;
  FlagSpec builder = BuilderFlag();
  builder.key = "builder-name";
  const std::vector<FlagSpec> flags = {
      {"build-arg", 0, K::kRepeated, "", "Set a build argument, as NAME=VALUE"},
      builder,
      {"no-cache", 0, K::kBool, "", "Build without the builder's cache"},
      {.name = "pull",
       .kind = K::kBool,
       .default_text = "",
       .help = "Pull newer base images",
       .key = "pull-bases"},
      {"push", 0, K::kBool, "", "Also push the images to their registries"},
      {.name = "quiet",
       .shorthand = 'q',
       .kind = K::kBool,
       .default_text = "",
       .help = "Show the builder's output only if it fails",
       .key = "quiet-build"},
      {"ssh", 0, K::kString, "", "SSH agent or keys for the builds, such as default"},
      {"provenance", 0, K::kString, "", "Add a provenance attestation"},
      {"sbom", 0, K::kString, "", "Add an SBOM attestation"},
      {"with-dependencies", 0, K::kBool, "", "Also build the images of dependencies"},
      {"check", 0, K::kBool, "", "Not supported"},
      {"print", 0, K::kBool, "", "Not supported"},
      {"memory", 'm', K::kString, "", "Not supported"}};
  return {"build",
          {},
          "[SERVICE...]",
          "Build the services' images, and load them into the cluster",
          flags,
          {},
          ComposeBuild,
          Completes::kProjectServices,
          "Nothing is restarted. The next `up` deploys the new images."};
}

const RegisteredCommand kComposeBuild(ComposeBuildCommand, kComposePlace);

}  // namespace
}  // namespace swarm::ctl
