#include "builder/builder.h"

#include <absl/cleanup/cleanup.h>
#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string_view>
#include <utility>

#include "base/child_process.h"
#include "builder/build_platforms.h"
#include "builder/dockerfile.h"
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
  // Ask for the storage driver: a swarmd without an engine answers too, but has no driver.
  const ProgramOutput info = Probe(run, {"docker", "info", "--format={{.Driver}}"});
  if (info.status.code() == Code::kNotFound) return info.status;
  if (!info.status.ok() || IsBlank(Trim(info.out))) {
    const std::string said = Shortened(OneLine(Trim(info.err)), 300);
    return Status(Code::kFailedPrecondition, "docker cannot connect to a Docker Engine" +
                                                 (said.empty() ? "" : " (" + said + ")"));
  }
  return Probe(run, {"docker", "buildx", "version"}).status.ok() ? Builder::kBuildx
                                                                 : Builder::kDocker;
}

Status BadBuild(const std::string& text) { return {Code::kInvalidArgument, text}; }

Status FindDockerfile(convert::Build* build) {
  // A context that is not a local folder is fetched by the builder.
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

// Returns "" if the file cannot be read.
std::string ContentOrNothing(const std::string& path) {
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

// Returns the user's registries.conf, changed so that a short name such as "golang:1" resolves to
// Docker Hub. Debian's file does not resolve short names. Returns "" if the user has configured
// that already, or has chosen another file. The files in registries.conf.d still override the
// result.
std::string RegistriesWithDockerHub() {
  if (!EnvironmentVariable("CONTAINERS_REGISTRIES_CONF").empty() ||
      !EnvironmentVariable("REGISTRIES_CONFIG_PATH").empty())
    return "";
  std::string text =
      ContentOrNothing(EnvironmentVariable("HOME") + "/.config/containers/registries.conf");
  if (text.empty()) text = ContentOrNothing("/etc/containers/registries.conf");
  for (const std::string& line : Split(text, '\n')) {
    if (Trim(line).starts_with("unqualified-search-registries") ||
        Trim(line).starts_with("[registries."))
      return "";
  }
  return "unqualified-search-registries = [\"docker.io\"]\n" + text;
}

Status RunBuilder(Invocation& run, const Program& command) {
  if (run.flags.Bool("quiet-build") || run.flags.String("progress") == "quiet") {
    const ProgramOutput output = CaptureProgram(run, command);
    if (!output.status.ok()) (void)base::WriteAll(STDERR_FILENO, output.out + output.err);
    return output.status;
  }
  SWARM_ASSIGN_OR_RETURN(base::ChildProcess child,
                         StartProgram(run, command, STDERR_FILENO, STDERR_FILENO));
  return FinishProgram(run, command, child);
}

// Builds from a remote context. buildah's cache overlooks changes to mounted files, and a remote
// Dockerfile cannot be adapted to prevent that. So this function scans the builder's output. If the
// cache was used after a step with --mount, it builds again without the cache.
Status BuildRemoteContext(Invocation& run, Program command) {
  const base::Fd steps = base::MemoryFile();
  SWARM_ASSIGN_OR_RETURN(base::ChildProcess child,
                         StartProgram(run, command, steps.get(), STDERR_FILENO));
  Status status = FinishProgram(run, command, child);
  constexpr std::size_t kMaxBytes = std::size_t{64} << 20;
  const std::string printed = base::ReadMemoryFile(steps, kMaxBytes);
  (void)base::WriteAll(STDERR_FILENO, printed);
  const bool mounts_from_cache =
      printed.find("Using cache", printed.find("--mount")) != std::string::npos;
  if (!status.ok() || (!mounts_from_cache && printed.size() < kMaxBytes)) return status;
  command.command.insert(command.command.end() - 1, "--no-cache");
  return RunBuilder(run, command);
}

// Builds with buildah or podman. Returns the base image's name if the build is for another platform
// than this machine's and the name is known. Otherwise returns "".
Result<std::string> RunBuildah(Invocation& run, Builder builder, convert::Build build,
                               const std::string& name) {
  std::string text = build.dockerfile_inline;
  // Do not adapt a Dockerfile whose name ends in ".in": the builder must read that file itself, to
  // run the C preprocessor on it.
  if (text.empty() && build.context.starts_with('/') && !build.dockerfile.ends_with(".in"))
    text = ContentOrNothing(build.dockerfile);
  const bool foreign = !build.platforms.empty() &&
                       ArchitectureIn(build.platforms[0]) != ArchitectureIn(ThisMachinesPlatform());
  const AdaptedDockerfile adapted = AdaptToBuildah(text, build, foreign ? build.platforms[0] : "");
  if (adapted.text != text) build.dockerfile_inline = adapted.text;
  // Build without the cache, which cannot be trusted with a Dockerfile that was not adapted.
  if (text.empty() && (foreign || run.flags.Bool("build") ||
                       ContentOrNothing(build.dockerfile).contains("--mount")))
    build.no_cache = true;
  Program command = BuildCommand(builder, build, name);
  // An adapted Dockerfile is passed on standard input, so name the original's ignore file.
  for (const char* ending : {".containerignore", ".dockerignore"}) {
    const std::string file = build.dockerfile + ending;
    if (adapted.text != text && !build.dockerfile.empty() && ::access(file.c_str(), F_OK) == 0)
      command.command.insert(command.command.end() - 1, "--ignorefile=" + file);
  }

  const std::string registries = RegistriesWithDockerHub();
  const std::string folder = EnvironmentVariable("TMPDIR");
  std::string path = (folder.empty() ? "/tmp" : folder) + "/swarmctl-XXXXXX";
  const base::Fd file(registries.empty() ? -1 : mkostemp(path.data(), O_CLOEXEC));
  const absl::Cleanup remove = [&] {
    if (file) unlink(path.c_str());
  };
  if (file && write(file.get(), registries.data(), registries.size()) == std::ssize(registries))
    command.variables.push_back("CONTAINERS_REGISTRIES_CONF=" + path);
  const bool is_remote_dockerfile =
      text.empty() && !build.no_cache && !build.context.starts_with('/');
  const Status status =
      is_remote_dockerfile ? BuildRemoteContext(run, command) : RunBuilder(run, command);
  if (!status.ok()) return Status(status.code(), status.message() + adapted.hints);
  return foreign ? adapted.base : "";
}

Result<swarmd::v1::LoadImagesResponse> LoadOnePlatform(Invocation& run, Builder builder,
                                                       const std::string& id,
                                                       const std::string& name) {
  const Program command = SaveCommand(builder, id);
  const std::string source = "image " + name + " from " + ProgramOf(builder);
  int ends[2] = {-1, -1};
  if (pipe2(ends, O_CLOEXEC) != 0) return CannotRead(source);
  base::Fd reading(ends[0]);
  base::Fd writing(ends[1]);
  std::unique_ptr<std::FILE, int (*)(std::FILE*)> archive(fdopen(reading.get(), "rb"), std::fclose);
  if (!archive) return CannotRead(source);
  reading.Release();
  SWARM_ASSIGN_OR_RETURN(base::ChildProcess child,
                         StartProgram(run, command, writing.get(), STDERR_FILENO));
  writing.Reset();
  auto loaded = LoadImages(run, archive.get(), source, name);
  const bool read_all = std::feof(archive.get()) != 0;
  // If the node has refused the archive, closing the pipe makes the builder exit.
  archive.reset();
  const Status saved = FinishProgram(run, command, child);
  if (read_all) SWARM_RETURN_IF_ERROR(saved);
  return loaded;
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
  return Status(Code::kFailedPrecondition,
                "no image builder is available: " + Join(reasons, ", ") +
                    (run.flags.Given("builder")
                         ? "\nhint: install or start that builder, or leave out --builder"
                         : "\nhint: install a builder, for example with `apt install buildah`"));
}

Result<convert::Build> PrepareBuild(Invocation& run, Builder builder, convert::Build build,
                                    const std::string& subject) {
  SWARM_RETURN_IF_ERROR(FindDockerfile(&build));
  SWARM_RETURN_IF_ERROR(CheckBuildSecrets(build));
  const bool needs_buildkit =
      !build.secrets.empty() || !build.ssh.empty() || !build.additional_contexts.empty();
  if (builder == Builder::kDocker && needs_buildkit) {
    return BadBuild(
        "docker cannot build with secrets, ssh or additional_contexts without its plugin buildx\n"
        "hint: install buildx, or use --builder with podman or buildah");
  }
  if (builder == Builder::kBuildx) return build;
  // The other builders make no attestations anyway.
  for (std::string* attestation : {&build.provenance, &build.sbom}) {
    if (*attestation == "false") attestation->clear();
  }
  const std::pair<bool, std::string> buildx_keys[] = {
      {!build.cache_to.empty(), "cache_to"},
      {!build.entitlements.empty(), "entitlements or privileged"},
      {!build.no_cache_filter.empty() && !build.no_cache, "no_cache_filter"},
      {!build.provenance.empty(), "provenance"},
      {!build.sbom.empty(), "sbom"}};
  for (const auto& [is_used, key] : buildx_keys) {
    if (!is_used) continue;
    return BadBuild(ProgramOf(builder) + " cannot build with " + key +
                    "\nhint: install docker with its plugin buildx, or remove the key");
  }
  build.no_cache_filter.clear();
  // The Compose specification demands that a cache which the builder cannot read be ignored.
  const auto unsupported = [builder](const std::string& cache) {
    return builder != Builder::kDocker || cache.contains('=');
  };
  if (std::erase_if(build.cache_from, unsupported) > 0) {
    run.Warn(subject + ": its cache_from has no effect without docker's plugin buildx");
  }
  return build;
}

Result<BuiltImage> BuildImage(Invocation& run, Builder builder, const convert::Build& build,
                              const std::string& name) {
  std::string base_image;
  if (IsDocker(builder)) {
    SWARM_RETURN_IF_ERROR(RunBuilder(run, BuildCommand(builder, build, name)));
  } else {
    SWARM_ASSIGN_OR_RETURN(base_image, RunBuildah(run, builder, build, name));
  }
  const ProgramOutput inspected = CaptureProgram(run, InspectCommand(builder, name), true);
  SWARM_RETURN_IF_ERROR(inspected.status);
  std::vector<std::string> words = base::SplitNonEmpty(inspected.out, " \n");
  if (words.size() != 3 || !registry::IsImageId(words[0])) {
    return Status(Code::kInternal, ProgramOf(builder) + " did not report the ID of the image");
  }
  if (words[0].starts_with(kSha256)) words[0].erase(0, kSha256.size());
  BuiltImage out{words[0], {words[1], words[2]}};
  if (registry::ParseReference(base_image).ok()) {
    const ProgramOutput found = CaptureProgram(run, InspectCommand(builder, base_image));
    if (found.status.ok() && !Trim(found.out).ends_with(" " + words[2]))
      out.wrong_base = base_image;
  }
  return out;
}

Result<std::string> LoadImage(Invocation& run, Builder builder, const std::vector<std::string>& ids,
                              const std::string& name) {
  std::string digest;
  for (const std::string& id : ids) {
    SWARM_ASSIGN_OR_RETURN(const auto loaded, LoadOnePlatform(run, builder, id, name));
    if (loaded.images().empty()) return Status(Code::kInternal, "the node did not load any image");
    const int platforms = loaded.images(0).platforms_size();
    if (ids.size() > 1 && id == ids.back() && platforms < std::ssize(ids)) {
      return Status(Code::kFailedPrecondition,
                    "the manager did not store all platforms of the image; upgrade the manager, or "
                    "give the service a single `platform`");
    }
    // Show the warnings only for the first platform. Loading a further platform warns that the tag
    // keeps its earlier platforms, which is intended here.
    if (platforms <= 1) {
      for (const std::string& warning : loaded.warnings()) run.Warn(OneLine(warning));
    }
    digest = loaded.images(0).digest();
  }
  return digest;
}

Result<std::string> PushImage(Invocation& run, Builder builder, const std::vector<std::string>& ids,
                              const std::string& name) {
  const std::string& id = ids.front();
  std::vector<Program> commands = PushCommands(builder, id, name);
  if (ids.size() > 1) {
    commands = PushIndexCommands(builder, ids, name);
    (void)CaptureProgram(run, commands.front());
    commands.erase(commands.begin());
  }
  std::string printed;
  for (const Program& command : commands) {
    const ProgramOutput output = CaptureProgram(run, command, true);
    printed = Trim(output.out);
    if (!printed.empty()) run.err += printed + "\n";
    if (output.status.ok()) continue;
    return Status(output.status.code(),
                  output.status.message() + "\nhint: if the registry requires a login, run `" +
                      ProgramOf(builder) + " login " + name.substr(0, name.find('/')) + "`");
  }
  const std::string digest =
      printed.substr(std::min(printed.rfind(kSha256), printed.size()), kSha256.size() + id.size());
  if (registry::IsDigest(digest)) return digest;
  return Status(Code::kInternal, ProgramOf(builder) + " did not report the digest of the image");
}

}  // namespace swarm::ctl
