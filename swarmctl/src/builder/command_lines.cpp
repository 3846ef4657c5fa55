#include "builder/command_lines.h"

#include <algorithm>
#include <map>

#include "base/host_port.h"
#include "base/ip_address.h"
#include "builder/build_names.h"
#include "service/logins.h"

namespace swarm::ctl {
namespace {

bool IsOnLoopback(const std::string& image) {
  const std::string host = base::HostOf(services::RegistryOf(image));
  const auto address = base::IpAddress::Parse(host);
  return host == "localhost" || (address && address->loopback());
}

Program BuildCommandStart(Builder builder) {
  if (builder == Builder::kDocker) return {{"docker", "build"}};
  // Turn attestations off. They contain the build time, so unchanged sources would get a new
  // digest.
  if (builder == Builder::kBuildx) {
    return {{"docker", "buildx", "build", "--load"}, {"BUILDX_NO_DEFAULT_ATTESTATIONS=1"}};
  }
  // Without --layers nothing is cached, and the format oci has no place for a HEALTHCHECK.
  return {{ProgramOf(builder), "build", "--layers", "--format=docker"}};
}

}  // namespace

std::string ProgramOf(Builder builder) {
  if (builder == Builder::kPodman) return "podman";
  return builder == Builder::kBuildah ? "buildah" : "docker";
}

Program BuildCommand(Builder builder, const convert::Build& build, const std::string& name) {
  Program out = BuildCommandStart(builder);
  // With the form --flag=value, a value cannot be mistaken for a flag.
  const auto add = [&out](const std::string& flag, const std::string& value) {
    if (!value.empty()) out.command.push_back("--" + flag + "=" + value);
  };
  const auto add_pair = [&add](const char* flag, const std::string& key, const std::string& value) {
    add(flag, key + "=" + value);
  };
  add("tag", name);
  for (const std::string& tag : build.tags) add("tag", tag);
  out.input = build.dockerfile_inline;
  add("file", out.input.empty() ? build.dockerfile : "-");
  add("target", build.target);
  add("network", build.network);
  if (!build.platforms.empty()) add("platform", build.platforms.front());
  if (build.no_cache) out.command.emplace_back("--no-cache");
  if (build.pull) out.command.emplace_back(IsDocker(builder) ? "--pull" : "--pull-always");
  for (const auto& [key, value] : build.args) {
    // Keep tokens off the command line: given only the name, the builder reads the environment.
    if (!value.empty() && value == EnvironmentVariable(key)) {
      add("build-arg", key);
    } else {
      add_pair("build-arg", key, value);
    }
  }
  for (const auto& [key, value] : build.labels) add_pair("label", key, value);
  for (const auto& [key, value] : build.additional_contexts) add_pair("build-context", key, value);
  for (const std::string& cache : build.cache_from) add("cache-from", cache);
  for (const std::string& cache : build.cache_to) add("cache-to", cache);
  for (const std::string& stage : build.no_cache_filter) add("no-cache-filter", stage);
  for (const std::string& entitlement : build.entitlements) add("allow", entitlement);
  for (const std::string& limit : build.ulimits) add("ulimit", limit);
  if (build.shm_size > 0) add("shm-size", std::to_string(build.shm_size));
  add("provenance", build.provenance);
  add("sbom", build.sbom);
  for (const std::string& agent : build.ssh) add("ssh", agent);
  for (std::string host : build.extra_hosts) {
    std::ranges::replace(host, '=', ':');
    add("add-host", host);
  }
  for (const convert::BuildSecret& secret : build.secrets) {
    std::string source = "src=" + secret.file;
    if (secret.file.empty()) {
      const std::string variable = "SWARMCTL_SECRET_" + std::to_string(out.variables.size());
      out.variables.push_back(variable + "=" + secret.value);
      source = "env=" + variable;
    }
    add("secret", "id=" + secret.id + "," + source);
  }
  out.command.push_back(build.context);
  return out;
}

Program InspectCommand(Builder builder, const std::string& name) {
  if (builder == Builder::kBuildah) {
    return {{"buildah", "inspect", "--type=image",
             "--format={{.FromImageID}} {{.OCIv1.OS}} {{.OCIv1.Architecture}}", name}};
  }
  return {
      {ProgramOf(builder), "image", "inspect", "--format={{.Id}} {{.Os}} {{.Architecture}}", name}};
}

Program SaveCommand(Builder builder, const std::string& id) {
  // An engine with containerd's image store refuses the bare digits.
  if (IsDocker(builder)) return {{"docker", "save", "sha256:" + id}};
  if (builder == Builder::kPodman) return {{"podman", "save", "--quiet", id}};
  return {{"buildah", "push", "--quiet", id, "docker-archive:/dev/stdout"}};
}

std::vector<Program> PushCommands(Builder builder, const std::string& id, const std::string& name) {
  if (IsDocker(builder)) {
    return {Program{{"docker", "tag", "sha256:" + id, name}}, Program{{"docker", "push", name}}};
  }
  Program push{{ProgramOf(builder), "push", "--digestfile=/dev/stdout"}};
  // Docker Engines and nodes also skip TLS for a registry on the loopback address.
  if (IsOnLoopback(name)) push.command.emplace_back("--tls-verify=false");
  push.command.insert(push.command.end(), {id, "docker://" + name});
  return {push};
}

std::vector<Program> PushIndexCommands(Builder builder, const std::vector<std::string>& ids,
                                       const std::string& name) {
  const std::string program = ProgramOf(builder);
  const std::string list = IsDocker(builder) ? name : "localhost/swarmctl-index:" + ids.front();
  std::vector<Program> out = {Program{{program, "manifest", "rm", list}}};
  Program create{{program, "manifest", "create", list}};
  Program push{{program, "manifest", "push"}};
  if (IsOnLoopback(name))
    push.command.emplace_back(IsDocker(builder) ? "--insecure" : "--tls-verify=false");
  if (IsDocker(builder)) {
    if (IsOnLoopback(name)) create.command.emplace_back("--insecure");
    // An index can list only images that the registry already has, so push each image first.
    for (const std::string& id : ids) {
      create.command.push_back(BuildName(name, id));
      for (Program& step : PushCommands(builder, id, create.command.back()))
        out.push_back(std::move(step));
    }
    push.command.insert(push.command.end(), {"--purge", list});
  } else {
    for (const std::string& id : ids) create.command.push_back("containers-storage:" + id);
    push.command.insert(push.command.end(), {"--all", "--rm", "--format=v2s2",
                                             "--digestfile=/dev/stdout", list, "docker://" + name});
  }
  out.insert(out.end(), {create, push});
  return out;
}

}  // namespace swarm::ctl
