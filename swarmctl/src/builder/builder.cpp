#include "builder/builder.h"

#include <fcntl.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <string_view>
#include <utility>

#include "image/calls.h"
#include "output/words.h"
#include "registry/reference.h"

namespace swarm::ctl {
namespace {

constexpr Duration kProbeTimeout = std::chrono::minutes(1);
constexpr std::string_view kSha256 = "sha256:";

ProgramOutput Probe(Invocation& run, std::vector<std::string> command) {
  return CaptureProgram(run, {.command = std::move(command), .timeout = kProbeTimeout});
}

Result<Builder> ProbeBuilder(Invocation& run, const std::string& program) {
  if (program != "docker") {
    SWARM_RETURN_IF_ERROR(Probe(run, {program, "version"}).status);
    return program == "podman" ? Builder::kPodman : Builder::kBuildah;
  }
  // A swarmd without an engine answers too, but has no storage driver.
  const ProgramOutput info = Probe(run, {"docker", "info", "--format={{.Driver}}"});
  if (info.status.code() == Code::kNotFound) return info.status;
  if (!info.status.ok() || IsBlank(Trim(info.out))) {
    const std::string said = Shortened(OneLine(Trim(info.err)), 300);
    return Status(Code::kFailedPrecondition,
                  "docker reaches no Docker Engine" + (said.empty() ? "" : " (" + said + ")"));
  }
  return Probe(run, {"docker", "buildx", "version"}).status.ok() ? Builder::kBuildx
                                                                 : Builder::kDocker;
}

Status BadBuild(const std::string& text) { return {Code::kInvalidArgument, text}; }

Status FindDockerfile(convert::Build* build) {
  // The builder fetches any other context.
  if (!build->context.starts_with('/')) return Status::Ok();
  const std::filesystem::path context = build->context;
  std::error_code error;
  if (!std::filesystem::is_directory(context, error)) {
    return BadBuild("the build's context " + build->context + " is not a folder");
  }
  if (!build->dockerfile_inline.empty()) return Status::Ok();
  std::vector<std::string> names = {build->dockerfile};
  if (build->dockerfile.empty()) names = {"Dockerfile", "dockerfile", "Containerfile"};
  for (const std::string& name : names) {
    build->dockerfile = context / name;
    if (std::filesystem::is_regular_file(build->dockerfile, error)) return Status::Ok();
  }
  return BadBuild("the Dockerfile " + (context / names.front()).string() + " does not exist");
}

Status CheckBuildSecrets(const convert::Build& build) {
  for (const convert::BuildSecret& secret : build.secrets) {
    // Builders split the flag's value at commas.
    if ((secret.id + secret.file).find_first_of(",\"") != std::string::npos) {
      return BadBuild("the build's secret " + secret.id +
                      " has a comma or a quote in its name or path; rename it");
    }
    if (!secret.file.empty() && ::access(secret.file.c_str(), R_OK) != 0) {
      return CannotRead(secret.file);
    }
  }
  return Status::Ok();
}

// Returns this machine's if it is among them, or else the first.
std::string ChoosePlatform(const std::vector<std::string>& platforms) {
  utsname names{};
  uname(&names);
  std::string own = names.machine;
  if (own == "x86_64") own = "amd64";
  if (own == "aarch64") own = "arm64";
  const auto found = std::ranges::find_if(
      platforms, [&own](const std::string& one) { return one.starts_with("linux/" + own); });
  return found != platforms.end() ? *found : platforms.front();
}

}  // namespace

FlagSpec BuilderFlag() {
  FlagSpec out{
      "builder", 0, FlagKind::kString, "",
      "Program that builds images: docker, podman or buildah (default: the first that works)"};
  out.choices = {"docker", "podman", "buildah"};
  return out;
}

Result<Builder> FindBuilder(Invocation& run) {
  std::vector<std::string> programs = BuilderFlag().choices;
  if (run.flags.Given("builder")) programs = {run.flags.String("builder")};
  std::vector<std::string> reasons;
  for (const std::string& program : programs) {
    const Result<Builder> builder = ProbeBuilder(run, program);
    if (builder.ok()) return builder;
    reasons.push_back(builder.status().message());
  }
  return Status(
      Code::kFailedPrecondition,
      "there is no builder: " + Join(reasons, ", ") +
          (run.flags.Given("builder") ? "\ninstall or start it, or leave out --builder"
                                      : "\ninstall one, for example with `apt install buildah`"));
}

Result<convert::Build> PrepareBuild(Invocation& run, Builder builder, convert::Build build,
                                    const std::string& subject) {
  SWARM_RETURN_IF_ERROR(FindDockerfile(&build));
  SWARM_RETURN_IF_ERROR(CheckBuildSecrets(build));
  const bool needs_buildkit =
      !build.secrets.empty() || !build.ssh.empty() || !build.additional_contexts.empty();
  if (builder == Builder::kDocker && needs_buildkit) {
    return BadBuild(
        "docker cannot build with secrets, ssh or additional_contexts without its plugin buildx"
        "\ninstall that, or use --builder with podman or buildah");
  }
  if (build.platforms.size() > 1) {
    build.platforms = {ChoosePlatform(build.platforms)};
    run.Warn(subject + ": its image is built only for " + build.platforms.front());
  }
  const auto unsupported = [builder](const std::string& cache) {
    return builder == Builder::kDocker ? cache.find('=') != std::string::npos
                                       : builder != Builder::kBuildx;
  };
  if (std::erase_if(build.cache_from, unsupported) > 0) {
    run.Warn(subject + ": its cache_from has no effect without docker's plugin buildx");
  }
  return build;
}

Result<BuiltImage> BuildImage(Invocation& run, Builder builder, const convert::Build& build,
                              const std::string& name) {
  const Program command = BuildCommand(builder, build, name);
  SWARM_ASSIGN_OR_RETURN(const pid_t child,
                         StartProgram(run, command, STDERR_FILENO, STDERR_FILENO));
  SWARM_RETURN_IF_ERROR(FinishProgram(run, command, child));
  const ProgramOutput inspected = CaptureProgram(run, InspectCommand(builder, name), true);
  SWARM_RETURN_IF_ERROR(inspected.status);
  std::vector<std::string> words = base::SplitNonEmpty(inspected.out, " \n");
  if (words.size() != 3 || !registry::IsImageId(words[0])) {
    return Status(Code::kInternal, ProgramOf(builder) + " does not tell the ID of the image");
  }
  if (words[0].starts_with(kSha256)) words[0].erase(0, kSha256.size());
  return BuiltImage{words[0], {words[1], words[2]}};
}

Result<std::string> LoadImage(Invocation& run, Builder builder, const std::string& id,
                              const std::string& name) {
  const Program command = SaveCommand(builder, id);
  const std::string source = "the output of " + ProgramOf(builder);
  int ends[2] = {-1, -1};
  if (pipe2(ends, O_CLOEXEC) != 0) return CannotRead(source);
  base::Fd reading(ends[0]);
  base::Fd writing(ends[1]);
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> archive(fdopen(reading.get(), "rb"), std::fclose);
  if (!archive) return CannotRead(source);
  reading.Release();
  SWARM_ASSIGN_OR_RETURN(const pid_t child,
                         StartProgram(run, command, writing.get(), STDERR_FILENO));
  writing.Reset();
  const auto loaded = LoadImages(run, archive.get(), source, name);
  const bool read_all = std::feof(archive.get()) != 0;
  // If the node has refused the archive, this ends the builder.
  archive.reset();
  const Status saved = FinishProgram(run, command, child);
  if (read_all) SWARM_RETURN_IF_ERROR(saved);
  SWARM_RETURN_IF_ERROR(loaded.status());
  for (const std::string& warning : loaded->warnings()) run.Warn(OneLine(warning));
  if (loaded->images().empty()) return Status(Code::kInternal, "the node has loaded no image");
  return loaded->images(0).digest();
}

Result<std::string> PushImage(Invocation& run, Builder builder, const std::string& id,
                              const std::string& name) {
  std::string printed;
  for (const Program& command : PushCommands(builder, id, name)) {
    const ProgramOutput output = CaptureProgram(run, command, true);
    printed = Trim(output.out);
    if (!printed.empty()) run.err += printed + "\n";
    if (output.status.ok()) continue;
    return Status(output.status.code(),
                  output.status.message() + "\nif the registry wants a login, run `" +
                      ProgramOf(builder) + " login " + name.substr(0, name.find('/')) + "`");
  }
  const std::string digest =
      printed.substr(std::min(printed.rfind(kSha256), printed.size()), kSha256.size() + id.size());
  if (registry::IsDigest(digest)) return digest;
  return Status(Code::kInternal, ProgramOf(builder) + " does not tell the digest of the image");
}

}  // namespace swarm::ctl
