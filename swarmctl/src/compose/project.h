// Reads Compose files into one checked tree.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "compose/naming.h"
#include "compose/origins.h"
#include "compose/variable_use.h"
#include "config/tree.h"
#include "swarm/status.h"
#include "variables/stored.h"

namespace swarm::ctl::compose {

struct Sources {
  // Later files are merged over earlier files; "" is the standard input. If empty, the files of
  // COMPOSE_FILE are read, or else the default file and its override file, from `folder` or the
  // nearest folder above it that has one.
  std::vector<std::string> files;
  // If empty, the files of COMPOSE_ENV_FILES are read, or else .env.
  std::vector<std::string> variable_files;
  // If empty, the profiles of COMPOSE_PROFILES are active.
  std::vector<std::string> profiles;
  // The stack's name, if the command gives one.
  std::string name;
  // A service whose profiles are activated too. It is named by its key, or as STACK_KEY.
  std::string service;
  // Further services whose profiles are activated, by their keys.
  std::vector<std::string> named_services;
  // The folder of --project-directory. It takes the place of the first file's folder, and the
  // default files are looked for in it.
  std::string project_folder;
  // The absolute folder against which relative `files` are resolved. If empty, the current folder.
  std::string folder;
  variables::Lookup environment;
  // These two are for a project that is only shown. With the first, variables stay as they are
  // written, and a value with a variable keeps its form. With the second, `env_file` stays.
  bool keeps_variables = false;
  bool keeps_env_files = false;
  // Asks the cluster, once the stack's name is known. May be null.
  std::function<Result<variables::Stored>(const std::string& stack)> stored_variables;
  // An error counts as a missing file if it is kNotFound or has the cause kNoSuchFile.
  std::function<Result<std::string>(const std::string& path)> read;
};

// How a bind mount was written, which its long form does not show.
struct WrittenBind {
  std::string source;
  bool short_form = false;
};
// Keyed by the mount's position in its file, and its absolute source.
using WrittenBinds = std::map<std::pair<std::string, std::string>, WrittenBind>;

// Variables, anchors, tags, `include`, `extends`, `env_file`, `label_file`, `profiles` and the
// services of inactive profiles are gone from the tree. Every key is one of schema.h and has its
// one long form:
//
// - Booleans are "true" or "false". Integers and modes are decimal and within their range.
//   Durations, sizes and `cpus` are checked and stay as written. Paths on the machine are absolute.
// - A key without a value is absent, except for a variable that is not set in `environment`.
//   Each service, network, volume, secret and config is a map, perhaps an empty one,
//   and so is each entry of a service's `networks`.
// - `environment`, `labels`, `annotations`, `sysctls`, `build.args`, `build.additional_contexts`
//   and all options are maps of texts. `dns`, `dns_search`, `tmpfs`, `healthcheck.test`,
//   `build.ssh` ("id" or "id=path") and `extra_hosts` ("host=address") are lists of texts.
// - `ports`: {target, protocol, mode, [published], [host_ip]}, one for each target. `published` is
//   a number or a range; it is absent for 0.
// - `volumes`: {type, target, [source], [read_only], [consistency], [bind], [volume], [tmpfs]}.
//   The short form of a bind has a `bind` that is empty unless it has options.
// - `secrets` and `configs`: {source, [target], [uid], [gid], [mode]}.
// - `depends_on`: a map of {condition, required, [restart]}. `ulimits`: a number or {soft, hard}.
// - `devices`: {source, target, permissions}. `build`: {context, [dockerfile], ...}.
// - `gpus` and reserved `devices`: lists of {[count], [device_ids], ...}; the count -1 is all.
// - `external` is a boolean, with `name` beside it.
//
// This is the form that `docker compose config` prints, with these differences. `command` and
// `entrypoint` stay a text or a list, and the targets of mounts stay as written. Nothing is added
// that follows from the project's name or from other keys: names of objects, the network `default`,
// the targets of secrets, and `depends_on` for `links`. Objects that no service uses stay, as do
// `version` and the order of the files. A secret or config with the `environment` of an included
// project has `content` instead, if only that project's variables have the value.
//
// ReadProject does not check whether the services, networks, volumes, secrets and configs that a
// service names exist. It only removes a dependency with `required: false` on a service of an
// inactive profile.
struct Project {
  config::Node root;
  // The name from the command, else `naming.own`.
  std::string name;
  Naming naming;
  // The key of Sources::service. Empty if the files have no such service.
  std::string service;
  // The absolute folder against which relative paths were resolved.
  std::string folder;
  // Looks a variable up in the environment, then among the stored variables, then in .env.
  variables::Lookup lookup;
  VariableUse variable_use;
  // The variables that the env files define.
  std::set<std::string> defined_variables;
  // The absolute paths that the files have written as relative paths.
  std::set<std::string> relative_paths;
  // By the service's key, including services of inactive profiles.
  std::map<std::string, std::vector<std::string>> profiles;
  WrittenBinds binds;
  // The key of a service that mounts it writable, by source. Inactive profiles count too.
  std::map<std::string, std::string> written_sources;
  Origins origins;
  // All files that were read.
  std::vector<std::string> files;
  std::vector<std::string> warnings;
};

// An error with a known position begins with "file:line:column: ". The code is kNotFound only if no
// file was named and no default file exists. Keys that the schema refuses are errors. The code is
// kPermissionDenied if the stored variables might have prevented the error, but are hidden.
Result<Project> ReadProject(const Sources& sources);
// Returns Project::name. It does not check the files' other keys, so it needs fewer variables.
Result<std::string> ReadProjectName(const Sources& sources);

// Returns a Compose file that reads as the same tree.
std::string ToYaml(const config::Node& root);
// Writes the tree as it is. It neither escapes dollars nor shortens mounts.
std::string ToPlainYaml(const config::Node& root);

}  // namespace swarm::ctl::compose
